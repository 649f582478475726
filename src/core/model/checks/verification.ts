// The state of a running node as `verify` observed it. Problems are reported separately, as findings.
import type { NodeName } from "../address.ts";
import type { LiveFacts, RestartDecision } from "../cluster/live.ts";
import type { EtcdClient } from "../cluster/quorum.ts";
import type { Workload } from "../cluster/workload.ts";
import type { Failure } from "../observation.ts";
import type { SlotId } from "../pki/inventory.ts";
import type { Reason } from "../reason.ts";

/** The result of one query during verification: the value, or the reason why there is no value. */
export type ObservationResult<T> =
  | { readonly state: "seen"; readonly value: T }
  /** The query does not apply to this node, or the operator disabled it. */
  | { readonly state: "skipped"; readonly because?: SkipReason }
  | Failure;

/**
 * Why a check was skipped. `read-only`: the operator disabled writes. `no-identity`: no available credentials are allowed to run
 * it. `pod-ip-only`: a port-forward cannot reach the endpoint. `settling`: the control plane started too recently.
 */
export type SkipReason = "settling" | "read-only" | "no-identity" | "pod-ip-only" | "no-global-cluster";

/** The status of the node's etcd member. `readFailure` is null if a linearizable read succeeded, which shows a quorum. */
export interface EtcdReport {
  readonly version: string;
  readonly hasLeader: boolean;
  /** `NOSPACE`, `CORRUPT`, with the id of the member concerned (hex). */
  readonly alarms: readonly { readonly kind: string; readonly member: string }[];
  /** The errors that the member reports; empty before etcd 3.4. */
  readonly errors: readonly string[];
  readonly readFailure: Failure | null;
}

export interface ScannedNode {
  readonly name: string;
  readonly isReady: boolean;
  /** The reason of the `Ready` condition, such as `KubeletNotReady` or `NodeStatusUnknown`. */
  readonly reason: Reason;
  /** ms since the epoch. */
  readonly since: number | null;
}

export interface ScannedContainer {
  /** `NAMESPACE/NAME`. */
  readonly pod: string;
  readonly container: string;
  readonly node: string;
  readonly restarts: number;
  readonly isCrashLooping: boolean;
}

/** The log lines of one container that report an authentication failure. */
export interface ScannedLog {
  readonly pod: string;
  readonly container: string;
  readonly node: string;
  readonly count: number;
  readonly line: string;
  /** When `line` was logged, in ms since the epoch; null if that is unknown. */
  readonly loggedAt: number | null;
}

/** A pod that serves an aggregated API (APIService). */
export interface ScannedBackend {
  /** `NAMESPACE/NAME`. */
  readonly pod: string;
  readonly node: string;
  /** The start time of its oldest container, in ms since the epoch. */
  readonly runsSince: number;
  /** `v1beta1.metrics.k8s.io`, sorted. */
  readonly apiServices: readonly string[];
  /** The Deployment, DaemonSet or StatefulSet that controls the pod. */
  readonly backend?: Workload;
}

/** The cluster-wide state of nodes, pods, logs and aggregated APIs, as read from the Kubernetes API. */
export interface ClusterScan {
  readonly nodes: ObservationResult<readonly ScannedNode[]>;
  readonly containers: ObservationResult<readonly ScannedContainer[]>;
  /** After a failure, `pod` (`NAMESPACE/NAME`) is the one whose log could not be read. */
  readonly logs: ObservationResult<readonly ScannedLog[]> & { readonly pod?: string };
  /** The number of pods whose recent log lines were read. */
  readonly logsRead: number;
  /** When the newest control-plane process started, in ms since the epoch. Absent if that is unknown. */
  readonly startedAt?: number;
  /** The running pods that back APIServices. */
  readonly apiBackends: ObservationResult<readonly ScannedBackend[]>;
}

export interface RunningState {
  readonly live: LiveFacts;
  /** The processes that would need a restart even if no file were changed, as decided by the planner. */
  readonly restarts: readonly RestartDecision[];
  readonly etcd: ObservationResult<EtcdReport>;
  /** The result of the API write test. The state `seen` means that a test object was created and deleted. */
  readonly write: ObservationResult<true>;
  readonly sweep: ObservationResult<ClusterScan>;
  /** The kubeconfig and API server URL for suggested kubectl commands. `client` serves the same purpose for etcdctl. */
  readonly admin?: { readonly path: string; readonly server: string } | undefined;
  readonly client?: EtcdClient;
}

/** The result of one verification. `subject` is the ID of an endpoint, the name of a process or the name of a query. */
export interface VerificationResult {
  /** The node, if several were verified; absent for a cluster-wide result. */
  readonly node?: NodeName;
  readonly kind: "served" | "process" | "etcd" | "members" | "write" | "nodes" | "pods" | "logs" | "copies";
  readonly subject: string;
  readonly outcome: "proved" | "failed" | "skipped";
  readonly evidence: VerificationEvidence;
}

/** What a verification observed. Timestamps are ms since the epoch. */
export type VerificationEvidence =
  | {
      readonly code: "serves";
      readonly serialHex: string;
      readonly notAfter: number;
      readonly isStored: boolean | null;
    }
  | {
      readonly code: "runs";
      readonly startedAt: number | null;
      readonly through: string;
      /** The certificates that the process loads. `old` lists those that were rewritten after the process loaded them. */
      readonly reads: readonly SlotId[];
      readonly old: readonly SlotId[];
    }
  | { readonly code: "etcd-read"; readonly version: string }
  | { readonly code: "wrote" }
  /** The etcd members agree, and `healthy` of the `voters` are healthy. */
  | { readonly code: "members"; readonly healthy: number; readonly voters: number }
  | { readonly code: "counted"; readonly count: number; readonly faulty: number }
  /** Objects in the API and workloads that hold an outdated certificate. */
  | { readonly code: "outdated"; readonly objects: number; readonly workloads: number }
  | { readonly code: "reason"; readonly reason: Reason }
  | { readonly code: "not-asked"; readonly because?: SkipReason };
