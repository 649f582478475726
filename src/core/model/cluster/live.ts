// The state of a running node: which processes load the certificates, where they listen, which certificates they present, and their
// health.
import type { NodeName } from "../address.ts";
import type { Failure, Unknown } from "../observation.ts";
import type { Holder, SlotId } from "../pki/inventory.ts";
import type { Reason } from "../reason.ts";

/** A network endpoint. `serverName` is the SNI for the TLS handshake; null sends none. */
export interface Endpoint {
  readonly scheme: "http" | "https";
  readonly host: string;
  readonly port: number;
  readonly serverName: string | null;
}

/** Formats an endpoint as `127.0.0.1:6443` or `[::1]:6443`. */
export function hostPort({ host, port }: Pick<Endpoint, "host" | "port">): string {
  return `${urlHost(host)}:${port}`;
}

export function urlHost(host: string): string {
  return host.includes(":") ? `[${host}]` : host;
}

export function formatEndpointUrl(endpoint: Endpoint): string {
  return `${endpoint.scheme}://${hostPort(endpoint)}`;
}

/** One network endpoint of a process, and the ID of the certificate that the endpoint must present. */
export interface ServingEndpoint {
  /** Such as `m1/kube-apiserver:6443`, followed by `@NAME` if a server name is sent. */
  readonly id: string;
  readonly consumer: string;
  readonly endpoint: Endpoint;
  /** null if the process generates its own certificate in memory. */
  readonly slot: SlotId | null;
}

/** How to check the health of a process. */
export type HealthCheck =
  | { readonly form: "http"; readonly endpoint: Endpoint; readonly path: string }
  | { readonly form: "etcd" }
  /** The supervisor reports whether all instances exist and are ready. */
  | { readonly form: "supervisor" }
  | { readonly form: "none" };

/** A process on a node, as described by its manifest and configuration. */
export interface ProcessSlot {
  readonly node: NodeName;
  /** `etcd`, `kube-apiserver`, `kube-controller-manager`, `kube-scheduler`, `kubelet`. */
  readonly consumer: string;
  /** Path of its manifest on the node; null if it is not a static pod, such as the kubelet or an etcd run by systemd. */
  readonly manifest: string | null;
  /** The container name, if it differs from `consumer`. */
  readonly container?: string;
  /** The name of the pod, if the container name may not be unique on the node. */
  readonly pod?: string;
  /** The namespace of its pod. If set, a restart affects only `container`. */
  readonly namespace?: string;
  /** Set if a run never restarts the process. `verify` reports the process while it runs with outdated files. */
  readonly isManual?: true;
  /** Set if the profile does not list the process. It is restarted only if it runs with outdated files, and need not be healthy. */
  readonly isOther?: true;
  /** The systemd unit; the default is `CONSUMER.service`. */
  readonly unit?: string;
  /**
   * Set if the process mounts Secrets. Mounted files are updated with a delay, so the process is restarted in a new pod.
   * `manifest` is then the path of the workload.
   */
  readonly isInPod?: true;
  /** Set for a pod that was created through the API and reads files on the node. The kubelet restarts it after it is stopped. */
  readonly isFromApi?: true;
  readonly version: string | null;
  /** The IDs of the certificates that the process loads. */
  readonly reads: readonly SlotId[];
  /**
   * Flags with node-specific paths (`config`, `kubeconfig`). They identify a process that runs outside a pod as belonging
   * to this node.
   */
  readonly flags?: readonly { readonly name: string; readonly path: string }[];
  readonly endpoints: readonly ServingEndpoint[];
  /** TLS ports of a pod that cannot be checked, because they are bound to the pod IP alone. */
  readonly unreachablePorts?: readonly number[];
  readonly health: HealthCheck;
  /** Seconds between SIGTERM and SIGKILL. */
  readonly graceSeconds: number;
  /** For etcd, the time to start that the probes of its manifest allow, if that is longer than the default timeout. */
  readonly startupSeconds?: number;
  /** Set for an API server that cannot fail over to another etcd member, as kubeadm configures it with stacked etcd. */
  readonly hasOneEtcdEndpoint?: true;
  readonly declared?: DeclaredRules;
}

/**
 * A profile's settings for restarting a process. Each field overrides the default for that component in core/checks/nodes/consumers.ts.
 */
export interface DeclaredRules {
  readonly order?: number;
  readonly needs?: string;
  /** The maximum time that the process takes to reload changed files, or null if it never reloads them. */
  readonly reloadSeconds?: number | null;
  readonly timeoutSeconds?: number;
  readonly commands?: ProcessCommands;
}

/** The directories of an etcd member, as paths on its node. */
export interface EtcdDirectories {
  readonly dataDirectory: string;
  /** Set if `--wal-dir` moves the write-ahead log out of `member/wal`. */
  readonly walDirectory?: string;
}

/** The free disk space below which a kubelet evicts pods. */
export interface EvictionThreshold {
  /** The threshold applies to the file systems of these directories, where they exist. */
  readonly directories: readonly string[];
  /** A percentage or a Kubernetes quantity. */
  readonly value: string;
}

/** The etcd member of the node. */
export interface EtcdSlot extends Pick<EtcdDirectories, "walDirectory"> {
  readonly clients: readonly Endpoint[];
  /** The TLS listeners of `--listen-client-http-urls`. If this is set, `clients` serve only gRPC. */
  readonly httpClients?: readonly Endpoint[];
  /** Path on the node; null if unknown. */
  readonly dataDirectory: string | null;
  /** The number of voting members. See `Consumer.members`. */
  readonly members: number;
  readonly authority: string;
  readonly server: SlotId;
  readonly client: SlotId | null;
}

/** The fields by which the process drivers find kube-vip or keepalived. */
export type VipProcess = Pick<ProcessSlot, "consumer" | "manifest" | "container" | "pod" | "unit">;

export interface LeaseName {
  readonly namespace: string;
  readonly name: string;
}

/** A static pod that can hold a virtual IP. */
export type VipPod = { readonly runBy: VipProcess } &
  /** `lease` is null if kube-vip announces routes instead of electing one holder. */
  (
    | { readonly kind: "kube-vip"; readonly endpoint: Endpoint; readonly lease: LeaseName | null }
    | { readonly kind: "keepalived" }
  );

export interface LiveInventory {
  readonly node: NodeName;
  readonly processes: readonly ProcessSlot[];
  readonly etcd: EtcdSlot | null;
  readonly vipPods?: readonly VipPod[];
  /** Client certificates for health checks of servers that reject anonymous requests, in the order in which they are tried. */
  readonly apiClients?: readonly Holder[];
  /** The container runtime endpoint from the kubelet's flags or configuration; null if it is not set. */
  readonly runtimeEndpoint: string | null;
  /** Absent on a node without a kubelet. */
  readonly evictionThresholds?: readonly EvictionThreshold[];
}

/** The operator's `sh -c` commands for one process. An omitted command uses the default method. */
export interface ProcessCommands {
  readonly stop?: string;
  readonly start?: string;
  /**
   * A command that reports the process's status. If the process is running, the command exits with 0 and its first line
   * identifies the instance, for example by PID. Otherwise the command exits with 3, or prints nothing or `0`.
   */
  readonly status?: string;
}

/** The operator's custom commands for controlling processes, keyed by process name. */
export type CommandsByProcess = Readonly<Record<string, ProcessCommands>>;

/** Why Perennial would be unable to start a process again if it stopped the process. */
export type NotStartable =
  | "not-known"
  | "launch-unreadable"
  | "ambiguous"
  | "unit-masked"
  | "forbidden"
  | "pods-forbidden"
  | "data-in-container"
  | "budget"
  | "paused";

/**
 * Whether a process can be started again after Perennial stops it: by the kubelet or systemd, by the operator's custom
 * command, or from its recorded command line.
 */
export type Startability =
  /** `method` is set for a workload that a rollout must not or cannot restart. */
  | {
      readonly state: "can";
      readonly method?: "delete-pods" | "in-place" | "recreate";
      readonly hasBudget?: true;
      /** Why the disruption budgets could not be read. The restart then ignores them. */
      readonly budgetFailure?: Reason;
      /** Set if it is down during the restart, to protect its data volume. */
      readonly stopsFirst?: true;
    }
  /** An etcd pod that does not keep its data on a volume, so that any restart would delete the data. */
  | { readonly state: "reload-only" }
  /** A container that might not start again, or whose peers may depend on it. Only the operator restarts it. */
  | { readonly state: "manual" }
  /** It is not running, but an earlier run recorded its command line. */
  | { readonly state: "recorded"; readonly command: string; readonly recordedAt: number }
  | {
      readonly state: "cannot";
      readonly why: NotStartable;
      readonly budget?: BudgetName;
      readonly stopsFirst?: true;
    };

/** A PodDisruptionBudget that never allows a restart. */
export interface BudgetName {
  readonly namespace: string;
  readonly name: string;
}

/** A container as its runtime reports it. */
export interface Container {
  /** The runtime that was queried: `cri unix:///run/containerd/containerd.sock`, `docker /var/run/docker.sock`. */
  readonly through: string;
  readonly name: string;
  /** The ID of the newest instance; null if none is listed. */
  readonly id: string | null;
}

/**
 * The systemd unit, workload or container that runs a process, used to suggest commands. If no field is set, the process is the
 * kubelet, or a static pod with the same name as the process.
 */
export interface SupervisorRef {
  readonly unit?: string;
  /** Path of the workload whose pods run it. */
  readonly workload?: string;
  readonly container?: Container;
}

/** The observed state of a process. */
export interface ProcessFacts {
  readonly consumer: string;
  /** `off`: its workload is scaled to 0, so it is not expected to run. */
  readonly state: "running" | "exited" | "absent" | "off" | "unknown";
  /**
   * How the process was found, such as `docker` or `systemd kubelet.service`. In the state `unknown`, the reason why it
   * could not be found.
   */
  readonly through: string;
  /** ms since the epoch. */
  readonly startedAt: number | null;
  readonly container?: Container;
  /** Set for a systemd unit in the state `failed`. */
  readonly hasFailed?: true;
  /** Why it is unhealthy, or why its health or state is unknown. Null if it is healthy or does not run. */
  readonly healthFailure: Failure | null;
  /** Absent if this was not checked, which is treated as `can`. */
  readonly startability?: Startability;
}

/** The certificate that an endpoint presents. Times are ms since the epoch; hashes are SHA-256 in lowercase hex. */
export type ServedFacts =
  | {
      readonly state: "served";
      readonly serialHex: string;
      readonly notAfter: number;
      readonly certificateSha256: string;
      readonly spkiSha256: string;
      readonly subject: string;
    }
  | Failure;

export interface LiveFacts {
  readonly inventory: LiveInventory;
  /** The state of each process, keyed by process name. */
  readonly processes: ReadonlyMap<string, ProcessFacts>;
  /** The presented certificates, keyed by endpoint ID. */
  readonly served: ReadonlyMap<string, ServedFacts>;
}

/** Why a process is restarted, or why it is left running. */
export type RestartReason =
  | { readonly code: "dead"; readonly state: "exited" | "absent" }
  | { readonly code: "unwell"; readonly ailment: Reason }
  | { readonly code: "reads-once" }
  | { readonly code: "mounts-secret" }
  /** The containers are restarted and the pods are kept, to protect etcd's data. */
  | { readonly code: "in-place" }
  | { readonly code: "stops-first" }
  | { readonly code: "holds-expired"; readonly slot: SlotId }
  /** The process still has the old certificates of renewed CAs in memory. `notAfter` is their earliest expiry date. */
  | { readonly code: "holds-authority"; readonly authorities: readonly string[]; readonly notAfter: number }
  | { readonly code: "started-before"; readonly slot: SlotId; readonly startedAt: number }
  | { readonly code: "serves-other"; readonly endpoint: string; readonly serialHex: string }
  /** A key rotation changes the keys that the process trusts or signs with. */
  | { readonly code: "key-rotation" }
  | { readonly code: "settings-change" }
  /** The kubelet's pods may have tokens that a replaced service account key signed. */
  | { readonly code: "stale-tokens" }
  /** The only etcd member that this API server knows is restarted. */
  | { readonly code: "etcd-restarts" }
  /** The API server's loopback certificate has to be replaced. `notAfter` is absent in plans that earlier releases stored. */
  | { readonly code: "loopback-certificate"; readonly startedAt: number; readonly notAfter?: number };

/** The restart reasons that mean that a process still uses a certificate that is no longer on disk. */
export type StaleProcessReason = Extract<
  RestartReason["code"],
  "started-before" | "serves-other" | "loopback-certificate"
>;

export type KeepRunningReason =
  | { readonly code: "nothing-changes" }
  | { readonly code: "reloads"; readonly since: string; readonly version: string }
  /** The process reloads its files since version `since`, but its version is unknown. */
  | { readonly code: "reloads-likely"; readonly since: string }
  /** The profile declares that the process reloads its files. */
  | { readonly code: "reloads-declared"; readonly seconds: number }
  | { readonly code: "several-members"; readonly members: number }
  /** The process's pod is already restarted for another process, `with`. */
  | { readonly code: "shares-pod"; readonly with: string }
  /** A leader exits while its local API server restarts. Only a restart of its own then clears the kubelet's back-off. */
  | { readonly code: "may-lose-lease" }
  | { readonly code: "not-here"; readonly through: string }
  | { readonly code: "data-in-container" }
  /** The process would fail to start, because the files of the certificate `slot` stay missing or damaged. */
  | { readonly code: "cannot-load"; readonly slot: SlotId }
  | { readonly code: "not-running" }
  /**
   * The process needs a restart that a run cannot perform safely. `newer` is a certificate that was written after the
   * process started.
   */
  | { readonly code: "manual-restart"; readonly newer?: SlotId }
  | { readonly code: "scaled-to-zero" };

/** Whether a process is restarted, and why. `node` is set in a multi-node plan. */
export type RestartDecision = { readonly node?: NodeName; readonly consumer: string } & (
  | { readonly action: "bounce"; readonly reasons: readonly RestartReason[] }
  | { readonly action: "await" | "keep"; readonly reasons: readonly KeepRunningReason[] }
);

export function hasHealthyApiServer({ processes }: LiveFacts): boolean {
  const server = processes.get("kube-apiserver");
  return server?.state === "running" && server.healthFailure === null;
}

/** Lists the queries about a node's processes and listeners that have no result. */
export function listUnknowns({
  inventory,
  processes,
  served,
}: LiveFacts): readonly { readonly consumer: string; readonly failure: Unknown }[] {
  return inventory.processes.flatMap(({ consumer, endpoints }) =>
    [processes.get(consumer)?.healthFailure, ...endpoints.map(({ id }) => served.get(id))].flatMap(
      (failure) => (failure?.state === "unknown" ? [{ consumer, failure }] : []),
    ),
  );
}
