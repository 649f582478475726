// Converts public keys to and from SubjectPublicKeyInfo (RFC 5280 section 4.1). OpenSSL 3 searches all its encoders and decoders
// for each one, which takes a quarter of a millisecond, so RSA keys are exchanged with it as bare PKCS#1.
import { createPublicKey, type KeyObject } from "node:crypto";
import { decodeBitString, decodeOid, encodeBitString, encodeOid } from "./der-values.ts";
import { encodeSequence, encodeTlv, equalBytes, expectTag, readChildren, readWhole, tags } from "./der.ts";

export const keyAlgorithms = {
  rsa: "1.2.840.113549.1.1.1",
  ec: "1.2.840.10045.2.1",
  ed25519: "1.3.101.112",
} as const;

export const namedCurves: Readonly<Record<string, "P-256" | "P-384" | "P-521">> = {
  "1.2.840.10045.3.1.7": "P-256",
  "1.3.132.0.34": "P-384",
  "1.3.132.0.35": "P-521",
};

const rsaAlgorithm = encodeSequence(encodeOid(keyAlgorithms.rsa), encodeTlv(tags.null));

/**
 * Encodes a public key's SubjectPublicKeyInfo as OpenSSL does: NULL parameters for RSA, or a named curve with both coordinates.
 * Never export through a JWK: Node.js 20 locks the key while it creates the strings, and deadlocks if that triggers garbage
 * collection of the job that generated the key.
 */
export function exportSpki(publicKey: KeyObject): Uint8Array {
  if (publicKey.asymmetricKeyType === "rsa")
    return wrapRsaPublicKey(publicKey.export({ type: "pkcs1", format: "der" }));
  return new Uint8Array(publicKey.export({ type: "spki", format: "der" }));
}

/** Wraps an RSAPublicKey (RFC 8017 appendix A.1.1) in a SubjectPublicKeyInfo with NULL parameters (RFC 3279 section 2.3.1). */
export function wrapRsaPublicKey(publicKey: Uint8Array): Uint8Array {
  return encodeSequence(rsaAlgorithm, encodeBitString(publicKey));
}

/** Loads a public key from its SubjectPublicKeyInfo. Returns undefined if OpenSSL cannot read it. */
export function readPublicKey(spkiDer: Uint8Array): KeyObject | undefined {
  try {
    const { oid, bits } = partsOf(spkiDer);
    return oid === keyAlgorithms.rsa
      ? createPublicKey({ key: Buffer.from(bits), format: "der", type: "pkcs1" })
      : createPublicKey({ key: Buffer.from(spkiDer), format: "der", type: "spki" });
  } catch {
    return undefined;
  }
}

/** Checks whether two SubjectPublicKeyInfos hold the same key, however their parameters are encoded. */
export function isSamePublicKey(one: Uint8Array, other: Uint8Array): boolean {
  if (equalBytes(one, other)) return true;
  if (haveOtherBits(one, other)) return false;
  const [first, second] = [readPublicKey(one), readPublicKey(other)];
  return first !== undefined && second !== undefined && isOfOneKind(first, second) && first.equals(second);
}

/** Comparing keys of different types leaves an OpenSSL error pending in Node.js, which fails the next read of a private key. */
function isOfOneKind(one: KeyObject, other: KeyObject): boolean {
  const [first, second] = [one, other].map(
    ({ asymmetricKeyType, asymmetricKeyDetails }) =>
      `${asymmetricKeyType} ${asymmetricKeyDetails?.namedCurve ?? ""}`,
  );
  return first === second;
}

/** Returns true only if the keys certainly differ. False is inconclusive, because a point may be compressed or uncompressed. */
function haveOtherBits(one: Uint8Array, other: Uint8Array): boolean {
  try {
    const [{ bits: first }, { bits: second }] = [partsOf(one), partsOf(other)];
    if (first.length === second.length) return first[0] === second[0] && !equalBytes(first, second);
    // These bytes belong to the modulus or the x coordinate, which every encoding of a key contains.
    const [shorter, longer] = first.length < second.length ? [first, second] : [second, first];
    return !Buffer.from(longer).includes(Buffer.from(shorter.subarray(16, 32)));
  } catch {
    return false;
  }
}

function partsOf(spkiDer: Uint8Array): { readonly oid: string; readonly bits: Uint8Array } {
  const [algorithm, key] = readChildren(spkiDer, readWhole(spkiDer, tags.sequence));
  const [oid] = algorithm ? readChildren(spkiDer, expectTag(algorithm, tags.sequence)) : [];
  if (!oid || !key) throw new TypeError("a public key has two parts");
  return { oid: decodeOid(spkiDer, oid), bits: decodeBitString(spkiDer, key).bytes };
}
