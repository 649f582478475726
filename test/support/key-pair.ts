// Generates key pairs synchronously, for tests that cannot await them.
/* oxlint-disable no-restricted-imports */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from "node:crypto";

interface KeyPair {
  readonly privateKey: KeyObject;
  readonly publicKey: KeyObject;
}

/**
 * Generates a key pair and reimports it from DER. A key from generateKeyPairSync shares a mutex with the job that created it.
 * Node.js 20 deadlocks if it garbage-collects that job while it reads the key's details or exports its JWK.
 */
export function newKeyPair(
  type: "ec" | "ed25519" | "rsa" | "rsa-pss",
  options: { readonly namedCurve?: string; readonly modulusLength?: number } = {},
): KeyPair {
  // Each overload accepts only one key type.
  const generate = generateKeyPairSync as (type: string, options: object) => KeyPair;
  const form = { format: "der", type: type === "ec" ? "sec1" : "pkcs8" } as const;
  const privateKey = createPrivateKey({ key: generate(type, options).privateKey.export(form), ...form });
  return { privateKey, publicKey: createPublicKey(privateKey) };
}
