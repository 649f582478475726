// One sample for each reason why a repair is refused. A new reason without a sample is a compile error.
import type { BackendAddress, CallerRef } from "../../src/core/model/cluster/in-cluster.ts";
import type { Workload } from "../../src/core/model/cluster/workload.ts";
import type { RepairRefusal } from "../../src/core/model/plan/repair.ts";
import { foreignText } from "../../src/core/model/reason.ts";

export function repairRefusalSamples(text: string): readonly RepairRefusal[] {
  const target = { kind: "webhook", name: text } as const;
  const address: BackendAddress = { kind: "service", namespace: text, name: text, port: 443 };
  const secret = { group: "", version: "v1", resource: "secrets", namespace: text, name: text };
  const workload: Workload = { kind: "deployment", namespace: text, name: text, hasEmptyDir: false };
  const group = "admissionregistration.k8s.io";
  const object = { ...secret, group, resource: "validatingwebhookconfigurations", namespace: null };
  const webhooks: readonly CallerRef[] = [{ kind: "validating", object, webhook: text }];
  const owner = {
    id: "gatekeeper",
    product: "Gatekeeper",
    instance: null,
    role: "controller",
    renewsAutomatically: true,
  } as const;
  const samples: { readonly [C in RepairRefusal["code"]]: RepairRefusal & { readonly code: C } } = {
    "not-found": { code: "not-found", target, known: [`${text}s`] },
    "not-read": { code: "not-read", target, what: text, reason: foreignText(text) },
    "service-missing": { code: "service-missing", target, address },
    "external-backend": { code: "external-backend", target, address },
    "secret-unknown": { code: "secret-unknown", target, address, workloads: [workload] },
    "secret-missing": { code: "secret-missing", target, address, missing: [text] },
    "secret-immutable": { code: "secret-immutable", target, secret, workloads: [workload] },
    "not-verified": { code: "not-verified", target: { kind: "apiservice", name: text } },
    owned: { code: "owned", target, owner, address, secret, workloads: [workload], callers: webhooks },
    "clock-behind": { code: "clock-behind", target, notBefore: 0 },
    "needs-naming": { code: "needs-naming", target, workloads: [{ workload, reason: "empty-dir" }] },
    "bare-pod": { code: "bare-pod", target, workload: { ...workload, kind: "pod" } },
    "blocks-itself": { code: "blocks-itself", target, webhooks },
    "blocked-by-other": { code: "blocked-by-other", target, webhooks },
    "csr-rejected": {
      code: "csr-rejected",
      target: { kind: "csr", name: text },
      objection: { code: "name-of-api", name: text },
    },
  };
  const deadlock = { webhooks: [{ object, name: text, index: 0 }], workloads: [workload] };
  return [
    ...Object.values(samples),
    { ...samples["secret-unknown"], deadlock },
    { ...samples["secret-missing"], deadlock },
  ];
}
