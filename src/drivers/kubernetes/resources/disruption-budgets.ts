// Parses and reads pod disruption budgets.
import type { IPodDisruptionBudget } from "kubernetes-models/policy/v1/PodDisruptionBudget";
import type { KubeClient, KubeListOptions } from "../client/client.ts";
import { readStableOrBeta } from "./read-all.ts";
import * as s from "./schema.ts";

const parseBudget = s.parser<IPodDisruptionBudget>()(
  s.object({
    metadata: s.object({ name: s.text }),
    spec: s.object({ selector: s.objectOrNull(s.labelSelectorFields) }),
    status: s.object({ disruptionsAllowed: s.count }),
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
