// The live view of a node: which processes load the slots, where they listen, what they present, how they are.
import type { NodeName } from "./address.ts";
import type { Holder, SlotId } from "./inventory.ts";
import type { ReasonOrText } from "./reason.ts";

/** A place that can be dialled. `serverName` is the SNI of a TLS handshake; null sends none. */
export interface Endpoint {
  readonly scheme: "http" | "https";
  readonly host: string;
  readonly port: number;
  readonly serverName: string | null;
}

/** `127.0.0.1:6443`, `[::1]:6443`. */
export function hostPort({ host, port }: Pick<Endpoint, "host" | "port">): string {
  return `${urlHost(host)}:${port}`;
}

export function urlHost(host: string): string {
  return host.includes(":") ? `[${host}]` : host;
}

export function urlOf(endpoint: Endpoint): string {
  return `${endpoint.scheme}://${hostPort(endpoint)}`;
}

/** One listener of a process, and the slot whose certificate it has to present. */
export interface ServingEndpoint {
  /** `m1/kube-apiserver:6443`, with `@NAME` behind it when a server name is sent. */
  readonly id: string;
  readonly consumer: string;
  readonly endpoint: Endpoint;
  /** null when the process makes its certificate itself, in memory. */
  readonly slot: SlotId | null;
}

/** How to ask a process whether it is well. */
export type HealthCheck =
  | { readonly form: "http"; readonly endpoint: Endpoint; readonly path: string }
  | { readonly form: "etcd" }
  /** What started it says whether all of it is there and ready. */
  | { readonly form: "supervisor" }
  | { readonly form: "none" };

/** A process of the node, as its manifest and configuration describe it. */
export interface ProcessSlot {
  readonly node: NodeName;
  /** `etcd`, `kube-apiserver`, `kube-controller-manager`, `kube-scheduler`, `kubelet`. */
  readonly consumer: string;
  /** Path of its manifest on the node; null for what is no static pod: the kubelet, an etcd that systemd runs. */
  readonly manifest: string | null;
  /** Of its container, where its pod calls that by another name than the consumer's. */
  readonly container?: string;
  /** The name of its pod, if that of the container may not be unique on the node. */
  readonly pod?: string;
  /** The profile does not list it. It is restarted only if it runs with outdated files; nothing else is required of it. */
  readonly isOther?: true;
  /** Default `CONSUMER.service`. */
  readonly unit?: string;
  /** Its files are copies of Secrets, which follow them late: it is started anew with a new pod. `manifest` is the path of the workload. */
  readonly isInPod?: true;
  /** A pod that came through the API and reads files of the node; the kubelet starts it again. */
  readonly isFromApi?: true;
  readonly version: string | null;
  /** Slots whose bytes it loads. */
  readonly reads: readonly SlotId[];
  /** Flags with the node's own files, which tell a process outside pods from another node's: `config`, `kubeconfig`. */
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

/** What a profile says about the restart of a consumer. Each field replaces the default of its kind (core/policy/consumers.ts). */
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
  /** Path on the node; null when nothing says so. */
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
  /** The kubelet's endpoint of its container runtime, as its flags or configuration say; null when they are silent. */
  readonly runtimeEndpoint: string | null;
}

/** Lines for `sh -c` that the operator gives for one process; what is not said is done the usual way. */
export interface ProcessCommands {
  readonly stop?: string;
  readonly start?: string;
  /** Exit 0 and a first line that is another one for every life (a pid) when it runs; exit 3, no line or `0` when it does not. */
  readonly status?: string;
}

/** By consumer. */
export type CommandsByProcess = Readonly<Record<string, ProcessCommands>>;

/** Why a process, once it does not run, could not be started by us. */
export type NotStartable =
  | "not-known"
  | "launch-unreadable"
  | "ambiguous"
  | "unit-masked"
  | "forbidden"
  | "pods-forbidden"
  | "data-in-container"
  | "paused";

/** Whether somebody can start a process anew: its supervisor, the operator's command, or we, as it was seen to run. */
export type Startability =
  /** `method` is set for a workload that a rollout must not or cannot restart. */
  | { readonly state: "can"; readonly method?: "delete-pods" | "in-place" }
  /** An etcd in a pod whose data is on no volume: any restart would delete it. */
  | { readonly state: "reload-only" }
  /** It does not run; an earlier run of ours has seen its command line. */
  | { readonly state: "recorded"; readonly command: string; readonly recordedAt: number }
  | { readonly state: "cannot"; readonly why: NotStartable };

/** A process in a pod, as its runtime was seen to have it. */
export interface Container {
  /** Who was asked: `cri unix:///run/containerd/containerd.sock`, `docker /var/run/docker.sock`. */
  readonly through: string;
  readonly name: string;
  /** Of its newest life; null when none is listed. */
  readonly id: string | null;
}

/** What runs a process, for commands that a person types. Without any of these it is the kubelet, or a static pod of its own name. */
export interface Supervised {
  readonly unit?: string;
  /** Path of the workload whose pods run it. */
  readonly workload?: string;
  readonly container?: Container;
}

/** What is known of a running process */
export interface ProcessFacts {
  readonly consumer: string;
  /** `off`: its workload is scaled to 0, so that nothing of it is to run. */
  readonly state: "running" | "exited" | "absent" | "off" | "unknown";
  /** How it was found: `cri unix:///run/containerd/containerd.sock`, `docker`, `systemd kubelet.service`; why not, when unknown. */
  readonly through: string;
  /** ms since the epoch. */
  readonly startedAt: number | null;
  readonly container?: Container;
  /** Set for a systemd unit in the state `failed`. */
  readonly hasFailed?: true;
  /** null when it is well; why not otherwise. */
  readonly ailment: ReasonOrText | null;
  /** Absent when that was not looked at: it counts as `can`. */
  readonly startability?: Startability;
}

/** What an endpoint presents. Times in ms since the epoch, hashes lowercase hex of SHA-256. */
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
  /** It has the old certificates of renewed authorities in memory: `notAfter` is the first of their ends. */
  | { readonly code: "holds-authority"; readonly authorities: readonly string[]; readonly notAfter: number }
  | { readonly code: "started-before"; readonly slot: SlotId; readonly startedAt: number }
  | { readonly code: "serves-other"; readonly endpoint: string; readonly serialHex: string }
  /** The only etcd member that this API server knows is restarted. */
  | { readonly code: "etcd-restarts" }
  /** `notAfter` is absent in plans of released versions. */
  | { readonly code: "loopback-certificate"; readonly startedAt: number; readonly notAfter?: number };

/** Those that say that a process holds in memory what is on disk no more. */
export type HeldReason = Extract<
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
  /** Its pod is started anew for another one, `with`. */
  | { readonly code: "shares-pod"; readonly with: string }
  | { readonly code: "not-here"; readonly through: string }
  | { readonly code: "data-in-container" }
  /** It would fail to start, because the files of `slot` stay missing or damaged. */
  | { readonly code: "cannot-load"; readonly slot: SlotId }
  | { readonly code: "not-running" }
  | { readonly code: "scaled-to-zero" };

/** `node` is given where there are several. */
export type RestartDecision = { readonly node?: NodeName; readonly consumer: string } & (
  | { readonly action: "bounce"; readonly reasons: readonly RestartReason[] }
  | { readonly action: "await" | "keep"; readonly reasons: readonly KeepRunningReason[] }
);
