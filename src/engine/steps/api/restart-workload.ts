// Step kind `restart-workload`: replaces pods that hold an outdated certificate in memory.
import { groupByRestartOrder } from "../../../core/model/ca-copies.ts";
import type { RestartWorkloadStep } from "../../../core/model/stage.ts";
import { mapInParallel, splitIntoBatches } from "../../run/batches.ts";
import { checkSignal, type RunContext, currentRunView } from "../../run/run-context.ts";
import { currentStage } from "../../stages/stage-context.ts";
import { updateCopies } from "../../journal/update-copies.ts";
import type { PreparedUndo, StepHandler } from "../step-handler.ts";

export const restartWorkload: StepHandler<RestartWorkloadStep> = {
  changesLive: true,
  apply: restartAll,
  recover: restartAll,
  prepareUndo,
};

const atOnce = 8;

/** Single pods restart one after the other, because they can be the replicas of an operator. */
function inOrder(steps: readonly RestartWorkloadStep[]): readonly (readonly RestartWorkloadStep[])[] {
  return groupByRestartOrder(steps).flatMap((group) => [
    ...splitIntoBatches(
      group.filter(({ workload }) => workload.kind !== "pod"),
      atOnce,
    ),
    ...group.filter(({ workload }) => workload.kind === "pod").map((step) => [step]),
  ]);
}

async function restartAll(context: RunContext, steps: readonly RestartWorkloadStep[]): Promise<void> {
  const { ports, journal, lock, emit: tell } = context;
  const isDone = (id: string): boolean => currentRunView(context).steps.get(id)?.proof != null;
  const due = steps.filter(
    ({ id, isUnconditional, after }) => !isDone(id) && (isUnconditional || after.some(isDone)),
  );
  for (const batch of inOrder(due)) {
    checkSignal(context);
    await journal.append(...batch.map(({ id }) => ({ type: "intent", step: id }) as const));
    await updateCopies(context);
    await ports.failpoints.hit("workload.before-restart");
    await lock.fence();
    await mapInParallel(batch, async ({ id, workload, pods, markedAt }) => {
      tell({ type: "workload", workload, state: "restarting" });
      const reason = await currentStage(context).api.restart({ workload, pods, markedAt });
      await ports.failpoints.hit("workload.after-restart");
      if (reason === null) await journal.append({ type: "proof", step: id, sha256: "ready" });
      else await journal.append({ type: "left", step: id, reason: String(reason) });
      tell({
        type: "workload",
        workload,
        ...(reason === null ? { state: "ready" } : { state: "not-ready", reason }),
      });
    });
  }
}

/**
 * Prepares to restart the workloads whose objects a rollback restores. A workload is not restarted if only a CA certificate
 * changed, because the renewed CA also verifies the old certificates. It is also not restarted if the restored certificate has
 * expired.
 */
async function prepareUndo(
  context: RunContext,
  steps: readonly RestartWorkloadStep[],
): Promise<PreparedUndo> {
  const { ports, journal, lock, emit: tell } = context;
  const { steps: records } = currentRunView(context);
  const begun = steps.filter(
    ({ id, after }) =>
      after.length > 0 && records.get(id)?.intent === true && records.get(id)?.undone !== true,
  );
  const afterwards = async (): Promise<void> => {
    for (const batch of inOrder(begun)) {
      checkSignal(context);
      await lock.fence();
      await mapInParallel(batch, async ({ id, workload, restoredUntil }) => {
        const markedAt = ports.clock.now();
        if (restoredUntil > markedAt) {
          tell({ type: "workload", workload, state: "restarting" });
          const reason = await currentStage(context).api.restart({ workload, pods: null, markedAt });
          tell({
            type: "workload",
            workload,
            ...(reason === null ? { state: "ready" } : { state: "not-ready", reason }),
          });
        }
        await journal.append({ type: "undone", step: id, sha256: "restarted" });
      });
    }
  };
  return {
    restored: [],
    leftAlone: [],
    run: async () => {},
    afterRestore: afterwards,
    discard: async () => {},
  };
}
