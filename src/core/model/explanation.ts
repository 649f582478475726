// What a log line shows about its cause and remedy when no stored file confirms it. `report` makes the sentences.

/** The party that presented the certificate or credentials. */
export type CertificatePresenter =
  | "api-server"
  | "etcd-server"
  | "etcd-peer"
  | "kubelet-server"
  | "kubelet-client"
  | "apiserver-kubelet-client"
  | "apiserver-etcd-client"
  /** The controller manager or the scheduler. */
  | "component-client"
  /** The user of a kubeconfig. */
  | "kubeconfig"
  | "etcd-client"
  | "api-client"
  | "registry"
  | "webhook"
  | "aggregated-api"
  | "oidc"
  | "server"
  | "client"
  | "unknown";

/** Errors whose text alone determines the cause. */
export type LineFault =
  | "requestheader-name"
  | "requestheader-missing"
  | "proxy-as-user"
  | "kubelet-forbidden"
  | "etcd-allowed-name"
  | "legacy-common-name"
  | "weak-signature"
  | "unusable-key"
  | "issuer-not-ca"
  | "malformed"
  | "revoked"
  | "no-system-roots"
  | "default-certificate"
  | "https-proxy"
  | "plain-server"
  | "plain-client"
  | "no-client-certificate"
  | "tls-version"
  | "swapped-files"
  | "no-kubeconfig"
  | "file-permission"
  | "files-of-other-ca"
  | "token-of-other-ca"
  | "supervisor-port"
  | "etcdctl-without-ca"
  | "newer-than-datastore"
  | "expiry-warning";

export type ExplanationCode =
  | LineFault
  /** The warning is about the files of a server that no longer runs on the node. `name` is their directory. */
  | "leftover-server"
  /** etcd connects to itself with its serving certificate. */
  | "etcd-own-usage"
  /** The verifier trusts a CA with the issuer's name, `name`, and another key. */
  | "replaced-ca"
  /** Something in front of the API server presents its own certificate. */
  | "intermediary"
  | "starts-later"
  | "stale-process"
  | "missing-name"
  | "missing-client-usage"
  | "missing-server-usage"
  | "expired"
  /** Older Go versions print one message for both cases, without the times. */
  | "outside-validity"
  | "unknown-issuer"
  | "mismatched-key"
  | "unreadable-file"
  | "missing-file"
  | "kubelet-bootstrap"
  | "node-name"
  | "loopback"
  | "clocks-differ"
  | "token-signature"
  | "token-stale"
  | "token-audience"
  | "token-unknown"
  | "unauthorized"
  | "alert";

export interface Explanation {
  readonly code: ExplanationCode;
  readonly holder: CertificatePresenter;
  /** The holder's address, if the line has it. */
  readonly address: string | null;
  /** The missing name, the user, the CA or the file that the line names. */
  readonly name: string | null;
  /** The start or expiry date that the line names, and the writer's clock; ms since the epoch. */
  readonly validity?: { readonly limit: number; readonly currentAt: number };
  /** It is more specific than the title of the cause, and replaces it. */
  readonly isHeadline: boolean;
}
