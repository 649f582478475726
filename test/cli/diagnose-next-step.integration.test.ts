// Runs the next step of `diagnose` in a shell, with kubectl or Perennial as a process.
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, pki } from "../support/control-plane.ts";
import { follow } from "../support/diagnosis.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

const untrusted = "x509: certificate signed by unknown authority";
const diagnosing = (root: string, line: string) => () =>
  runCli(["diagnose", "-", "--root", root, "-o", "json"], { input: Buffer.from(line) });

it("an unknown authority on one of several consistent nodes leads to the node with another CA", async () => {
  const [m1, m3] = [fixture("kubeadm-ha-expired/m1"), fixture("kubeadm-ha-expired/m3")];
  const directory = freshFolder();
  const nodes = `- {name: m1, root: ${m1}}\n- {name: m3, root: ${m3}}\n`;
  writeFileSync(
    join(directory, "cluster.yaml"),
    `apiVersion: perennial/v1\nkind: Cluster\nname: c\nnodes:\n${nodes}`,
  );
  await follow(`perennial renew -f ${directory}/cluster.yaml --state-dir ${directory}/state`);
  const other = await controlPlane();
  for (const name of ["ca.crt", "ca.key"]) copyFileSync(pki(other, name), pki(m1, name));
  const line = `E1225 08:00:00.000000 1 authentication.go:70] Unable to authenticate the request due to an error: ${untrusted}`;
  const shell = (command: string) => localShell()(`cd ${directory} && ${command} --state-dir state`);
  expect(await typeAdvice("step compare-nodes: {", diagnosing(m3, line), { shell })).toMatch(
    catalogPattern(en.findings["authority-differs-between-nodes"]),
  );
});

it("kubectl's own kubeconfig is shown with its certificates", needs("kubectl"), async () => {
  const root = await controlPlane();
  const shell = (command: string) =>
    localShell()(`export KUBECONFIG=${root}/etc/kubernetes/admin.conf; ${command}`);
  const line = `Unable to connect to the server: ${untrusted}`;
  const shown = await typeAdvice("step client-config: kubectl", diagnosing(root, line), { shell });
  expect(shown).toContain("kubernetes-admin");
  expect(shown).not.toMatch(/PRIVATE KEY-----|LS0tLS1/);
});
