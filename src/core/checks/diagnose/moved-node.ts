// Diagnoses a node that no longer has an address with which it is configured.
import { canonicalizeHost } from "../../formats/hosts.ts";
import type { Symptom } from "../../model/checks/diagnosis.ts";
import { type DiagnosisDraft, logEvidence } from "./draft.ts";
import type { NodeKnowledge } from "./knowledge.ts";

export function diagnoseLostAddresses({ findings }: NodeKnowledge): readonly DiagnosisDraft[] {
  return findings
    .filter((finding) => finding.code === "node-address-lost")
    .map(({ params: { address, component } }) => ({
      cause: "node-moved",
      certainty: "confirmed",
      subject: address,
      evidence: [{ code: "bound-address", component, address }],
      ...(component === "etcd" && { harms: ["api-down", "node-not-ready"] as const }),
    }));
}

/** Evaluates etcd's failure to listen. A copy of the node's files does not show which addresses the node has. */
export function evaluateUnavailableAddress(
  symptom: Symptom,
  node: NodeKnowledge | null,
): readonly DiagnosisDraft[] {
  const subject = canonicalizeHost(symptom.params.subject ?? "");
  const log = logEvidence(symptom);
  const lost = node && diagnoseLostAddresses(node).find((draft) => draft.subject === subject);
  if (lost) return [{ ...lost, evidence: [...lost.evidence, log] }];
  if (node !== null && isResolved(subject, node)) return [];
  const step = { code: node?.localNetwork === undefined ? "diagnose-writer" : "none" } as const;
  return [{ cause: "node-moved", certainty: "likely", subject, evidence: [log], harms: ["api-down"], step }];
}

/** Checks whether the node has the address again, or etcd is now configured with another one. */
function isResolved(address: string, { facts, localNetwork }: NodeKnowledge): boolean {
  const bound = (facts.inventory.nodes[0]?.installation?.boundAddresses ?? []).filter(
    ({ component, isInferred }) => component === "etcd" && isInferred !== true,
  );
  return (
    localNetwork?.addresses.has(address) === true ||
    (bound.length > 0 && bound.every((one) => one.address !== address))
  );
}
