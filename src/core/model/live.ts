// The live state of a node: which processes load the slots, where they listen, which certificates they present, and their health.
import type { NodeName } from "./address.ts";
import type { Holder, SlotId } from "./inventory.ts";
import type { ReasonOrText } from "./reason.ts";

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
  /** The name of its pod, if that of the container may not be unique on the node. */
  readonly pod?: string;
  /** The namespace of its pod. If set, a restart affects only `container`. */
  readonly namespace?: string;
  /** A run never restarts it. `verify` reports it while it runs with outdated files. */
  readonly isManual?: true;
  /** The profile does not list it. It is restarted only if it runs with outdated files; nothing else is required of it. */
  readonly isOther?: true;
  /** The systemd unit; the default is `CONSUMER.service`. */
  readonly unit?: string;
  /**
   * It mounts Secrets, whose files are updated with a delay, so it is restarted in a new pod. `manifest` is the workload's path.
   */
  readonly isInPod?: true;
  /** A pod that came through the API and reads files of the node; the kubelet starts it again. */
  readonly isFromApi?: true;
  readonly version: string | null;
  /** The slots that it loads. */
  readonly reads: readonly SlotId[];
  /** Flags with node-specific paths (`config`, `kubeconfig`). They distinguish a process outside pods from another node's. */
  readonly flags?: readonly { readonly name: string; readonly path: string }[];
  readonly endpoints: readonly ServingEndpoint[];
  /** TLS ports of a pod that cannot be checked, because they are bound to the pod IP alone. */
  readonly unreachablePorts?: readonly number[];
  readonly health: HealthCheck;
  /** Seconds between SIGTERM and SIGKILL. */
  readonly graceSeconds: number;
  /** Set for an API server that cannot fail over to another etcd member, as kubeadm configures it with stacked etcd. */
  readonly hasOneEtcdEndpoint?: true;
  readonly declared?: DeclaredRules;
}

/**
 * A profile's settings for restarting a process. Each field overrides the default for that component in core/policy/consumers.ts.
 */
export interface DeclaredRules {
  readonly order?: number;
  readonly needs?: string;
  /** How long it takes at most to reread changed files; null if it never does. */
  readonly reloadSeconds?: number | null;
  readonly timeoutSeconds?: number;
  readonly commands?: ProcessCommands;
}

/** The etcd member of the node. */
export interface EtcdSlot {
  readonly clients: readonly Endpoint[];
  /** Path on the node; null if unknown. */
  readonly dataDirectory: string | null;
  /** Number of voters; see `Consumer.members`. */
  readonly members: number;
  readonly authority: string;
  readonly server: SlotId;
  readonly client: SlotId | null;
}

export interface LiveInventory {
  readonly node: NodeName;
  readonly processes: readonly ProcessSlot[];
  readonly etcd: EtcdSlot | null;
  /** Client certificates for health checks of servers that reject anonymous requests, in the order in which they are tried. */
  readonly apiClients?: readonly Holder[];
  /** The container runtime endpoint from the kubelet's flags or configuration; null if it is not set. */
  readonly runtimeEndpoint: string | null;
}

/** The operator's `sh -c` commands for one process. An omitted command uses the default method. */
export interface ProcessCommands {
  readonly stop?: string;
  readonly start?: string;
  /**
   * If the process is running, this exits with 0 and its first line identifies the instance, such as a PID. Otherwise it exits
   * with 3, or prints nothing or `0`.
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
  | "paused";

/** Whether a process can be started again: by its supervisor, by the operator's command, or from its observed command line. */
export type Startability =
  /** `method` is set for a workload that a rollout must not or cannot restart. */
  | { readonly state: "can"; readonly method?: "delete-pods" | "in-place" }
  /** An etcd in a pod whose data is on no volume: any restart would delete it. */
  | { readonly state: "reload-only" }
  /** A container that may not come back, or whose peers may depend on it. Only the operator restarts it. */
  | { readonly state: "manual" }
  /** It is not running, but an earlier run recorded its command line. */
  | { readonly state: "recorded"; readonly command: string; readonly recordedAt: number }
  | { readonly state: "cannot"; readonly why: NotStartable };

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
  /** How it was found, such as `docker` or `systemd kubelet.service`. In the state `unknown`, why it could not be found. */
  readonly through: string;
  /** ms since the epoch. */
  readonly startedAt: number | null;
  readonly container?: Container;
  /** Set for a systemd unit in the state `failed`. */
  readonly hasFailed?: true;
  /** Why it is unhealthy; null if it is healthy. */
  readonly ailment: ReasonOrText | null;
  /** Absent if it was not checked, which counts as `can`. */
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
  | { readonly state: "unreachable"; readonly reason: ReasonOrText };

export interface LiveFacts {
  readonly inventory: LiveInventory;
  /** By consumer. */
  readonly processes: ReadonlyMap<string, ProcessFacts>;
  /** By id of the endpoint. */
  readonly served: ReadonlyMap<string, ServedFacts>;
}

/** Why a process is restarted, or why it is left running. */
export type RestartReason =
  | { readonly code: "dead"; readonly state: "exited" | "absent" }
  | { readonly code: "unwell"; readonly ailment: ReasonOrText }
  | { readonly code: "reads-once" }
  | { readonly code: "mounts-secret" }
  /** Its containers are restarted and its pods are kept, to protect etcd's data. */
  | { readonly code: "in-place" }
  | { readonly code: "holds-expired"; readonly slot: SlotId }
  /** It still has the old certificates of renewed CAs in memory. `notAfter` is their earliest expiry date. */
  | { readonly code: "holds-authority"; readonly authorities: readonly string[]; readonly notAfter: number }
  | { readonly code: "started-before"; readonly slot: SlotId; readonly startedAt: number }
  | { readonly code: "serves-other"; readonly endpoint: string; readonly serialHex: string }
  /** The only etcd member that this API server knows is restarted. */
  | { readonly code: "etcd-restarts" }
  /** `notAfter` is absent in plans of released versions. */
  | { readonly code: "loopback-certificate"; readonly startedAt: number; readonly notAfter?: number };

/** The restart reasons that mean that a process still uses a certificate that is no longer on disk. */
export type StaleProcessReason = Extract<
  RestartReason["code"],
  "started-before" | "serves-other" | "loopback-certificate"
>;

export type KeepRunningReason =
  | { readonly code: "nothing-changes" }
  | { readonly code: "reloads"; readonly since: string; readonly version: string }
  /** Its version is not known. */
  | { readonly code: "reloads-likely"; readonly since: string }
  /** Its profile says so. */
  | { readonly code: "reloads-declared"; readonly seconds: number }
  | { readonly code: "several-members"; readonly members: number }
  /** Its pod is already restarted for another consumer, `with`. */
  | { readonly code: "shares-pod"; readonly with: string }
  | { readonly code: "not-here"; readonly through: string }
  | { readonly code: "data-in-container" }
  /** It would fail to start, because the files of `slot` stay missing or damaged. */
  | { readonly code: "cannot-load"; readonly slot: SlotId }
  | { readonly code: "not-running" }
  /** It needs a restart that a run cannot make safely. `newer` is a slot that was written after it started. */
  | { readonly code: "manual-restart"; readonly newer?: SlotId }
  | { readonly code: "scaled-to-zero" };

/** Whether a process is restarted, and why. `node` is set in a multi-node plan. */
export type RestartDecision = { readonly node?: NodeName; readonly consumer: string } & (
  | { readonly action: "bounce"; readonly reasons: readonly RestartReason[] }
  | { readonly action: "await" | "keep"; readonly reasons: readonly KeepRunningReason[] }
);
