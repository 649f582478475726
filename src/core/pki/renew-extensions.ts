// Builds the extensions of a renewed certificate, copying the old ones byte for byte where nothing has to change.
import { findExtension, type Certificate, type Extension } from "./certificate.ts";
import { encodeOctetString } from "./der-values.ts";
import { encodeSequence, encodeTlv, equalBytes, readChildren, readWhole, tags } from "./der.ts";
import { neverCritical } from "./extension-values.ts";
import {
  authorityKeyId,
  encodeAuthorityKeyId,
  encodeAuthorityKeyIdValue,
  encodeBasicConstraints,
  encodeExtendedKeyUsages,
  encodeExtension,
  encodeGeneralName,
  encodeKeyUsage,
  encodeSubjectAltNames,
  encodeSubjectKeyId,
  extensionOids,
  type SanEntry,
  type SanInput,
} from "./extensions.ts";
import { computeKeyId } from "./fingerprints.ts";
import { isSamePublicKey } from "./public-keys.ts";

/** Re-encodes an extension with another value. It stays critical unless Go would reject that. */
function withValue({ oid, critical }: Extension, valueDer: Uint8Array): Uint8Array {
  return encodeExtension(oid, critical && !neverCritical.has(oid), valueDer);
}

/** Returns the extension's DER, with its `critical` flag corrected if parsers would reject it. */
function repairCriticalFlag(extension: Extension): Uint8Array {
  const { oid, critical, isCriticalEncoded, valueDer, der } = extension;
  const isFaulty = critical ? neverCritical.has(oid) : isCriticalEncoded;
  return isFaulty ? withValue(extension, valueDer) : der;
}

/** The values of the issuing CA that are written to a certificate's authority key identifier (AKI). */
export interface IssuerIdentity {
  readonly keyId: Uint8Array;
  readonly issuerDer: Uint8Array;
  readonly serial: Uint8Array;
}

/**
 * Fills the fields that the old AKI has (keyid, DirName and serial) with the issuer's current values. A CA with another name gets
 * only the keyid, because with the other fields OpenSSL would reject its cross-signed certificate.
 */
function renewAuthorityKeyId(old: Certificate, extension: Extension, issuer: IssuerIdentity): Uint8Array {
  const oldAki = authorityKeyId(old) ?? {};
  const issuerDer = encodeTlv(0xa4, issuer.issuerDer);
  if (oldAki.issuerDer && !equalBytes(oldAki.issuerDer, issuerDer))
    return withValue(extension, encodeAuthorityKeyIdValue({ keyId: issuer.keyId }));
  const value = encodeAuthorityKeyIdValue({
    ...(oldAki.keyId && { keyId: issuer.keyId }),
    ...(oldAki.issuerDer && { issuerDer }),
    ...(oldAki.serial && { serial: issuer.serial }),
  });
  return equalBytes(value, extension.valueDer) ? repairCriticalFlag(extension) : withValue(extension, value);
}

function renewSubjectKeyId(old: Certificate, extension: Extension, spkiDer: Uint8Array): Uint8Array {
  if (isSamePublicKey(old.spkiDer, spkiDer)) return repairCriticalFlag(extension);
  return withValue(extension, encodeOctetString(computeKeyId(spkiDer)));
}

export function toGeneralNameDer(name: SanInput | SanEntry): Uint8Array {
  return "der" in name ? name.der : encodeGeneralName(name);
}

/** Returns the names in `wanted` that are not in `present`, without duplicates. */
function missingNames(present: readonly Uint8Array[], wanted: readonly Uint8Array[]): Uint8Array[] {
  const missing: Uint8Array[] = [];
  for (const name of wanted) {
    if (![...present, ...missing].some((other) => equalBytes(other, name))) missing.push(name);
  }
  return missing;
}

function renewSans(extension: Extension, { addSans, withoutSans = [] }: NameChanges): Uint8Array {
  const list = readWhole(extension.valueDer, tags.sequence);
  const all = readChildren(extension.valueDer, list).map((tlv) =>
    extension.valueDer.subarray(tlv.start, tlv.end),
  );
  const present = all.filter((name) => !withoutSans.some((other) => equalBytes(other, name)));
  const missing = missingNames(present, addSans);
  return missing.length === 0 && present.length === all.length
    ? repairCriticalFlag(extension)
    : withValue(extension, encodeSequence(...present, ...missing));
}

interface NameChanges {
  readonly addSans: readonly Uint8Array[];
  readonly withoutSans?: readonly Uint8Array[];
}

/** Changes to the extensions of a renewed certificate. */
export interface ExtensionCorrection {
  /** The complete list of extended key usages. */
  readonly usages?: readonly string[];
  /** If true, kubeadm's leaf extensions are used, and only the SANs are carried over. */
  readonly rebuilds?: boolean;
}

interface ExtensionChanges extends NameChanges {
  readonly spkiDer: Uint8Array;
  readonly issuer: IssuerIdentity;
  readonly correction?: ExtensionCorrection;
  /** The key identifier to add if the old certificate lacks it. Both get the value `issuer.keyId`, so `subject` is for a root CA. */
  readonly requiredKeyId?: "authority" | "subject";
}

export function renewExtensions(old: Certificate, changes: ExtensionChanges): Uint8Array[] {
  const { correction = {} } = changes;
  if (correction.rebuilds === true) return newExtensions(old, changes);
  const renewed = old.extensions.map((extension) => {
    if (extension.oid === extensionOids.subjectKeyId)
      return renewSubjectKeyId(old, extension, changes.spkiDer);
    if (extension.oid === extensionOids.authorityKeyId)
      return renewAuthorityKeyId(old, extension, changes.issuer);
    return applyRequestedChanges(extension, changes, correction);
  });
  return [
    ...renewed,
    ...newUsages(old, correction),
    ...newSans(old, changes.addSans),
    ...newKeyId(old, changes),
  ];
}

/** Returns the key identifier that RFC 5280 requires (sections 4.2.1.1 and 4.2.1.2), if the old certificate lacks it. */
function newKeyId(old: Certificate, { requiredKeyId, issuer: { keyId } }: ExtensionChanges): Uint8Array[] {
  if (requiredKeyId === "subject" && !findExtension(old, extensionOids.subjectKeyId))
    return [encodeSubjectKeyId(keyId)];
  if (requiredKeyId === "authority" && !findExtension(old, extensionOids.authorityKeyId))
    return [encodeAuthorityKeyId({ keyId })];
  return [];
}

/** Returns kubeadm's leaf extensions, in kubeadm's order (app/util/pkiutil/pki_helpers.go: NewSignedCert). */
function newExtensions(old: Certificate, changes: ExtensionChanges): Uint8Array[] {
  const { issuer, correction: { usages = [] } = {} } = changes;
  const names = old.extensions.find(({ oid }) => oid === extensionOids.subjectAltName);
  return [
    encodeKeyUsage(["digitalSignature", "keyEncipherment"]),
    ...(usages.length === 0 ? [] : [encodeExtendedKeyUsages(usages)]),
    encodeBasicConstraints({ isCa: false }),
    encodeAuthorityKeyId({ keyId: issuer.keyId }),
    ...(names ? [renewSans(names, changes)] : newSans(old, changes.addSans)),
  ];
}

/** Applies the changes to SANs and usages. CSRs for an external CA use the same logic. */
function applyRequestedChanges(
  extension: Extension,
  names: NameChanges,
  { usages }: ExtensionCorrection,
): Uint8Array {
  if (extension.oid === extensionOids.subjectAltName) return renewSans(extension, names);
  if (extension.oid === extensionOids.extendedKeyUsage && usages)
    return encodeExtendedKeyUsages(usages, extension.critical);
  return repairCriticalFlag(extension);
}

/** Usages for a certificate that has no such extension. */
function newUsages(old: Certificate, { usages }: ExtensionCorrection): Uint8Array[] {
  if (!usages || findExtension(old, extensionOids.extendedKeyUsage)) return [];
  return [encodeExtendedKeyUsages(usages)];
}

/** A SAN extension for a certificate that has none, when names are to be added. */
function newSans(old: Certificate, addSans: readonly Uint8Array[]): Uint8Array[] {
  const names = missingNames([], addSans);
  if (names.length === 0 || findExtension(old, extensionOids.subjectAltName)) return [];
  // RFC 5280 section 4.2.1.6: critical when the subject is empty.
  const sanEntries = names.map((der) => ({ kind: "other" as const, value: "", der }));
  return [encodeSubjectAltNames(sanEntries, old.subjectDer.length === 2)];
}

const requestedOids: ReadonlySet<string> = new Set([
  extensionOids.subjectAltName,
  extensionOids.keyUsage,
  extensionOids.extendedKeyUsage,
]);

/**
 * Returns the extensions of a CSR for an external CA: the old certificate's SAN, key usage and extended key usage, byte for byte
 * and in order. Names are added and corrections made as in `renewCertificate`. Extensions that the CA decides (SKI, AKI,
 * basicConstraints) are omitted.
 * @returns whole extensions, DER
 */
export function requestedExtensions(
  old: Certificate,
  addSans: readonly (SanInput | SanEntry)[] = [],
  { withoutSans = [], ...correction }: RequestCorrection = {},
): readonly Uint8Array[] {
  const names = { addSans: addSans.map(toGeneralNameDer), withoutSans: withoutSans.map(toGeneralNameDer) };
  const isRebuilt = correction.rebuilds === true;
  const kept = old.extensions.filter(
    ({ oid }) => requestedOids.has(oid) && (!isRebuilt || oid === extensionOids.subjectAltName),
  );
  return [
    ...(isRebuilt ? [encodeKeyUsage(["digitalSignature", "keyEncipherment"])] : []),
    ...(isRebuilt && correction.usages ? [encodeExtendedKeyUsages(correction.usages)] : []),
    ...kept.map((extension) => applyRequestedChanges(extension, names, correction)),
    ...(isRebuilt ? [] : newUsages(old, correction)),
    ...newSans(old, names.addSans),
  ];
}

export interface RequestCorrection extends ExtensionCorrection {
  readonly withoutSans?: readonly (SanInput | SanEntry)[];
}
