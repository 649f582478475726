// Executes a restart phase of the outage order on a cluster that has a quorum: one node at a time, etcd's leader last.
import { leaderNode } from "../../../core/checks/nodes/quorum.ts";
import { groupBy } from "../../../core/model/group-by.ts";
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import { listRestartSteps } from "../../../core/plan/common/steps.ts";
import { mapInParallel } from "../../run/batches.ts";
import { inKubeletBatches } from "../../run/kubelets/in-batches.ts";
import { nodeOf, type RunContext, currentRunView } from "../../run/run-context.ts";
import { awaitQuorum } from "./gate.ts";
import { plannedEtcdMembers, readMembers } from "./members.ts";
import { isPending, listOutOfService } from "./outage.ts";

/** Calls `restart` with the steps of each node. Processes that are out of service come first, and need not take turns. */
export async function restartInTurns(
  context: RunContext,
  steps: readonly RestartStep[],
  restart: (steps: readonly RestartStep[]) => Promise<void>,
): Promise<void> {
  const byNode = (some: readonly RestartStep[]) => [...groupBy(some, ({ id }) => nodeOf(context, id))];
  const pending = steps.filter((step) => isPending(context, step));
  const down = await listOutOfService(context, pending);
  const serving = pending.filter((step) => !down.includes(step));
  await mapInParallel(byNode(steps.filter((step) => !serving.includes(step))), ([, own]) => restart(own));
  if (serving.length === 0) return;
  // The API server that an earlier restart of etcd has drained must serve again before the next one is drained.
  await restart(
    listDrained(
      context,
      steps.filter((step) => !serving.includes(step)),
    ),
  );
  const leader = leaderNode(await readMembers(context));
  const rank = ([node, own]: readonly [string, readonly RestartStep[]]): number =>
    own.some(({ id }) => currentRunView(context).steps.get(id)?.instances != null)
      ? 0
      : node === leader
        ? 2
        : 1;
  for (const [node, own] of byNode(serving).toSorted((a, b) => rank(a) - rank(b))) {
    await awaitQuorum(context, own[0]?.id ?? "");
    const turn = [...own.map((step) => asServing(context, step)), ...listDrained(context, own)];
    await inKubeletBatches(
      context,
      [node],
      () => restart(turn),
      () => own.some(({ consumer }) => consumer === "kubelet"),
    );
  }
}

function listDrained(context: RunContext, steps: readonly RestartStep[]): readonly RestartStep[] {
  return listRestartSteps(context.plan).filter(
    (step) => isPending(context, step) && steps.some(({ drains }) => drains === step.id),
  );
}

/** Gives a step back what the outage order omits: etcd's health check, and the grace period of an API server. */
function asServing(context: RunContext, step: RestartStep): RestartStep {
  const member = plannedEtcdMembers(context).find(({ node }) => node === nodeOf(context, step.id));
  if (step.consumer === "etcd" && member) return { ...step, health: { form: "etcd" }, access: member.access };
  const { isOutOfService: _, ...serving } = step;
  return step.when === "always" ? serving : step;
}
