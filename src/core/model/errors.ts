// Errors as an interface: a closed set of codes, each with typed parameters. The sentence a person reads
// is made by `report`, in their language; nothing here is prose and nothing here may hold key bytes.
import type { StoredCapabilities } from "./capabilities.ts";
import type { ProfileFault } from "./profile-fault.ts";
import type {
  ArchiveProblem,
  EndpointFault,
  FactsDamage,
  HostFault,
  KubeconfigFault,
  NotNow,
  PemFault,
  PlanDifference,
  RecipientProblem,
  RequestFault,
  SnapshotFault,
  StateFault,
  SudoFault,
  TakenBack,
} from "./faults.ts";
import type { Supervised } from "./live.ts";
import type { Owner } from "./owner.ts";
import type { Refusal } from "./refusal.ts";
import type { Reason, ReasonOrText } from "./reason.ts";
import type { ClusterFault } from "./cluster.ts";
import type { EtcdClient, Objection } from "./quorum.ts";
import type { SilentNode } from "./readiness.ts";
import type { RunState } from "./run.ts";
import type { ForeignForm } from "./unread-form.ts";
import type { NamedCluster } from "./named-cluster.ts";

export interface WayByHand {
  /** What stands behind `ssh` on a command line that goes the same way to the host. */
  readonly ssh?: readonly string[];
}

/** Parameters of every error code. Add a code here and the compiler asks `report` for its sentences. */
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
    readonly what: Reason | `--${string}`;
    readonly value: string;
    readonly expected: Reason;
  };

  // --- kubeconfig and manifest surgery (core/kubeconfig). `path` is the address shown to people.
  "yaml-malformed": { readonly reason: Reason; readonly line: number };
  "kubeconfig-malformed": { readonly reason: Reason };
  /** `entry`: `users/admin`; empty for the file as a whole. `detail` is of the fault: a name, a file, what a program said. */
  "kubeconfig-unusable": {
    readonly path: string;
    readonly entry: string;
    readonly fault: KubeconfigFault;
    readonly detail: ReasonOrText;
  };
  /** Neither a kubeconfig nor a pod's account: `tried` are the files. */
  "kubeconfig-missing": { readonly tried: readonly string[] };
  /** `--kubeconfig` or `--context` names a cluster that is not, or cannot be shown to be, that of the nodes. */
  "cluster-mismatch": NamedCluster;
  "splice-unsafe": { readonly reason: Reason };
  "manifest-malformed": { readonly reason: Reason };

  // --- profile
  /** A parameter cannot be resolved. A profile file is checked when it is loaded, so the cause is a `--set`. */
  "profile-invalid": { readonly profile: string; readonly reason: ReasonOrText };
  /** Every fault of the file, by line; never empty. */
  "profile-file-invalid": { readonly path: string; readonly faults: readonly ProfileFault[] };
  /** `reason` is an errno name. `extendedBy` is the profile file whose `extends` names this one. */
  "profile-file-unreadable": {
    readonly path: string;
    readonly reason: ReasonOrText;
    readonly extendedBy?: string;
  };
  "profile-unknown": { readonly profile: string; readonly known: readonly string[] };

  // --- cluster.yaml
  /** Every fault of the file, by line; never empty. */
  "cluster-invalid": { readonly path: string; readonly faults: readonly ClusterFault[] };
  /** There is no way to a node of this kind from here. */
  "reach-unsupported": { readonly node: string; readonly reach: string };
  /** The files reached under one name belong to another node; `found` is what they say. */
  "node-is-another": { readonly node: string; readonly found: string };
  /** Nodes of one cluster were recognised as different distributions: `PROFILE (NODE, NODE)`. */
  "profiles-differ": { readonly cluster: string; readonly profiles: readonly string[] };
  "file-exists": { readonly path: string };
  /** A Job of ours whose pod cannot begin. `reason` is Kubernetes' word, or `NoPod`, `NotFound`; what is not known is empty. */
  "job-not-started": {
    readonly namespace: string;
    readonly job: string;
    readonly pod: string;
    readonly node: string;
    readonly image: string;
    readonly reason: ReasonOrText;
    readonly detail: ReasonOrText;
  };

  // --- stores (drivers/store). `address` is formatted by formatAddress.
  "store-unreadable": StoredCapabilities & {
    readonly address: string;
    readonly reason: ReasonOrText;
    readonly cause: ReasonOrText;
  };
  "store-not-regular": { readonly address: string; readonly type: string };
  "store-too-large": { readonly address: string; readonly bytes: number; readonly limitBytes: number };
  "store-link-refused": { readonly address: string; readonly target: string };
  "store-conflict": { readonly address: string; readonly expected: string; readonly found: string };
  "store-write-failed": StoredCapabilities & {
    readonly address: string;
    readonly operation: string;
    readonly cause: ReasonOrText;
    /** Set if the write was refused because another user can change these directories, outermost first. `mode` is octal. */
    readonly unsafeDirectories?: readonly {
      readonly path: string;
      readonly uid: string;
      readonly mode: string;
    }[];
    /** Set if this was found before a run began. */
    readonly isBefore?: true;
  };
  "store-mismatch": { readonly address: string; readonly expected: ReasonOrText; readonly found: string };

  // --- runs: locks, plans that no longer hold, steps that fail, what is kept of them
  locked: {
    readonly path: string;
    /** The node that the path is on, of several; absent on this machine. */
    readonly node?: string;
    readonly holder: string;
    readonly sinceAt: number;
    readonly what: string;
    readonly pid: number;
    readonly host: string;
    readonly alive: boolean;
  };
  "lock-lost": { readonly path: string; readonly token: number; readonly found: number };
  "plan-stale": { readonly differences: readonly PlanDifference[] };
  /** It is no longer as planned because this run has carried the plan out. */
  "plan-done": { readonly run: string };
  "plan-invalid": { readonly path: string; readonly reason: Reason };
  /** Instants in ms since the epoch. `at` is when it was looked at. */
  "outside-window": {
    readonly fromAt: number;
    readonly toAt: number;
    readonly at: number;
    /** Set when it is the window that an earlier command gave this run. */
    readonly run?: string;
  };
  /** The clock was set by so many ms (back: negative) between the beginning of a run and its first live byte. */
  "clock-stepped": { readonly byMs: number };
  "digest-differs": { readonly approved: string; readonly found: string };
  "run-unfinished": { readonly run: string };
  /** The run cannot bring etcd's quorum back: its plan does not include `members`, which are down. */
  "run-lacks-quorum": { readonly run: string; readonly members: string };
  "run-unknown": { readonly run: string };
  "run-not-open": { readonly run: string; readonly state: RunState };
  "journal-damaged": { readonly path: string; readonly line: number; readonly reason: Reason };
  /** `later`: runs that wrote the same objects since, newest first; absent when it was somebody else. */
  "rollback-refused": {
    readonly run: string;
    readonly changed: readonly string[];
    readonly later?: readonly string[];
    /** The run has not ended, and keeps every other one from beginning. */
    readonly isOpen?: true;
  };
  /** The API of a later stage does not answer. The nodes are renewed, or rolled back, and the run is open. */
  "stage-api-lost": {
    readonly run: string;
    readonly stage: string;
    readonly isRollback: boolean;
    readonly reason: ReasonOrText;
  };
  "rollback-expired": { readonly run: string; readonly names: readonly string[] };
  "proof-failed": { readonly slot: string; readonly reason: Reason };
  /** What is left of the run needs the running node, and only files are worked on. */
  "probe-needed": { readonly run: string };
  "step-failed": { readonly step: string; readonly reason: Reason };
  /** A process did not come back as it has to: `stage` says how far it came, `where` names the endpoint or the consumer */
  "bounce-failed": Supervised & {
    readonly consumer: string;
    readonly stage: "return" | "health" | "served";
    readonly where: string;
    readonly reason: ReasonOrText;
  };
  /** etcd is not as a step needs it; `step` is a gate, or the restart of a member. */
  "gate-refused": {
    readonly step: string;
    readonly node: string;
    readonly objections: readonly Objection[];
    readonly client?: EtcdClient;
  };
  /** One node of several did not come through; why is the cause, and the cause of that why it could not be taken back. */
  "node-failed": {
    readonly step: string;
    readonly node: string;
    readonly outcome: TakenBack;
    readonly done: readonly string[];
  };
  /** Too few kubelets report. `problem`: why the API server could not be asked at all, or empty. */
  "nodes-not-ready": {
    readonly step: string;
    readonly ready: number;
    readonly of: number;
    readonly needed: number;
    readonly silent: readonly SilentNode[];
    readonly problem: ReasonOrText;
  };
  /** Workers that did not come through, of `of`. `left`: those that were not begun, since too many have failed. */
  "workers-failed": {
    readonly failures: readonly {
      readonly node: string;
      readonly code: string;
      readonly reason: ReasonOrText;
      readonly outcome: TakenBack;
    }[];
    readonly of: number;
    readonly left: readonly string[];
    /** The run's id, if this was not its first attempt. */
    readonly resumedRun?: string;
  };
  /** An open run that is not one of this state directory: of a cluster, or of the node itself. `cluster` is empty for the node's own. */
  "run-unfinished-elsewhere": {
    readonly run: string;
    readonly cluster: string;
    /** Where it was found; empty on this machine. */
    readonly node: string;
    /** Of its journal there. */
    readonly path: string;
    /** Who began it, where and when (ms). */
    readonly user: string;
    readonly host: string;
    readonly startedAt: number;
  };
  /** The old files are back; these processes are not. Never empty. */
  "rebounce-failed": {
    readonly failures: readonly (Supervised & { readonly consumer: string; readonly reason: ReasonOrText })[];
  };
  /** `isAlone`: etcd runs and the plan knows no other node, where other members may be what it waits for. */
  "snapshot-failed": { readonly step: string; readonly reason: ReasonOrText; readonly isAlone?: true };
  "live-proof-failed": { readonly where: string; readonly reason: ReasonOrText };
  "state-unsafe": { readonly path: string; readonly fault: StateFault; readonly reason: ReasonOrText };
  /** Too little room for a run. `on` is the nearest parent of `path` that exists; `needed` and `free` are bytes or inodes. */
  "state-full": {
    readonly path: string;
    readonly on: string;
    readonly keeps: "run" | "lock";
    readonly lacks: "bytes" | "inodes";
    readonly needed: number;
    readonly free: number;
  };
  /** Where an encrypted archive cannot go. `cause` is the system's code, or empty. */
  "archive-target": { readonly path: string; readonly problem: ArchiveProblem; readonly cause: string };
  "archive-full": { readonly path: string; readonly needed: number; readonly free: number };
  /** The encrypted archive, read back, is not what was encrypted. */
  "archive-damaged": { readonly path: string };
  /** `given` is empty when it may be a secret; `from` names the file and line it was read from, or is empty. */
  "recipient-invalid": {
    readonly given: string;
    readonly from: string;
    readonly problem: RecipientProblem;
  };
  /** `isBefore`: no run was begun or gone on with. */
  interrupted: { readonly signal: string; readonly isBefore?: true };

  // --- processes of a node (drivers/process). `through` says who was asked.
  "process-unknowable": { readonly consumer: string; readonly tried: readonly ReasonOrText[] };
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
    readonly reason: ReasonOrText;
  };
  "process-not-revived": {
    readonly consumer: string;
    readonly through: string;
    readonly reason: ReasonOrText;
  };
  "command-failed": { readonly command: string; readonly reason: ReasonOrText };

  // --- running servers (drivers/shared, drivers/health). `endpoint` is a URL without credentials, `detail` the system's own words.
  "endpoint-unreachable": {
    readonly endpoint: string;
    readonly reason: EndpointFault;
    readonly detail: ReasonOrText;
  };
  /** `status` is gRPC's number (0 to 16), `message` the server's words. */
  "rpc-failed": {
    readonly endpoint: string;
    readonly method: string;
    readonly status: number;
    readonly message: string;
  };
  "protobuf-malformed": { readonly reason: ReasonOrText; readonly offset: number };
  /** `what` is etcd's name for it, `since` the first minor version that has it. */
  "etcd-not-supported": { readonly endpoint: string; readonly what: string; readonly since: string };
  /** `source` is the endpoint or the file. */
  "snapshot-damaged": {
    readonly source: string;
    readonly reason: SnapshotFault;
    readonly detail: ReasonOrText;
  };

  // --- a cluster's API (drivers/shared/kubernetes). `server` is a URL without credentials, `verb` Kubernetes' word, `path` the API's own.
  /** `reason` and `message` are the server's; `kubectl`: options with which kubectl asks the same server as the same user; `credentials`: the kubeconfig that has them, null in a pod. */
  "api-refused": {
    readonly server: string;
    readonly verb: string;
    readonly path: string;
    readonly status: number;
    readonly reason: ReasonOrText;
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

  // --- other machines (drivers/exec). `host` is what the operator calls it, `detail` the far side's or ssh's own words.
  "ssh-missing": { readonly host: string; readonly program: string };
  /** `address` as `ssh-keygen -R` takes it: a name, or `[name]:port`. Nothing was sent. */
  "host-key-unknown": WayByHand & {
    readonly host: string;
    readonly address: string;
    readonly keyType: string;
    readonly fingerprint: string;
  };
  /** `file` and `line` are where the other key stands; null and 0 when ssh does not say so. */
  "host-key-changed": WayByHand & {
    readonly host: string;
    readonly address: string;
    readonly keyType: string;
    readonly fingerprint: string;
    readonly file: string | null;
    readonly line: number;
  };
  /** `methods` are those the server would still take. */
  "login-refused": WayByHand & {
    readonly host: string;
    readonly methods: readonly string[];
    readonly detail: ReasonOrText;
  };
  "host-unreachable": WayByHand & {
    readonly host: string;
    readonly reason: HostFault;
    readonly detail: ReasonOrText;
  };
  /** Nothing of the tool can run there: programs that are missing, `sh` among them. */
  "host-unfit": { readonly host: string; readonly missing: readonly string[]; readonly detail: ReasonOrText };
  "sudo-refused": WayByHand & {
    readonly host: string;
    readonly reason: SudoFault;
    readonly detail: ReasonOrText;
  };
  /** Whether what was under way there ended is not known. */
  "host-lost": { readonly host: string; readonly reason: ReasonOrText };

  // --- daemon
  /** `detail`: what the fault is about, in the fault's own terms; empty when there is nothing to name. */
  "request-refused": { readonly fault: RequestFault; readonly detail: string };
  /** A file of the daemon's own: users and TLS, or whom it tells of changes. Never empty. */
  "settings-invalid": {
    readonly path: string;
    readonly of: "web" | "notify";
    readonly faults: readonly ClusterFault[];
  };
  /** `cause`: OpenSSL's words. */
  "web-pair-unusable": { readonly certificate: string; readonly key: string; readonly cause: string };
  /** Everybody could reach the address, and the web config file, if there is one, does not keep them out. */
  "listen-refused": { readonly address: string; readonly path: string; readonly lacks: "tls" | "users" };
  /** TLS is switched on or off by a start only; `path` is the web config file. */
  "web-restart-needed": { readonly path: string };
  /** A demand that the state of things does not allow; `detail` names the cluster, the plan or the run. */
  "not-now": { readonly why: NotNow; readonly detail: string; readonly path?: string };
  /** A command that the daemon started has failed. `error` is the error that it reported; without one, `said` quotes its stderr. */
  "tool-failed": { readonly command: string; readonly said: string; readonly error?: CodedError };
  /** Two cluster files of the daemon's folder. */
  "name-shared": { readonly path: string; readonly other: string; readonly name: string };
  /** A file of the daemon's state directory. */
  "state-not-written": { readonly path: string; readonly cause: string };
  /** Another daemon works in the same state directory. */
  "daemon-runs": { readonly path: string; readonly pid: number };
  /** `address` is host:port, `cause` the system's code. */
  "listen-failed": { readonly address: string; readonly cause: string };

  // --- app, cli
  /** Steps of a plan that `plan --script` has no shell for. */
  "script-unsupported": { readonly steps: readonly string[] };
  /** `command`: the command that was typed, as far as it is one. */
  usage: { readonly reason: ReasonOrText; readonly command?: string };
  /** Only files of these nodes are named, and what is asked is of what runs; none for the one of `--root`. */
  "needs-probe": { readonly nodes: readonly string[] };
  /** `option` is set where the name is not a certificate's. */
  "name-unknown": { readonly name: string; readonly option?: string; readonly known: readonly string[] };
  /** `cause`: the system's code when there is no directory to look into. */
  "not-a-node": { readonly root: string; readonly cause?: string };
  /** A node of a distribution that something else looks after; `distribution` is its profile's id, `path` what it was recognised by. */
  "not-kubeadm": {
    readonly root: string;
    readonly distribution: string;
    readonly path: string;
    readonly owner: Owner;
  };
  /** No such control plane in that cluster, or none was named; `context` is null inside a pod, `known` are those that are there. */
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
  "input-unreadable": { readonly path: string; readonly reason: ReasonOrText };
  "secret-open": { readonly path: string; readonly mode: string };
  /** Common names of CAs whose keys a lab has not: what they have signed cannot be given other dates. */
  "lab-keys-missing": { readonly authorities: readonly string[] };
  /** Files and listeners that the facts do have. */
  "not-collected": { readonly path: string; readonly known: readonly string[] };
  "no-password": Readonly<Record<string, never>>;
  /** Text of `perennial collect` that is not whole; `path` is where it was read from. Never empty. */
  /** Another program makes text of it. */
  "input-packed": { readonly path: string; readonly form: ForeignForm };
  "facts-damaged": { readonly path: string; readonly damages: readonly FactsDamage[] };
  refused: { readonly refusals: readonly Refusal[] };
  /** What was asked for with `--out` could not be written; `cause` is the system's code. */
  "out-failed": { readonly path: string; readonly cause: string };
  /** stdout took no more: `cause` is the system's code, `work` what became of what the command was to do, `hasJournal` that a run tells it. */
  "output-lost": {
    readonly cause: string;
    readonly work: "looked" | "done" | "failed" | "not-begun";
    readonly hasJournal: boolean;
  };
  /** `look`: the command that shows what would be done, empty when it stands above; `typed`: the whole call, for sh; `warning`: lines that have to be known before. */
  "confirmation-needed": {
    readonly command: string;
    readonly look: string;
    readonly typed: string;
    readonly warning?: readonly string[];
  };
  /** `word`: what had to be typed; default `yes`. */
  declined: { readonly command: string; readonly word?: string; readonly isOneOfSeveral?: true };
  /** `onlyReads`: of a command that changes nothing, so that there is nothing to undo. */
  internal: { readonly reason: ReasonOrText; readonly onlyReads?: boolean };
}

export type ErrorCode = keyof ErrorParams;

/** An error as data, for a finding or a refusal that repeats it. */
export type CodedError = {
  readonly [C in ErrorCode]: { readonly code: C; readonly params: ErrorParams[C] };
}[ErrorCode];

export function codedError({ code, params }: AppError): CodedError {
  return { code, params } as CodedError;
}

/** The one error type: what went wrong as a code, where and why as parameters, the system's own error as `cause`. */
export class AppError<C extends ErrorCode = ErrorCode> extends Error {
  override readonly name = "AppError";
  readonly code: C;
  readonly params: ErrorParams[C];

  constructor(code: C, params: ErrorParams[C], options?: { readonly cause?: unknown }) {
    super(`${code} ${JSON.stringify(params)}`, options);
    this.code = code;
    this.params = params;
  }
}

/** Narrows an unknown error to one code. By name: the daemon is a bundle of its own, with a class of its own. */
export function isAppError<C extends ErrorCode>(error: unknown, code?: C): error is AppError<C> {
  if (!(error instanceof Error) || error.name !== "AppError") return false;
  return code === undefined || (error as AppError).code === code;
}

/** For exhaustive switches: a value of type never reached at run time is a bug. */
export function assertNever(value: never): never {
  throw new TypeError(`unreachable value ${JSON.stringify(value)}`);
}

/** Runs a parser whose coded error is a result here; anything else is a bug and passes through. */
export function attempt<T>(parse: () => T): T | AppError {
  try {
    return parse();
  } catch (error) {
    if (isAppError(error)) return error;
    throw error;
  }
}

/** What anything that was thrown says of itself. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
