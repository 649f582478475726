// Sample parameters for the findings about webhooks, aggregated APIs and the CSRs of kubelets.
import type { AffectedBackend } from "../../src/core/model/checks/backend-findings.ts";
import type { FindingParams } from "../../src/core/model/checks/finding.ts";
import { foreignText } from "../../src/core/model/reason.ts";

const at = Date.UTC(2027, 10, 22);

export function backendFindingSamples(text: string) {
  const object = {
    group: "admissionregistration.k8s.io",
    version: "v1",
    resource: "validatingwebhookconfigurations",
    namespace: null,
    name: text,
  };
  const target = { kind: "webhook", name: text } as const;
  const affected: AffectedBackend = {
    backend: { kind: "service", namespace: text, name: text, port: 443 },
    target,
    callers: [{ kind: "validating", object, webhook: text }],
    effects: [{ code: "requests-rejected", operations: [text], resources: [text], isPartial: true }],
    owner: null,
    secret: { group: "", version: "v1", resource: "secrets", namespace: text, name: text },
    workloads: [{ kind: "deployment", namespace: text, name: text, hasEmptyDir: false }],
  };
  const repairable = {
    ...affected,
    cause: "certificate",
    remedy: { code: "renew", target, suspended: [] },
  } as const;
  const rejected = { ...repairable, seenIn: "pod", isLatent: false } as const;
  const expired = { code: "expired", notAfter: at, isCa: false } as const;
  return {
    "backend-certificate-expired": { ...rejected, fault: expired },
    "backend-certificate-not-yet-valid": {
      ...rejected,
      fault: { code: "not-yet-valid", notBefore: at, isCa: true },
    },
    "backend-certificate-invalid": {
      ...rejected,
      fault: { code: "wrong-name", expected: text, names: [text] },
    },
    "backend-bundle-mismatch": { ...rejected, cause: "bundle", fault: { code: "untrusted", issuer: text } },
    "backend-certificate-expiring": { ...repairable, notAfter: at, isCa: false, isOverdue: false },
    "backend-pod-stale": { ...repairable, cause: "stale-pod", pods: [text], fault: expired, notAfter: null },
    "backend-call-failed": { ...affected, reason: foreignText(text), certificate: "valid" },
    "backend-unavailable": { ...affected, why: "no-ready-pods" },
    "backend-deadlocked": { ...affected, remedy: { code: "renew", target, suspended: affected.callers } },
    "backend-secret-missing": { ...affected, missing: [text], isLatent: true },
    "webhook-suspended": { object, run: text, webhooks: [{ name: text, index: 0 }] },
    "kubelet-csr-pending": { nodes: [text], since: at },
    "kubelet-csr-unconfirmed": { csr: text, node: text, names: [text] },
    "kubelet-csr-rejected": {
      csr: text,
      username: text,
      objection: { code: "name-of-api", name: text },
      others: 1,
    },
    "kubelet-client-csr-pending": { csr: text, count: 2, since: at },
  } satisfies Partial<FindingParams>;
}
