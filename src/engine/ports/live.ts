// The engine's interfaces to a running node: its processes, served certificates, etcd member and API server. Runs that only change
// files do not use them.
import type { Activity } from "../../core/model/activity.ts";
import type { NodeName } from "../../core/model/address.ts";
import type { Availability } from "../../core/model/cluster/availability.ts";
import type { EtcdDirectories, Endpoint, LeaseName, ServedFacts } from "../../core/model/cluster/live.ts";
import type { AddressProbe } from "../../core/model/cluster/moved-node.ts";
import type { MemberReading } from "../../core/model/cluster/quorum.ts";
import type { NodeReport } from "../../core/model/cluster/readiness.ts";
import type { Failure } from "../../core/model/observation.ts";
import type { Redirect, Replacement } from "../../core/model/plan/reconfiguration.ts";
import type { Reason } from "../../core/model/reason.ts";
import type { Snapshot } from "../../core/model/run/run.ts";
import type { NodeDisk } from "../../core/plan/common/disk-reserve.ts";
import type { RequiredAccess } from "../../core/plan/repair/required-access.ts";
import type { NodeAddresses } from "./endpoints.ts";
import type { NodeProcesses } from "./node-processes.ts";

/**
 * Returns the interfaces for accessing the processes and services of a running node.
 * @throws TypeError if no connection to the node was set up
 */
export type LiveNodes = (node: NodeName) => LiveNodePorts;

export interface LiveNodePorts {
  readonly processes: NodeProcesses;
  readonly probes: Probes;
  /**
   * Like `probes`, but with shorter timeouts. Used for processes that are restarted regardless of the result. Absent for local
   * listeners.
   */
  readonly shortTimeoutProbes?: Probes;
  readonly etcd: EtcdMember;
  /** Measures the file system of a directory, which need not exist. Returns null if that fails. */
  readonly readDisk?: (directory: string) => Promise<NodeDisk | null>;
  readonly api: ApiServer;
  /** Absent for a hosted control plane. */
  readonly network?: NodeNetwork;
  /** Absent for a hosted control plane. */
  readonly addresses?: NodeAddresses;
  readonly timer: Timer;
  /** Returns true if the node's SSH server allows no connection to a listener. Waits for no response. Absent without SSH. */
  refusesTunnel?(endpoint: Endpoint, signal?: AbortSignal): Promise<boolean>;
}

export interface NodeNetwork {
  /** Connects from the node and reads the certificate that is presented. Sends no credentials. @throws the node's errors */
  probe(endpoint: Endpoint): Promise<AddressProbe>;
  /** Returns why the node cannot add these redirects, or null. Changes nothing. */
  checkRedirects(redirects: readonly Redirect[]): Promise<Reason | null>;
  /** Checks whether removing the IPv4 address `from` would also delete `to`. @throws AppError `step-failed`, the node's errors */
  losesBothAddresses(move: Replacement): Promise<boolean>;
  /** Both methods are idempotent. A reboot also removes redirects. @throws AppError `step-failed` */
  addRedirects(redirects: readonly Redirect[]): Promise<void>;
  removeRedirects(redirects: readonly Redirect[]): Promise<void>;
}

/** A monotonic timer, unaffected by changes of the wall clock. */
export interface Timer {
  /** Returns monotonic ms since an arbitrary origin. */
  elapsedMs(): number;
  /** Resolves after `ms`, or as soon as `signal` is aborted. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
  /** Shows the operator what is awaited, until the returned function is called. Absent if the time is simulated. */
  startActivity?(activity: Activity): (outcome: string) => void;
}

/**
 * Probes TLS listeners. An unreachable endpoint is reported in the result instead of being thrown. Each call has its own timeout.
 */
export interface Probes {
  /** Returns the leaf certificate that the endpoint presents, without validating its dates, names or issuer. */
  served(endpoint: Endpoint, signal?: AbortSignal): Promise<ServedFacts>;
  /**
   * Returns null when a GET of `path` returns 200, otherwise the reason. After 401 or 403 the request is repeated with the node's
   * client certificates. The server is not verified, and no secret is sent.
   */
  checkHealth(endpoint: Endpoint, path: string, signal?: AbortSignal): Promise<Failure | null>;
}

/**
 * Connection settings for an etcd member. The server is verified by public key or CA. Validity dates are ignored, because the
 * server's certificate may have expired.
 */
export interface EtcdTarget {
  /** The member's endpoints, tried in order. */
  readonly endpoints: readonly Endpoint[];
  /** The client certificate and key (PEM); null if etcd requires none. The caller owns the key and zeroes it. */
  readonly identity: { readonly certificatePem: Uint8Array; readonly keyPem: Uint8Array } | null;
  /** SHA-256 (hex) of the SubjectPublicKeyInfo of the server. */
  readonly serverKeys: readonly string[];
  /** etcd's CA. It verifies a member that has not loaded its new certificate yet and still presents an older one. */
  readonly authorityPem?: Uint8Array | null;
}

export interface EtcdPeer {
  readonly id: string;
  readonly peerUrls: readonly string[];
  readonly isLearner?: true;
}

export interface EtcdMember {
  /** Lists the members after a linearizable read, so that the list includes every earlier update. */
  listPeers(
    target: EtcdTarget,
    signal?: AbortSignal,
  ): Promise<{ readonly peers: readonly EtcdPeer[] } | { readonly failure: Reason }>;
  /** Sets a member's peer URLs. Returns null on success, otherwise the reason. */
  updatePeer(target: EtcdTarget, peer: EtcdPeer, signal?: AbortSignal): Promise<Reason | null>;
  /** Checks health with a linearizable read. Returns null on success, otherwise the reason. */
  checkHealth(target: EtcdTarget, signal?: AbortSignal): Promise<Failure | null>;
  /**
   * Streams a snapshot into `file` (absolute path, mode 0600), syncs it, reads it back and verifies its embedded checksum.
   * @throws AppError `snapshot-failed`, `endpoint-unreachable`, `rpc-failed`
   */
  snapshot(target: EtcdTarget, file: string, signal?: AbortSignal): Promise<SavedEtcdData>;
  /**
   * Saves a snapshot on the member's own node. Absent unless that node is remote. Returns null if the snapshot should be streamed
   * instead, for example because it is small.
   * @throws AppError as `snapshot` does, and the node's errors
   */
  snapshotOnNode?(
    target: EtcdTarget,
    request: NodeSnapshotRequest,
    signal?: AbortSignal,
  ): Promise<SavedEtcdData | null>;
  /** Returns the member's status and its view of the cluster. An unreachable member is a result, not an error. */
  readStatus(target: EtcdTarget, signal?: AbortSignal): Promise<MemberReading["answer"]>;
  /**
   * Transfers leadership to a voting member, and resolves when etcd confirms it. `target` must be the leader.
   * @throws AppError `etcd-not-supported` before 3.3, `rpc-failed`, `endpoint-unreachable`
   */
  moveLeader(target: EtcdTarget, memberId: string, signal?: AbortSignal): Promise<void>;
  /** Returns the size in bytes of the database (as in a snapshot) and of all data files. Absent if it cannot be measured. */
  size?(source: EtcdDirectories, signal?: AbortSignal): Promise<DataSize>;
  /**
   * Copies the data files of a stopped member into `directory` (absolute path), then syncs and verifies them.
   * @throws AppError `snapshot-failed`
   */
  coldCopy(source: EtcdDirectories, directory: string, signal?: AbortSignal): Promise<SavedEtcdData>;
  /**
   * Lists the files of a cold copy that is stored on a remote node. Absent if copies are local. `sha256` is the copy's hash.
   * @throws AppError `store-mismatch` if the copy has changed; the node's errors
   */
  copied?(directory: string, sha256: string, signal?: AbortSignal): Promise<readonly CopiedFile[]>;
}

export interface NodeSnapshotRequest {
  readonly dataDirectory: string;
  /** An absolute path in the run's directory on this machine. The node uses the corresponding path. */
  readonly file: string;
  /** Checks whether that many bytes may be written to a directory of the node. */
  readonly hasRoom: (directory: string, bytes: number) => Promise<boolean>;
}

export interface DataSize {
  readonly database: number;
  readonly all: number;
}

export interface CopiedFile {
  /** Path relative to the copy's directory, such as `member/snap/db`. */
  readonly name: string;
  readonly bytes: number;
  readonly sha256: string;
  /** Streams the file in chunks, without writing to a local disk. */
  read(signal?: AbortSignal): AsyncIterable<Uint8Array>;
}

export type SavedEtcdData = Omit<Snapshot, "file" | "form">;

export interface ApiServer {
  /**
   * Creates and deletes an object with the kubeconfig's credentials. Returns null if both succeed, otherwise the reason. The
   * server's certificate must be signed by the CA in the kubeconfig.
   */
  writeFailure(request: WriteCheckRequest, signal?: AbortSignal): Promise<Failure | null>;
  /**
   * Returns the status of all nodes, or of one; an unknown node gives an empty list. A failed request is returned as `failure`.
   */
  nodeReports(
    request: NodeReportsRequest,
    signal?: AbortSignal,
  ): Promise<{ readonly nodes: readonly NodeReport[] } | { readonly failure: Reason }>;
  /** Returns the pods of some nodes, and the Services and disruption budgets of those pods. */
  availability(
    request: AvailabilityRequest,
    signal?: AbortSignal,
  ): Promise<Availability | { readonly failure: Reason }>;
  /** Returns the leader leases of the given components, omitting those without one. Absent if no API server can be queried. */
  leases?(
    request: LeasesRequest,
    signal?: AbortSignal,
  ): Promise<{ readonly leases: readonly LeaderLease[] } | { readonly failure: Reason }>;
  /** Clears the holder of a leader lease if that holder is known to be gone. Returns whether it did. */
  releaseLease?(request: LeaseRelease, signal?: AbortSignal): Promise<boolean>;
  /** Replaces the holder of a Lease with its successor. Returns whether it did. */
  transferLease?(request: LeaseTransfer): Promise<boolean>;
  /** Returns the actions that the server denies to the user, or null if it is not ready or cannot be asked. */
  listDenied?(request: PermissionsRequest, signal?: AbortSignal): Promise<readonly RequiredAccess[] | null>;
  /** Returns true only if the node's kubelet responds to the API server with 401. */
  isRejectedByKubelet?(
    request: Omit<WriteCheckRequest, "name"> & { readonly node: NodeName },
    signal?: AbortSignal,
  ): Promise<boolean>;
}

export interface PermissionsRequest extends Omit<WriteCheckRequest, "name"> {
  readonly actions: readonly RequiredAccess[];
}

export interface AvailabilityRequest extends Omit<WriteCheckRequest, "name"> {
  readonly nodes: readonly NodeName[];
  /** With `pods`, the result has no groups. */
  readonly scope: "pods" | "groups";
}

export interface LeaseRelease extends Omit<WriteCheckRequest, "name"> {
  readonly consumer: string;
  /** The lease is released only if a process on this node holds it. */
  readonly node: NodeName;
  /** Start time of the node's current process, by that node's clock. A lease renewed since then is not released. */
  readonly successorStartedAt: number;
}

export interface LeaseTransfer extends Omit<WriteCheckRequest, "name"> {
  readonly lease: LeaseName;
  /** The new holder for each identity that the present one may have. Any other holder keeps the Lease. */
  readonly successors: ReadonlyMap<string, string>;
}

export interface LeasesRequest extends Omit<WriteCheckRequest, "name"> {
  /** Component names: `kube-scheduler`, `kube-controller-manager`. */
  readonly consumers: readonly string[];
  readonly wait?: Wait<readonly LeaderLease[]> | undefined;
}

export interface LeaderLease {
  readonly consumer: string;
  /** The holder's identity; empty if the lease was released. */
  readonly holder: string;
  /** The renewal time as the holder wrote it. It is only compared as text. */
  readonly renewed: string;
  readonly durationSeconds: number;
}

export interface NodeReportsRequest extends Omit<WriteCheckRequest, "name"> {
  /** The node to query; null for all nodes. */
  readonly name: string | null;
  readonly wait?: Wait<readonly NodeReport[]> | undefined;
}

/** Lets a query watch its result until a condition holds. The query may return earlier, so the caller checks the result again. */
export interface Wait<T> {
  readonly until: (result: T) => boolean;
  readonly timeoutMs: number;
}

export interface WriteCheckRequest {
  readonly kubeconfig: Uint8Array;
  readonly user: string;
  readonly endpoint: Endpoint;
  /** Name of the object, a DNS label. */
  readonly name: string;
}
