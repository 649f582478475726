// English: findings about pairs, issuers and identity.
import { formatDate } from "../../time.ts";
import type { FindingMessages } from "../types.ts";

type Codes =
  | "key-does-not-match"
  | "authority-key-does-not-match"
  | "signing-key-missing"
  | "wrong-issuer"
  | "common-name-unexpected"
  | "organization-unexpected"
  | "san-missing"
  | "usage-missing"
  | "usage-unexpected"
  | "is-authority"
  | "authority-is-leaf"
  | "authority-renamed"
  | "more-than-one-certificate"
  | "leaf-not-first"
  | "authority-bundle"
  | "certificate-anomaly"
  | "kubeconfig-authority-differs";

/** Returns the first 16 hex digits of a hash, which are enough to compare by eye. */
export function short(hash: string): string {
  return hash.slice(0, 16);
}

function orNone(values: readonly string[]): string {
  return values.length === 0 ? "none" : values.join(", ");
}

export const findingsIdentity = {
  "key-does-not-match": ({ params }) =>
    `certificate and private key do not match (public key ${short(params.certificateSpki)} in the certificate, ${short(params.keySpki)} in the key); TLS handshakes will fail`,
  "authority-key-does-not-match": ({ params, name }) =>
    `certificate and private key of CA ${name} do not match (public key ${short(params.certificateSpki)} in the certificate, ${short(params.keySpki)} in the key); the CA cannot sign certificates`,
  "signing-key-missing": ({ params }) =>
    `${params.process} is configured to sign with ${params.path}, which does not exist; it exits when it next becomes the leader`,
  "wrong-issuer": ({ params }) =>
    params.sameName
      ? `certificate was not signed by CA ${params.authority} on this node, but by another CA of the same name (${params.issuer})`
      : `certificate was not signed by CA ${params.authority}, but by ${params.issuer}`,
  "common-name-unexpected": ({ params }) =>
    `common name is ${params.found}, expected ${params.expected.join(" or ")}`,
  "organization-unexpected": ({ params }) =>
    `organization is ${orNone(params.found)}, expected ${params.expected.map((value) => (value === "" ? "none" : value)).join(" or ")}; RBAC uses the organization as the group name`,
  "san-missing": ({ params }) =>
    `certificate is missing the SAN ${params.missing.map((san) => `${san.kind.toUpperCase()}:${san.value} (needed by ${san.source})`).join(", ")}; clients that connect by that name reject the certificate`,
  "usage-missing": ({ params }) =>
    params.isUnlimited === true
      ? `certificate has no extended key usage (expected ${params.missing.join(", ")}); etcd and Kubernetes accept it for any purpose`
      : `certificate is missing the extended key usage ${params.missing.join(", ")}; peers reject it for that purpose`,
  "usage-unexpected": ({ params }) =>
    `certificate also has the extended key usage ${params.unexpected.join(", ")}, which its role does not need`,
  "is-authority": () =>
    "expected a leaf certificate, found a CA certificate; its key can sign certificates for any identity",
  "authority-renamed": ({ name, params: { subject, issuer } }) =>
    `CA ${name} has the same key as before, but ${subject === issuer ? "its subject is encoded differently (for example by openssl req -x509)" : `its subject changed from ${issuer} to ${subject}`}: Kubernetes and etcd reject the certificates that the CA signed before the change, and other nodes would reject newly signed certificates`,
  "authority-is-leaf": ({ name }) =>
    `CA ${name} is not a CA certificate (basic constraints); all certificates that it signed are rejected`,
  "more-than-one-certificate": ({ params, path }) =>
    `${path} contains ${params.count} certificates; kubeadm before 1.24 fails on such a file`,
  "leaf-not-first": ({ params, path }) =>
    `the leaf certificate is at position ${params.position} in ${path}; servers present the first certificate, so TLS handshakes fail`,
  "authority-bundle": ({ params, path }) =>
    params.signing === null
      ? `${path} contains ${params.count} CA certificates, and none of them matches the CA's private key`
      : `${path} contains ${params.count} CA certificates; certificate ${params.signing} is used for signing`,
  "certificate-anomaly": ({ params }) => `certificate does not conform to RFC 5280: ${params.anomaly}`,
  "kubeconfig-authority-differs": ({ params }) =>
    params.endedAt === undefined
      ? `${params.path} trusts a different CA than this node's CA ${params.authority}; clients that use this kubeconfig reject the API server`
      : `${params.path} contains the previous certificate of CA ${params.authority}, which expired on ${formatDate(params.endedAt)}; clients that use this kubeconfig reject the API server`,
} satisfies FindingMessages<Codes>;
