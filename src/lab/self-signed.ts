// Generates self-signed certificates as Kubernetes components do (k8s.io/client-go/util/cert, GenerateSelfSignedCertKey).
import { isIP } from "node:net";
import { dayMs } from "../core/model/duration.ts";
import { certificatePem, keyPem, makeAuthority, makeLeaf } from "./lab-issuer.ts";

export interface ServingPair {
  readonly cert: string;
  readonly key: string;
}

/** Kubernetes uses RSA, but no client checks that, and RSA keys take seconds to generate on a busy machine. */
const algorithm = "ECDSA-P256";
const yearMs = 365 * dayMs;

/**
 * Generates a leaf certificate and its CA, both valid for a year. `cert` in the result contains both certificates.
 * The CA's key is discarded.
 */
export async function makeSelfSigned(name: string, names: readonly string[]): Promise<ServingPair> {
  const now = Math.floor(Date.now() / 1000) * 1000;
  const validity = { notBefore: now - 3_600_000, notAfter: now + yearMs };
  const authority = await makeAuthority(`${name}-ca@${now / 1000}`, algorithm, validity);
  const leaf = await makeLeaf(authority, algorithm, {
    ...validity,
    commonName: `${name}@${now / 1000}`,
    usages: ["serverAuth"],
    sans: names.map((value) => ({ kind: isIP(value) > 0 ? "ip" : "dns", value })),
  });
  const cert = Buffer.concat([certificatePem(leaf), certificatePem(authority)]).toString();
  return { cert, key: Buffer.from(keyPem(leaf)).toString() };
}
