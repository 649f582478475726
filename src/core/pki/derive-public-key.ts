// Derives the public key from a private key's DER without OpenSSL. Checks need only the public key, and loading the key into OpenSSL
// takes fifty times as long at start-up.
import { createECDH } from "node:crypto";
import { AppError, isAppError } from "../model/errors.ts";
import { makeReason } from "../model/reason.ts";
import { integerFromBytes, readIntegerBytes, encodeBitString, encodeOid } from "./der-values.ts";
import {
  bytesOf,
  contentOf,
  encodeSequence,
  readChildren,
  readWhole,
  tags,
  type Tlv,
  equalBytes,
} from "./der.ts";
import { type KeySpec, readKeySpec, readPrivateKey } from "./keys.ts";
import { type PemFile, parsePem, type PemBlock } from "./pem.ts";
import { wrapRsaPublicKey, keyAlgorithms } from "./public-keys.ts";

export interface PublicKeyInfo {
  readonly spkiDer: Uint8Array;
  readonly spec: KeySpec;
}

/**
 * Returns the public key of a private key file, with the same results and errors as `readPrivateKey(bytes)`. `pem` is the result
 * of `parsePem` for the same bytes. Unlike OpenSSL, this function also checks RSA keys against their primes (RFC 8017 appendix
 * A.1.2) and P-256 keys against their public point, and throws `key-malformed` for a damaged key.
 */
export function derivePublicKey(bytes: Uint8Array, pem: PemFile = parsePem(bytes)): PublicKeyInfo {
  const spkiDer = fromPlain(pem);
  if (spkiDer) return { spkiDer, spec: readKeySpec(spkiDer) };
  const key = readPrivateKey(bytes);
  return { spkiDer: key.spkiDer, spec: key.spec };
}

/** Handles kubeadm's formats: one unencrypted PKCS#1 or SEC1 block. Returns undefined to leave the rest to `readPrivateKey`. */
function fromPlain({ blocks }: PemFile): Uint8Array | undefined {
  const block = blocks.find(({ label }) => label.endsWith("PRIVATE KEY"));
  if (!block || Object.keys(block.headers).length > 0) return undefined;
  if (block.label === "EC PRIVATE KEY") return fromP256(block);
  return block.label === "RSA PRIVATE KEY" ? fromRsa(block) : undefined;
}

/** The fixed bytes before the 32-byte secret and the 65-byte point of a P-256 key with curve and point (RFC 5915 section 3). */
const beforeSecret = Buffer.from("30770201010420", "hex");
const beforePoint = Buffer.from("a00a06082a8648ce3d030107a144034200", "hex");

/** Checks the stored point against the secret. Go recomputes it (crypto/x509, parseECPrivateKey), while OpenSSL trusts it. */
function fromP256({ der }: PemBlock): Uint8Array | undefined {
  const isPlain =
    der.length === 121 &&
    equalBytes(der.subarray(0, 7), beforeSecret) &&
    equalBytes(der.subarray(39, 56), beforePoint);
  if (!isPlain) return undefined;
  const point = der.subarray(56);
  if (!isPointOf(der.subarray(7, 39), point))
    throw new AppError("key-malformed", { reason: makeReason("key-pair-inconsistent") });
  return encodeSequence(
    encodeSequence(encodeOid(keyAlgorithms.ec), der.subarray(41, 51)),
    encodeBitString(point),
  );
}

function isPointOf(secret: Uint8Array, point: Uint8Array): boolean {
  const curve = createECDH("prime256v1");
  try {
    curve.setPrivateKey(secret);
  } catch {
    // The secret is zero, or exceeds the order of the curve.
    return false;
  }
  return equalBytes(curve.getPublicKey(), point);
}

function fromRsa(block: PemBlock): Uint8Array | undefined {
  const parts = childrenOf(block.der);
  const [, modulus, exponent, , p, q] = parts ?? [];
  if (parts?.length !== 9 || !modulus || !exponent || !p || !q) return undefined;
  const value = (tlv: Tlv): bigint => integerFromBytes(readIntegerBytes(block.der, tlv));
  if (value(p) * value(q) !== value(modulus)) {
    throw new AppError("key-malformed", { reason: makeReason("rsa-modulus-inconsistent") });
  }
  return wrapRsaPublicKey(encodeSequence(bytesOf(block.der, modulus), bytesOf(block.der, exponent)));
}

/** Returns the nine INTEGERs of an RSA private key, or undefined for any other structure. */
function childrenOf(der: Uint8Array): readonly Tlv[] | undefined {
  try {
    const parts = readChildren(der, readWhole(der, tags.sequence));
    const areIntegers = parts.every((tlv) => tlv.tag === tags.integer && contentOf(der, tlv).length > 0);
    return areIntegers ? parts : undefined;
  } catch (error) {
    if (isAppError(error, "der-malformed")) return undefined;
    throw error;
  }
}
