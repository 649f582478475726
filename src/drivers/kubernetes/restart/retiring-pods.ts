// Takes the pods of a Deployment away from their ReplicaSet and their Services by removing labels, and gives them back. Each pod
// records the labels that it lost, so any later process can continue.
import { isAppError } from "../../../core/model/errors.ts";
import { retiringLabel } from "../../../core/model/repair.ts";
import {
  type Json,
  objectOrEmpty,
  stringOrEmpty,
  tryParseJsonBytes,
} from "../../../core/model/untrusted-json.ts";
import type { KubeClient } from "../client/client.ts";
import type { ObjectPath } from "../paths.ts";
import { findWorkload } from "../pod-inputs.ts";
import { isActive, listWorkloadPods, podPath, podUid } from "../pods.ts";
import type { WorkloadState } from "./restart-method.ts";

const removedLabels = "perennial/removed-labels";

/** A ReplicaSet selects its pods by this label, in addition to the Deployment's selector. */
export const replicaSetLabel = "pod-template-hash";

export interface RetiringPods {
  readonly client: KubeClient;
  readonly state: WorkloadState;
}

export function readLabels({ metadata }: Json): Json {
  return objectOrEmpty(objectOrEmpty(metadata)["labels"]);
}

function isRetiring(pod: Json): boolean {
  return retiringLabel in readLabels(pod);
}

function readRemovedLabels({ metadata }: Json): Json {
  const text = stringOrEmpty(objectOrEmpty(objectOrEmpty(metadata)["annotations"])[removedLabels]);
  return objectOrEmpty(tryParseJsonBytes(Buffer.from(text)));
}

/** Returns the active pods that a workload manages. Its selector may also match the pods of other workloads. */
export async function listManaged(client: KubeClient, path: ObjectPath): Promise<readonly Json[]> {
  return (await listWorkloadPods(client, path)).filter((pod) => {
    const { kind, name } = findWorkload(pod);
    // A pod that was just reinstated has no owner until its ReplicaSet adopts it.
    const isOwn =
      kind === "pod" ? replicaSetLabel in readLabels(pod) : `${kind}s` === path.kind && name === path.name;
    return isOwn && isActive(pod) && !isRetiring(pod);
  });
}

export async function listRetiring({ client, state }: RetiringPods): Promise<readonly Json[]> {
  const labelSelector = `${retiringLabel}=${podUid(state.object)}`;
  return (await client.list(`/api/v1/namespaces/${state.path.namespace}/pods`, { labelSelector })).items;
}

/** Returns false if the API server rejects the change. A pod that no longer exists counts as changed. */
async function patchPod({ client, state }: RetiringPods, pod: Json, metadata: Json): Promise<boolean> {
  try {
    await client.patch(podPath(state.path, pod), { metadata: { uid: podUid(pod), ...metadata } });
    return true;
  } catch (error) {
    if (!isAppError(error, "api-refused") || error.params.status === 401) throw error;
    return error.params.status === 404;
  }
}

/** Marks a pod as retiring and removes some of its labels. Returns false if the API server rejects that. */
export function removeLabels(pods: RetiringPods, pod: Json, names: readonly string[]): Promise<boolean> {
  const removed = Object.entries(readLabels(pod)).filter(([name]) => names.includes(name));
  return patchPod(pods, pod, {
    labels: {
      ...Object.fromEntries(removed.map(([name]) => [name, null])),
      [retiringLabel]: podUid(pods.state.object),
    },
    annotations: {
      [removedLabels]: JSON.stringify({ ...readRemovedLabels(pod), ...Object.fromEntries(removed) }),
    },
  });
}

/** Restores the labels of all retiring pods. Their ReplicaSet adopts them, and deletes surplus pods that are not Ready first. */
export async function reinstateRetiring(pods: RetiringPods): Promise<void> {
  for (const pod of await listRetiring(pods))
    await patchPod(pods, pod, {
      labels: { ...readRemovedLabels(pod), [retiringLabel]: null },
      annotations: { [removedLabels]: null },
    });
}
