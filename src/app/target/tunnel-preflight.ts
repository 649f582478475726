// Checks that the nodes' SSH servers forward the connections of a run. Their settings can change after the plan was made.
import type { Endpoint } from "../../core/model/cluster/live.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { groupBy } from "../../core/model/group-by.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { listPlannedEndpoints } from "../../core/plan/common/planned-endpoints.ts";
import type { Dial } from "../../drivers/network/dial.ts";
import { inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import { type Target, placeOfNode } from "./target.ts";

/** @throws AppError `tunnel-refused` */
export async function preflightTunnels(target: Target, plan: Plan): Promise<void> {
  if (target.kind !== "cluster") return;
  const byNode = [...groupBy(listPlannedEndpoints(plan), ({ node }) => node)];
  const refused = await inParallel(byNode, maxConcurrentNodes, async ([node, own]) => {
    const { dial, canConnect, isRemote } = placeOfNode(target, node);
    if (!dial || !canConnect || isRemote !== true) return [];
    const results = await Promise.all(own.map(({ endpoint }) => isRefused(dial, endpoint)));
    return results.includes(true) ? [node] : [];
  });
  const nodes = refused.flat();
  if (nodes.length > 0) throw new AppError("tunnel-refused", { nodes });
}

/** Any other failure is left to the run, which may be about to start that listener. The SSH driver limits the wait. */
async function isRefused(dial: Dial, { host, port }: Endpoint): Promise<boolean> {
  try {
    (await dial({ kind: "tcp", host, port }, new AbortController().signal)).destroy();
    return false;
  } catch (error) {
    if (!isAppError(error)) throw error;
    return isAppError(error, "endpoint-unreachable") && error.params.reason === "not-forwarded";
  }
}
