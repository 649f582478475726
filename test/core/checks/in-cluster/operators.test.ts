// Operators that renew their own certificates raise no alarm while they are on time, and a repair never overwrites their objects.
import { describe, expect, it } from "vitest";
import type { InClusterFacts, ObjectMetadata } from "../../../../src/core/checks/in-cluster/facts.ts";
import { checkInCluster } from "../../../../src/core/plan/repair/check-in-cluster.ts";
import { planRepair } from "../../../../src/core/plan/repair/plan-repair.ts";
import { ownerActions } from "../../../../src/report/catalog/owners/advice.ts";
import { toolCommand } from "../../../../src/report/tool-command.ts";
import {
  day,
  makeBackend,
  makeCa,
  makeCaller,
  makeFacts,
  makeLeaf,
  makePod,
  makeSecret,
  makeTlsSecret,
  makeWebhookFacts,
  now,
  type Pair,
} from "../../../support/in-cluster-facts.ts";

function pairSecret(name: string, { certificate, key }: Pair, metadata: Partial<ObjectMetadata> = {}) {
  return makeSecret(name, { "tls.crt": [certificate], "tls.key": [key] }, metadata);
}

/** KubeVirt starts every certificate at the start of its seven-day CA. */
function kubeVirt(to: number, duration = "24h0m0s"): InClusterFacts {
  const labels = { "app.kubernetes.io/managed-by": "virt-operator" };
  const annotations = { "kubevirt.io/duration": `&Duration{Duration:${duration},}` };
  const ca = makeCa({ from: -5, to: 2 });
  const leaf = makeLeaf(ca, { from: -5, to });
  return makeFacts({
    callers: [makeCaller([ca], { name: "virt-api-validator", metadata: { labels } })],
    backends: [makeBackend([makePod(leaf, { secrets: ["kubevirt-virt-api-certs"] })])],
    stored: [
      pairSecret("kubevirt-virt-api-certs", leaf, { labels, annotations }),
      pairSecret(
        "kubevirt-virt-handler-certs",
        makeLeaf(ca, { from: -5, to: 0.75, names: ["virt-handler"] }),
        { labels, annotations },
      ),
      pairSecret("kubevirt-ca", ca, { labels }),
    ],
    users: new Map([["secrets/shop/kubevirt-virt-handler-certs", ["daemonset/shop/virt-handler"]]]),
  });
}

function longhorn(to: number): InClusterFacts {
  const ca = makeCa();
  const leaf = makeLeaf(ca, { from: to - 365, to });
  return makeFacts({
    callers: [makeCaller([ca], { name: "longhorn-webhook-validator" })],
    backends: [makeBackend([makePod(leaf, { secrets: [] })])],
    stored: [pairSecret("longhorn-webhook-tls", leaf), pairSecret("longhorn-webhook-ca", ca)],
  });
}

/** CloudNativePG writes the serving certificate itself into the caBundle. */
function cloudNativePg(to: number): InClusterFacts {
  const ca = makeCa({ from: -80, to: 10 });
  const leaf = makeLeaf(ca, { from: to - 90, to });
  const ownerReferences = [{ apiVersion: "apps/v1", kind: "Deployment", name: "cnpg", isController: true }];
  return makeFacts({
    callers: [makeCaller([leaf], { name: "cnpg-validating-webhook-configuration" })],
    backends: [makeBackend([makePod(leaf, { secrets: ["cnpg-webhook-cert"] })])],
    stored: [
      pairSecret("cnpg-webhook-cert", leaf, { ownerReferences }),
      pairSecret("cnpg-ca-secret", ca, { ownerReferences }),
    ],
  });
}

/** The database's pods read this Secret through the API. */
function database(to: number): InClusterFacts {
  const ownerReferences = [
    { apiVersion: "postgresql.cnpg.io/v1", kind: "Cluster", name: "db", isController: true },
  ];
  return makeFacts({
    stored: [pairSecret("db-server", makeLeaf(makeCa(), { from: to - 90, to }), { ownerReferences })],
  });
}

function alarms(facts: InClusterFacts) {
  return checkInCluster(facts, { withinMs: 30 * day }).findings.filter(({ severity }) => severity !== "info");
}

function repairRefusals(facts: InClusterFacts): readonly string[] {
  const targets = facts.callers.map(({ ref }) => ({ kind: "webhook", name: ref.object.name }) as const);
  const planned = planRepair(facts, { targets, validitySeconds: null, suspendsWebhooks: true });
  return "refusals" in planned ? planned.refusals.map(({ code }) => code) : [];
}

describe.each([
  { id: "kubevirt", build: kubeVirt, onTime: 0.25, late: 0.125, action: "restart-operator" },
  { id: "longhorn", build: longhorn, onTime: 91, late: 20, action: "delete-regenerated-secret" },
  { id: "cloudnative-pg-webhook", build: cloudNativePg, onTime: 7, late: 5, action: "restart-operator" },
  { id: "cloudnative-pg", build: database, onTime: 7, late: 5, action: "describe-database" },
])("$id", ({ id, build, onTime, late, action }) => {
  it("has no warning just before its own renewal", () => {
    expect(alarms(build(onTime))).toEqual([]);
  });

  it("is reported when overdue or expired, with its own procedure", () => {
    expect(alarms(build(late))).toMatchObject([
      { severity: "warning", params: { isOverdue: true, owner: { id } } },
    ]);
    const expired = alarms(build(-1));
    expect(expired).toMatchObject([{ severity: "critical" }]);
    const actions = expired.flatMap(({ code, params }) =>
      (code === "backend-certificate-expired" || code === "stored-certificate-expired") &&
      params.owner !== null
        ? ownerActions({ owner: params.owner, secret: null, workloads: [], address: null }, toolCommand([]))
        : [],
    );
    expect(actions.map(({ code }) => code)).toContain(action);
  });
});

it.each([kubeVirt, longhorn, cloudNativePg])("refuses to overwrite the webhook of %o", (build) => {
  expect(repairRefusals(build(-1))).toEqual(["owned"]);
});

it("uses the lifetime that KubeVirt is configured with", () => {
  expect(alarms(kubeVirt(0.125, "12h0m0s"))).toEqual([]);
  expect(alarms(kubeVirt(0.25, "72h0m0s"))).toHaveLength(1);
});

it("gives a pod time to load a backdated certificate that its operator has just written", () => {
  const ca = makeCa({ from: -5, to: 2 });
  const labels = { "app.kubernetes.io/managed-by": "virt-operator" };
  const secret = makeTlsSecret(makeLeaf(ca, { from: -5, to: 1 }), ca, { labels });
  const codes = (minutes: number) =>
    alarms(
      makeWebhookFacts(ca, makeLeaf(ca, { from: -5, to: 0.25 }), {
        stored: [{ ...secret, writtenAt: now - minutes * 60_000 }],
      }),
    ).map(({ code }) => code);
  expect([codes(1), codes(60)]).toEqual([[], ["backend-pod-stale"]]);
});

it.each<[Partial<ObjectMetadata>, readonly string[]]>([
  [{ labels: { "app.kubernetes.io/managed-by": "cdi-operator" } }, ["owned"]],
  [{ writers: ["helm", "manager"], managedBy: { tool: "helm", name: "policy" } }, ["owned"]],
  [{ writers: ["kubectl-create"], managers: ["kubectl-create", "backup-operator"] }, []],
  [{ writers: ["kustomize-controller", "argocd-controller", "helm-controller"] }, []],
])("a repair of an unknown product with %j has the refusals %j", (metadata, refusals) => {
  const ca = makeCa();
  const leaf = makeLeaf(ca, { to: -1 });
  for (const changes of [
    { stored: [makeTlsSecret(leaf, ca, metadata)] },
    { callers: [makeCaller([ca], { metadata })] },
  ])
    expect(repairRefusals(makeWebhookFacts(ca, leaf, changes))).toEqual(refusals);
});
