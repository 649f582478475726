// Distinguishes a kubeconfig with the wrong CA from one whose CA certificate is outside its validity period.
import type { CauseCode } from "../../model/checks/diagnosis.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";

/** Returns the cause if a finding is only about the dates of a kubeconfig's CA certificate, otherwise null. */
export function findCaDateCause({ code, params }: AnyFinding): CauseCode | null {
  if (code === "kubeconfig-rejects-server") return params.isExpired ? "certificate-expired" : null;
  if (code !== "kubeconfig-authority-differs") return null;
  if (params.endedAt !== undefined) return "certificate-expired";
  return params.startsAt === undefined ? null : "certificate-not-yet-valid";
}
