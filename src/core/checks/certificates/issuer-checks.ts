// Checks a certificate's key, its issuer, and the CA that its kubeconfig trusts.
import type { AnyFinding } from "../../model/checks/finding.ts";
import { isIssued, type SlotId } from "../../model/pki/inventory.ts";
import { expiresWithin, isExpired, isNotYetValid } from "../../model/pki/validity.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { publicKeyFingerprint } from "../../pki/fingerprints.ts";
import { formatName, parseName } from "../../pki/names.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { isAuthority, isSignedBy } from "../../pki/verify.ts";
import { type Facts, type KeyFacts, type SlotFacts, type Stored, findSigningAuthority } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";
import { type ReadableSlot, findLoadedKey } from "../readable-slot.ts";
import { findOriginalSlot } from "./originals.ts";
import { isRenamed } from "./renamed-authority.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "key-does-not-match": { readonly certificateSpki: string; readonly keySpki: string };
    "wrong-issuer": { readonly authority: string; readonly issuer: string; readonly sameName: boolean };
    /** `isMended` is set if renewing the kubeconfig corrects its CA. */
    "kubeconfig-authority-differs": {
      readonly cluster: string;
      readonly authority: string;
      readonly path: string;
      readonly isMended?: true;
      /** Set if the kubeconfig has an older certificate of the same CA: the time at which that certificate expired. */
      readonly endedAt?: number;
      /** Set if the kubeconfig has a certificate of the same CA that is not valid yet: its start date. */
      readonly startsAt?: number;
    };
    "replica-differs": {
      readonly original: SlotId;
      readonly originalSerialHex: string;
      readonly serialHex: string;
      /** The expiry dates of the original and the copy. They tell the two apart if a reissued certificate kept its serial. */
      readonly originalNotAfter: number;
      readonly notAfter: number;
    };
    /** The kubeconfig at `path` refers to the CA file `found`, but the node's CA file is `wanted`. */
    "trusted-file-differs": { readonly path: string; readonly found: string; readonly wanted: string };
  }
}

export function keyDoesNotMatch({ facts, leaf, report, context }: ReadableSlot): readonly AnyFinding[] {
  const key = findLoadedKey(facts, context);
  if (key.state !== "present") return [];
  if (isSamePublicKey(leaf.spkiDer, key.value.spkiDer)) return [];
  const certificateSpki = publicKeyFingerprint(leaf.spkiDer);
  const keySpki = publicKeyFingerprint(key.value.spkiDer);
  return [report("key-does-not-match", "critical", { certificateSpki, keySpki })];
}

/** Checks whether a key is present and matches the certificate. */
export function hasMatchingKey(certificate: Certificate, key: Stored<KeyFacts>): boolean {
  return key.state === "present" && isSamePublicKey(certificate.spkiDer, key.value.spkiDer);
}

export function wrongIssuer({ facts, stored, leaf, report, context }: ReadableSlot): readonly AnyFinding[] {
  const authority = findSigningAuthority(context.facts, facts.slot);
  if (authority?.certificate.state !== "present") return [];
  const anchors = authority.certificate.value.certificates;
  // If the CA file holds a leaf certificate, only that problem is reported, and not the certificates that the real CA signed.
  if (!anchors.some(isAuthority)) return [];
  const intermediates = stored.certificates.filter((certificate) => certificate !== leaf);
  if (chainsToAnchor(leaf, intermediates, anchors) || isRenamed(context.facts, authority)) return [];
  const sameName = anchors.some((anchor) => Buffer.compare(anchor.subjectDer, leaf.issuerDer) === 0);
  const issuer = formatName(parseName(leaf.issuerDer));
  return [report("wrong-issuer", "critical", { authority: authority.slot.name, issuer, sameName })];
}

/** Limits the cost of a hostile bundle, like maxChainSignatureChecks in Go's crypto/x509. */
const maxSignatureChecks = 100;

/**
 * Checks whether a leaf certificate chains to one of the trusted CA certificates in `anchors`. Signatures are verified, because
 * two CAs may have the same subject. Each intermediate is visited once.
 */
export function chainsToAnchor(
  leaf: Certificate,
  intermediates: readonly Certificate[],
  anchors: readonly Certificate[],
): boolean {
  let signatureChecks = 0;
  const signs = (issuer: Certificate, issued: Certificate): boolean => {
    if (Buffer.compare(issued.issuerDer, issuer.subjectDer) !== 0 || ++signatureChecks > maxSignatureChecks)
      return false;
    return isSignedBy(issued, issuer);
  };
  const reached = [leaf];
  const open = new Set(intermediates.filter(isAuthority));
  for (const issued of reached) {
    if (anchors.some((anchor) => signs(anchor, issued))) return true;
    for (const next of open) {
      if (!signs(next, issued)) continue;
      open.delete(next);
      reached.push(next);
    }
  }
  return false;
}

/**
 * Checks whether a kubeconfig trusts none of this node's CA certificates, in which case a client that uses the kubeconfig rejects
 * the API server.
 */
function trustsAnother(facts: Facts, slot: SlotFacts): boolean {
  const authority = findSigningAuthority(facts, slot.slot);
  // A kubeconfig that the profile does not list may be for another server, such as a webhook.
  if (!slot.trusted || slot.slot.isAdopted || authority?.certificate.state !== "present") return false;
  const onDisk = authority.certificate.value.certificates;
  return !slot.trusted.some((anchor) => onDisk.some((other) => isSameAuthority(anchor, other)));
}

/** Compares subject and key. The key alone is not enough, because Go looks up an issuer by the bytes of its name. */
export function isSameAuthority(one: Certificate, other: Certificate): boolean {
  return equalBytes(one.subjectDer, other.subjectDer) && isSamePublicKey(one.spkiDer, other.spkiDer);
}

/** Returns the CA certificate embedded in a kubeconfig if the stored certificate of the same CA expires later, otherwise null. */
export function findOutdatedTrust(facts: Facts, { slot, trusted, cluster }: SlotFacts): Certificate | null {
  const signing = findSigningAuthority(facts, slot)?.signing;
  if (!signing || trusted === null || cluster?.isEmbedded !== true || isExpired(signing, facts.at))
    return null;
  const [last] = trusted
    .filter((one) => isSameAuthority(one, signing))
    .toSorted((a, b) => b.notAfter - a.notAfter);
  return last !== undefined && last.notAfter < signing.notAfter ? last : null;
}

/**
 * Warns if a kubeconfig embeds an outdated CA certificate that expires soon. Once that certificate has expired,
 * `kubeconfigAuthorityDiffers` reports it instead.
 */
export function checkExpiringTrust({
  facts,
  context: { facts: all, withinMs },
}: ReadableSlot): readonly AnyFinding[] {
  const { slot, cluster } = facts;
  const [old, authority] = [findOutdatedTrust(all, facts), findSigningAuthority(all, slot)];
  if (!old || !cluster || !authority?.signing) return [];
  if (refusesServer(all, facts) || !expiresWithin(old, all.at, withinMs)) return [];
  if (slot.management === "copy" && !findOriginalSlot(all, facts)) return [];
  const report = createFindingFactory(slot, { ...cluster.object.address, entry: `clusters/${cluster.name}` });
  return [
    report("replica-differs", "warning", {
      original: authority.slot.id,
      originalSerialHex: authority.signing.serialHex,
      serialHex: old.serialHex,
      originalNotAfter: authority.signing.notAfter,
      notAfter: old.notAfter,
    }),
  ];
}

/**
 * Returns the expiry date of a kubeconfig's CA certificate if it has expired while the stored one is still valid, otherwise null.
 */
function trustExpiredAt(facts: Facts, { slot, trusted }: SlotFacts): number | null {
  const { at } = facts;
  const authority = findSigningAuthority(facts, slot);
  if (trusted === null || authority?.certificate.state !== "present") return null;
  const valid = authority.certificate.value.certificates.filter((one) => !isExpired(one, at));
  const known = trusted.filter((anchor) => valid.some((other) => isSameAuthority(anchor, other)));
  const last = Math.max(...known.map(({ notAfter }) => notAfter));
  return known.length > 0 && isExpired({ notAfter: last }, at) ? last : null;
}

/** Returns the start date of a kubeconfig's CA certificate if it is not valid yet while the stored one is, otherwise null. */
function trustStartsAt(facts: Facts, { slot, trusted }: SlotFacts): number | null {
  const signing = findSigningAuthority(facts, slot)?.signing;
  if (!signing || trusted === null || isNotYetValid(signing, facts.at)) return null;
  const known = trusted.filter((anchor) => isSameAuthority(anchor, signing));
  const isEarly = known.length > 0 && known.every((anchor) => isNotYetValid(anchor, facts.at));
  return isEarly ? Math.min(...known.map(({ notBefore }) => notBefore)) : null;
}

/**
 * Checks whether a client that uses this kubeconfig would reject the node's API server, because the kubeconfig's CA
 * certificate is different, has expired or is not valid yet.
 */
export function refusesServer(facts: Facts, slot: SlotFacts): boolean {
  return (
    trustsAnother(facts, slot) || trustExpiredAt(facts, slot) !== null || trustStartsAt(facts, slot) !== null
  );
}

export function kubeconfigAuthorityDiffers({ facts, report, context }: ReadableSlot): readonly AnyFinding[] {
  if (!refusesServer(context.facts, facts) || !facts.cluster) return [];
  if (isRenamed(context.facts, findSigningAuthority(context.facts, facts.slot))) return [];
  const expiredAt = trustExpiredAt(context.facts, facts);
  const startsAt = trustStartsAt(context.facts, facts);
  const { slot, cluster } = facts;
  const { object, name, isEmbedded } = cluster;
  const { path } = object.address;
  // A separate check covers users' kubeconfigs that are not a copy of any managed certificate.
  if (slot.management === "copy" && !findOriginalSlot(context.facts, facts)) return [];
  const renewalFlag = isEmbedded && slot.management !== "observe" ? ({ isMended: true } as const) : {};
  return [
    report("kubeconfig-authority-differs", "critical", {
      cluster: name,
      authority: slot.authority ?? "",
      path,
      ...renewalFlag,
      ...(expiredAt === null ? {} : { endedAt: expiredAt }),
      ...(startsAt === null ? {} : { startsAt }),
    }),
  ];
}

/** Reports a kubeconfig whose CA file differs from the node's CA. It is only a warning: a load balancer may have its own CA. */
export function trustedFileDiffers({
  facts: { slot, cluster },
  report,
  context: { facts },
}: ReadableSlot): readonly AnyFinding[] {
  const authority = findSigningAuthority(facts, slot);
  const { file, certificates = [] } = cluster?.named ?? {};
  if (!cluster || !file || certificates.length === 0 || !isIssued(slot) || !authority?.signing) return [];
  if (slot.isAdopted) return [];
  const own = authority.certificate.state === "present" ? authority.certificate.value.certificates : [];
  // If the node's CA has expired too, that has its own finding.
  const hasExpired = isExpired(authority.signing, facts.at);
  const usable = certificates.filter((one) => hasExpired || !isExpired(one, facts.at));
  if (usable.some((one) => own.some((other) => isSameAuthority(one, other) || isSignedBy(other, one))))
    return [];
  return [
    report("trusted-file-differs", "warning", {
      path: cluster.object.address.path,
      found: file.path,
      wanted: authority.slot.certificate.path,
    }),
  ];
}
