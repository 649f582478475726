// Diagnoses an API server that is down although the stored certificates are usable.
import type { Evidence } from "../../model/checks/diagnosis.ts";
import type { DiagnosisDraft } from "./draft.ts";
import type { NodeKnowledge } from "./knowledge.ts";
import { isDistribution } from "./programs.ts";

export function diagnoseApiOutage(node: NodeKnowledge): readonly DiagnosisDraft[] {
  const { outage } = node;
  if (outage === undefined) return [];
  const { endpoint, state, failing, mayUseOldCertificate } = outage;
  const evidence: readonly Evidence[] = [
    { code: "api-outage", endpoint, state, mayUseOldCertificate },
    ...findLastError(failing, node),
  ];
  const certainty = state === "unknown" ? "possible" : "confirmed";
  return [{ cause: "api-server-down", certainty, subject: failing, evidence }];
}

/**
 * Returns a program's last logged error as evidence. A distribution's unit and log names may differ, as with k0scontroller and
 * k0s.
 */
export function findLastError(program: string, { lastErrors }: NodeKnowledge): readonly Evidence[] {
  const distributionError = isDistribution(program)
    ? [...(lastErrors ?? [])].find(([name]) => isDistribution(name))?.[1]
    : undefined;
  const line = lastErrors?.get(program) ?? distributionError;
  return line === undefined ? [] : [{ ...line, code: "last-error" }];
}
