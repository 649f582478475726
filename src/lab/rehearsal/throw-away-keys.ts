// Generates a disposable private key of the same type and size for every collected public key.
import { createPublicKey } from "node:crypto";
import { isAppError } from "../../core/model/errors.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";
import { asPrivateKey, readKeySpec, type KeySpec, type PrivateKey } from "../../core/pki/keys.ts";
import { generateFor } from "../lab-issuer.ts";

export interface ThrowAwayKeys {
  /** Returns the substitute for a public key; null for a type that cannot be generated (DSA, other curves). */
  of(spkiDer: Uint8Array): PrivateKey | null;
}

/** The smallest RSA key that OpenSSL generates. */
const leastBits = 512;

/**
 * Generates, in parallel, a replacement key for the lab for each public key in `spkis`.
 * Different encodings of the same public key get the same replacement.
 */
export async function makeThrowAwayKeys(spkis: readonly Uint8Array[]): Promise<ThrowAwayKeys> {
  const wanted = new Map(spkis.map((spki) => [nameOf(spki), spki]));
  const generated = await Promise.all(
    [...wanted].map(async ([name, spki]) => [name, await makeLike(spki)] as const),
  );
  const keys = new Map(generated);
  return { of: (spki) => keys.get(nameOf(spki)) ?? null };
}

/** Generates a key in kubeadm's format (PKCS#1 for RSA, SEC1 for EC), because the original's format is not collected. */
async function makeLike(spki: Uint8Array): Promise<PrivateKey | null> {
  const spec = specOrNull(spki);
  if (spec === null || (spec.kind === "rsa" && spec.bits < leastBits)) return null;
  return asPrivateKey(await generateFor(spec), "pkcs1");
}

function specOrNull(spki: Uint8Array): KeySpec | null {
  try {
    return readKeySpec(spki);
  } catch (error) {
    if (isAppError(error, "key-unsupported") || isAppError(error, "der-malformed")) return null;
    throw error;
  }
}

function nameOf(spki: Uint8Array): string {
  try {
    const key = createPublicKey({ key: Buffer.from(spki), format: "der", type: "spki" });
    return sha256Hex(key.export({ type: "spki", format: "der" }));
  } catch {
    // Identify a key that OpenSSL cannot parse by the hash of its bytes.
    return sha256Hex(spki);
  }
}
