// Evaluates certificates of other services, such as registries, webhooks, web pages and meshes. The node's files are not
// involved.
import type { Service, Symptom } from "../../model/checks/diagnosis.ts";
import { isRefusal } from "./certificate-rejections.ts";
import { type DiagnosisDraft, logEvidence } from "./draft.ts";
import type { NodeKnowledge } from "./knowledge.ts";

/**
 * Diagnoses a rejected certificate of a service outside the control plane, such as a registry or a webhook. Returns null if the
 * log line may be about the control plane.
 */
export function evaluateService(symptom: Symptom): readonly DiagnosisDraft[] | null {
  const { code, params } = symptom;
  const { service } = params;
  if (service === undefined || !isRefusal(code)) return null;
  // Certificates are not issued with future start dates, so one of the two clocks is wrong.
  const clock: readonly DiagnosisDraft[] =
    code === "not-yet-valid"
      ? [{ cause: "clock-wrong", certainty: "likely", evidence: [logEvidence(symptom)] }]
      : [];
  return [
    ...clock,
    {
      cause: "service-certificate",
      certainty: "likely",
      evidence: [logEvidence(symptom)],
      subject: nameOf(service),
      refusal: code,
      service,
    },
  ];
}

function nameOf({ address, name, kind }: Service): string {
  return name ?? address ?? kind;
}

/**
 * Diagnoses a browser's certificate error for a TKEStack web page. The TKEStack component serves the certificate that its
 * API pod loaded at startup.
 */
export function evaluateWeb(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const subject = symptom.params.subject ?? null;
  const isPlatform =
    node === null || node.facts.inventory.nodes.some(({ platform }) => platform !== undefined);
  const certainty = isPlatform ? "likely" : "possible";
  return [{ cause: "platform-web-certificate", certainty, evidence: [logEvidence(symptom)], subject }];
}

/**
 * Diagnoses an alert about a hosted service mesh. The mesh's certificates are Secrets in another cluster, so the node's files
 * cannot confirm the diagnosis.
 */
export function evaluateMesh(symptom: Symptom): readonly DiagnosisDraft[] {
  const subject = symptom.params.subject ?? null;
  return [
    { cause: "hosted-mesh-certificate", certainty: "likely", evidence: [logEvidence(symptom)], subject },
  ];
}

/**
 * Diagnoses a service mesh sidecar that has received no configuration. Possible causes include an expired root certificate and an
 * unreachable mesh control plane.
 */
export function evaluateMeshConfiguration(symptom: Symptom): readonly DiagnosisDraft[] {
  const step = { code: "secrets", namespace: "istio-system" } as const;
  return [{ cause: "mesh-not-configured", certainty: "possible", evidence: [logEvidence(symptom)], step }];
}
