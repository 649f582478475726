// The closed sets of values that the parameters of errors use.

/** Why a kubeconfig does not identify a cluster, or why its credentials cannot be obtained. */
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
  | "plugin-answer"
  | "token-invalid"
  | "oidc-expired"
  | "oidc-failed"
  | "oidc-read-only";

/** A part of a kubeconfig that kubectl silently ignores. */
export interface KubeconfigWarning {
  readonly code: "repeated-key" | "extra-document";
  readonly path: string;
  readonly line: number;
}

export type PemFault = "truncated" | "bad-base64" | "label-differs" | "nested-begin";

/**
 * Describes damage in the output of `perennial collect`. `section` is the number of the damaged section, or null if the damage
 * affects the whole output.
 */
export interface FactsDamage {
  readonly section: number | null;
  /** The section's title, or that of the preceding section if this one is missing. */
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
 * The state of a node after its renewal failed:
 * - `untouched`: no file was replaced and no process was stopped.
 * - `rolled-back`: the previous files were restored.
 * - `left`: the node was not rolled back, because its previous certificates have expired.
 * - `kept`: the node was not rolled back, because it needs the replacement of a lost key.
 * - `stuck`: the rollback also failed.
 */
export type NodeFailureOutcome = "untouched" | "rolled-back" | "left" | "kept" | "stuck";

/**
 * Why a state directory is refused:
 * - `not-opened`: the directory could not be read.
 * - `of-root`: the directory belongs to root, and the caller is not root.
 * - `in-use`: the directory holds unrelated files.
 * - `unsafe`: the directory is a link, belongs to another user, is writable by another user, or changed owner while in use.
 */
export type StateFault = "not-opened" | "of-root" | "in-use" | "unsafe";

export type ArchiveProblem = "missing" | "not-a-directory" | "exists" | "not-writable";

/** Why a value is not a usable age recipient. */
export type RecipientProblem =
  | "identity"
  | "ssh"
  | "plugin"
  | "damaged"
  | "not-a-recipient"
  | "file-unreadable"
  | "file-empty";

/** A difference between the state of a file or API object that a plan expects and its current state. */
export interface PlanDifference {
  readonly address: string;
  readonly what: "bytes" | "mode" | "owner" | "link" | "presence";
  readonly planned: string;
  readonly found: string;
}

/** Why data is not a valid etcd snapshot. */
export type SnapshotFault = "too-short" | "hash-differs" | "not-bbolt" | "read-back-differs";

/** Why a connection to a server failed or was lost. */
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
export type RequestConflict =
  /** The plan has already been approved or rejected, or a newer plan has replaced it. */
  | "answered"
  /** The request specifies only a digest, which matches the plans of several clusters. */
  | "plan-ambiguous"
  | "nothing-due"
  /** The requested operation would change nothing. */
  | "nothing-to-do"
  /** This user has approved the change, which needs the approval of another one. */
  | "already-approved"
  /** The request does not accept the risk of an operation or of its rollback. */
  | "risk-not-accepted"
  /** The plan causes an etcd outage, and the approval does not accept one. */
  | "not-allowed"
  /** The chosen maintenance window has passed, or is not one of the plan's windows. */
  | "no-such-start"
  | "run-over"
  /** The cluster has no interrupted run. */
  | "nothing-open"
  /** No request to resume or roll back a run is awaiting approval. */
  | "nothing-pending"
  | "file-invalid"
  /** No failed run of the cluster pauses the automatic renewals. */
  | "nothing-paused"
  /** The cluster file has only a kubeconfig, so the daemon plans no renewal for it. */
  | "scan-only"
  /** No replica created the requested plan in time. */
  | "plan-pending"
  /** Another run of the cluster is in progress. */
  | "busy";

/**
 * Why the daemon rejected an HTTP request. The error's `detail` depends on the value:
 * - `role`: the required role.
 * - `too-many`: the seconds to wait.
 * - `host`: the host name in the request.
 * - `form`: what the request must contain.
 * - `not-there`: the address that does not exist.
 */
export type RequestFault =
  | "not-signed-in"
  | "wrong-password"
  | "role"
  | "token"
  | "too-many"
  | "host"
  | "insecure"
  | "proxied"
  | "sso-failed"
  | "no-role"
  | "session-needed"
  | "form"
  | "field-missing"
  | "field-unknown"
  | "not-there";

/** Why an SSH connection to a host failed. */
export type HostFault =
  | "refused"
  | "no-such-host"
  | "no-route"
  | "timeout"
  | "closed"
  | "configuration"
  | "negotiation";

/** Why sudo failed on a node. */
export type SudoFault =
  | "password-needed"
  | "password-wrong"
  | "not-allowed"
  | "needs-terminal"
  | "not-installed"
  | "failed";

/** Why a kubeconfig is not refreshed or issued. */
export type AccessRefusal =
  | "no-context"
  | "empty"
  | "context-unknown"
  | "cluster-undefined"
  | "foreign-user"
  | "shared-user"
  | "not-editable"
  | "changed"
  | "locked"
  | "no-ca"
  | "no-ca-key"
  | "ca-differs"
  | "retired-user"
  | "name-invalid"
  | "name-reserved"
  | "name-is-list"
  | "name-mistyped"
  | "reserved-group"
  | "lifetime-unknown"
  | "outlives-ca"
  | "too-short"
  | "too-long"
  | "no-server"
  | "not-signed"
  | "exists";
