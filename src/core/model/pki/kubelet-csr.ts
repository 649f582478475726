// The evidence and the objections in the review of a kubelet's CertificateSigningRequest.

/** What is known about a node from sources that it cannot forge. */
export interface NodeIdentity {
  readonly confirmedNames: readonly string[];
  readonly isControlPlane: boolean;
}

export type CsrObjection =
  /** Only serving certificates are approved. The controller manager approves client certificates. */
  | { readonly code: "other-signer"; readonly signerName: string }
  | { readonly code: "requester-not-node"; readonly username: string }
  | { readonly code: "node-unknown"; readonly node: string }
  /** The request cannot be parsed, its signature is wrong, or it has no names or an unexpected extension. */
  | { readonly code: "request-invalid" }
  | { readonly code: "subject-differs"; readonly subject: string }
  | { readonly code: "usages-differ"; readonly usages: readonly string[] }
  | { readonly code: "name-not-of-node"; readonly name: string }
  | { readonly code: "name-of-api"; readonly name: string }
  | { readonly code: "name-of-service"; readonly name: string; readonly service: string }
  | { readonly code: "name-of-other-node"; readonly name: string; readonly node: string }
  /** The names cannot be compared, because this resource could not be listed. */
  | { readonly code: "not-compared"; readonly resource: "nodes" | "services" }
  | { readonly code: "superseded"; readonly by: string };

/** How long a kubelet waits for a certificate before it sends a new request with a new key. */
export const kubeletWaitMs = 15 * 60_000;
