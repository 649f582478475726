// The cause and remedy that a log line indicates when no stored file confirms them. `report` renders the messages.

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
  /** The external database of k3s or RKE2. */
  | "datastore"
  /** The server from which kubectl downloads a manifest. */
  | "download"
  | "server"
  | "client"
  | "unknown";

/** TLS and authentication errors whose cause can be determined from the log line alone. */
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
  | "invalid-san"
  | "missing-key-identifier"
  | "bad-signature"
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
  /** A proxy or load balancer in front of the API server presents its own certificate. */
  | "intermediary"
  | "starts-later"
  | "stale-process"
  /** The stored credentials are valid and the process has loaded them, so the peer or another node is at fault. */
  | "valid-credentials"
  /** The node's kubeconfigs are valid, so kubectl reads another one. */
  | "other-kubeconfig"
  | "self-signed-kubelet"
  | "bootstrap-token"
  | "anonymous-denied"
  | "missing-name"
  | "missing-client-usage"
  | "missing-server-usage"
  | "expired"
  /** The certificate is expired or not yet valid. Older Go versions print the same message for both cases, without the dates. */
  | "outside-validity"
  | "unknown-issuer"
  | "mismatched-key"
  | "unreadable-file"
  | "missing-file"
  | "kubelet-bootstrap"
  | "node-name"
  | "component-user"
  | "address-unavailable"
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
  /** The address of the party that presented the certificate, if the line contains it. */
  readonly address: string | null;
  /** The missing name, the user, the CA or the file that the line names. */
  readonly name: string | null;
  /** The start or expiry date in the log line, and the current time of the host that logged it, in ms since the epoch. */
  readonly validity?: { readonly limit: number; readonly currentAt: number };
  /** True if this explanation is more specific than the title of the cause, and replaces that title. */
  readonly isHeadline: boolean;
}
