// Parses and reads pod disruption budgets, and requests the evictions that they limit.
import type { IPodDisruptionBudget } from "kubernetes-models/policy/v1/PodDisruptionBudget";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import {
  type KubeClient,
  type KubeListOptions,
  type KubeWriteOptions,
  refusalStatus,
} from "../client/client.ts";
import { podPath } from "./pods.ts";
import { readStableOrBeta } from "./read-all.ts";
import * as s from "./schema.ts";

const parseBudget = s.parser<IPodDisruptionBudget>()(
  s.object({
    metadata: s.object({ name: s.text }),
    spec: s.object({ selector: s.objectOrNull(s.labelSelectorFields) }),
    status: s.object({ disruptionsAllowed: s.count, expectedPods: s.count, desiredHealthy: s.count }),
  }),
);

export function listDisruptionBudgets(
  client: KubeClient,
  namespace: string,
  options: KubeListOptions = {},
): Promise<readonly ReturnType<typeof parseBudget>[]> {
  const collection = { group: "policy", namespace, resource: "poddisruptionbudgets" };
  return readStableOrBeta(client, collection, parseBudget, options);
}

/** Returns true if the pod is evicted or gone, and false if the request has to be repeated. A replacement is never evicted. */
export async function requestEviction(
  client: KubeClient,
  pod: Pod,
  options: KubeWriteOptions = {},
  version = "v1",
): Promise<boolean> {
  const { name, namespace, uid } = pod;
  const eviction = {
    apiVersion: `policy/${version}`,
    kind: "Eviction",
    metadata: { name, namespace },
    deleteOptions: { preconditions: { uid } },
  };
  try {
    await client.create(`${podPath(pod)}/eviction`, eviction, options);
    return true;
  } catch (error) {
    const status = refusalStatus(error);
    // Before 1.22, the API supports only v1beta1.
    if (status === 400 && version === "v1") return requestEviction(client, pod, options, "v1beta1");
    if (status === 404 || status === 409 || status === 429) return status === 404;
    throw error;
  }
}
