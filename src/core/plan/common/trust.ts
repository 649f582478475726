// Finds kubeconfigs that embed a different CA or an older certificate of the node's CA, and decides which ones a renewal
// corrects.
import { findOutdatedTrust, refusesServer } from "../../checks/certificates/issuer-checks.ts";
import {
  type AuthorityFacts,
  type Facts,
  type ObjectFacts,
  type SlotFacts,
  findSigningAuthority,
} from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import { expiresWithin } from "../../model/pki/validity.ts";
import type { RenewReason } from "../../model/plan/decision.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";

export interface TrustToCorrect {
  readonly object: ObjectFacts;
  readonly cluster: string;
  /** The formatted address of the correct CA certificate. */
  readonly authority: string;
}

/**
 * Returns the change that corrects the CA certificate embedded in a kubeconfig. Returns null if that certificate is correct, or
 * if the kubeconfig refers to a CA file instead of embedding the certificate.
 */
export function trustToCorrect(facts: Facts, slot: SlotFacts): TrustToCorrect | null {
  const authority = findSigningAuthority(facts, slot.slot);
  if (!slot.cluster?.isEmbedded || authority === null) return null;
  if (!refusesServer(facts, slot) && findOutdatedTrust(facts, slot) === null) return null;
  const { object, name } = slot.cluster;
  return { object, cluster: name, authority: formatAddress(authority.slot.certificate) };
}

/**
 * Returns a reason to renew a kubeconfig if its embedded CA certificate is wrong, or is outdated and due for renewal. An
 * outdated CA certificate that is not yet due is left alone, because the shell script that `plan --script` generates
 * cannot replace it.
 */
export function trustReasons(
  facts: Facts,
  slot: SlotFacts,
  request: Pick<RenewRequest, "withinSeconds">,
): readonly RenewReason[] {
  if (trustToCorrect(facts, slot) === null) return [];
  const reason = { code: "trusts-another", authority: slot.slot.authority ?? "" } as const;
  const old = findOutdatedTrust(facts, slot);
  if (old === null || refusesServer(facts, slot)) return [reason];
  return expiresWithin(old, facts.at, request.withinSeconds * 1000)
    ? [{ ...reason, notAfter: old.notAfter }]
    : [];
}

/** Returns the CA certificate files that a run reads in order to correct the CA certificates embedded in the kubeconfigs `slots`. */
export function trustObjects(facts: Facts, slots: readonly SlotFacts[]): readonly ObjectFacts[] {
  const authorities = slots.flatMap((slot): readonly AuthorityFacts[] => {
    const authority = trustToCorrect(facts, slot) === null ? null : findSigningAuthority(facts, slot.slot);
    return authority === null ? [] : [authority];
  });
  return authorities.flatMap(({ objects, slot }) =>
    objects.filter(({ address }) => formatAddress(address) === formatAddress(slot.certificate)),
  );
}
