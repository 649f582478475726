// The documents that the dashboard shows for scans and plans.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { toClusterView } from "../../src/daemon/views/cluster.ts";
import type { ClusterView, PlanRow, PlanView } from "../../src/daemon/views/documents.ts";
import { connectToDaemon, type DaemonClient } from "../support/daemon-client.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { expired, issueCertificatePem, k3sTls, treeOf } from "../support/owned-node.ts";
import { startServe } from "../support/serve.ts";
import { dayMs, simulated, start } from "./simulated.ts";

async function serveRoot(root: string): Promise<{ readonly api: DaemonClient; readonly file: string }> {
  const directory = freshFolder();
  const file = join(directory, "prod.yaml");
  writeFileSync(
    file,
    `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nnodes: [{ name: m1, root: ${root} }]\n`,
  );
  return { api: await connectToDaemon(`http://${(await startServe(directory)).address}`), file };
}

async function waitForPlan(api: DaemonClient): Promise<PlanView> {
  const { id } = await api.waitForItem<PlanRow>("/api/plans", () => true);
  return api.get<PlanView>(`/api/plans/${id}`);
}

it("names the certificates of an external CA that stay expired, and offers the signing requests", async () => {
  const { api, file } = await serveRoot(fixture("kubeadm-external-ca-expired/m1"));
  const plan = await waitForPlan(api);

  expect(plan.api).toBe("Not restored by this run");
  const names = plan.staysExpired?.text.replace(" stay expired after this run.", "").split(/, | and /);
  expect(names).toContain("apiserver");
  expect(plan.changes.filter(({ name }) => names?.includes(name))).toEqual([]);
  expect(plan.staysExpired?.actions.map(({ command }) => command)).toEqual([
    `perennial csr generate --out DIR -f ${file}`,
    `perennial csr install DIR -f ${file}`,
  ]);
});

it("reports that the API is restored if the plan renews every expired certificate", async () => {
  const { api } = await serveRoot(fixture("kubeadm-ecdsa-expired/m1"));
  expect(await waitForPlan(api)).toMatchObject({ api: "Restored by this run", staysExpired: null });
});

it("keeps the order of k3s nodes out of the command that is copied", async () => {
  const certificate = await issueCertificatePem(expired);
  const { api } = await serveRoot(treeOf({ [`${k3sTls}/serving-kube-apiserver.crt`]: certificate }));
  await api.waitUntil<{ clusters: readonly unknown[] }>(
    "/api/overview",
    ({ clusters }) => clusters.length > 0,
  );
  const { findings, row } = await api.waitUntil<ClusterView>(
    "/api/clusters/prod",
    (one) => one.row.readAt !== null,
  );
  const actions = findings.flatMap((finding) => finding.actions);

  expect(actions.map(({ command }) => command)).toContain("systemctl restart k3s");
  expect(actions.map(({ text }) => text).join("\n")).toContain("servers first");
  expect([row, ...actions].map(({ command }) => command).join("\n")).not.toContain("servers first");
});

it("lists the last known certificates of an unreachable node on separate lines", async () => {
  const { service, close } = await simulated();
  onTestFinished(close);
  const record = service.store.list().find(({ scan }) => scan?.nodes.length === 3)!;
  const [m1, m2, m3] = record.scan!.nodes;
  const readAt = start - dayMs;
  const certificates = record.scan!.certificates.map((one) => (one.node === m3 ? { ...one, readAt } : one));
  const cluster = service.store.assess({ ...record, scan: { ...record.scan!, certificates } });

  const { authorities } = toClusterView(cluster, start, "en");

  const apiserver = authorities.flatMap((ca) => ca.certificates).find(({ name }) => name === "apiserver");
  expect(apiserver?.stored).toMatchObject([
    { nodes: [m1, m2], differs: null },
    {
      nodes: [m3],
      differs: expect.stringContaining("unreachable; last read") as string,
      lastKnownAt: readAt,
    },
  ]);
});
