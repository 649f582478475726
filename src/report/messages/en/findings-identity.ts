// English: findings about pairs, issuers and identity.
import { formatDate } from "../../time.ts";
import type { FindingMessages } from "../types.ts";

type Codes =
  | "key-does-not-match"
  | "authority-key-does-not-match"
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
    `certificate and private key do not belong together (public key ${short(params.certificateSpki)} in the certificate, ${short(params.keySpki)} in the key); no TLS handshake can succeed`,
  "authority-key-does-not-match": ({ params, name }) =>
    `certificate and private key of CA ${name} do not belong together (public key ${short(params.certificateSpki)} in the certificate, ${short(params.keySpki)} in the key); nothing can be signed`,
  "wrong-issuer": ({ params }) =>
    params.sameName
      ? `certificate was not signed by CA ${params.authority} on this node, but by another CA of the same name (${params.issuer})`
      : `certificate was not signed by CA ${params.authority}, but by ${params.issuer}`,
  "common-name-unexpected": ({ params }) =>
    `common name is ${params.found}, expected ${params.expected.join(" or ")}`,
  "organization-unexpected": ({ params }) =>
    `organization is ${orNone(params.found)}, expected ${params.expected.map((value) => (value === "" ? "none" : value)).join(" or ")}; RBAC decides by it`,
  "san-missing": ({ params }) =>
    `certificate lacks ${params.missing.map((san) => `${san.kind.toUpperCase()}:${san.value} (needed by ${san.source})`).join(", ")}; clients that dial it by that name refuse it`,
  "usage-missing": ({ params }) =>
    params.isUnlimited === true
      ? `certificate names no extended key usage (${params.missing.join(", ")} belongs there); etcd and Kubernetes take it in any role`
      : `certificate lacks the extended key usage ${params.missing.join(", ")}; peers refuse it in that role`,
  "usage-unexpected": ({ params }) =>
    `certificate also has the extended key usage ${params.unexpected.join(", ")}, which its role does not need`,
  "is-authority": () =>
    "certificate is a CA certificate where a leaf belongs; its key can sign certificates for any identity",
  "authority-renamed": ({ name, params: { subject, issuer } }) =>
    `CA ${name} has its old key and ${subject === issuer ? "its name in another encoding, as after openssl req -x509" : `the name ${subject} in place of ${issuer}`}: Kubernetes and etcd refuse what it signed before, and other nodes would refuse what it signs now`,
  "authority-is-leaf": ({ name }) =>
    `CA ${name} is not a CA certificate (basic constraints); nothing it signed is accepted`,
  "more-than-one-certificate": ({ params, path }) =>
    `${path} holds ${params.count} certificates; kubeadm before 1.24 stops at that`,
  "leaf-not-first": ({ params, path }) =>
    `the leaf is certificate number ${params.position} in ${path}; servers send the first one and fail`,
  "authority-bundle": ({ params, path }) =>
    params.signing === null
      ? `${path} holds ${params.count} CA certificates, and none of them belongs to the CA's private key`
      : `${path} holds ${params.count} CA certificates; number ${params.signing} signs`,
  "certificate-anomaly": ({ params }) => `certificate departs from RFC 5280: ${params.anomaly}`,
  "kubeconfig-authority-differs": ({ params }) =>
    params.endedAt === undefined
      ? `${params.path} trusts another CA than CA ${params.authority} of this node; clients that use it reject the API server`
      : `${params.path} holds the certificate that CA ${params.authority} had before, which ended ${formatDate(params.endedAt)}; clients that use it reject the API server`,
} satisfies FindingMessages<Codes>;
