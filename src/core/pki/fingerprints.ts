// Hashes that identify certificates, keys and CAs.
import { hash } from "node:crypto";
import { makeReason } from "../model/reason.ts";
import { decodeBitString } from "./der-values.ts";
import { derMalformed, readChildren, readWhole, tags } from "./der.ts";

/** Returns the SHA-256 hash as 64 lower-case hex digits. */
export function sha256Hex(bytes: Uint8Array): string {
  return hash("sha256", bytes, "hex");
}

/**
 * Returns the fingerprint of a public key: `SHA256:` followed by the hex hash of its SubjectPublicKeyInfo. A certificate
 * and its private key have the same fingerprint.
 */
export function publicKeyFingerprint(spkiDer: Uint8Array): string {
  return `SHA256:${sha256Hex(spkiDer)}`;
}

/**
 * Returns a hash of a CA's name and key, which together identify it (RFC 5280 section 6.1.1 d). The name is hashed as bytes,
 * because Go looks up issuers that way (crypto/x509, findPotentialParents).
 */
export function authorityIdentity({
  subjectDer,
  spkiDer,
}: Readonly<Record<"subjectDer" | "spkiDer", Uint8Array>>): string {
  return sha256Hex(Buffer.concat([subjectDer, spkiDer]));
}

/**
 * Returns the key identifier of RFC 5280 section 4.2.1.2, method 1: the 20-byte SHA-1 of the public key's bits.
 * @throws AppError der-malformed
 */
export function computeKeyId(spkiDer: Uint8Array): Uint8Array {
  const [, key] = readChildren(spkiDer, readWhole(spkiDer, tags.sequence));
  if (!key) throw derMalformed(makeReason("public-key-missing"), 0);
  const { bytes } = decodeBitString(spkiDer, key);
  return new Uint8Array(hash("sha1", bytes, "buffer"));
}
