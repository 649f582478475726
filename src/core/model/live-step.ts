// The plan steps that act on a running node: etcd snapshots, restarts, health gates and live verification.
import type { NodeName } from "./address.ts";
import type { SlotId } from "./inventory.ts";
import type { Endpoint, HealthCheck, ProcessCommands } from "./live.ts";
import type { MinReady } from "./readiness.ts";

/** How to connect to an etcd member, even if its certificates have expired. */
export interface EtcdAccess {
  readonly endpoints: readonly Endpoint[];
  /** Formatted addresses of the CA that signs a one-hour client certificate in memory. The key is null if it is unavailable. */
  readonly authorityCertificate: string;
  readonly authorityKey: string | null;
  /** formatAddress of the stored client pair, used when there is no key to sign with. */
  readonly client: { readonly certificate: string; readonly key: string } | null;
  /** Common name of the fresh certificate: etcd's user name if authentication is enabled. */
  readonly commonName: string;
  /**
   * Slot of the server certificate, and the public keys (SHA-256 of the SubjectPublicKeyInfo, hex) that are accepted at any date.
   */
  readonly server: SlotId;
  readonly serverKeys: readonly string[];
}

/** Saves etcd's data before the first write: a snapshot of the running member, or a copy of the files of a stopped one. */
export interface SnapshotStep {
  readonly kind: "snapshot";
  readonly id: string;
  readonly access: EtcdAccess;
  /** Path of the data directory on the node; null if unknown. */
  readonly dataDirectory: string | null;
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
  readonly consumer: string;
  /** The systemd unit, if the process is run neither by the kubelet nor by the kubelet's own unit. */
  readonly unit?: string;
  /** Set for a pod that the profile does not list, or whose container name is not unique on the node. */
  readonly pod?: { readonly name: string; readonly container: string; readonly namespace?: string };
  /** Path of the workload whose pods run it; absent for a process of a node. */
  readonly workload?: string;
  /** The slots that a workload's pods mount. Absent for a process of a node, whose slots are in the profile. */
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
  /** Set for etcd: the id of the step of an API server that has no other etcd endpoint. That API server is stopped first. */
  readonly drains?: string;
  /**
   * Set for an API server whose serving certificate clients reject: it has no requests to finish and need not wait for its turn.
   */
  readonly isOutOfService?: true;
}

/** Verifies the running node: checks every served certificate, reads from etcd and writes to the API. */
export interface VerifyLiveStep {
  readonly kind: "prove-live";
  readonly id: string;
  readonly demands: readonly ServedExpectation[];
  readonly access: EtcdAccess | null;
  /** Ready checks, by consumer. */
  readonly health: readonly { readonly consumer: string; readonly check: HealthCheck }[];
  /** The kubeconfig (formatted address) and endpoint used to create and delete a test object; null if there is none. */
  readonly api: { readonly kubeconfig: string; readonly user: string; readonly endpoint: Endpoint } | null;
}

/** Waits until the plan's etcd members meet `demand`. Their status is always read again, never taken from the journal. */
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
  /** formatAddress of the kubeconfig. */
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
  /** Nodes that the plan skips, and that are not counted. */
  readonly without: readonly NodeName[];
  /** Seconds to wait for all nodes. After that, the number in `need` is enough. */
  readonly settleSeconds: number;
  readonly timeoutSeconds: number;
  /** Tried in this order. */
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
}
