// The closed sets of values that the parameters of errors use.

/** Why a kubeconfig leads to no cluster, or why its credentials cannot be had. */
export type KubeconfigFault =
  | "malformed"
  | "no-context"
  | "context-unknown"
  | "cluster-unknown"
  | "user-unknown"
  | "server-not-https"
  | "file-unreadable"
  | "proxy-unsupported"
  | "auth-provider"
  | "plugin-version"
  | "plugin-interactive"
  | "plugin-failed"
  | "plugin-answer";

export type PemFault = "truncated" | "bad-base64" | "label-differs" | "nested-begin";

/** What is wrong with one section of collected facts; `section` is its number, null for the text as a whole. */
export interface FactsDamage {
  readonly section: number | null;
  /** As the text names it; the neighbour before it when the section itself is lost. */
  readonly title: string;
  readonly fault: FactsFault;
}

export type FactsFault =
  | "no-beginning"
  | "other-version"
  | "no-end"
  | "missing"
  | "unfinished"
  | "sum-differs"
  | "two-contents"
  | "not-understood";

/**
 * The state of a node that failed. `untouched`: nothing was replaced or stopped. `rolled-back`: its previous files are restored.
 * `left`: it was not rolled back, because its previous certificates have expired. `stuck`: the rollback failed too.
 */
export type TakenBack = "untouched" | "rolled-back" | "left" | "stuck";

/**
 * Why a state directory is refused. `not-opened`: it could not be read. `of-root`: it belongs to root, and the caller is not root.
 * `in-use`: it holds unrelated files. `unsafe`: it is a link, belongs to or is writable by another user, or changed owner while in use.
 */
export type StateFault = "not-opened" | "of-root" | "in-use" | "unsafe";

export type ArchiveProblem = "missing" | "not-a-directory" | "exists" | "not-writable";

/** Why something is no age recipient that can be encrypted to. */
export type RecipientProblem =
  | "identity"
  | "ssh"
  | "plugin"
  | "damaged"
  | "not-a-recipient"
  | "file-unreadable"
  | "file-empty";

/** One object whose state no longer is what the plan was made from. */
export interface PlanDifference {
  readonly address: string;
  readonly what: "bytes" | "mode" | "owner" | "link" | "presence";
  readonly planned: string;
  readonly found: string;
}

/** Why bytes are no snapshot of etcd. */
export type SnapshotFault = "too-short" | "hash-differs" | "not-bbolt" | "read-back-differs";

/** Why no conversation with a server came about, or why it broke off. */
export type EndpointFault =
  | "refused"
  | "no-socket"
  | "no-such-host"
  | "no-route"
  | "timeout"
  | "closed"
  | "not-http2"
  | "not-tls"
  | "not-grpc"
  | "server-expired"
  | "server-name"
  | "server-untrusted"
  | "key-not-pinned"
  | "client-refused"
  | "pair-unusable"
  | "not-forwarded";

/** Why the current state does not allow a request to the daemon. */
export type NotNow =
  /** The plan has its answer, or another one has taken its place. */
  | "answered"
  /** A bare digest matches the plans of several clusters. */
  | "plan-ambiguous"
  | "nothing-due"
  /** The plan stops etcd, and the answer does not say that it may. */
  | "not-allowed"
  /** A window that is over, or none of the plan's. */
  | "no-such-start"
  | "run-over"
  /** No run of the cluster was cut off. */
  | "nothing-open"
  /** Another run of the cluster is at work. */
  | "busy";

/**
 * Why the daemon did not do what a request asked for. `detail` of each: the role it needs; seconds to wait; the name it was called by; what the request has to have; the address that is not
 * there.
 */
export type RequestFault =
  | "not-signed-in"
  | "wrong-password"
  | "role"
  | "token"
  | "too-many"
  | "host"
  | "form"
  | "not-there";

/** Why no connection to a host came about. */
export type HostFault =
  | "refused"
  | "no-such-host"
  | "no-route"
  | "timeout"
  | "closed"
  | "configuration"
  | "negotiation";

/** Why a login did not become the user who may change the node. */
export type SudoFault =
  | "password-needed"
  | "password-wrong"
  | "not-allowed"
  | "needs-terminal"
  | "not-installed"
  | "failed";
