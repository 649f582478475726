// Merging the result from inside the cluster into that of its nodes.
import { expect, it } from "vitest";
import { fileAddress } from "../../../src/core/model/address.ts";
import type { CheckResult } from "../../../src/core/model/checks/check.ts";
import type { AnyFinding, Severity } from "../../../src/core/model/checks/finding.ts";
import type { NextStep } from "../../../src/core/model/checks/next-step.ts";
import { withInCluster } from "../../../src/core/plan/next-step/with-in-cluster.ts";
import { checkInCluster } from "../../../src/core/plan/repair/check-in-cluster.ts";
import { day, makeCa, makeLeaf, makeWebhookFacts, now } from "../../support/in-cluster-facts.ts";

/** Returns the result for a webhook whose certificate expires in `days` days. */
function webhookResult(days: number) {
  const ca = makeCa();
  return checkInCluster(makeWebhookFacts(ca, makeLeaf(ca, { to: days })), { withinMs: 30 * day });
}

function nodeResult(changes: Partial<CheckResult>): CheckResult {
  const nothing = { certificates: [], authorities: [], findings: [], worst: null };
  return { at: now, cluster: "local", profile: "kubeadm", nodes: ["m1"], root: "/", ...nothing, ...changes };
}

function outdatedCopy(object: string, days: number, severity: Severity): AnyFinding {
  return {
    code: "api-copy-outdated",
    severity,
    node: "m1",
    slot: null,
    name: object,
    address: fileAddress("m1", ""),
    params: {
      object,
      sources: ["ca"],
      notAfter: now + days * day,
      hasKey: true,
      managedBy: null,
      verdict: "update",
    },
  };
}

const renewal: NextStep = {
  code: "renew",
  authorities: [],
  recreatedAuthorities: [],
  slots: [],
  addSans: [],
  withinSeconds: 0,
  skipsUnreachable: false,
};

it.each([
  ["the same certificate", "secrets/shop/policy-tls", 10, "warning", 0],
  ["another object", "secrets/shop/other", 10, "warning", 1],
  ["another certificate", "secrets/shop/policy-tls", 20, "warning", 1],
  ["only a note", "secrets/shop/policy-tls", 10, "info", 1],
] as const)("omits an expiring webhook only if the search for copies reports it: %s", (...row) => {
  const [, object, days, severity, count] = row;
  const merged = withInCluster(
    nodeResult({ findings: [outdatedCopy(object, days, severity)] }),
    webhookResult(10),
  );
  expect(merged.inCluster?.findings).toHaveLength(count);
  expect(merged.findings).toHaveLength(count + 1);
  expect(merged.worst).toBe("warning");
});

it("keeps the finding of a failing webhook, which states the effect", () => {
  const findings = [outdatedCopy("secrets/shop/policy-tls", -1, "critical")];
  expect(withInCluster(nodeResult({ findings }), webhookResult(-1)).findings.map(({ code }) => code)).toEqual(
    ["api-copy-outdated", "backend-certificate-expired"],
  );
});

it.each([
  ["healthy nodes", { next: { code: "none" } }, 10, "resolve-finding"],
  ["a renewal that is due, if the webhook still works", { next: renewal, worst: "warning" }, 10, "renew"],
  ["a renewal that is due, if the webhook fails", { next: renewal, worst: "warning" }, -1, "resolve-finding"],
  ["an expired control plane", { next: renewal, worst: "critical" }, -1, "renew"],
  ["an interrupted run", { next: { code: "resume", needsProbe: false }, worst: "warning" }, -1, "resume"],
] as const)("chooses the next step for %s", (_, nodes, days, code) => {
  expect(withInCluster(nodeResult(nodes), webhookResult(days)).next?.code).toBe(code);
});

it.each([
  ["ca", -1, "rotation-open"],
  ["sa", -1, "rotation-open"],
  ["etcd-ca", -1, "backend-certificate-expired"],
  ["ca", 10, "backend-certificate-expiring"],
] as const)("during a rotation of %s, a webhook with %i days left leads to %s", (key, days, code) => {
  const finding: AnyFinding = {
    ...outdatedCopy("record", 0, "warning"),
    code: "rotation-open",
    params: { keys: [key], startedAt: now },
  };
  const nodes = nodeResult({ findings: [finding], next: { code: "resolve-finding", finding } });
  expect(withInCluster(nodes, webhookResult(days)).next).toMatchObject({ finding: { code } });
});
