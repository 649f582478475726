// Decides when a renewal keeps a certificate's existing key or lifetime instead of applying the defaults.
import type { Facts, SlotFacts } from "../../checks/facts.ts";
import { dayMs, daySeconds } from "../../model/duration.ts";
import type { CertificateSlot } from "../../model/pki/inventory.ts";
import { isNotYetValid } from "../../model/pki/validity.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import { sansFor } from "./named.ts";

/**
 * Checks whether a renewal reuses the existing private key. A key that signs service account tokens is always reused, because
 * replacing it would invalidate all tokens.
 */
export function keepsKey(
  { signsTokens }: CertificateSlot,
  { keepKey }: Pick<RenewRequest, "keepKey">,
): boolean {
  return keepKey || signsTokens === true;
}

/**
 * Returns the new certificate's lifetime in seconds. Returns the old lifetime if this certificate is configured to keep its
 * lifetime and the operator did not specify one. Otherwise returns the lifetime in the request.
 * @param old the certificate to replace, or the backup of a lost one
 */
export function chooseValiditySeconds(
  { slot, certificate }: SlotFacts,
  request: Pick<RenewRequest, "validitySeconds" | "validityIsExplicit" | "validitySource">,
  old = certificate.state === "present" ? certificate.value.leaf : undefined,
): number {
  if (slot.keepsValidity !== true || isChosen(request) || old === undefined) return request.validitySeconds;
  const { notBefore, notAfter } = old;
  const seconds = Math.round((notAfter - notBefore) / 1000);
  // A certificate that expires before it becomes valid has no lifetime to keep.
  if (seconds <= 0) return request.validitySeconds;
  // Renewals are backdated by five minutes. Subtract them so that the lifetime does not grow with each renewal.
  return seconds > 3600 && seconds % 3600 === 300 ? seconds - 300 : seconds;
}

/**
 * Returns the lifetime in seconds for the successor of a stored certificate. Adding a SAN does not bring its expiry date forward,
 * unless the operator specified a lifetime.
 */
export function chooseSuccessorSeconds({ at }: Facts, stored: SlotFacts, request: RenewRequest): number {
  const usual = chooseValiditySeconds(stored, request);
  const { slot, certificate } = stored;
  if (isChosen(request) || certificate.state !== "present" || sansFor(slot, request).length === 0)
    return usual;
  const { leaf } = certificate.value;
  // The openssl commands of a runbook take whole days.
  const remaining = Math.ceil((leaf.notAfter - at) / dayMs) * daySeconds;
  return isNotYetValid(leaf, at) || at + usual * 1000 >= leaf.notAfter ? usual : remaining;
}

function isChosen(request: Pick<RenewRequest, "validityIsExplicit" | "validitySource">): boolean {
  return request.validityIsExplicit || request.validitySource?.kind === "cluster-file";
}
