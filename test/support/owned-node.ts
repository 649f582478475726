// File trees of read-only distributions, with real certificates.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  type LeafRequest,
  certificatePem,
  keyPem,
  makeAuthority,
  makeLeaf,
} from "../../src/lab/lab-issuer.ts";
import { day, today } from "./control-plane.ts";
import { freshFolder } from "./fixtures.ts";

export const k3sTls = "var/lib/rancher/k3s/server/tls";
/** The expiry date of the certificates that `expired` selects. */
export const expiredAt = today - 5 * day;
export const expired = { notAfter: expiredAt };

const validity = { notBefore: today - 370 * day, notAfter: today + 300 * day };
const apiServer = {
  commonName: "kube-apiserver",
  usages: ["serverAuth"],
  sans: [
    { kind: "dns", value: "kubernetes" },
    { kind: "ip", value: "127.0.0.1" },
    { kind: "ip", value: "192.0.2.11" },
  ],
} as const;

/** Returns a certificate and its key as PEM. The default is a valid API server certificate. */
export async function issuePem(request: Partial<LeafRequest> = {}): Promise<readonly [string, string]> {
  const authority = await makeAuthority("server-ca", "ECDSA-P256", validity);
  const pair = await makeLeaf(authority, "ECDSA-P256", { ...apiServer, ...validity, ...request });
  return [Buffer.from(certificatePem(pair)).toString(), Buffer.from(keyPem(pair)).toString()];
}

export async function issueCertificatePem(request: Partial<LeafRequest> = {}): Promise<string> {
  return (await issuePem(request))[0];
}

/** Returns an expired serving certificate, followed by the certificate of its CA. */
export async function issueChainPem(issuer: string, commonName: string): Promise<string> {
  const authority = await makeAuthority(issuer, "ECDSA-P256", validity);
  const request = { ...validity, ...expired, commonName, usages: ["serverAuth"], sans: [] } as const;
  const leaf = await makeLeaf(authority, "ECDSA-P256", request);
  return Buffer.concat([certificatePem(leaf), certificatePem(authority)]).toString();
}

/** Returns the expired file of a component that generated its own certificate (client-go: GenerateSelfSignedCertKey). */
export function selfSignedChainPem(): Promise<string> {
  return issueChainPem("localhost-ca@1700000000", "localhost@1700000001");
}

/** Returns the content of `dynamic-cert.json`. */
export async function cachedSecret(request: Partial<LeafRequest> = {}): Promise<string> {
  const [certificate, key] = (await issuePem(request)).map((pem) => Buffer.from(pem).toString("base64"));
  return JSON.stringify({
    metadata: { name: "k3s-serving", namespace: "kube-system" },
    data: { "tls.crt": certificate, "tls.key": key },
    type: "kubernetes.io/tls",
  });
}

/** Creates the tree of a host named m1. */
export function treeOf(files: Readonly<Record<string, string>>): string {
  const root = freshFolder();
  for (const [path, content] of Object.entries({ "etc/hostname": "m1\n", ...files })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content, { mode: 0o600 });
  }
  return root;
}

/** A k3s server that has renewed its files, while its cached serving certificate has expired (k3s-io/k3s#3144). */
export async function k3sWithExpiredCache(): Promise<string> {
  return treeOf({
    [`${k3sTls}/serving-kube-apiserver.crt`]: await issueCertificatePem(),
    [`${k3sTls}/dynamic-cert.json`]: await cachedSecret(expired),
  });
}
