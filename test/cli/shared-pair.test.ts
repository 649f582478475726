// kubeasz installs one etcd certificate and key on all nodes, so another node can replace a damaged certificate.
import { cpSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { day, edit, today } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { makeKubeaszCluster } from "../support/kubeasz-cluster.ts";
import { makeUnitsMaster } from "../support/systemd-control-plane.ts";
import { put } from "../support/unlisted-leaves.ts";

const ssl = "etc/kubernetes/ssl";

it.each([
  ["etcd-key.pem", "repair-files"],
  ["ca-key.pem", "restore-certificates"],
])("advises a step for a truncated certificate whose key is that in %s: %s", async (key, code) => {
  const [m1, m2, directory] = [freshFolder(), freshFolder(), freshFolder()];
  const ports = { api: 6443, client: 2379, peer: 2380 };
  await makeUnitsMaster({
    root: m1,
    programs: "/opt/kube/bin",
    ports,
    notAfter: today + 300 * day,
    lifeDays: 365,
  });
  cpSync(m1, m2, { recursive: true });
  truncateSync(join(m2, ssl, "etcd.pem"), 300);
  cpSync(join(m1, ssl, key), join(m2, ssl, "etcd-key.pem"));
  const nodes = [
    { name: "m1", root: m1 },
    { name: "m2", root: m2 },
  ];
  put(directory, "c.yaml", JSON.stringify({ apiVersion: "perennial/v1", kind: "Cluster", name: "c", nodes }));

  const { out } = await runCli([
    "check",
    "-f",
    join(directory, "c.yaml"),
    "--state-dir",
    join(directory, "state"),
    "-o",
    "json",
  ]);

  expect(JSON.parse(out).nextStep.code).toBe(code);
  // Typed after the copy, these commands would remove the restored file.
  expect(out.includes('"move-damaged-aside"')).toBe(code !== "repair-files");
});

it("advises a check of all nodes before the renewal if a renewal cannot recreate this node's file", async () => {
  const { m1 } = await makeKubeaszCluster();
  edit(
    m1,
    "etc/systemd/system/etcd.service",
    "--initial-cluster=",
    "--initial-cluster=m2=https://192.0.2.2:2380,",
  );
  const readNext = async () => /^Next.*/m.exec((await runCli(["--root", m1])).out)?.[0];
  expect(await readNext()).toMatch(/; then perennial renew -f cluster.yaml$/);

  truncateSync(join(m1, ssl, "etcd.pem"), 300);

  expect(await readNext()).toMatch(/; then perennial -f cluster.yaml$/);
});
