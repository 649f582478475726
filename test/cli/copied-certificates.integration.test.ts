// A manual renewal has copied one node's valid certificates to another node.
import { X509Certificate } from "node:crypto";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { runCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";

it.each([
  ["etcd-peer", ["pki/etcd/peer.crt", "pki/etcd/peer.key"]],
  ["etcd-server", ["pki/etcd/server.crt", "pki/etcd/server.key"]],
  ["apiserver", ["pki/apiserver.crt", "pki/apiserver.key"]],
  ["kubelet.conf", ["kubelet.conf"]],
])("a recovery also replaces another node's %s", async (name, files) => {
  const root = fixture("kubeadm-ha-expired");
  const file = join(root, "cluster.yaml");
  const nodes = ["m1", "m2", "m3"].map((node) => ({ name: node, root: node }));
  writeFileSync(file, JSON.stringify({ apiVersion: "perennial/v1", kind: "Cluster", name: "copied", nodes }));
  const target = ["-f", file, "--state-dir", join(root, "state")];
  const renew = ["renew", "--yes", "--keep-key"];
  await runCli([...renew, "--root", join(root, "m1")]);
  // All nodes can use the same scheduler.conf.
  for (const path of [...files, "scheduler.conf"])
    copyFileSync(join(root, "m1/etc/kubernetes", path), join(root, "m3/etc/kubernetes", path));

  const { decisions } = JSON.parse((await runCli(["plan", ...target, "-o", "json"])).out) as Plan;

  // The scheduler and the controller manager connect to their node's address.
  const added = name === "apiserver" ? [{ code: "san-added", sans: ["192.0.2.13"] }] : [];
  expect(
    decisions.filter(({ reasons }) => reasons.some(({ code }) => code === "issued-for-other-node")),
  ).toEqual([
    {
      slot: `m3/${name}`,
      action: "renew",
      reasons: [{ code: "issued-for-other-node", node: "m1" }, ...added],
    },
  ]);
  expect(await runCli([...renew, ...target])).toMatchObject({ code: 0 });
  for (const path of files.filter((one) => one.endsWith(".crt")))
    expect(new X509Certificate(readFileSync(join(root, "m3/etc/kubernetes", path))).checkHost("m3")).toBe(
      "m3",
    );
  const checked = await runCli(["check", ...target]);
  expect(checked.code, checked.out).toBe(0);
});
