// Decides whether a missing or truncated certificate is recreated, and if not, why.
import { findOriginalSlot, mayFollowLostOriginal } from "../../checks/certificates/originals.ts";
import { isTruncatedLeaf } from "../../checks/certificates/truncated-certificate.ts";
import {
  type AuthorityFacts,
  type Facts,
  type SlotFacts,
  findSigningAuthority,
  isExternallyManaged,
} from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import type { CertificateSlot } from "../../model/pki/inventory.ts";
import type { Decision, IdentityGap } from "../../model/plan/decision.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import { equalBytes } from "../../pki/der.ts";
import { isLimitedToNames } from "../common/named.ts";
import { trustReasons } from "../common/trust.ts";
import { resolveMissingIdentity } from "./identity.ts";
import { kubeconfigServer } from "./recreate.ts";

/**
 * Decides whether to recreate a missing certificate. A missing certificate is selected by default, like an expired one, unless
 * the request names only other certificates.
 */
export function decideMissing(
  facts: Facts,
  slot: SlotFacts,
  { request, isAsked }: { readonly request: RenewRequest; readonly isAsked: boolean },
): Decision {
  const { id } = slot.slot;
  if (!isLost(slot) || isDanglingOperatorLink(slot))
    return { slot: id, action: "keep", reasons: [{ code: "missing" }] };
  if (isLimitedToNames(request) && !isAsked)
    return { slot: id, action: "keep", reasons: [{ code: "not-selected" }] };
  const authority = findSigningAuthority(facts, slot.slot);
  const result = resolveMissingIdentity(facts, slot);
  const unknown = (lacking: IdentityGap): Decision => ({
    slot: id,
    action: "keep",
    reasons: [{ code: "identity-unknown", lacking }],
  });
  if (result.state === "unknown" && result.lacking === "not-used-here") return unknown(result.lacking);
  if (authority === null) return unknown("authority");
  if (isExternallyManaged(authority))
    return {
      slot: id,
      action: "keep",
      reasons: [{ code: "externally-managed", authority: authority.slot.name }],
    };
  if (isMissing(authority)) {
    const found = oldAuthorityPath(facts, authority);
    return {
      slot: id,
      action: "keep",
      reasons: [{ code: "authority-missing", authority: authority.slot.name, found }],
    };
  }
  if (result.state === "unknown") return unknown(result.lacking);
  if (needsServer(slot) && kubeconfigServer(facts, slot, result.identity) === null) return unknown("server");
  const { old } = result.identity;
  const from = old === null ? null : formatAddress(old.backup.address);
  const code = slot.certificate.state === "missing" ? "missing" : "truncated";
  return { slot: id, action: "renew", reasons: [{ code, from }, ...trustReasons(facts, slot, request)] };
}

/**
 * Checks whether a certificate's file is missing or truncated. Returns false for a kubeconfig that has no client certificate,
 * because such a kubeconfig uses another authentication method.
 */
export function isLost(facts: SlotFacts): boolean {
  const { slot, certificate, objects } = facts;
  if (certificate.state !== "missing") return isTruncatedLeaf(facts);
  return slot.holder.form === "pem" || objects.length === 0;
}

/** Checks for a dangling symlink that an operator created. The kubelet is the only component that creates its own links. */
function isDanglingOperatorLink({ slot, certificate }: SlotFacts): boolean {
  if (slot.management === "kubelet" || certificate.state !== "missing") return false;
  return certificate.danglingLink !== null;
}

/** Checks whether a CA's certificate is missing and the plan does not recreate it. */
export function isMissing({ certificate, plannedIssue }: AuthorityFacts): boolean {
  return certificate.state === "missing" && plannedIssue === undefined;
}

/** Returns the path of an old copy of the CA certificate, for use in messages, or null. */
export function oldAuthorityPath(facts: Facts, { slot }: AuthorityFacts): string | null {
  return facts.recreationSources?.authorities.get(slot.id)?.[0]?.certificate.address.path ?? null;
}

function needsServer({ slot }: SlotFacts): boolean {
  return slot.holder.form === "kubeconfig";
}

/**
 * Returns the location of the certificate that `copy` is a copy of. This includes a missing certificate that the plan
 * recreates. Returns null if there is no such location.
 */
export function originalSlot(facts: Facts, copy: SlotFacts): CertificateSlot | null {
  return findOriginalSlot(facts, copy)?.slot ?? recreatedOriginal(facts, copy);
}

/**
 * Finds a missing certificate that would be recreated with the same subject as `copy`, and returns its location. Returns
 * null if there is none.
 */
export function recreatedOriginal(facts: Facts, copy: SlotFacts): CertificateSlot | null {
  if (copy.certificate.state !== "present") return null;
  const { leaf } = copy.certificate.value;
  const found = copy.slot.copyOf.find((id) => {
    const candidate = facts.slots.get(id);
    if (!candidate || !isLost(candidate)) return false;
    const result = resolveMissingIdentity(facts, candidate);
    return result.state === "known" && equalBytes(result.identity.subjectDer, leaf.subjectDer);
  });
  if (found === undefined || !mayFollowLostOriginal(facts, copy, leaf)) return null;
  return facts.slots.get(found)?.slot ?? null;
}
