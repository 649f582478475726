// Describes why a stored certificate cannot be read. Pure.
import type { CertificateFacts, Stored } from "../../checks/facts.ts";
import { type Reason, makeReason } from "../../model/reason.ts";

/**
 * Returns the reason why a certificate is unreadable. For a truncated file, the reason states that it is truncated and
 * gives its size.
 */
export function describeCertificateDamage(
  stored: Extract<Stored<CertificateFacts>, { readonly reason: Reason }>,
): Reason {
  if (stored.state !== "broken" || stored.fault !== "truncated") return stored.reason;
  return makeReason("input-truncated", { cause: stored.reason });
}
