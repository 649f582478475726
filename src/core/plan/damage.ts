// What is wrong with a certificate that is there and cannot be read, in words. Pure.
import { type ReasonOrText, makeReason } from "../model/reason.ts";
import type { CertificateFacts, Stored } from "../policy/facts.ts";

/** A bare size means little to a reader. */
export function damageOf(
  stored: Extract<Stored<CertificateFacts>, { readonly reason: ReasonOrText }>,
): ReasonOrText {
  if (stored.state !== "broken" || stored.fault !== "truncated") return stored.reason;
  return makeReason("it ends in the middle ({})", stored.reason);
}
