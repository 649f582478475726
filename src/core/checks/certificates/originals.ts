// Finds the certificate that a copy was made from, by its key or by its subject and signature.
import { findKubeconfigFile, isInUserHome } from "../../model/pki/kubeconfig-file.ts";
import { hasReason } from "../../model/reason.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { commonName, parseName } from "../../pki/names.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { isSignedBy } from "../../pki/verify.ts";
import { type Facts, type SlotFacts, findSigningAuthority } from "../facts.ts";

export interface Original {
  readonly slot: SlotFacts["slot"];
  readonly leaf: Certificate;
  readonly because: "same-key" | "same-identity";
}

/**
 * Returns the managed certificate that `copy` is a copy of, or null. The two must have the same public key, or the same subject
 * and CA. The CA is identified by verifying the signature, so an expired copy still matches.
 */
export function findOriginalSlot(facts: Facts, copy: SlotFacts): Original | null {
  if (copy.certificate.state !== "present") return null;
  const { leaf } = copy.certificate.value;
  if (isOfUser(copy) && !holdsKey(copy, leaf)) return null;
  const candidates = copy.slot.copyOf.flatMap((id) => {
    const candidate = facts.slots.get(id);
    return candidate?.certificate.state === "present" ? [candidate] : [];
  });
  const found = (because: Original["because"], matches: (other: Certificate) => boolean): Original | null => {
    const match = candidates.find(
      (candidate) => candidate.certificate.state === "present" && matches(candidate.certificate.value.leaf),
    );
    return match?.certificate.state === "present"
      ? { slot: match.slot, leaf: match.certificate.value.leaf, because }
      : null;
  };
  return (
    found("same-key", (other) => isSamePublicKey(other.spkiDer, leaf.spkiDer)) ??
    found("same-identity", (other) => sameIdentity(facts, copy, leaf, other))
  );
}

/**
 * Handles a copy whose source certificate is missing, unreadable or damaged, and returns the location of that source. A
 * location matches if the profile expects the copy's common name there and the cluster's CA signed the copy. Returns null
 * if no location matches.
 */
export function findUnreadableOriginal(facts: Facts, copy: SlotFacts): SlotFacts | null {
  if (copy.certificate.state !== "present") return null;
  const { leaf } = copy.certificate.value;
  if (!isSignedByClusterCa(facts, copy, leaf)) return null;
  const name = commonName(parseName(leaf.subjectDer)) ?? "";
  const hidden = copy.slot.copyOf.flatMap((id) => {
    const candidate = facts.slots.get(id);
    if (candidate === undefined || candidate.certificate.state === "present") return [];
    const isExpected = candidate.certificate.state !== "missing" || !candidate.slot.optional;
    return isExpected && candidate.slot.expected.commonNames?.includes(name) === true ? [candidate] : [];
  });
  return hidden[0] ?? null;
}

/** Checks whether a copy may follow a lost original that has the same subject. Any user can create a certificate with that subject. */
export function mayFollowLostOriginal(facts: Facts, copy: SlotFacts, leaf: Certificate): boolean {
  return !isOfUser(copy) || (holdsKey(copy, leaf) && isSignedByClusterCa(facts, copy, leaf));
}

function isOfUser({ slot }: SlotFacts): boolean {
  return isInUserHome(findKubeconfigFile(slot)?.path ?? "");
}

/**
 * A copy receives the key of its original, and certificates are public, so a user has to hold the old key. The exception is facts
 * that were collected without openssl, which do not describe any key.
 */
function holdsKey({ key }: SlotFacts, leaf: Certificate): boolean {
  if (key.state === "unreadable") return hasReason(key.reason, "openssl-missing");
  return key.state === "present" && isSamePublicKey(key.value.spkiDer, leaf.spkiDer);
}

function sameIdentity(facts: Facts, copy: SlotFacts, leaf: Certificate, other: Certificate): boolean {
  return (
    Buffer.compare(leaf.subjectDer, other.subjectDer) === 0 &&
    (copy.slot.isInstallerCopy ?? isSignedByClusterCa(facts, copy, leaf))
  );
}

export function isSignedByClusterCa(facts: Facts, copy: SlotFacts, leaf: Certificate): boolean {
  const authority = findSigningAuthority(facts, copy.slot);
  if (authority?.certificate.state !== "present") return false;
  return authority.certificate.value.certificates.some((anchor) => isSignedBy(leaf, anchor));
}
