// Issues and renews certificates (RFC 5280 section 4.1). A renewal copies every field that need not change byte for byte.
import { createPublicKey } from "node:crypto";
import { AppError } from "../model/errors.ts";
import { type Reason, makeReason } from "../model/reason.ts";
import { parseCertificate, type Certificate } from "./certificate.ts";
import { encodeTime } from "./der-time.ts";
import { encodeBitString, encodeInteger, encodeUnsignedInteger } from "./der-values.ts";
import { encodeSequence, encodeTlv, equalBytes } from "./der.ts";
import { basicConstraints, keyUsage, subjectKeyId, type SanEntry, type SanInput } from "./extensions.ts";
import { computeKeyId } from "./fingerprints.ts";
import { type PrivateKey } from "./keys.ts";
import { repairNameStrings } from "./names.ts";
import { isSamePublicKey } from "./public-keys.ts";
import {
  toGeneralNameDer,
  type IssuerIdentity,
  renewExtensions,
  type RequestCorrection,
} from "./renew-extensions.ts";
import { isSignedByKey, signerFor } from "./signatures.ts";
import { isSelfIssued } from "./verify.ts";

export interface IssueRequest {
  /** The X.509 version. The default is 3, which extensions require. */
  readonly version?: 1 | 3;
  /** Big-endian bytes of a positive number, at most 20 in the encoding (RFC 5280 section 4.1.2.2). */
  readonly serial: Uint8Array;
  readonly issuerDer: Uint8Array;
  readonly subjectDer: Uint8Array;
  /** Milliseconds since 1970, whole seconds. */
  readonly notBefore: number;
  readonly notAfter: number;
  readonly spkiDer: Uint8Array;
  /** The DER of each complete extension, in the order in which they are written. */
  readonly extensionsDer: readonly Uint8Array[];
  readonly issuerKey: PrivateKey;
  /** The signature algorithm to keep if the key allows it (SHA-384 and SHA-512 with RSA). */
  readonly preferredAlgorithm?: string;
}

/** The issuer, public key, serial and validity of a certificate to sign. */
export interface SigningRequest {
  readonly issuer: Certificate;
  readonly issuerKey: PrivateKey;
  /** The public key of the new certificate. Pass the old certificate's to keep the key. */
  readonly publicKeySpki: Uint8Array;
  readonly serial: Uint8Array;
  /** Milliseconds since 1970, whole seconds. */
  readonly notBefore: number;
  readonly notAfter: number;
}

export interface RenewRequest extends SigningRequest {
  readonly old: Certificate;
  /** SANs to append if the old certificate lacks them. */
  readonly addSans?: readonly (SanInput | SanEntry)[];
  readonly correction?: Correction;
}

/** Changes to the subject or extensions of a renewed certificate, made if the old values are wrong for the certificate's purpose. */
export interface Correction extends RequestCorrection {
  readonly subjectDer?: Uint8Array;
}

export interface RenewAuthorityRequest {
  readonly old: Certificate;
  /** The key to certify and to sign with: the old one, or a new one for a rollover. */
  readonly key: PrivateKey;
  /** Defaults to the old serial, so that leaf certificates whose AKI names it still verify. */
  readonly serial?: Uint8Array;
  /** The SKI to add if the old certificate has none, because the AKI of a leaf certificate already names it. */
  readonly keyId?: Uint8Array | undefined;
  readonly notBefore: number;
  readonly notAfter: number;
}

function refused(reason: Reason): AppError<"issue-refused"> {
  return new AppError("issue-refused", { reason });
}

function encodeSerial(serial: Uint8Array): Uint8Array {
  const encoded = encodeUnsignedInteger(serial);
  if (encoded.length > 22) throw refused(makeReason("serial-too-large"));
  return encoded;
}

export function checkPositive(serial: Uint8Array): void {
  if (serial.every((byte) => byte === 0)) throw refused(makeReason("serial-is-zero"));
}

/**
 * Builds and signs one certificate exactly as requested, and verifies the signature.
 * @returns DER
 * @throws AppError issue-refused, value-invalid (times)
 */
export function issueCertificate(request: IssueRequest): Uint8Array {
  const { version = 3, extensionsDer } = request;
  if (request.notAfter <= request.notBefore) throw refused(makeReason("validity-empty"));
  if (version === 1 && extensionsDer.length > 0) throw refused(makeReason("version-1-with-extensions"));
  const signer = signerFor(request.issuerKey, request.preferredAlgorithm);
  const tbs = encodeSequence(
    ...(version === 3 ? [encodeTlv(0xa0, encodeInteger(2n))] : []),
    encodeSerial(request.serial),
    signer.algorithmDer,
    request.issuerDer,
    encodeSequence(encodeTime(request.notBefore), encodeTime(request.notAfter)),
    request.subjectDer,
    request.spkiDer,
    ...(extensionsDer.length > 0 ? [encodeTlv(0xa3, encodeSequence(...extensionsDer))] : []),
  );
  const der = encodeSequence(tbs, signer.algorithmDer, encodeBitString(signer.sign(tbs)));
  if (!isSignedByKey(parseCertificate(der), createPublicKey(request.issuerKey.keyObject)))
    throw refused(makeReason("signature-invalid"));
  return der;
}

function checkOld(old: Certificate): void {
  if (old.anomalies.includes("duplicate-extension")) throw refused(makeReason("old-extension-repeated"));
}

/**
 * Throws `issue-refused` unless `issuer` may sign certificates and matches `key`. As in Go, a root certificate older than version
 * 3 counts as a CA, because it cannot carry CA:TRUE.
 */
export function checkIssuer(issuer: Certificate, key: PrivateKey): void {
  const isOldRoot = issuer.version < 3 && isSelfIssued(issuer);
  if (basicConstraints(issuer)?.isCa !== true && !isOldRoot) throw refused(makeReason("issuer-not-ca"));
  if (keyUsage(issuer)?.bits.includes("keyCertSign") === false)
    throw refused(makeReason("issuer-cannot-sign"));
  if (!isSamePublicKey(issuer.spkiDer, key.spkiDer)) throw refused(makeReason("issuer-key-mismatch"));
}

/**
 * Issues a new certificate for the same identity. The subject and extensions, including unknown ones, are copied byte for byte
 * and in order. Only the following change:
 * - The serial, validity, issuer, key and signature.
 * - The SKI if the key changes, and the values of the AKI's existing fields.
 * - An AKI is added if the old certificate has none and the issuer has an SKI, as Go does.
 * - The SAN, if `addSans` has a name that it lacks.
 * - Encodings that Go cannot parse, and the fields in `correction`.
 *
 * A version 1 or 2 certificate is replaced by a version 3 certificate with kubeadm's extensions.
 * @returns DER
 * @throws AppError issue-refused
 */
export function renewCertificate(request: RenewRequest): Uint8Array {
  const { old, issuer, issuerKey, publicKeySpki, addSans = [], correction = {} } = request;
  const { subjectDer, withoutSans = [], ...extensions } = correction;
  const isRebuilt = extensions.rebuilds === true || old.version < 3;
  checkIssuer(issuer, issuerKey);
  if (!isRebuilt) checkOld(old);
  checkPositive(request.serial);
  const identity: IssuerIdentity = {
    keyId: subjectKeyId(issuer) ?? computeKeyId(issuer.spkiDer),
    issuerDer: issuer.issuerDer,
    serial: issuer.serial,
  };
  return issueCertificate({
    serial: request.serial,
    issuerDer: issuer.subjectDer,
    subjectDer: subjectDer ?? repairNameStrings(old.subjectDer),
    notBefore: request.notBefore,
    notAfter: request.notAfter,
    spkiDer: publicKeySpki,
    extensionsDer: renewExtensions(old, {
      spkiDer: publicKeySpki,
      issuer: identity,
      addSans: addSans.map(toGeneralNameDer),
      withoutSans: withoutSans.map(toGeneralNameDer),
      correction: { ...extensions, rebuilds: isRebuilt },
      ...(subjectKeyId(issuer) !== undefined && { requiredKeyId: "authority" }),
    }),
    issuerKey,
    preferredAlgorithm: old.signatureAlgorithm,
  });
}

/**
 * Issues a new self-signed certificate for a CA. If the key is unchanged, existing leaf certificates stay valid. If the key is
 * new, the leaf certificates must be reissued afterwards. The serial number is kept by default, even the serial number 0 that
 * kubeadm 1.20 uses. A version 3 certificate without an SKI gets one.
 * @returns DER
 * @throws AppError issue-refused
 */
export function renewAuthority(request: RenewAuthorityRequest): Uint8Array {
  const { old, key, serial = old.serial } = request;
  if (!isSelfIssued(old)) throw refused(makeReason("ca-not-self-signed"));
  if (!equalBytes(serial, old.serial)) checkPositive(serial);
  if (old.anomalies.includes("serial-negative") && serial === old.serial)
    throw refused(makeReason("old-serial-negative"));
  checkOld(old);
  const isSameKey = isSamePublicKey(old.spkiDer, key.spkiDer);
  const keptId = isSameKey ? (subjectKeyId(old) ?? request.keyId) : undefined;
  // Keep the exact bytes, because their hash pins the CA (kubeadm's --discovery-token-ca-cert-hash).
  const spkiDer = isSameKey ? old.spkiDer : key.spkiDer;
  const identity: IssuerIdentity = {
    keyId: keptId ?? computeKeyId(key.spkiDer),
    issuerDer: old.subjectDer,
    serial: encodeSerial(serial).subarray(2),
  };
  return issueCertificate({
    version: old.version === 3 ? 3 : 1,
    serial,
    issuerDer: old.subjectDer,
    subjectDer: old.subjectDer,
    notBefore: request.notBefore,
    notAfter: request.notAfter,
    spkiDer,
    extensionsDer: renewExtensions(old, {
      spkiDer,
      issuer: identity,
      addSans: [],
      ...(old.version === 3 && { requiredKeyId: "subject" }),
    }),
    issuerKey: key,
    preferredAlgorithm: old.signatureAlgorithm,
  });
}
