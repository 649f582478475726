// Chooses how the processes of a workload are restarted without losing etcd's data.
import { isAppError } from "../../../core/model/errors.ts";
import { type Json, objectOrEmpty, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import type { KubeClient } from "../client/client.ts";
import type { EtcdContainer } from "../../../core/model/cluster/pod.ts";
import type { ObjectPath } from "../paths.ts";
import { parsePod } from "../resources/pods.ts";
import { parseController } from "../resources/workloads.ts";
import { isActive, isOnDelete, isReady, readTemplateSpec } from "../pods.ts";

/** A workload and its pods, read together. */
export interface WorkloadState {
  readonly path: ObjectPath;
  readonly object: Json;
  readonly pods: readonly Json[];
}

/**
 * How the pods of a workload are restarted:
 * - `rollout`: change the pod template, as `kubectl rollout restart` does.
 * - `delete-pods`: delete one pod at a time, because the controller would not replace all of them.
 * - `in-place`: restart the containers and keep the pods.
 */
export type RestartMethod = "rollout" | "delete-pods" | "in-place";

export async function chooseRestartMethod(client: KubeClient, state: WorkloadState): Promise<RestartMethod> {
  const { path, object, pods } = state;
  const etcd = findEtcd(state);
  const lifetimes = new Set(etcd.map(({ lifetime }) => lifetime));
  if (lifetimes.has("container") || lifetimes.has("pod")) return "in-place";
  if (lifetimes.has("node") && !(await staysOnNode(client, state))) return "in-place";
  const unready = pods.filter((pod) => isActive(pod) && !isReady(pod)).length;
  // A StatefulSet recreates a pod only when the lower ordinals are Ready, and an etcd member is Ready only with a quorum.
  if (path.kind === "statefulsets" && etcd.length > 0 && unready > 1) return "in-place";
  if (isOnDelete(object)) return "delete-pods";
  // A rolling update skips the ordinals below the partition, and waits forever for a pod that is not Ready.
  return path.kind === "statefulsets" && (readPartition(object) > 0 || unready > 0)
    ? "delete-pods"
    : "rollout";
}

/** Returns the etcd containers of a workload that must never be restarted, because their data is not on a volume and would be lost. */
export function findUnrestartable(state: WorkloadState): ReadonlySet<string> {
  return new Set(findEtcd(state).flatMap(({ name, lifetime }) => (lifetime === "container" ? [name] : [])));
}

export function readPartition({ spec }: Json): number {
  return Number(
    objectOrEmpty(objectOrEmpty(objectOrEmpty(spec)["updateStrategy"])["rollingUpdate"])["partition"] ?? 0,
  );
}

/** Finds the etcd containers in the template and in the pods, which may have been created from an older template. */
function findEtcd({ object, pods }: WorkloadState): readonly EtcdContainer[] {
  return [
    ...parseController("statefulset", object).template.etcd,
    ...pods.filter(isActive).flatMap((pod) => parsePod(pod).etcd),
  ];
}

/**
 * Checks whether a new pod can only run on the old pod's node. Without permission to list nodes, only the template can show that.
 */
async function staysOnNode(client: KubeClient, { path, object, pods }: WorkloadState): Promise<boolean> {
  if (path.kind === "daemonsets") return true;
  const template = readTemplateSpec(object);
  const isOnlyNode = (node: string): boolean =>
    pods.filter(isActive).every(({ spec }) => (objectOrEmpty(spec)["nodeName"] ?? node) === node);
  if (stringOrEmpty(template["nodeName"]) !== "") return isOnlyNode(stringOrEmpty(template["nodeName"]));
  const labelSelector = Object.entries(objectOrEmpty(template["nodeSelector"]))
    .map(([label, value]) => `${label}=${stringOrEmpty(value)}`)
    .join(",");
  try {
    const { items } = await client.list("/api/v1/nodes", labelSelector === "" ? {} : { labelSelector });
    return items.length === 1 && isOnlyNode(stringOrEmpty(objectOrEmpty(items[0]?.["metadata"])["name"]));
  } catch (error) {
    if (isAppError(error, "api-refused") && error.params.status === 403) return false;
    throw error;
  }
}
