// Findings: what is wrong, as a code with typed parameters and evidence. `report` makes the sentence.
import type { Address, NodeName } from "./address.ts";
import type { Unseen } from "./clock.ts";
import type { NodeRole, Reach } from "./cluster.ts";
import type { CodedError } from "./errors.ts";
import type { SlotId } from "./inventory.ts";
import type { HeldReason, Supervised } from "./live.ts";
import type { Owner } from "./owner.ts";
import type { EtcdClient, Objection } from "./quorum.ts";
import type { LeftAlone, PlatformFacts } from "./platform.ts";
import type { NamedCluster } from "./named-cluster.ts";
import type { ObjectOwner } from "./api-object.ts";
import type { StaleCopy } from "./stage.ts";
import type { Workload } from "./ca-copies.ts";
import type { Refusal } from "./refusal.ts";
import type { ReasonOrText } from "./reason.ts";

export type Severity = "info" | "warning" | "critical";

/** A finding that its code says whole. */
export interface NoParams {
  readonly none?: never;
}

/** Why `renew NAME` would be refused or would leave the certificate as it is, so that something else is to be advised. */
export type Obstacle =
  /** `by`: the flag or field that names it, and the file that has it. `needsControlPlane`: only workers were read, so its CA may be on another node. */
  | {
      readonly code: "observed";
      readonly by?: { readonly source: string; readonly field: string };
      readonly needsControlPlane?: true;
      /** Set to the slot if no consumer is known, so that only `renew SLOT` renews it. */
      readonly untraced?: string;
    }
  /** Something else renews it, in its own way. */
  | { readonly code: "owned"; readonly owner: Owner }
  /** The kubelet requests it from the API, and the request needs approval. */
  | { readonly code: "kubelet-requests" }
  | { readonly code: "no-original" }
  | { readonly code: "no-authority" }
  | { readonly code: "original-unreadable"; readonly original: string }
  | { readonly code: "authority-elsewhere"; readonly authority: string; readonly isWorker?: true }
  | { readonly code: "kubelet-elsewhere"; readonly authority: string; readonly node: string }
  | { readonly code: "authority-not-usable"; readonly authority: string }
  /** It can be made anew or put back on demand: the front-proxy CA. */
  | { readonly code: "authority-recreatable"; readonly authority: string }
  /** A key that a renewal needs cannot be read by this user. */
  | { readonly code: "not-read" }
  | { readonly code: "key-encrypted" };

/** How to replace a truncated file that `renew` cannot recreate with the nodes that were read. `files` are paths on the node. */
export type TruncationRepair =
  | { readonly code: "copy-from-control-plane" | "restart-kubelet"; readonly files: readonly string[] }
  | { readonly code: "renew-from-control-plane" | "reissue" };

/** Whether the API servers verify the serving certificates of kubelets; `unknown` if no API server was read. */
export type KubeletVerification = "verified" | "unverified" | "unknown";

/** The kubeconfig with which the API was asked, and the node that has it. */
interface Swept {
  readonly path?: string;
  readonly askedOn?: string;
}

/** Instants are ms since 1970-01-01T00:00Z, `...Hex` lowercase hex without separators, modes octal text like `0600`. */
export interface FindingParams {
  // --- time
  /** `seenAt`: the last instant that the machine knows of before a stretch without a trace (`ClockWitness`). */
  "clock-ahead": {
    readonly by: Unseen["by"];
    readonly path: string;
    readonly seenAt: number;
    readonly now: number;
  };
  "certificate-expired": {
    readonly notAfter: number;
    readonly obstacle?: Obstacle;
    /** Set for a kubelet's serving certificate. */
    readonly kubeletVerification?: KubeletVerification;
  };
  "certificate-expiring": {
    readonly notAfter: number;
    readonly withinMs: number;
    readonly obstacle?: Obstacle;
  };
  "certificate-not-yet-valid": { readonly notBefore: number };
  /** `key`: where its private key is, when that can give it a new certificate here. */
  /** `members`: etcd's, on a lone node that has one of several. */
  "authority-expired": { readonly notAfter: number; readonly key?: string; readonly members?: number };
  "authority-expiring": { readonly notAfter: number; readonly withinMs: number; readonly key?: string };
  "authority-not-yet-valid": { readonly notBefore: number };
  "outlives-authority": {
    readonly notAfter: number;
    readonly authority: string;
    readonly authorityNotAfter: number;
  };
  // --- presence: missing, unreadable and broken are three different things
  "certificate-missing": { readonly obstacle?: Obstacle };
  "key-missing": { readonly path: string };
  "kubeconfig-missing": { readonly obstacle?: Obstacle };
  "authority-missing": NoParams;
  /** `isDirectory`: a renewal recreates the file once the directory in its place is gone. */
  "object-unreadable": { readonly path: string; readonly reason: ReasonOrText; readonly isDirectory?: true };
  "link-dangling": { readonly path: string; readonly target: string };
  "certificate-broken": { readonly path: string; readonly reason: ReasonOrText };
  /** `isRenewable`: a renewal replaces the file. */
  "file-truncated": {
    readonly path: string;
    readonly bytes: number;
    readonly isRenewable?: true;
    readonly repair?: TruncationRepair;
  };
  "key-broken": { readonly path: string; readonly reason: ReasonOrText };
  "key-encrypted": { readonly path: string; readonly format: string };
  "kubeconfig-broken": { readonly path: string; readonly reason: ReasonOrText };
  /** `context`: the one that leads to this cluster, or empty. */
  "context-missing": { readonly path: string; readonly context: string };
  "manifest-broken": { readonly path: string; readonly reason: ReasonOrText };
  "kubelet-config-broken": { readonly path: string; readonly reason: ReasonOrText };
  // --- pairs, issuers, identity
  "key-does-not-match": { readonly certificateSpki: string; readonly keySpki: string };
  "authority-key-does-not-match": { readonly certificateSpki: string; readonly keySpki: string };
  "wrong-issuer": { readonly authority: string; readonly issuer: string; readonly sameName: boolean };
  "common-name-unexpected": {
    readonly expected: readonly string[];
    readonly found: string;
    /** A renewal gives the name of the role. */
    readonly isCorrected?: true;
  };
  "organization-unexpected": {
    readonly expected: readonly string[];
    readonly found: readonly string[];
    /** As for the common name. */
    readonly isCorrected?: true;
  };
  "san-missing": {
    readonly missing: readonly { readonly kind: string; readonly value: string; readonly source: string }[];
  };
  /** `isUnlimited`: there is no such extension, and without one Go takes a certificate in any role. */
  "usage-missing": { readonly missing: readonly string[]; readonly isUnlimited?: true };
  "usage-unexpected": { readonly unexpected: readonly string[] };
  "is-authority": { readonly isCorrected?: true };
  "authority-is-leaf": NoParams;
  /** Its key has signed the certificates here under the name `issuer`. `original` is a kubeconfig that embeds the CA of before. */
  "authority-renamed": { readonly subject: string; readonly issuer: string; readonly original?: string };
  "more-than-one-certificate": { readonly count: number };
  "leaf-not-first": { readonly position: number };
  "authority-bundle": { readonly count: number; readonly signing: number | null };
  /** `keptBy`: what a renewal does not change, the name that the certificate is for, or the CA itself. */
  "certificate-anomaly": { readonly anomaly: string; readonly keptBy?: "name" | "authority" };
  /** `isMended`: a renewal of the slot corrects it. */
  "kubeconfig-authority-differs": {
    readonly cluster: string;
    readonly authority: string;
    readonly path: string;
    readonly isMended?: true;
    /** It is the same CA, with its certificate of before, which ended then. */
    readonly endedAt?: number;
  };
  /** A kubeconfig left by a cluster that was here before; `isAlone` when nothing else is in it. */
  "kubeconfig-of-older-cluster": {
    readonly path: string;
    readonly original: string;
    readonly isAlone: boolean;
  };
  /** `dated`: where the kubelet would keep it. */
  "kubelet-client-no-link": { readonly path: string; readonly dated: string };
  /** A kubeconfig dials an address that the node had. */
  "server-has-moved": { readonly path: string; readonly former: string; readonly now: string };
  /** The key in the CA's place belongs to an intermediate CA, whose certificate stands in `path`. */
  "authority-is-intermediate": { readonly subject: string; readonly path: string };
  // --- copies
  "replica-differs": {
    readonly original: SlotId;
    readonly originalSerialHex: string;
    readonly serialHex: string;
    /** Ends of the original's and of the copy's certificate: a re-issued one may keep the serial. */
    readonly originalNotAfter: number;
    readonly notAfter: number;
  };
  "copy-of-nothing": { readonly subject: string };
  "service-account-pair-differs": { readonly path: string };
  /** The kubeconfig at `path` names `found` as its CA; the node's own is `wanted`. */
  "trusted-file-differs": { readonly path: string; readonly found: string; readonly wanted: string };
  "kubelet-embedded": { readonly path: string; readonly isExpired?: true };
  // --- files
  "mode-too-open": { readonly path: string; readonly mode: string; readonly atMost: string };
  "owner-unexpected": { readonly path: string; readonly uid: number; readonly gid: number };
  "link-leaves-tree": { readonly path: string; readonly target: string };
  "left-over-temporary": { readonly path: string };
  /** `path` has each byte that is not UTF-8 as `\\xff`. */
  "name-not-utf8": { readonly path: string };
  // --- who can do what
  "holds-system-masters": { readonly subject: string; readonly notAfter: number };
  /** What is stolen stays good for as long: Kubernetes asks no revocation list. */
  "lives-for-decades": { readonly notAfter: number };
  /** Readable with rights that do not reach a Secret. */
  "key-in-clear": { readonly path: string; readonly store: "configmap" | "database" };
  /** Other clusters with the same CA key: each takes the other's client certificates. */
  "authority-shared": { readonly clusters: readonly string[] };
  "externally-managed": { readonly authority: string; readonly isWorker?: true };
  "external-etcd": { readonly source: string };
  "etcd-unit-unclear": { readonly path: string; readonly reason: ReasonOrText };
  "credential-without-certificate": { readonly path: string; readonly kind: string };
  // --- what the answer does not cover, and who else has a hand in it
  /** Most or all of the node's certificates are renewed by something else. */
  "renewed-elsewhere": { readonly owner: Owner };
  /** A process names it, by `field` of `source`, and it could not be read. */
  "named-unread": {
    readonly process: string;
    readonly path: string;
    readonly source: string;
    readonly field: string;
    readonly reason: ReasonOrText;
    readonly isHidden?: true;
  };
  /** How a unit starts its program cannot be told from its files. */
  "process-unclear": { readonly process: string; readonly path: string; readonly reason: ReasonOrText };
  /** `found` is where a manifest of that kind lies; null when it is in none of the usual places. */
  "manifest-missing": {
    readonly component: string;
    readonly path: string;
    readonly neededBy: string;
    readonly found: string | null;
  };
  "manifest-copied": { readonly path: string; readonly original: string };
  /** `holdsAddress`: the pod keeps an address that clients find the API server by. */
  "pod-loses-certificate": {
    readonly pod: string;
    readonly path: string;
    readonly certificate: string;
    readonly notAfter: number;
    readonly holdsAddress: boolean;
    /** Of the container runtime. */
    readonly socket: string;
  };
  "rotation-off": { readonly notAfter: number };
  "rotation-overdue": { readonly notAfter: number };
  // --- a platform above the cluster
  "platform-recognised": {
    readonly platform: PlatformFacts["id"];
    readonly role: PlatformFacts["role"];
    /** As the platform calls the cluster, with the file that says so. */
    readonly cluster: PlatformFacts["cluster"];
  };
  "platform-left-alone": { readonly platform: PlatformFacts["id"]; readonly why: LeftAlone };
  /** The distribution has a node that hands out certificates, and it is none of those that were read. */
  "manager-unread": { readonly profile: string };
  "token-kubeconfig-left": { readonly platform: PlatformFacts["id"]; readonly path: string };
  // --- what runs (`verify` only)
  /** `path` is the file with the certificate that should be served. */
  "served-differs": {
    readonly endpoint: string;
    readonly consumer: string;
    readonly serialHex: string;
    readonly notAfter: number;
    readonly storedSerialHex: string;
    readonly path: string;
    /** End of the one on disk: an earlier one was put back there. */
    readonly storedNotAfter?: number;
    /** The process reads its files by itself, within a minute or so. */
    readonly reloads?: true;
  };
  /** `storedNotAfter` is null when the process makes its certificate itself. */
  "served-expired": {
    readonly endpoint: string;
    readonly consumer: string;
    readonly serialHex: string;
    readonly notAfter: number;
    readonly storedNotAfter: number | null;
    /** Who renews it in place of this tool. */
    readonly owner?: Owner;
  };
  "endpoint-unreachable": Supervised & {
    readonly endpoint: string;
    readonly consumer: string;
    readonly reason: ReasonOrText;
  };
  /** `detail` says why it is unwell; empty otherwise. */
  "process-down": Supervised & {
    readonly consumer: string;
    readonly state: "exited" | "absent" | "off" | "unwell";
    readonly detail: ReasonOrText;
    /** Set for a failed unit that no profile lists, which `renew` does not start. */
    readonly hasFailed?: true;
  };
  /** Whether it runs is not known. */
  "process-unseen": { readonly consumer: string; readonly through: string };
  "process-holds-old": Supervised & {
    readonly consumer: string;
    /** null when it is not known. */
    readonly startedAt: number | null;
    readonly because: HeldReason;
    /** The slot that is newer on disk, or the endpoint that shows it. */
    readonly what: string;
    readonly isContainer: boolean;
    /** It presents a certificate that ends later than the one on disk, as after a rollback. */
    readonly isNewer?: true;
    /** It reads its files by itself, within a minute or so. */
    readonly reloads?: true;
    /** `kubectl rollout restart` would lose etcd's data or skip pods, so it must not be advised. */
    readonly isRolloutUnsafe?: true;
  };
  /** `detail` is the reason, the kind of the alarm, or etcd's own words; empty without a leader. */
  "etcd-unwell": Supervised & {
    readonly problem: "no-read" | "alarm" | "no-leader" | "errors" | "no-status";
    readonly client?: EtcdClient;
    readonly detail: ReasonOrText;
  };
  /** `path` is the kubeconfig that was used, `server` the URL of the API server that was asked. */
  "api-not-writable": { readonly reason: ReasonOrText; readonly path?: string; readonly server?: string };
  "node-not-ready": Swept & { readonly reason: ReasonOrText; readonly since: number | null };
  "pod-crashing": Swept & { readonly pod: string; readonly container: string; readonly restarts: number };
  /** A pod behind APIServices that runs for a year or more. */
  "api-backend-old": Swept & {
    readonly pod: string;
    readonly apiServices: readonly string[];
    readonly runsSince: number;
    /** The Deployment, DaemonSet or StatefulSet that controls it. */
    readonly backend?: Workload;
  };
  /** A platform's aggregated API server, whose in-memory certificate is due. */
  "api-backend-expiring": { readonly backend: Workload; readonly notAfter: number };
  /** `object` is in the form that `--copy` accepts. `managedBy` may revert an update. */
  "api-copy-outdated": Pick<StaleCopy, "sources" | "notAfter" | "hasKey" | "verdict"> & {
    readonly object: string;
    readonly managedBy: ObjectOwner | null;
  };
  /** Further objects with this verdict, which have no finding of their own. */
  "api-copies-omitted": Pick<StaleCopy, "verdict"> & { readonly count: number };
  "log-unauthorized": Swept & {
    readonly pod: string;
    readonly container: string;
    readonly count: number;
    /** The newest such line, cut to 200 characters. */
    readonly line: string;
  };
  /** `notAfter` is when the old certificate expires. `caPath` is the file with the current one. */
  "cluster-info-old-ca": Required<Swept> & { readonly notAfter: number; readonly caPath: string };
  /** `notAfter` is null if no copy of the old certificate is left. Until the new one `isPublished`, a restart does not help. */
  "pods-old-ca": Required<Swept> & {
    readonly pods: number;
    readonly workloads: readonly Workload[];
    readonly notAfter: number | null;
    readonly isPublished: boolean;
  };
  /** Something the sweep could not look at: nothing follows from its silence. `path` is the kubeconfig that was used. */
  "sweep-incomplete": {
    readonly what: SweptPart;
    readonly reason: ReasonOrText;
    readonly path?: string;
    /** `NAMESPACE/NAME` of the pod whose log could not be read. */
    readonly pod?: string;
    /** The resource, object or server that could not be searched for copies. */
    readonly resource?: string;
  };

  // --- nodes of a cluster
  /** Which cluster `check` read, compared with the one that `--kubeconfig` or `--context` names. */
  "named-cluster": NamedCluster;
  /** `where` is what was reached for: `ops@10.0.0.12`, `/mnt/m2`; empty for this machine. */
  "node-unreachable": {
    readonly reach: Reach["kind"];
    readonly where: string;
    readonly roles: readonly NodeRole[];
    readonly error: CodedError;
  };
  /** `others`: nodes that agree with one another, and not with this one. */
  "authority-differs-between-nodes": { readonly path: string; readonly others: readonly NodeName[] };
  /** What no member says alone (`verify` only). */
  "etcd-cluster-unwell": { readonly objections: readonly Objection[]; readonly client?: EtcdClient };
  // --- runs
  /**
   * Of the node, or of the cluster: then `node` says where its newest journal is, empty for the operator's own. With `own` it is one of
   * the node's own in an answer about a cluster; with `cluster` one of a cluster in an answer about a single node, which has its copy.
   * `needsProbe`: what is left of it needs the running node, and below a root nothing is dialled unless it is said.
   */
  "run-unfinished": {
    readonly run: string;
    readonly own?: NodePlace;
    readonly cluster?: RunOfCluster;
    readonly needsProbe?: true;
    /** It was cut off before it changed anything; the next renewal ends it. */
    readonly isUntouched?: true;
    /** Its workers failed, also when it was resumed. */
    readonly hasStuckWorkers?: true;
  };
  /** An open run whose lock is held by somebody who lives, or may live. */
  "run-locked": {
    readonly run: string;
    readonly own?: NodePlace;
    readonly cluster?: RunOfCluster;
    readonly needsProbe?: true;
    /** What the lock says: `renew`, `rollback`; by whom; since when. Instants are of the holder's clock. */
    readonly what: string;
    readonly holder: string;
    readonly host: string;
    readonly pid: number;
    readonly sinceAt: number;
    /** The newest entry of its journals, or the beginning of the lock. */
    readonly heardAt: number;
    readonly life: HolderLife;
  };
  /** What is kept of runs could not be read: one of them may have been cut off. `node` is empty for the operator's own part. */
  "runs-unreadable": { readonly error: CodedError };
  /** One run's journal could not be read, or is damaged. `isEnded`: other copies of it are whole, and say that the run has ended. */
  "journal-unreadable": {
    readonly run: string;
    readonly own?: NodePlace;
    readonly error: CodedError;
    readonly isEnded: boolean;
  };
}

/** How a node is gone to: `where` as in `node-unreachable`. */
export interface NodePlace {
  readonly reach: Reach["kind"];
  readonly where: string;
}

/** Whose run a copy on a node belongs to: who began it, where and when (ms). */
export interface RunOfCluster {
  readonly name: string;
  readonly user: string;
  readonly host: string;
  readonly startedAt: number;
}

/** `alive`: its process was seen. `heard`: it cannot be looked up from here, and was heard of lately. `silent`: not even that. */
export type HolderLife = "alive" | "heard" | "silent";

export type SweptPart = "nodes" | "pods" | "logs" | "apiservices" | "ca-copies";

export type FindingCode = keyof FindingParams;

/** One finding. `subject` names it for people and filters: a slot id, an authority's id, or an address. */
export interface Finding<C extends FindingCode = FindingCode> {
  readonly code: C;
  readonly severity: Severity;
  readonly node: NodeName;
  /** Slot or authority concerned; null when the finding is about a file only. */
  readonly slot: SlotId | null;
  /** Short name as in kubeadm's table. */
  readonly name: string;
  readonly address: Address;
  readonly params: FindingParams[C];
  /** Set when this tool never writes what the finding is about: who does. */
  readonly unwritten?: Obstacle;
  /** Set if the planner refuses to renew this certificate by name. */
  readonly refusals?: readonly Refusal[];
}

/** A finding of any code, with `code` and `params` tied together for `switch`. */
export type AnyFinding = { readonly [C in FindingCode]: Finding<C> }[FindingCode];
