// kubeasz installs one etcd certificate and key on all nodes, so another node can replace a damaged certificate.
import { cpSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { day, today } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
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
});
