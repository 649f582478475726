// A pod, reduced to what checks and restarts need. Times are ms since the epoch.
import type { Workload } from "./workload.ts";

/**
 * How long etcd's data lives, shortest first:
 * - `container`: it is lost when the container restarts. A data directory that cannot be determined is treated the same way.
 * - `pod`: it is lost with the pod (emptyDir and ephemeral volumes).
 * - `node`: a hostPath volume, which a new pod finds only on the same node.
 * - `persistent`: it follows the pod.
 */
export const dataLifetimes = ["container", "pod", "node", "persistent"] as const;
export type DataLifetime = (typeof dataLifetimes)[number];

export interface EtcdContainer {
  readonly name: string;
  readonly lifetime: DataLifetime;
}

/** The properties that a pod shares with the template from which it was created. */
export interface PodTemplate {
  readonly labels: Readonly<Record<string, string>>;
  /** Empty if the pod is not bound to a node. */
  readonly node: string;
  /** The Secrets and ConfigMaps in the volumes and the environment, as formatted by `formatObjectName`. */
  readonly objects: readonly string[];
  /** Those of `objects` without which the pod can start. */
  readonly optionalObjects: readonly string[];
  /** The Secrets that a flag tells it to read through the API: the default certificate of ingress-nginx. */
  readonly watchedObjects: readonly string[];
  readonly hostPaths: readonly string[];
  /** Where it can write data that outlives it: in a hostPath volume (`node`), or only in claims and network volumes. */
  readonly dataVolume: Extract<DataLifetime, "node" | "persistent"> | null;
  /** The longest lifetime of the mounted projected tokens; null if there is none. */
  readonly projectedSeconds: number | null;
  readonly graceSeconds: number;
  /** The time that the probes give the containers to start. */
  readonly startupSeconds: number;
  readonly etcd: readonly EtcdContainer[];
  /** The annotation `kubectl.kubernetes.io/restartedAt`. */
  readonly restartedAt: number | null;
}

/** A container for which the kubelet has reported a status. */
export interface PodContainer {
  readonly name: string;
  /** A `sidecar` is an init container that keeps running. */
  readonly role: "main" | "sidecar" | "init";
  /** The position in `spec.containers` or `spec.initContainers`. */
  readonly index: number;
  /** The image in the spec. */
  readonly image: string;
  /** The name under which the runtime knows the image. */
  readonly reportedImage: string;
  /** The image that the runtime resolved. Empty if the container has never started. */
  readonly imageId: string;
  readonly restarts: number;
  readonly isRunning: boolean;
  /** null if it is not running. */
  readonly startedAt: number | null;
  /** When the previous instance started. */
  readonly lastStartedAt: number | null;
  /** Empty if it is not waiting. */
  readonly waitingReason: string;
  readonly waitingMessage: string;
  /** null if it has not terminated. */
  readonly exitCode: number | null;
  readonly isCrashLooping: boolean;
}

export interface Pod extends PodTemplate {
  readonly workload: Workload;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly createdAt: number;
  /** When the grace period of a terminating pod ends; null if it is not terminating. */
  readonly deletedAt: number | null;
  readonly phase: string;
  /** False if the pod is terminating, has completed or has failed. */
  readonly isActive: boolean;
  readonly isStatic: boolean;
  readonly isReady: boolean;
  readonly readinessChangedAt: number | null;
  /** The longest time that a new kubelet needs to pass the startup and readiness probes of a healthy container. */
  readonly probeSeconds: number;
  /** The scheduler's message if the pod is unschedulable; otherwise empty. */
  readonly schedulingFailure: string;
  /** Init containers come first. */
  readonly containers: readonly PodContainer[];
  readonly namedPorts: readonly { readonly name: string; readonly port: number }[];
  /** When the oldest running container started, including sidecars; null if none runs. */
  readonly startedAt: number | null;
  readonly mountsCa: boolean;
  /** When the oldest running container that mounts the cluster CA started; null if none runs. */
  readonly caLoadedAt: number | null;
  /** The annotations whose names start with `perennial/`. They record the progress of a restart. */
  readonly marks: Readonly<Record<string, string>>;
}

/** Checks whether all main containers of a pod are running and it is not terminating. */
export function isRunning({ containers, deletedAt }: Pod): boolean {
  const main = containers.filter(({ role }) => role === "main");
  return deletedAt === null && main.length > 0 && main.every((one) => one.isRunning);
}

/** Resolves a Service's `targetPort` for one pod. */
export function resolveTargetPort({ namedPorts }: Pod, targetPort: number | string): number | null {
  if (typeof targetPort === "number") return targetPort;
  return namedPorts.find(({ name }) => name === targetPort)?.port ?? null;
}

/** The kubelet refreshes a volume at its next sync of the pod, so a container that starts until then can load the old content. */
export const volumeDelayMs = 2 * 60_000;

export type MountingPod = Pick<Pod, "node" | "namespace" | "name" | "uid">;

/** Returns where a kubelet with the default root directory stores a file of a pod's ConfigMap volume. */
export function configMapFilePath({ uid }: MountingPod, volume: string, file: string): string {
  return `/var/lib/kubelet/pods/${uid}/volumes/kubernetes.io~configmap/${volume}/${file}`;
}
