// The plan steps that act on a running node: etcd snapshots, restarts, health gates and live verification.
import type { NodeName } from "../address.ts";
import type { ApiRouting } from "../cluster/api-endpoint.ts";
import type { Endpoint, EtcdDirectories, HealthCheck, ProcessCommands } from "../cluster/live.ts";
import type { MinReady } from "../cluster/readiness.ts";
import type { SlotId } from "../pki/inventory.ts";

/** How to connect to an etcd member, even if its certificates have expired. */
export interface EtcdAccess {
  readonly endpoints: readonly Endpoint[];
  /** Formatted addresses of the CA that signs a one-hour client certificate in memory. The key is null if it is unavailable. */
  readonly authorityCertificate: string;
  readonly authorityKey: string | null;
  /** The formatted addresses of the stored client certificate and key, which are used if the CA key is unavailable. */
  readonly client: { readonly certificate: string; readonly key: string } | null;
  /** Common name of the fresh certificate: etcd's user name if authentication is enabled. */
  readonly commonName: string;
  /**
   * The ID of etcd's server certificate. `serverKeys` lists the public keys (hex SHA-256 of the SubjectPublicKeyInfo)
   * that are accepted even if the certificate has expired.
   */
  readonly server: SlotId;
  readonly serverKeys: readonly string[];
}

/** Saves etcd's data before the first write: a snapshot of the running member, or a copy of the files of a stopped one. */
export interface SnapshotStep extends Pick<EtcdDirectories, "walDirectory"> {
  readonly kind: "snapshot";
  readonly id: string;
  readonly access: EtcdAccess;
  /** Path of the data directory on the node; null if unknown. */
  readonly dataDirectory: string | null;
  /** Set if this member's files are copied unless it has a quorum again. */
  readonly isCopy?: true;
}

/**
 * The certificate that an endpoint must present. If `slot` is set, it is the certificate that the run issued for that location.
 * Otherwise it is the certificate with the hash `sha256`. If both are null, the endpoint only has to respond.
 */
export interface ServedExpectation {
  readonly id: string;
  readonly endpoint: Endpoint;
  readonly slot: SlotId | null;
  readonly sha256: string | null;
}

/** Restarts a process, and waits until the new one is healthy and presents the expected certificates. */
export interface RestartStep {
  readonly kind: "bounce";
  readonly id: string;
  /** The formatted address of the pod's manifest, or of the file with the addresses of etcd's `unit`, if the plan replaces it. */
  readonly changedManifest?: string;
  /** A listener that the unit has only with the replaced file. It shows that systemd has already started the new process. */
  readonly newListener?: Endpoint;
  /** Set if that manifest is replaced after the pod's other files, so that the pod which the kubelet then starts is the new one. */
  readonly isRestartedByKubelet?: true;
  /** Set if the plan edits the files of the systemd unit, which systemd must then read again. */
  readonly reloadsUnit?: true;
  /** Set if the process cannot work with the settings that a rollback restores. */
  readonly failsAfterRollback?: true;
  readonly consumer: string;
  /** The systemd unit that runs the process. Absent for static pods and for the kubelet. */
  readonly unit?: string;
  /** Set for a pod that the profile does not list, or whose container name is not unique on the node. */
  readonly pod?: { readonly name: string; readonly container: string; readonly namespace?: string };
  /** The path of the workload whose pods run the process. Absent for a process on a node. */
  readonly workload?: string;
  /** The certificates that the workload's pods mount. Absent for a process on a node, whose certificates are listed in the profile. */
  readonly loads?: readonly SlotId[];
  /** Its position in the restart order, if its profile declares one. */
  readonly order?: number;
  /** `if-needed` restarts the process only if it does not reload the new certificate in time. */
  readonly when: "always" | "if-needed";
  readonly graceSeconds: number;
  /** Seconds to wait for the process to reload its certificates; 0 with `always`. */
  readonly reloadSeconds: number;
  /** Seconds allowed from the stop until the new process is healthy and presents the expected certificates. */
  readonly timeoutSeconds: number;
  readonly health: HealthCheck;
  readonly demands: readonly ServedExpectation[];
  /** Set for etcd, whose health check is a quorum read. */
  readonly access: EtcdAccess | null;
  /** The operator's custom commands; absent if only the defaults are used. */
  readonly commands?: ProcessCommands;
  /** For etcd: the ID of the restart step of an API server that has no other etcd endpoint. That API server is stopped before etcd. */
  readonly drains?: string;
  /**
   * Set for an API server whose serving certificate clients reject. It has no requests to finish, so it need not be
   * restarted one node at a time.
   */
  readonly isOutOfService?: true;
  /** Set for a workload whose pods have loaded a certificate that their peers reject, such as an expired one. */
  readonly hasExpired?: true;
  /** Set for a workload that loads only kubeconfigs and is already rejected by its API. Consecutive ones restart in parallel. */
  readonly isParallel?: true;
}

/** Verifies the running node: checks every served certificate, reads from etcd and writes to the API. */
export interface VerifyLiveStep {
  readonly kind: "prove-live";
  readonly id: string;
  readonly demands: readonly ServedExpectation[];
  readonly access: EtcdAccess | null;
  /** The health check of each process. */
  readonly health: readonly { readonly consumer: string; readonly check: HealthCheck }[];
  /** The kubeconfig (formatted address) and endpoint used to create and delete a test object; null if there is none. */
  readonly api: { readonly kubeconfig: string; readonly user: string; readonly endpoint: Endpoint } | null;
}

/**
 * A step that waits until the etcd members are as healthy as `demand` requires. The step always queries etcd, even in a
 * resumed run.
 */
export interface GateStep {
  readonly kind: "gate";
  readonly id: string;
  /** `stable`: all members are healthy and agree. `quorum`: a majority does. */
  readonly demand: "stable" | "quorum";
  readonly timeoutSeconds: number;
}

/** How to connect to a node's API server as its administrator. */
export interface ApiAccess {
  readonly node: NodeName;
  /** The formatted address of the kubeconfig. */
  readonly kubeconfig: string;
  readonly user: string;
  readonly endpoint: Endpoint;
}

/** A step that waits until nodes are Ready, and counts them. The step always queries the API server, even in a resumed run. */
export interface ReadyStep {
  readonly kind: "ready";
  readonly id: string;
  /** `node` waits for the step's node, `cluster` for all nodes that the API server lists. */
  readonly of: "node" | "cluster";
  /** For `cluster`: the number of Ready nodes required to continue. If null, they are only counted. */
  readonly need: MinReady | null;
  /** Nodes that the plan skips. They are not counted. */
  readonly without: readonly NodeName[];
  /** Seconds to wait for all nodes. After that, the number in `need` is enough. */
  readonly settleSeconds: number;
  readonly timeoutSeconds: number;
  /** The API servers to query, in the order in which they are tried. */
  readonly apis: readonly ApiAccess[];
}

/** An etcd member that is queried by a run's etcd health checks, and how to connect to the member. */
export interface GateMember {
  readonly node: NodeName;
  readonly access: EtcdAccess;
}

/** The cluster-wide settings of a multi-node plan. */
export interface PlanCluster {
  /** `rolling` preserves etcd's quorum; `outage` restores it. */
  readonly order: "rolling" | "outage";
  /** The etcd members on the plan's nodes; empty if etcd is external. */
  readonly members: readonly GateMember[];
  /** True if the operator accepted an etcd outage. */
  readonly acceptOutage: boolean;
  /** Set if there are workers: how many are renewed in parallel, and how many may fail before the rest are skipped. */
  readonly workers?: { readonly batch: number; readonly tolerated: number };
  /** The workers whose kubelets are repaired while the control plane starts, because their pods could be evicted otherwise. */
  readonly earlyWorkers?: readonly NodeName[];
  /** Set if a rolling run may restart one of several API servers, or the holder of their virtual IP. */
  readonly routing?: ApiRouting;
}
