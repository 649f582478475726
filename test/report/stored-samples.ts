// Sample parameters for the findings about a kubeconfig, its API server, Secrets and ConfigMaps.
import type { FindingParams } from "../../src/core/model/checks/finding.ts";
import type { StoredCertificate } from "../../src/core/model/checks/stored-finding.ts";
import { foreignText } from "../../src/core/model/reason.ts";

export function storedFindingSamples(text: string, at: number) {
  const stored: StoredCertificate = {
    object: { group: "", resource: "secrets", namespace: text, name: text },
    key: text,
    subject: text,
    notAfter: at,
    isCa: false,
    use: null,
    users: [text],
    userCount: 2,
    workloads: [{ kind: "deployment", namespace: text, name: text }],
    copies: 1,
    owner: { id: "helm", product: "Helm", instance: text, role: "installer", renewsAutomatically: false },
    isOverdue: false,
  };
  return {
    "access-certificate-expired": { role: "cluster-ca", subject: text, notAfter: at },
    "access-certificate-expiring": { role: "client", subject: text, notAfter: at },
    "api-inaccessible": {
      server: text,
      failure: { code: "untrusted", issuer: text },
      reason: foreignText(text),
    },
    "backend-not-checked": { backends: [text], count: 1, reason: foreignText(text), isForbidden: false },
    "in-cluster-not-checked": { items: [text], count: 1, reason: foreignText(text), isForbidden: true },
    "stored-certificate-expired": stored,
    "stored-certificate-expiring": { ...stored, use: "etcd-client", owner: null },
    "stored-certificates-omitted": { objects: [text], count: 6 },
    "stored-certificates-unused": { objects: [text], count: 1, isUseKnown: true },
  } satisfies Partial<FindingParams>;
}
