// The error type and its closed set of codes, each with typed parameters. `report` turns them into localised messages. Parameters
// must never contain prose or key material.
import type { EndpointProblem } from "./cluster/api-endpoint.ts";
import type { StoredCapabilities } from "./cluster/capabilities.ts";
import type { SupervisorRef } from "./cluster/live.ts";
import type { MoveAdvice } from "./cluster/moved-node.ts";
import type { NamedCluster } from "./cluster/named-cluster.ts";
import type { Owner } from "./cluster/owner.ts";
import type { EtcdClient, EtcdGateProblem } from "./cluster/quorum.ts";
import type { UnreadyNode } from "./cluster/readiness.ts";
import type { ConfigProblem } from "./config-problem.ts";
import type {
  ArchiveProblem,
  EndpointFault,
  FactsDamage,
  HostFault,
  KubeconfigFault,
  RequestConflict,
  PemFault,
  PlanDifference,
  RecipientProblem,
  RequestFault,
  SnapshotFault,
  StateFault,
  SudoFault,
  NodeFailureOutcome,
  AccessRefusal,
} from "./faults.ts";
import type { RotationRefusal } from "./plan/key-rotation.ts";
import type { LifetimeSource } from "./plan/lifetime.ts";
import type { RefusalWithError } from "./plan/refusal-fields.ts";
import type { ReissueRefusal } from "./plan/reissue.ts";
import type { Reason } from "./reason.ts";
import type { ReconfigurationRefusal } from "./reconfiguration-refusal.ts";
import type { RepairRefusalErrors } from "./repair-errors.ts";
import type { RunState } from "./run/run-state.ts";
import type { UnsupportedFormat } from "./unreadable-input.ts";

export interface ManualSshArgs {
  /** The `ssh` arguments with which the operator can connect to the host in the same way. */
  readonly ssh?: readonly string[];
  /** The invoking user, if ssh ran as that user. */
  readonly localUser?: string;
}

export interface UnknownHostKey extends ManualSshArgs {
  readonly host: string;
  readonly address: string;
  readonly keyType: string;
  readonly fingerprint: string;
}

/** A directory that a user other than root can change. `mode` is octal. */
export interface UnsafeDirectory {
  readonly path: string;
  readonly uid: string;
  readonly gid?: string;
  readonly mode: string;
}

/** The parameters of every error code. A code added here does not compile until `report` has a message for it. */
export interface ErrorParams {
  // --- DER, PEM, X.509 (core/pki). `offset` is in bytes from the start of the DER value.
  "der-malformed": { readonly reason: Reason; readonly offset: number };
  "pem-malformed": { readonly reason: PemFault; readonly line: number };
  "certificate-malformed": { readonly reason: Reason };
  "key-malformed": { readonly reason: Reason };
  "key-encrypted": { readonly format: string };
  "key-unsupported": { readonly algorithm: string };
  "issue-refused": { readonly reason: Reason };
  /** `what` is the kind of value, or the option that it was given to. */
  "value-invalid": {
    readonly what: Reason;
    readonly value: string;
    readonly expected: Reason;
    readonly typo?: Reason;
  };

  // --- kubeconfig and manifest editing (core/formats). `path` is the address shown to the user.
  "yaml-malformed": { readonly reason: Reason; readonly line: number };
  "kubeconfig-malformed": { readonly reason: Reason };
  /** `entry` is like `users/admin`, or empty for the whole file. `detail` is a name, a file or a program's output. */
  "kubeconfig-unusable": {
    readonly path: string;
    readonly entry: string;
    readonly fault: KubeconfigFault;
    readonly detail: Reason;
  };
  /** Neither a kubeconfig nor a pod's service account was found. `tried` lists the files. */
  "kubeconfig-missing": { readonly tried: readonly string[] };
  /** `--kubeconfig` or `--context` selects a cluster that the nodes do not belong to, or whose identity cannot be confirmed. */
  "cluster-mismatch": NamedCluster;
  /** The command works on nodes, but only a kubeconfig is available. `isUnreadable` is set on a node that needs root. */
  "needs-nodes": { readonly isUnreadable: boolean };
  /** `name` is the file, context, user, flag or CSR. `notAfter` is the CA's expiry date, for `outlives-ca`. */
  "access-refused": {
    readonly why: AccessRefusal;
    readonly name: string;
    readonly notAfter?: number;
    readonly contexts?: readonly string[];
    readonly typo?: Reason;
  };
  "reconfiguration-refused": ReconfigurationRefusal;
  "node-moved": MoveAdvice;
  "kubeconfig-test-failed": {
    /** The server that the nodes use, and the cluster entry that names another. */
    readonly otherServer?: { readonly url: string; readonly cluster: string; readonly path: string };
    readonly context: string;
    readonly server: string;
    readonly reason: Reason;
  };
  /** None of these nodes has both an API server and a valid admin kubeconfig. */
  "no-admin-kubeconfig": { readonly nodes: readonly string[] };
  "splice-unsafe": { readonly reason: Reason };
  "manifest-malformed": { readonly reason: Reason };

  // --- profile
  /** A parameter cannot be resolved. A profile file is checked when it is loaded, so the cause is a `--set`. */
  "profile-invalid": { readonly profile: string; readonly reason: Reason };
  /** `faults` lists every error in the file, in line order; never empty. */
  "profile-file-invalid": { readonly path: string; readonly faults: readonly ConfigProblem[] };
  /** `extendedBy` is the profile file whose `extends` names this one. */
  "profile-file-unreadable": {
    readonly path: string;
    readonly reason: Reason;
    readonly extendedBy?: string;
  };
  "profile-unknown": { readonly profile: string; readonly known: readonly string[] };

  // --- cluster.yaml
  /** `faults` lists every error in the file, in line order; never empty. */
  "cluster-invalid": { readonly path: string; readonly faults: readonly ConfigProblem[] };
  /** This kind of node access is not supported here. */
  "reach-unsupported": { readonly node: string; readonly reach: string };
  /** The files accessed as `node` belong to another node, `found`. */
  "node-is-another": { readonly node: string; readonly found: string };
  /** Nodes of one cluster were recognised as different distributions: `PROFILE (NODE, NODE)`. */
  "profiles-differ": { readonly cluster: string; readonly profiles: readonly string[] };
  "file-exists": {
    readonly path: string;
    /** The file that lists the node, or an unused name. */
    readonly instead: { readonly path: string; readonly exists: boolean };
    /** The `--node`, `--worker` and SSH arguments. */
    readonly nodeArgs: readonly string[];
  };
  /**
   * The pod of a Job that this tool created cannot start. `reason` comes from Kubernetes, or is `NoPod` or `NotFound`. Unknown
   * fields are empty.
   */
  "job-not-started": {
    readonly namespace: string;
    readonly job: string;
    readonly pod: string;
    readonly node: string;
    readonly image: string;
    readonly reason: string;
    readonly detail: string;
  };

  // --- stores (drivers/store). `address` is formatted by formatAddress.
  "store-unreadable": StoredCapabilities & {
    readonly address: string;
    readonly reason: Reason;
    readonly cause: Reason;
  };
  "store-not-regular": { readonly address: string; readonly type: string };
  "store-too-large": { readonly address: string; readonly bytes: number; readonly limitBytes: number };
  "store-link-refused": { readonly address: string; readonly target: string };
  "store-conflict": { readonly address: string; readonly expected: string; readonly found: string };
  "store-write-failed": StoredCapabilities & {
    readonly address: string;
    readonly operation: string;
    readonly cause: Reason;
    /** Set if the write was refused because another user can change these directories, outermost first. */
    readonly unsafeDirectories?: readonly UnsafeDirectory[];
    /** The other nodes of the plan that have such directories, each with the address of one affected file. */
    readonly otherNodes?: readonly {
      readonly address: string;
      readonly unsafeDirectories: readonly UnsafeDirectory[];
    }[];
    /** Set if the problem was found before a run began. */
    readonly isBefore?: true;
  };
  "store-mismatch": { readonly address: string; readonly expected: Reason; readonly found: string };

  // --- runs: locks, stale plans, failed steps, stored state
  locked: {
    readonly path: string;
    /** The node that has the path, in a multi-node run; absent for the local machine. */
    readonly node?: string;
    readonly holder: string;
    readonly sinceAt: number;
    readonly what: string;
    readonly pid: number;
    readonly host: string;
    readonly alive: boolean;
    /** Set if the holder runs on this machine, and `runs follow` prints its output. */
    readonly canFollow?: true;
    /** Set if the holder's run is unfinished. No new run can start then, even if it breaks the lock. */
    readonly hasOpenRun?: true;
  };
  "lock-lost": { readonly path: string; readonly token: number; readonly found: number };
  "plan-stale": { readonly differences: readonly PlanDifference[] };
  /** The plan is stale because `run` has already applied it. */
  "plan-done": { readonly run: string };
  "plan-invalid": { readonly path: string; readonly reason: Reason };
  /** A certificate with a lifetime of `seconds` would be due for renewal at once. */
  "lifetime-too-short": {
    readonly seconds: number;
    readonly thresholdSeconds: number;
    readonly source: LifetimeSource;
  };
  /** The certificate in a Secret that the operator named cannot be reissued. */
  "reissue-refused": ReissueRefusal;
  /** `renew --unattended` has made a plan that an operator has to review. */
  "unattended-refused": {
    readonly why: "clock" | "outage" | "ca" | "inferred-names" | "manifest" | "other-nodes";
  };
  /** The check at time `at` was outside the maintenance window. Timestamps are ms since the epoch. */
  "outside-window": {
    readonly fromAt: number;
    readonly toAt: number;
    readonly at: number;
    /** Set if an earlier command assigned the window to this run. */
    readonly run?: string;
  };
  /** The clock jumped by `byMs` (negative: backwards) between the start of a run and its first write to a live file. */
  "clock-stepped": { readonly byMs: number };
  "digest-differs": { readonly approved: string; readonly found: string };
  "run-unfinished": { readonly run: string };
  /** The run cannot bring etcd's quorum back: its plan does not include `members`, which are down. */
  "run-lacks-quorum": { readonly run: string; readonly members: string };
  "run-unknown": { readonly run: string };
  "run-not-open": { readonly run: string; readonly state: RunState };
  "journal-damaged": { readonly path: string; readonly line: number; readonly reason: Reason };
  /**
   * `later` lists the runs that have since written the same files or objects, newest first. `later` is absent if the
   * change was not made by a run.
   */
  "rollback-refused": {
    readonly run: string;
    readonly changed: readonly string[];
    readonly later?: readonly string[];
    /** The run is unfinished, and blocks all new runs. */
    readonly isOpen?: true;
  };
  /** The API that a later stage needs is not responding. The nodes are renewed or rolled back, and the run is unfinished. */
  "stage-api-lost": {
    readonly run: string;
    readonly stage: string;
    readonly isRollback: boolean;
    readonly reason: Reason;
  };
  "rollback-expired": { readonly run: string; readonly names: readonly string[] };
  "proof-failed": { readonly slot: string; readonly reason: Reason };
  /** The remaining steps of the run need the running node, but the command has access only to the node's files. */
  "probe-needed": { readonly run: string };
  "step-failed": { readonly step: string; readonly reason: Reason };
  /** A process did not recover after a restart. `stage` is the check that failed; `where` names the endpoint or the consumer. */
  "bounce-failed": SupervisorRef & {
    /** Set in a run with a cluster file. */
    readonly node?: string;
    readonly consumer: string;
    readonly stage: "return" | "health" | "served";
    readonly where: string;
    readonly reason: Reason;
    /** Set if the kubelet was to start the process, and has not. */
    readonly isStaticPod?: true;
    /** The duplicate manifests that the plan found on the node of a static pod. */
    readonly manifestCopies?: readonly string[];
  };
  /** etcd is not healthy enough for `step`, which is an etcd health check or the restart of a member. */
  "gate-refused": {
    readonly step: string;
    readonly node: string;
    readonly objections: readonly EtcdGateProblem[];
    readonly client?: EtcdClient;
  };
  /**
   * One node of a multi-node run failed. The error's `cause` says why; if the rollback failed too, that is the cause's `cause`.
   */
  "node-failed": {
    readonly step: string;
    readonly node: string;
    readonly outcome: NodeFailureOutcome;
    readonly done: readonly string[];
  };
  /** Too few nodes are Ready. `problem` says why the API server could not be queried, or is empty. */
  "nodes-not-ready": {
    readonly step: string;
    readonly ready: number;
    readonly of: number;
    readonly needed: number;
    readonly silent: readonly UnreadyNode[];
    readonly problem: Reason;
  };
  "endpoint-not-ready": EndpointProblem & { readonly step: string };
  /** Some workers failed, out of a total of `of`. `left` lists the workers that were skipped because too many had failed. */
  "workers-failed": {
    readonly failures: readonly {
      readonly node: string;
      readonly code: string;
      readonly reason: Reason;
      readonly outcome: NodeFailureOutcome;
    }[];
    readonly of: number;
    readonly left: readonly string[];
    /** The run's id, if this was not its first attempt. */
    readonly resumedRun?: string;
  };
  /** An unfinished run from another state directory. `cluster` is the cluster's name, or empty for a single-node run. */
  "run-unfinished-elsewhere": {
    readonly run: string;
    readonly cluster: string;
    /** The node on which the run was found; empty for the local machine. */
    readonly node: string;
    /** The path of the run's journal on that node. */
    readonly path: string;
    /** `user`, `host` and `startedAt` (ms) say who started the run, where and when. */
    readonly user: string;
    readonly host: string;
    readonly startedAt: number;
  };
  /** The old files are restored, but these processes did not recover. `failures` is never empty. */
  "rebounce-failed": {
    readonly failures: readonly (SupervisorRef & {
      readonly node?: string;
      readonly consumer: string;
      readonly reason: Reason;
    })[];
  };
  /** `isAlone`: etcd is running and the plan has a single node, so etcd may be waiting for members outside the plan. */
  "snapshot-failed": { readonly step: string; readonly reason: Reason; readonly isAlone?: true };
  "live-proof-failed": { readonly node?: string; readonly where: string; readonly reason: Reason };
  "state-unsafe": { readonly path: string; readonly fault: StateFault; readonly reason: Reason };
  /** Not enough disk space for a run. `on` is the nearest existing parent of `path`; `needed` and `free` are bytes or inodes. */
  "state-full": {
    readonly path: string;
    readonly on: string;
    /** `backup` is a node's own directory in a run with a cluster file. */
    readonly keeps: "run" | "lock" | "backup";
    readonly node?: string;
    /** Set if the run would fit without the backup of etcd. */
    readonly isForEtcd?: true;
    /** The free bytes below which the kubelet evicts pods, in addition to `needed`. */
    readonly reserve?: number;
    readonly lacks: "bytes" | "inodes";
    readonly needed: number;
    readonly free: number;
  };
  /** The encrypted archive cannot be written to `path`. `cause` is the system error code, or empty. */
  "archive-target": { readonly path: string; readonly problem: ArchiveProblem; readonly cause: string };
  "archive-full": { readonly path: string; readonly needed: number; readonly free: number };
  /** The encrypted archive differs from what was written when it is read back. */
  "archive-damaged": { readonly path: string };
  /**
   * `given` is the invalid value, or empty if that value may be a secret. `from` is the file and line that it was read
   * from, or empty.
   */
  "recipient-invalid": {
    readonly given: string;
    readonly from: string;
    readonly problem: RecipientProblem;
  };
  /** `isBefore`: the signal arrived before a run was started or resumed. */
  interrupted: { readonly signal: string; readonly isBefore?: true };

  // --- processes of a node (drivers/runtime). `through` names the runtime or supervisor that was queried.
  "process-unknowable": { readonly consumer: string; readonly tried: readonly Reason[] };
  "process-not-found": { readonly consumer: string; readonly through: string };
  "process-ambiguous": {
    readonly consumer: string;
    readonly through: string;
    readonly pods: readonly string[];
  };
  "process-not-stopped": {
    readonly consumer: string;
    readonly through: string;
    readonly ids: readonly string[];
    readonly reason: Reason;
  };
  "process-not-revived": {
    readonly consumer: string;
    readonly through: string;
    readonly reason: Reason;
  };
  "command-failed": { readonly command: string; readonly reason: Reason };

  // --- running servers (drivers/network, drivers/etcd). `endpoint` is a URL without credentials, `detail` the system's message.
  "endpoint-unreachable": {
    readonly endpoint: string;
    readonly reason: EndpointFault;
    readonly detail: Reason;
  };
  /** The SSH servers of `nodes` refuse to forward connections, so the health of their components is unknown. */
  "tunnel-refused": { readonly nodes: readonly string[] };
  /** `subject` is the process, the listener's address or the kubeconfig's path. */
  "preflight-failed": {
    readonly nodes: readonly string[];
    readonly means: "supervisor" | "listener" | "etcd" | "api";
    readonly subject: string;
    readonly reason: Reason;
  };
  /** `status` is the gRPC status code (0 to 16), `message` the server's message. */
  "rpc-failed": {
    readonly endpoint: string;
    readonly method: string;
    readonly status: number;
    readonly message: Reason;
  };
  "protobuf-malformed": { readonly reason: Reason; readonly offset: number };
  /** `what` is etcd's name for the feature, `since` the first minor version that has it. */
  "etcd-not-supported": { readonly endpoint: string; readonly what: string; readonly since: string };
  /** `source` is the endpoint or the file. */
  "snapshot-damaged": {
    readonly source: string;
    readonly reason: SnapshotFault;
    readonly detail: Reason;
  };

  // --- a cluster's API (drivers/kubernetes). `server` is a URL without credentials, `verb` a Kubernetes API verb, and
  // `path` the request path.
  /**
   * `reason` and `message` come from the server. `kubectl` has the options with which kubectl reaches the same server as the same
   * user. `credentials` is the kubeconfig that was used, or null in a pod.
   */
  "api-refused": {
    readonly server: string;
    readonly verb: string;
    readonly path: string;
    readonly status: number;
    readonly reason: Reason;
    readonly message: string;
    readonly kubectl: readonly string[];
    readonly credentials: string | null;
  };
  "api-answer-too-large": {
    readonly server: string;
    readonly path: string;
    readonly limitBytes: number;
    readonly kubectl: readonly string[];
  };

  // --- remote hosts (drivers/ssh). `host` is the operator's name for the host, `detail` the message of ssh or the remote side.
  "ssh-missing": { readonly host: string; readonly program: string };
  /** `address` is in the form that `ssh-keygen -R` accepts: a name, or `[name]:port`. Nothing was sent to the host. */
  "host-key-unknown": UnknownHostKey & {
    /** The key of each host, if the errors of several hosts are reported together. */
    readonly keys?: readonly UnknownHostKey[];
  };
  /** `file` and `line` locate the previously known key; they are null and 0 if ssh does not report them. */
  "host-key-changed": ManualSshArgs & {
    readonly host: string;
    readonly address: string;
    readonly keyType: string;
    readonly fingerprint: string;
    readonly file: string | null;
    readonly line: number;
  };
  /** `methods` lists the authentication methods that the server still offers. */
  "login-refused": ManualSshArgs & {
    readonly host: string;
    readonly methods: readonly string[];
    readonly detail: Reason;
  };
  "host-unreachable": ManualSshArgs & {
    readonly host: string;
    readonly reason: HostFault;
    readonly detail: Reason;
    /** The unfinished run that cannot continue without this host. */
    readonly openRun?: string;
  };
  /** The host lacks programs that this tool needs, such as `sh`. */
  "host-unfit": { readonly host: string; readonly missing: readonly string[]; readonly detail: Reason };
  "sudo-refused": ManualSshArgs & {
    readonly host: string;
    readonly reason: SudoFault;
    readonly detail: Reason;
  };
  /** The connection was lost. It is unknown whether the operation in progress completed. */
  "host-lost": { readonly host: string; readonly reason: Reason };

  // --- daemon
  /** `detail` depends on `fault` (see {@link RequestFault}), and may be empty. */
  "request-refused": { readonly fault: RequestFault; readonly detail: string };
  /** The daemon's web (users and TLS) or notification configuration is invalid. `faults` is never empty. */
  "settings-invalid": {
    readonly path: string;
    readonly of: "web" | "notify";
    readonly faults: readonly ConfigProblem[];
  };
  /** `cause` is OpenSSL's message. */
  "web-pair-unusable": { readonly certificate: string; readonly key: string; readonly cause: string };
  /** The address is reachable from other machines, and no web config file protects it with both TLS and users. */
  "listen-refused": { readonly address: string; readonly path: string; readonly lacks: "tls" | "users" };
  /** Enabling or disabling TLS requires a restart. `path` is the web config file. */
  "web-restart-needed": { readonly path: string };
  /** The current state does not allow the request. `detail` names the cluster, the plan or the run. */
  "not-now": { readonly why: RequestConflict; readonly detail: string; readonly path?: string };
  /**
   * A command that the daemon started has failed. `error` is the error that it reported; without one, `said` quotes its stderr.
   */
  "tool-failed": { readonly command: string; readonly said: string; readonly error?: CodedError };
  /** Two cluster files in the daemon's directory use the same cluster name. */
  "name-shared": { readonly path: string; readonly other: string; readonly name: string };
  /** A file in the daemon's state directory could not be written. */
  "state-not-written": { readonly path: string; readonly cause: string };
  /** The daemon's database cannot be reached, or cannot be written. `cause` is the message of its driver. */
  "database-unavailable": { readonly cause: string };
  /** A later release has migrated the daemon's database. The numbers are schema versions. */
  "database-too-new": { readonly found: number; readonly supported: number };
  /** Another daemon is using the same state directory. */
  "daemon-runs": { readonly path: string; readonly pid: number };
  /** `address` is host:port, `cause` the system error code. */
  "listen-failed": { readonly address: string; readonly cause: string };

  // --- repairs inside the cluster
  "repair-refused": RepairRefusalErrors["repair-refused"];
  "repair-other-cluster": RepairRefusalErrors["repair-other-cluster"];
  "repair-needs-api": RepairRefusalErrors["repair-needs-api"];
  "approval-needed": RepairRefusalErrors["approval-needed"];

  // --- key rotations
  /** `retry` is the command line that continues the refused work. */
  "rotation-refused": RotationRefusal & {
    readonly retry?: string;
    /** The command that continues the rotation, if `resume` would continue its rollback instead. */
    readonly forward?: string;
  };

  // --- app, cli
  /** The plan has steps that `plan --script` cannot express in shell. */
  "script-unsupported": { readonly steps: readonly string[] };
  /** `command` is the part of the command line that was recognised as a command. */
  usage: { readonly reason: Reason; readonly command?: string };
  /** The command needs running nodes, but only the files of `nodes` are available. `nodes` is empty with `--root`. */
  "needs-probe": { readonly nodes: readonly string[] };
  /** `option` is set if the name is the value of an option and not a certificate name. */
  "name-unknown": {
    readonly name: string;
    readonly option?: string;
    readonly known: readonly string[];
    /** Set if `name` is NODE/CERTIFICATE and the node is unknown. */
    readonly node?: { readonly name: string; readonly known: readonly string[] };
  };
  /** `cause` is the system error code if the directory cannot be opened. */
  "not-a-node": { readonly root: string; readonly cause?: string };
  /** Another tool manages this node's certificates. `distribution` is the profile's id, `path` the file that identified it. */
  "not-kubeadm": {
    readonly root: string;
    readonly distribution: string;
    readonly path: string;
    readonly owner: Owner;
  };
  /**
   * The hosted control plane was not found, or none was named. `context` is null inside a pod; `known` lists those that exist.
   */
  "place-unknown": {
    readonly profile: string;
    readonly title: string;
    readonly param: string;
    readonly name: string | null;
    readonly namespace: string;
    readonly server: string;
    readonly context: string | null;
    readonly known: readonly string[];
  };
  "input-unreadable": {
    readonly path: string;
    readonly reason: Reason;
    /** Set if `path` is the name of a flag or key whose value may be a secret: the expected content of the file. */
    readonly contains?: "url" | "secret" | "settings";
    /** Set if `path` appears to be a log line that was passed instead of a log file. */
    readonly isLogLine?: true;
  };
  "secret-open": { readonly path: string; readonly mode: string };
  /** The lab lacks the keys of these CAs (common names), so it cannot change the dates of the certificates that they signed. */
  "lab-keys-missing": { readonly authorities: readonly string[] };
  /** `path` is not in the collected facts. `known` lists the files and listeners that are. */
  "not-collected": { readonly path: string; readonly known: readonly string[] };
  "no-password": Readonly<Record<string, never>>;
  /** The input is packed in a format that another program has to convert to text first. */
  "input-packed": { readonly path: string; readonly form: UnsupportedFormat };
  "facts-damaged": { readonly path: string; readonly damages: readonly FactsDamage[] };
  refused: { readonly refusals: readonly RefusalWithError<CodedError>[] };
  /** The `--out` file could not be written. `cause` is the system error code. */
  "out-failed": { readonly path: string; readonly cause: string };
  /**
   * Writing to stdout failed. `cause` is the system error code, `work` the outcome of the command itself, and `hasJournal` is
   * true if a run's journal records that outcome.
   */
  "output-lost": {
    readonly cause: string;
    readonly work: "looked" | "done" | "failed" | "not-begun";
    readonly hasJournal: boolean;
  };
  /**
   * `look` is the command that previews the change, or empty if the preview was already printed. `typed` is the full command
   * line, quoted for sh. `warning` has the lines to read before confirming.
   */
  "confirmation-needed": {
    readonly command: string;
    readonly look: string;
    readonly typed: string;
    readonly warning?: readonly string[];
  };
  /** `word` is the confirmation that had to be typed; the default is `yes`. */
  /** `isPassword`: the input ended at a password prompt. */
  declined: {
    readonly command: string;
    readonly word?: string;
    readonly isOneOfSeveral?: true;
    readonly isPassword?: true;
  };
  /** `onlyReads`: the command is read-only, so there is nothing to undo. */
  internal: { readonly reason: Reason; readonly onlyReads?: boolean };
}

export type ErrorCode = keyof ErrorParams;

/** The code and parameters of an error as plain data, for inclusion in a finding or a refusal. */
export type CodedError = {
  readonly [C in ErrorCode]: { readonly code: C; readonly params: ErrorParams[C] };
}[ErrorCode];

export function codedError({ code, params }: AppError): CodedError {
  return { code, params } as CodedError;
}

/** The project's error type: a code, its typed parameters, and optionally the underlying error as `cause`. */
export class AppError<C extends ErrorCode = ErrorCode> extends Error {
  override readonly name = "AppError";
  readonly code: C;
  readonly params: ErrorParams[C];
  /** The remote node on which the error occurred, if `params` do not name it. Only the error's text includes it. */
  declare readonly node?: string;

  constructor(
    code: C,
    params: ErrorParams[C],
    options?: { readonly cause?: unknown; readonly node?: string },
  ) {
    super(`${code} ${JSON.stringify(params)}`, options);
    this.code = code;
    this.params = params;
    if (options?.node !== undefined) this.node = options.node;
  }
}

/**
 * Checks whether a value is an `AppError`, optionally with the given code. It compares the name because the daemon is a separate
 * bundle with its own copy of the class.
 */
export function isAppError<C extends ErrorCode>(error: unknown, code?: C): error is AppError<C> {
  if (!(error instanceof Error) || error.name !== "AppError") return false;
  return code === undefined || (error as AppError).code === code;
}

/** Marks a switch as exhaustive. Throws if it is reached at run time, which is a bug. */
export function assertNever(value: never): never {
  throw new TypeError(`unreachable value ${JSON.stringify(value)}`);
}

/** Calls `parse` and returns its result, or the `AppError` that it throws. Any other exception is a bug and is rethrown. */
export function attempt<T>(parse: () => T): T | AppError {
  try {
    return parse();
  } catch (error) {
    if (isAppError(error)) return error;
    throw error;
  }
}

/** Awaits a result, and returns an `AppError` instead of throwing it. */
export async function orError<T>(result: Promise<T>): Promise<T | AppError> {
  try {
    return await result;
  } catch (error) {
    if (isAppError(error)) return error;
    throw error;
  }
}

/** Returns the message of any thrown value. */
export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
