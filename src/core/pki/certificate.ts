// Parses X.509 certificates (RFC 5280 section 4.1) into views of their DER, which is fast and preserves the exact bytes.
import type { KeyObject } from "node:crypto";
import { AppError, isAppError } from "../model/errors.ts";
import { type Reason, makeReason } from "../model/reason.ts";
import { decodeTime, isDerTime } from "./der-time.ts";
import {
  checkBitString,
  decodeBitString,
  decodeBoolean,
  decodeOid,
  decodeSmallInteger,
  integerFromBytes,
  readIntegerBytes,
} from "./der-values.ts";
import {
  bytesOf,
  checkDer,
  derMalformed,
  expectTag,
  readChildren,
  readTlv,
  readWhole,
  tags,
  type Tlv,
} from "./der.ts";
import { checkExtensionValue, neverCritical } from "./extension-values.ts";
import { nameStringFaults, parseName } from "./names.ts";
import type { PemBlock } from "./pem.ts";
import { readPublicKey } from "./public-keys.ts";

export interface Extension {
  readonly oid: string;
  readonly critical: boolean;
  /** Whether the `critical` BOOLEAN is encoded. DER omits it when false, but some encoders do not. */
  readonly isCriticalEncoded: boolean;
  /** The content of the OCTET STRING. */
  readonly valueDer: Uint8Array;
  /** The whole extension. */
  readonly der: Uint8Array;
}

/** A parsed certificate. All byte fields are views into `der`. */
export interface Certificate {
  readonly der: Uint8Array;
  /** The signed part, tag and length included. */
  readonly tbsDer: Uint8Array;
  readonly version: 1 | 2 | 3;
  /** The content bytes of the INTEGER, unchanged (two's complement). */
  readonly serial: Uint8Array;
  /** Lower case, no separators, no sign byte: `0a1b`; `-05` when negative, `00` when zero. */
  readonly serialHex: string;
  readonly serialDecimal: string;
  /** OID of the signature algorithm. */
  readonly signatureAlgorithm: string;
  /** AlgorithmIdentifier with its parameters. */
  readonly signatureAlgorithmDer: Uint8Array;
  readonly signature: Uint8Array;
  readonly issuerDer: Uint8Array;
  readonly subjectDer: Uint8Array;
  /** Milliseconds since 1970. */
  readonly notBefore: number;
  readonly notAfter: number;
  readonly spkiDer: Uint8Array;
  /** The public key, loaded by OpenSSL on first use; undefined if OpenSSL cannot read it. */
  readonly publicKey: KeyObject | undefined;
  /** In the order of the encoding; empty below version 3. */
  readonly extensions: readonly Extension[];
  /** Irregularities that did not prevent parsing. */
  readonly anomalies: readonly CertificateAnomaly[];
}

function serialHexOf(serial: Uint8Array): string {
  const isNegative = (serial[0] ?? 0) >= 0x80;
  if (isNegative) return `-${evenHex(-integerFromBytes(serial))}`;
  const magnitude = serial.length > 1 && serial[0] === 0 ? serial.subarray(1) : serial;
  return Buffer.from(magnitude).toString("hex");
}

function evenHex(value: bigint): string {
  const hex = value.toString(16);
  return hex.length % 2 === 0 ? hex : `0${hex}`;
}

type LazyField = "serialHex" | "serialDecimal" | "anomalies" | "publicKey";

type EagerFields = Omit<Certificate, LazyField> & { readonly notes: ReaderNotes };

/** These getters share one prototype, because defining them for each certificate would cost more than the parsing. */
const lazyFields: Pick<Certificate, LazyField> & ThisType<Certificate & EagerFields> = {
  get serialHex() {
    return serialHexOf(this.serial);
  },
  get serialDecimal() {
    return integerFromBytes(this.serial).toString();
  },
  get publicKey() {
    const value = readPublicKey(this.spkiDer);
    Object.defineProperty(this, "publicKey", { value });
    return value;
  },
  get anomalies() {
    return findAnomalies(this, this.notes);
  },
};

function withLazyFields(fields: EagerFields): Certificate {
  const certificate: Pick<Certificate, LazyField> = Object.create(lazyFields);
  return Object.assign(certificate, fields);
}

function required(tlv: Tlv | undefined, reason: Reason): Tlv {
  if (tlv) return tlv;
  throw derMalformed(reason, 0);
}

function readVersion(der: Uint8Array, tlv: Tlv): 1 | 2 | 3 {
  const [inner, ...rest] = readChildren(der, tlv);
  const version = decodeSmallInteger(der, required(inner, makeReason("version-missing")));
  if (rest.length > 0 || (version !== 0 && version !== 1 && version !== 2))
    throw derMalformed(makeReason("version-unknown"), tlv.start);
  return version === 0 ? 1 : version === 1 ? 2 : 3;
}

/** Parses one X.509 extension (RFC 5280 section 4.1) of a certificate or a CSR. */
export function readExtension(der: Uint8Array, tlv: Tlv): Extension {
  const [oidTlv, second, third, ...rest] = readChildren(der, expectTag(tlv, tags.sequence));
  const hasBoolean = second?.tag === tags.boolean;
  const value = expectTag(
    required(hasBoolean ? third : second, makeReason("extension-value-missing")),
    tags.octetString,
  );
  if (rest.length > 0 || (!hasBoolean && third))
    throw derMalformed(makeReason("extension-extra-fields"), tlv.start);
  const extension = {
    oid: decodeOid(der, required(oidTlv, makeReason("extension-type-missing"))),
    critical: hasBoolean && decodeBoolean(der, second),
    isCriticalEncoded: hasBoolean,
    valueDer: der.subarray(value.contentStart, value.end),
    der: bytesOf(der, tlv),
  };
  checkExtensionValue(extension.oid, extension.valueDer);
  return extension;
}

function readExtensions(der: Uint8Array, parts: readonly Tlv[]): Extension[] {
  const tlv = parts.find((part) => part.tag === 0xa3);
  if (!tlv) return [];
  const [list, ...rest] = readChildren(der, tlv);
  if (rest.length > 0) throw derMalformed(makeReason("extension-list-repeated"), tlv.start);
  return readChildren(der, expectTag(required(list, makeReason("extensions-missing")), tags.sequence)).map(
    (e) => readExtension(der, e),
  );
}

/** Checks the DER structure of an X.509 subject or issuer name, without decoding the attribute values. */
export function checkName(der: Uint8Array, tlv: Tlv): void {
  for (const rdn of readChildren(der, expectTag(tlv, tags.sequence))) {
    if (rdn.tag !== tags.set || rdn.contentStart === rdn.end)
      throw derMalformed(makeReason("rdn-empty"), rdn.start);
    for (let at = rdn.contentStart; at < rdn.end;) {
      const attribute = expectTag(readTlv(der, at, rdn.end), tags.sequence);
      const oid = readTlv(der, attribute.contentStart, attribute.end);
      decodeOid(der, oid);
      const value = readTlv(der, oid.end, attribute.end);
      if (value.end !== attribute.end)
        throw derMalformed(makeReason("attribute-extra-fields"), attribute.start);
      at = attribute.end;
    }
  }
}

/** Checks the structure of a SubjectPublicKeyInfo, without loading the key. @throws AppError der-malformed */
export function checkSpki(der: Uint8Array, tlv: Tlv): void {
  const [algorithm, key, ...rest] = readChildren(der, expectTag(tlv, tags.sequence));
  const [oid] = readChildren(
    der,
    expectTag(required(algorithm, makeReason("key-algorithm-missing")), tags.sequence),
  );
  decodeOid(der, required(oid, makeReason("key-algorithm-missing")));
  checkBitString(der, required(key, makeReason("public-key-missing")));
  if (rest.length > 0) throw derMalformed(makeReason("public-key-extra-fields"), tlv.start);
}

function readSignatureAlgorithm(der: Uint8Array, outer: Tlv, inner: Tlv): string {
  const length = inner.end - inner.start;
  let same = 0;
  while (same < length && der[inner.start + same] === der[outer.start + same]) same++;
  if (same < length || outer.end - outer.start !== length) {
    throw derMalformed(makeReason("signature-algorithms-differ"), outer.start);
  }
  const [oid] = readChildren(der, expectTag(outer, tags.sequence));
  return decodeOid(der, required(oid, makeReason("signature-algorithm-missing")));
}

function readValidity(der: Uint8Array, tlv: Tlv) {
  const [from, to, ...rest] = readChildren(der, expectTag(tlv, tags.sequence));
  if (!from || !to || rest.length > 0) throw derMalformed(makeReason("validity-incomplete"), tlv.start);
  return {
    notBefore: decodeTime(der, from),
    notAfter: decodeTime(der, to),
    hasNonDerTime: !isDerTime(der, from) || !isDerTime(der, to),
  };
}

/** Returns null for a PEM block of another type, and for a malformed certificate. */
export function tryParseCertificate({ label, der }: PemBlock): Certificate | null {
  try {
    return label === "CERTIFICATE" ? parseCertificate(der) : null;
  } catch (error) {
    if (isAppError(error)) return null;
    throw error;
  }
}

function readCertificate(der: Uint8Array): Certificate {
  checkDer(der);
  const [tbs, outerAlgorithm, signature, ...rest] = readChildren(der, readWhole(der, tags.sequence));
  if (!tbs || !outerAlgorithm || !signature || rest.length > 0)
    throw derMalformed(makeReason("certificate-structure-invalid"), 0);
  const all = readChildren(der, expectTag(tbs, tags.sequence));
  const versionTlv = all[0]?.tag === 0xa0 ? all[0] : undefined;
  const version = versionTlv ? readVersion(der, versionTlv) : 1;
  const [serialTlv, algorithm, issuer, validityTlv, subject, spki, ...optional] = versionTlv
    ? all.slice(1)
    : all;
  if (!serialTlv || !algorithm || !issuer || !validityTlv || !subject || !spki)
    throw derMalformed(makeReason("certificate-too-short"), tbs.start);
  checkName(der, issuer);
  checkName(der, subject);
  checkSpki(der, spki);
  const { notBefore, notAfter, hasNonDerTime } = readValidity(der, validityTlv);
  return withLazyFields({
    der,
    tbsDer: bytesOf(der, tbs),
    version,
    serial: readIntegerBytes(der, serialTlv),
    signatureAlgorithm: readSignatureAlgorithm(der, outerAlgorithm, algorithm),
    signatureAlgorithmDer: bytesOf(der, outerAlgorithm),
    signature: decodeBitString(der, signature).bytes,
    issuerDer: bytesOf(der, issuer),
    subjectDer: bytesOf(der, subject),
    notBefore,
    notAfter,
    spkiDer: bytesOf(der, spki),
    extensions: version === 3 ? readExtensions(der, optional) : [],
    notes: { hasNonDerTime, hasUnexpectedExtensions: version < 3 && optional.some((p) => p.tag === 0xa3) },
  });
}

/**
 * Parses one certificate, accepting everything that Go's crypto/x509 accepts. Defects that only some Go versions reject, such as
 * a negative serial number or a duplicate extension, are reported as anomalies ({@link findAnomalies}) instead of errors.
 * @param der exactly one DER certificate
 * @throws AppError `certificate-malformed`, whose cause is a `der-malformed` error with the offset
 */
export function parseCertificate(der: Uint8Array): Certificate {
  try {
    return readCertificate(new Uint8Array(der.buffer, der.byteOffset, der.byteLength));
  } catch (error) {
    if (!isAppError(error, "der-malformed")) throw error;
    const { reason, offset } = error.params;
    throw new AppError(
      "certificate-malformed",
      { reason: makeReason("at-byte", { cause: reason, offset }) },
      { cause: error },
    );
  }
}

/** Returns the first extension with this OID, or undefined. */
export function findExtension(certificate: Certificate, oid: string): Extension | undefined {
  return certificate.extensions.find((extension) => extension.oid === oid);
}

/**
 * A way in which a certificate deviates from RFC 5280 sections 4.1 and 4.2. The comment on each value states how Go's
 * crypto/x509 treats it.
 */
export type CertificateAnomaly =
  | "serial-negative" // refused since Go 1.23
  | "serial-zero" // accepted (kubeadm 1.20 gives its CAs serial 0)
  | "serial-too-long" // more than 20 bytes; accepted
  | "duplicate-extension" // refused since Go 1.19
  | "version-1" // accepted
  | "version-2" // accepted
  | "extensions-below-version-3" // accepted, extensions ignored
  | "nul-in-name" // accepted in UTF8String
  | "name-string-invalid" // refused since Go 1.17, for example '@' in a PrintableString
  | "validity-inverted" // accepted, never valid
  | "time-not-der" // accepted, for example UTCTime for 2050 and later
  | "non-der-critical-false" // accepted
  | "critical-identifier"; // AKI, SKI or AIA marked critical: refused by newer versions (Go 1.19 accepts it)

/** Irregularities that are visible only while parsing the DER. */
export interface ReaderNotes {
  readonly hasNonDerTime: boolean;
  readonly hasUnexpectedExtensions: boolean;
}

function serialAnomaly({ serial }: Certificate): CertificateAnomaly | undefined {
  if ((serial[0] ?? 0) >= 0x80) return "serial-negative";
  if (serial.length === 1 && serial[0] === 0) return "serial-zero";
  return serial.length > 20 ? "serial-too-long" : undefined;
}

function hasDuplicateExtension({ extensions }: Certificate): boolean {
  return new Set(extensions.map(({ oid }) => oid)).size !== extensions.length;
}

function hasNulInName({ subjectDer, issuerDer }: Certificate): boolean {
  return [subjectDer, issuerDer].some((der) =>
    parseName(der)
      .rdns.flat()
      .some(({ value }) => value.includes("\0")),
  );
}

function hasInvalidString({ subjectDer, issuerDer }: Certificate): boolean {
  return [subjectDer, issuerDer].some((der) => nameStringFaults(der).length > 0);
}

/** Returns all deviations of a certificate from RFC 5280, in the order of `CertificateAnomaly`. */
function findAnomalies(certificate: Certificate, notes: ReaderNotes): readonly CertificateAnomaly[] {
  const found: (CertificateAnomaly | false | undefined)[] = [
    serialAnomaly(certificate),
    hasDuplicateExtension(certificate) && "duplicate-extension",
    certificate.version === 1 && "version-1",
    certificate.version === 2 && "version-2",
    notes.hasUnexpectedExtensions && "extensions-below-version-3",
    hasNulInName(certificate) && "nul-in-name",
    hasInvalidString(certificate) && "name-string-invalid",
    certificate.notAfter < certificate.notBefore && "validity-inverted",
    notes.hasNonDerTime && "time-not-der",
    certificate.extensions.some((e) => e.isCriticalEncoded && !e.critical) && "non-der-critical-false",
    certificate.extensions.some(({ critical, oid }) => critical && neverCritical.has(oid)) &&
      "critical-identifier",
  ];
  return found.filter((anomaly) => typeof anomaly === "string");
}
