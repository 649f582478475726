// kubeasz installs one etcd certificate and key on all nodes, so another node can replace a damaged certificate.
import { cpSync, rmSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { day, edit, today } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { makeKubeaszCluster } from "../support/kubeasz-cluster.ts";
import { makeUnitsMaster } from "../support/systemd-control-plane.ts";
import { put } from "../support/unlisted-leaves.ts";

const ssl = "etc/kubernetes/ssl";

/** Returns the JSON output of `check` for two equal control-plane nodes, after `damage` has changed the second. */
async function checkTwoNodes(within: string, damage: (m1: string, m2: string) => void): Promise<string> {
  const [m1, m2, directory] = [freshFolder(), freshFolder(), freshFolder()];
  const ports = { api: 6443, client: 2379, peer: 2380 };
  await makeUnitsMaster({
    root: m1,
    programs: "/opt/kube/bin",
    ports,
    notAfter: today + 10 * day,
    lifeDays: 365,
  });
  cpSync(m1, m2, { recursive: true });
  damage(m1, m2);
  const nodes = [
    { name: "m1", root: m1 },
    { name: "m2", root: m2 },
  ];
  put(directory, "c.yaml", JSON.stringify({ apiVersion: "perennial/v1", kind: "Cluster", name: "c", nodes }));
  const target = ["-f", join(directory, "c.yaml"), "--state-dir", join(directory, "state")];
  return (await runCli(["check", ...target, "-o", "json", "--within", within])).out;
}

it.each([
  ["etcd-key.pem", "repair-files"],
  ["ca-key.pem", "restore-certificates"],
])("advises a step for a truncated certificate whose key is that in %s: %s", async (key, code) => {
  const out = await checkTwoNodes("1d", (m1, m2) => {
    truncateSync(join(m2, ssl, "etcd.pem"), 300);
    cpSync(join(m1, ssl, key), join(m2, ssl, "etcd-key.pem"));
  });

  expect(JSON.parse(out).nextStep.code).toBe(code);
  // Typed after the copy, these commands would remove the restored file.
  expect(out.includes('"move-damaged-aside"')).toBe(code !== "repair-files");
});

it("advises copying a missing CA key before a renewal, because that key also signs tokens", async () => {
  const out = await checkTwoNodes("30d", (_, m2) => rmSync(join(m2, ssl, "ca-key.pem")));

  expect(JSON.parse(out).nextStep).toMatchObject({
    code: "repair-files",
    actions: [{ command: expect.stringContaining("ca-key.pem") as unknown }],
  });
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
