// The daemon shows the same next step as the command line.
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import type { ClusterRow, Overview } from "../../src/daemon/views/documents.ts";
import type { NextStepJson } from "../../src/report/text/checks/next-step-text.ts";
import { runCli } from "../support/cli.ts";
import { pki } from "../support/control-plane.ts";
import { connectToDaemon } from "../support/daemon-client.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { startServe } from "../support/serve.ts";

it("advises repairing a wrong CA key before the renewal, as check does", async () => {
  const [m1, m2] = [fixture("kubeadm-ha-expired/m1"), fixture("kubeadm-ha-expired/m2")];
  copyFileSync(pki(m2, "front-proxy-ca.key"), pki(m2, "ca.key"));
  const folder = freshFolder();
  const file = join(folder, "prod.yaml");
  const nodes = `nodes: [{ name: m1, root: ${m1} }, { name: m2, root: ${m2} }]`;
  writeFileSync(file, `apiVersion: perennial/v1\nkind: Cluster\nname: prod\n${nodes}\n`);
  const { out } = await runCli(["check", "-f", file, "-o", "json"]);
  const { nextStep } = JSON.parse(out) as { readonly nextStep: NextStepJson };
  const api = await connectToDaemon(`http://${(await startServe(folder)).address}`);
  const row = async (): Promise<ClusterRow | undefined> =>
    (await api.get<Overview>("/api/overview")).clusters[0];

  await expect.poll(async () => (await row())?.standing).toBe("down");

  expect(nextStep.code).toBe("repair-files");
  // The daemon adds the directory in which it keeps the runs of this cluster.
  expect((await row())?.command?.replace(/ --state-dir \S+$/, "")).toBe(nextStep.actions[0]?.command);
});
