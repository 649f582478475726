// Describes the copies of the cluster CA certificate in ConfigMaps, and the pods that loaded it from a volume at startup.
import type { ObjectName } from "./api-object.ts";

/** The ConfigMap `kube-root-ca.crt` of one namespace. Times are ms since the epoch. */
export interface PublishedCa {
  readonly namespace: string;
  readonly pem: string;
  readonly createdAt: number;
  /** When `ca.crt` was last written, or null if the API server does not track that. */
  readonly writtenAt: number | null;
}

/** The workload that must be restarted so that a pod reloads the CA certificate. */
export interface Workload {
  readonly namespace: string;
  /** `pod` if no Deployment, DaemonSet or StatefulSet controls it. */
  readonly kind: "deployment" | "daemonset" | "statefulset" | "pod";
  readonly name: string;
  /** True if the pods have an emptyDir volume, whose contents a restart deletes. */
  readonly hasEmptyDir: boolean;
  /** Set if the pods use the node's network, as those of a network plugin do. */
  readonly usesHostNetwork?: true | undefined;
  /** Set if the update strategy is `OnDelete`. Storage plugins use it, because their restart breaks mounted volumes. */
  readonly isOnDelete?: true | undefined;
}

/** Checks whether a restart can lose data or break other pods, so that the operator has to name the workload. */
export function mustBeNamed({ kind, hasEmptyDir, isOnDelete }: Workload): boolean {
  return kind === "pod" || hasEmptyDir || isOnDelete === true;
}

/** A pod with the Secrets, ConfigMaps and CA certificate that it loads. Static, terminating and completed pods are excluded. */
export interface PodInputs {
  readonly workload: Workload;
  readonly uid: string;
  readonly createdAt: number;
  /** The Secrets and ConfigMaps in the pod's volumes and environment, as formatted by `formatObjectName`. */
  readonly objects: readonly string[];
  readonly mountsCa: boolean;
  /** When the oldest running container that mounts the CA started; null if none runs. */
  readonly caLoadedAt: number | null;
}

export function workloadObject({ kind, namespace, name }: Omit<Workload, "hasEmptyDir">): ObjectName {
  return { group: kind === "pod" ? "" : "apps", resource: `${kind}s`, namespace, name };
}

/** Returns `deployment/NAMESPACE/NAME`, as `--restart` accepts it. */
export function formatWorkload({ kind, namespace, name }: Omit<Workload, "hasEmptyDir">): string {
  return `${kind}/${namespace}/${name}`;
}

/**
 * Splits `items` into groups that are restarted one after the other, because pods need the earlier groups to become Ready:
 * kube-proxy and the other node services in kube-system, a network plugin in another namespace, cluster DNS, and the rest.
 */
export function groupByRestartOrder<T extends { readonly workload: Workload }>(
  items: readonly T[],
): readonly (readonly T[])[] {
  const rank = ({ workload: { kind, namespace, usesHostNetwork } }: T): number => {
    if (namespace === "kube-system") return kind === "daemonset" || usesHostNetwork === true ? 0 : 2;
    return usesHostNetwork === true ? 1 : 3;
  };
  return [0, 1, 2, 3].map((wanted) => items.filter((item) => rank(item) === wanted));
}
