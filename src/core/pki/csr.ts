// Creates and parses certificate signing requests (PKCS#10, RFC 2986) for an external CA.
import { createPublicKey } from "node:crypto";
import { AppError, isAppError } from "../model/errors.ts";
import { makeReason } from "../model/reason.ts";
import { checkName, checkSpki, readExtension, type Extension } from "./certificate.ts";
import {
  decodeBitString,
  decodeInteger,
  decodeOid,
  encodeBitString,
  encodeInteger,
  encodeOid,
} from "./der-values.ts";
import {
  bytesOf,
  checkDer,
  derMalformed,
  encodeSequence,
  encodeTlv,
  equalBytes,
  expectTag,
  readChildren,
  readWhole,
  tags,
  type Tlv,
} from "./der.ts";
import type { PrivateKey } from "./keys.ts";
import { readPublicKey } from "./public-keys.ts";
import { isSignedByKey, signerFor } from "./signatures.ts";

export interface CertificationRequest {
  readonly der: Uint8Array;
  /** CertificationRequestInfo: the signed part. */
  readonly tbsDer: Uint8Array;
  readonly subjectDer: Uint8Array;
  readonly spkiDer: Uint8Array;
  /** The extensions in the extensionRequest attribute, in order; empty if there is none. */
  readonly extensions: readonly Extension[];
  /** OID of the signature algorithm. */
  readonly signatureAlgorithm: string;
  readonly signature: Uint8Array;
}

export interface CsrRequest {
  /** The DER of the complete Name. */
  readonly subjectDer: Uint8Array;
  /** The DER of each complete extension, in the order in which they are written. */
  readonly extensionsDer: readonly Uint8Array[];
  readonly key: PrivateKey;
}

/** PKCS#9 extensionRequest (RFC 2985 section 5.4.2). */
const extensionRequest = "1.2.840.113549.1.9.14";

/** Far more than a control plane's CSR needs. A larger one is rejected without parsing. */
const limitBytes = 64 * 1024;

/**
 * Creates a CSR signed with its own key, using SHA-256 for RSA, the curve's hash for ECDSA, or Ed25519.
 * @returns DER
 * @throws AppError issue-refused when the signature does not verify
 */
export function createRequest({ subjectDer, extensionsDer, key }: CsrRequest): Uint8Array {
  const signer = signerFor(key);
  const wanted = encodeSequence(
    encodeOid(extensionRequest),
    encodeTlv(tags.set, encodeSequence(...extensionsDer)),
  );
  const tbs = encodeSequence(
    encodeInteger(0n),
    subjectDer,
    key.spkiDer,
    // The attributes are not optional: without any there is an empty set (RFC 2986 section 4.1).
    encodeTlv(0xa0, ...(extensionsDer.length === 0 ? [] : [wanted])),
  );
  const der = encodeSequence(tbs, signer.algorithmDer, encodeBitString(signer.sign(tbs)));
  if (!isSignedByKey(parseRequest(der), createPublicKey(key.keyObject)))
    throw new AppError("issue-refused", { reason: makeReason("csr-signature-invalid") });
  return der;
}

/** Checks that a CSR is signed with the key that it contains, which shows that its sender has the private key. */
export function isSelfSignedRequest(request: CertificationRequest): boolean {
  return isSignedByKey(request, readPublicKey(request.spkiDer));
}

/** Checks whether a CSR has exactly the given subject and extensions. The public key is not compared. */
export function matchesCsrContent(
  request: CertificationRequest,
  { subjectDer, extensionsDer }: Pick<CsrRequest, "subjectDer" | "extensionsDer">,
): boolean {
  const requested = request.extensions.map(({ der }) => der);
  return (
    equalBytes(request.subjectDer, subjectDer) &&
    requested.length === extensionsDer.length &&
    requested.every((der, index) => equalBytes(der, extensionsDer[index] ?? new Uint8Array()))
  );
}

/**
 * Parses one certificate signing request (CSR). The signature is not verified: use `isSelfSignedRequest` for that.
 * @param der exactly one DER CertificationRequest
 * @throws AppError `certificate-malformed`, whose cause is a `der-malformed` error with the offset
 */
export function parseRequest(der: Uint8Array): CertificationRequest {
  try {
    return readRequest(new Uint8Array(der.buffer, der.byteOffset, der.byteLength));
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

function readRequest(der: Uint8Array): CertificationRequest {
  if (der.length > limitBytes) throw derMalformed(makeReason("csr-too-large"), 0);
  checkDer(der);
  const [tbs, algorithm, signature, ...rest] = readChildren(der, readWhole(der, tags.sequence));
  if (!tbs || !algorithm || !signature || rest.length > 0)
    throw derMalformed(makeReason("csr-structure-invalid"), 0);
  const [version, subject, spki, attributes, ...more] = readChildren(der, expectTag(tbs, tags.sequence));
  if (!version || !subject || !spki || more.length > 0)
    throw derMalformed(makeReason("csr-too-short"), tbs.start);
  if (decodeInteger(der, version) !== 0n) throw derMalformed(makeReason("version-unknown"), version.start);
  checkName(der, subject);
  checkSpki(der, spki);
  const [oid] = readChildren(der, expectTag(algorithm, tags.sequence));
  if (!oid) throw derMalformed(makeReason("signature-algorithm-missing"), algorithm.start);
  return {
    der,
    tbsDer: bytesOf(der, tbs),
    subjectDer: bytesOf(der, subject),
    spkiDer: bytesOf(der, spki),
    extensions: attributes ? readAttributes(der, attributes) : [],
    signatureAlgorithm: decodeOid(der, oid),
    signature: decodeBitString(der, signature).bytes,
  };
}

/** Returns the requested extensions. Other attributes, such as challengePassword, are ignored. */
function readAttributes(der: Uint8Array, attributes: Tlv): readonly Extension[] {
  const lists = readChildren(der, expectTag(attributes, 0xa0)).flatMap((attribute) => {
    const [oid, values, ...rest] = readChildren(der, expectTag(attribute, tags.sequence));
    if (!oid || !values || rest.length > 0)
      throw derMalformed(makeReason("csr-attribute-incomplete"), attribute.start);
    return decodeOid(der, oid) === extensionRequest ? [values] : [];
  });
  if (lists.length > 1) throw derMalformed(makeReason("csr-extensions-repeated"), attributes.start);
  return lists.flatMap((values) => {
    const [list, ...others] = readChildren(der, expectTag(values, tags.set));
    if (!list || others.length > 0) throw derMalformed(makeReason("csr-extensions-invalid"), values.start);
    return readChildren(der, expectTag(list, tags.sequence)).map((tlv) => readExtension(der, tlv));
  });
}
