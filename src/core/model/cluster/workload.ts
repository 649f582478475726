// Identifies the workload that a pod belongs to, with the properties that make its restart risky.
import type { ObjectName } from "./api-object.ts";

export const controllerKinds = ["deployment", "daemonset", "statefulset"] as const;
export type ControllerKind = (typeof controllerKinds)[number];

export interface WorkloadName {
  readonly namespace: string;
  /** `pod` if no Deployment, DaemonSet or StatefulSet controls it. */
  readonly kind: ControllerKind | "pod";
  readonly name: string;
}

/**
 * How a restart ends an old process before it starts the new one (ADR 0040).
 * - `recreate`: a rollout with the strategy `Recreate`.
 * - `in-place`: the kubelet restarts the containers, and the pods are kept.
 */
export const stopFirstMethods = ["recreate", "in-place"] as const;
export type StopFirstMethod = (typeof stopFirstMethods)[number];

/** The unit of a restart. Plans, journals and JSON output contain it, so a new field must be optional. */
export interface Workload extends WorkloadName {
  /** True if the pods have an emptyDir volume, whose contents a restart deletes. */
  readonly hasEmptyDir: boolean;
  /** Set if every emptyDir volume is known to be scratch space. */
  readonly isScratchOnly?: true | undefined;
  /** Set if the pods may have data in a generic ephemeral volume, which is deleted with its pod. */
  readonly hasEphemeralData?: true | undefined;
  /** Set if the controller could start a new pod while the old one still writes to their data volume. */
  readonly stopsFirst?: StopFirstMethod | undefined;
  /** Set if the pods use the node's network, as those of a network plugin do. */
  readonly usesHostNetwork?: true | undefined;
  /** Set if the update strategy is `OnDelete`. */
  readonly isOnDelete?: true | undefined;
  /** Set if a restart can stop all pods before a new one is Ready. */
  readonly hasDowntime?: true | undefined;
  /** Set if the pods mount volumes for other pods. A restart can break those mounts. */
  readonly isStoragePlugin?: true | undefined;
  /** The controller of a workload of kind `pod`, such as an operator's custom resource or a Job. */
  readonly owner?: { readonly kind: string; readonly name: string } | undefined;
  /** Set if the restart policy of a pod with an `owner` is not `Always`. */
  readonly runsOnce?: true | undefined;
}

export type NamingReason =
  | "bare-pod"
  | "job"
  | "storage-plugin"
  | "on-delete"
  | "empty-dir"
  | "ephemeral-volume"
  | "data-volume";

/** Returns why a workload is restarted only if `--restart` names it, or null if its restart is safe. */
export function findNamingReason(workload: Workload): NamingReason | null {
  if (workload.kind === "pod" && workload.owner === undefined) return "bare-pod";
  if (workload.isStoragePlugin) return "storage-plugin";
  if (workload.runsOnce) return "job";
  if (workload.hasEphemeralData) return "ephemeral-volume";
  if (holdsData(workload)) return "empty-dir";
  if (workload.stopsFirst) return "data-volume";
  return workload.isOnDelete ? "on-delete" : null;
}

/** Checks whether a restart keeps the pods, and with them their projected tokens. */
export function keepsPods({ kind, owner, stopsFirst }: Workload): boolean {
  return (kind === "pod" && owner === undefined) || stopsFirst === "in-place";
}

/** A workload for which a restart with kubectl is advised. */
export type AdvisedWorkload = WorkloadName & Pick<Workload, "stopsFirst" | "hasEphemeralData">;

/** Checks whether `kubectl rollout restart` or `kubectl delete pod` could corrupt or delete a volume. */
export function endangersVolume({ stopsFirst, hasEphemeralData }: AdvisedWorkload): boolean {
  return stopsFirst !== undefined || hasEphemeralData === true;
}

/** Checks whether replacing the pods may delete data in an emptyDir. */
export function holdsData({ hasEmptyDir, isScratchOnly }: Workload): boolean {
  return hasEmptyDir && isScratchOnly !== true;
}

export function workloadObject({ kind, namespace, name }: WorkloadName): ObjectName {
  return { group: kind === "pod" ? "" : "apps", resource: `${kind}s`, namespace, name };
}

/** Returns `deployment/NAMESPACE/NAME`, as `--restart` accepts it. */
export function formatWorkload({ kind, namespace, name }: WorkloadName): string {
  return `${kind}/${namespace}/${name}`;
}

/** Groups pods by workload. Pods differ during a rollout, so the workload has the risks of all of them. */
export function groupByWorkload<T extends { readonly workload: Workload }>(
  all: readonly T[],
): readonly { readonly workload: Workload; readonly pods: readonly T[] }[] {
  const groups = new Map<string, { workload: Workload; readonly pods: T[] }>();
  for (const pod of all) {
    const key = formatWorkload(pod.workload);
    const group = groups.get(key) ?? { workload: pod.workload, pods: [] };
    group.workload = mergeRisks(group.workload, pod.workload);
    group.pods.push(pod);
    groups.set(key, group);
  }
  return [...groups.values()];
}

export function mergeRisks(a: Workload, b: Workload): Workload {
  const { isScratchOnly, ...merged } = { ...a, ...b, hasEmptyDir: a.hasEmptyDir || b.hasEmptyDir };
  return isScratchOnly && !holdsData(a) && !holdsData(b) ? { ...merged, isScratchOnly } : merged;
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
