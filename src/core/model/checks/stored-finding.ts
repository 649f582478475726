// The certificates that findings describe: those of a kubeconfig and its API server, and those in Secrets and ConfigMaps. Times are ms since the epoch.
import type { ObjectName } from "../cluster/api-object.ts";
import type { CertificateOwner } from "../cluster/in-cluster.ts";
import type { AdvisedWorkload } from "../cluster/workload.ts";

/** A certificate that a connection with a kubeconfig depends on. `server-ca` is a CA that the API server presents. */
export type AccessRole = "client" | "kubeconfig-ca" | "server" | "server-ca" | "cluster-ca";

export interface AccessCertificate {
  readonly role: AccessRole;
  readonly subject: string;
  readonly notAfter: number;
}

/** Why the API cannot be queried. */
export type AccessFailure =
  | ({ readonly code: "expired" } & AccessCertificate)
  | { readonly code: "not-yet-valid"; readonly role: AccessRole; readonly notBefore: number }
  | { readonly code: "untrusted"; readonly issuer: string }
  | { readonly code: "wrong-name"; readonly expected: string }
  /** No TLS handshake was completed. */
  | { readonly code: "unreachable" }
  /** The server rejects the credentials, although no client certificate has expired. */
  | { readonly code: "unauthorized" }
  /** The server is reachable, and neither a certificate nor the credentials explain the failure. */
  | { readonly code: "request-failed" };

/** What depends on a certificate, whether or not a pod mounts it. */
export type ImplicitUse =
  | "etcd-client"
  | "mesh"
  | "webhook"
  | "managed-cluster"
  | "database"
  | "cert-manager";

export interface StoredCertificate {
  readonly object: ObjectName;
  /** Set if a cluster CA appears to have signed it, and `renew secret/NAMESPACE/NAME` may write the Secret. */
  readonly isReissuable?: true;
  readonly key: string;
  readonly subject: string;
  readonly notAfter: number;
  readonly isCa: boolean;
  readonly use: ImplicitUse | null;
  /** The first users, as `KIND/NAMESPACE/NAME`, and the number of all users. */
  readonly users: readonly string[];
  readonly userCount: number;
  /** The workloads among `users`. */
  readonly workloads: readonly AdvisedWorkload[];
  /** The number of other objects that hold a copy and have no finding. */
  readonly copies: number;
  readonly owner: CertificateOwner | null;
  /** Set if the owner should have renewed the certificate by now. */
  readonly isOverdue: boolean;
}
