// Takes the pods of a Deployment away from their ReplicaSet and their Services by removing labels, and gives them back. Each pod
// records the labels that it lost, so any later process can continue.
import type { Controller } from "../../../core/model/cluster/controller.ts";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import { isAppError } from "../../../core/model/errors.ts";
import { retiringLabel } from "../../../core/model/plan/repair.ts";
import { isObject, type Json, tryParseJsonBytes } from "../../../core/model/untrusted-json.ts";
import type { KubeClient } from "../client/client.ts";
import { listPods, podPath } from "../resources/pods.ts";

const removedLabels = "perennial/removed-labels";

/** A ReplicaSet selects its pods by this label, in addition to the Deployment's selector. */
export const replicaSetLabel = "pod-template-hash";

export interface RetiringPods {
  readonly client: KubeClient;
  readonly controller: Controller;
}

function readRemovedLabels({ marks }: Pod): Json {
  const labels = tryParseJsonBytes(Buffer.from(marks[removedLabels] ?? ""));
  return isObject(labels) ? labels : {};
}

export function listRetiring({ client, controller }: RetiringPods): Promise<readonly Pod[]> {
  return listPods(client, controller.workload.namespace, {
    labelSelector: `${retiringLabel}=${controller.uid}`,
  });
}

/** Returns false if the API server rejects the change. A pod that no longer exists counts as changed. */
async function patchPod({ client }: RetiringPods, pod: Pod, metadata: Json): Promise<boolean> {
  try {
    await client.patch(podPath(pod), { metadata: { uid: pod.uid, ...metadata } });
    return true;
  } catch (error) {
    if (!isAppError(error, "api-refused") || error.params.status === 401) throw error;
    return error.params.status === 404;
  }
}

/** Marks a pod as retiring and removes some of its labels. Returns false if the API server rejects that. */
export function removeLabels(pods: RetiringPods, pod: Pod, names: readonly string[]): Promise<boolean> {
  const removed = Object.entries(pod.labels).filter(([name]) => names.includes(name));
  return patchPod(pods, pod, {
    labels: {
      ...Object.fromEntries(removed.map(([name]) => [name, null])),
      [retiringLabel]: pods.controller.uid,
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
