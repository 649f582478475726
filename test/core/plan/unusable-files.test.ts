// A plan that leaves a damaged file as it is neither stops nor waits for the process that loads it.
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { mergeFacts } from "../../../src/core/checks/merge-facts.ts";
import type { LiveFacts } from "../../../src/core/model/cluster/live.ts";
import { bad } from "../../../src/core/model/observation.ts";
import type { Plan, RenewRequest } from "../../../src/core/model/plan/plan.ts";
import { foreignText } from "../../../src/core/model/reason.ts";
import { allSteps, listRestartSteps } from "../../../src/core/plan/common/steps.ts";
import { buildPlan, type PlanFrame } from "../../../src/core/plan/renew/build.ts";
import { controlPlane, day, issuedAt, pki, today } from "../../support/control-plane.ts";
import { makeKubeaszCluster } from "../../support/kubeasz-cluster.ts";
import { rewritten, type FakeLiveScan, fakeLiveScan, withProcess } from "../../support/live-facts.ts";
import { renewRequest } from "../../support/renew-request.ts";

function createPlan({ facts, live }: FakeLiveScan, request: Partial<RenewRequest> = {}): Plan {
  const frame = { toolVersion: "1.2.3", root: "/", live: { facts: live, takesSnapshot: true } };
  return buildPlan(facts, { ...renewRequest, ...request }, frame);
}

function createClusterFrame(live: readonly LiveFacts[]): PlanFrame {
  const settings = { takesSnapshot: false, acceptOutage: true, skipsUnreachable: false };
  return {
    toolVersion: "1.2.3",
    root: "/",
    clusterInput: { ...settings, live, members: [], unreachable: [] },
  };
}

function listHealthChecks(plan: Plan): Record<string, string> {
  const checks = allSteps(plan).flatMap((step) => (step.kind === "prove-live" ? step.health : []));
  return Object.fromEntries(checks.map(({ consumer, check }) => [consumer, check.form]));
}

it("does not wait for an API server whose certificate is unreadable", async () => {
  const root = await controlPlane({ kubelet: "embedded" });
  writeFileSync(pki(root, "apiserver.crt"), "not a certificate\n");
  const expired = await fakeLiveScan(root, issuedAt + 366 * day);

  const plan = createPlan(withProcess(expired, { consumer: "kube-apiserver", state: "exited" }));

  expect(plan.refusals).toEqual([]);
  expect(plan.restarts).toContainEqual({
    consumer: "kube-apiserver",
    action: "keep",
    reasons: [{ code: "cannot-load", slot: "m1/apiserver" }],
  });
  expect(listRestartSteps(plan).map(({ consumer }) => consumer)).not.toContain("kube-apiserver");
  expect(listHealthChecks(plan)).toMatchObject({ etcd: "etcd", "kube-apiserver": "none" });
});

it("leaves a healthy scheduler running whose kubeconfig is invalid, and still checks its health", async () => {
  const root = await controlPlane();
  writeFileSync(join(root, "etc/kubernetes/scheduler.conf"), "users: [\n");

  const plan = createPlan(rewritten(await fakeLiveScan(root), "m1/scheduler.conf", today), { all: true });

  const restarted = listRestartSteps(plan).map(({ consumer }) => consumer);
  expect(restarted).toContain("kube-controller-manager");
  expect(restarted).not.toContain("kube-scheduler");
  expect(listHealthChecks(plan)["kube-scheduler"]).toBe("http");
});

it("does not restart an API server with a mismatched key that is not selected", async () => {
  const root = await controlPlane();
  copyFileSync(pki(root, "apiserver.key"), pki(root, "apiserver-etcd-client.key"));
  const unhealthy = withProcess(await fakeLiveScan(root), {
    consumer: "kube-apiserver",
    healthFailure: bad(foreignText("HTTP 500")),
  });

  expect(listRestartSteps(createPlan(unhealthy, { names: ["admin.conf"] }))).toEqual([]);
  expect(listRestartSteps(createPlan(unhealthy)).map(({ consumer }) => consumer)).toContain("kube-apiserver");
});

it("leaves a healthy kubelet running whose serving certificate is invalid", async () => {
  const root = await controlPlane({ kubelet: "embedded" });
  mkdirSync(join(root, "var/lib/kubelet/pki"), { recursive: true });
  writeFileSync(join(root, "var/lib/kubelet/pki/kubelet.crt"), "not a certificate\n");

  const plan = createPlan(await fakeLiveScan(root), { names: ["kubelet.conf"] });

  expect(plan.restarts).toContainEqual({
    consumer: "kubelet",
    action: "keep",
    reasons: [{ code: "cannot-load", slot: "m1/kubelet-server" }],
  });
});

it.each([
  ["apiserver-etcd-client", "running", [], ["api-server-stranded"]],
  ["front-proxy-client", "running", ["etcd-ca"], ["api-server-stranded"]],
  ["front-proxy-client", "running", [], []],
  ["apiserver-etcd-client", "exited", [], []],
  ["apiserver", "running", ["etcd-ca"], []],
] as const)(
  "recovers a cluster only if no API server would serve without etcd: %s, %s, renewed CAs %j",
  async (name, state, authorities, codes) => {
    const root = await controlPlane({ kubelet: "embedded" });
    writeFileSync(pki(root, `${name}.crt`), "not a certificate\n");
    const expired = await fakeLiveScan(root, issuedAt + 366 * day);
    const { facts, live } = withProcess(expired, { consumer: "kube-apiserver", state });

    const plan = buildPlan(facts, { ...renewRequest, authorities }, createClusterFrame([live]));

    expect(plan.nodes?.order).toBe("outage");
    expect(plan.refusals.map(({ code }) => code)).toEqual(codes);
  },
);

it("does not wait for a running kubelet that it cannot restart", async () => {
  const { m1, w1 } = await makeKubeaszCluster();
  const listWorkerSteps = async (): Promise<readonly string[]> => {
    const scans = await Promise.all([m1, w1].map((root) => fakeLiveScan(root)));
    const facts = mergeFacts(
      "prod",
      scans.map((scan) => scan.facts),
    );
    const plan = buildPlan(facts, renewRequest, createClusterFrame(scans.map(({ live }) => live)));
    return allSteps(plan).map(({ id }) => id);
  };
  expect(await listWorkerSteps()).toContain("w1/ready");

  writeFileSync(join(w1, "etc/kubernetes/ssl/kubelet.pem"), "not a certificate\n");

  const steps = await listWorkerSteps();
  expect(steps).toContain("w1/bounce/kube-proxy");
  expect(steps).not.toContain("w1/ready");
});
