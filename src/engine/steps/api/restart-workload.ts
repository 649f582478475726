// Step kind `restart-workload`: replaces pods that hold an outdated certificate in memory.
import { findCurrentPods, isReplaced, replicaKey } from "../../../core/checks/restart/owned-pods.ts";
import {
  mayBeReplicas,
  orderRestarts,
  type RestartUnit,
} from "../../../core/checks/restart/restart-order.ts";
import { isBlockedByBudget } from "../../../core/checks/restart/restart-progress.ts";
import type { Workload } from "../../../core/model/cluster/workload.ts";
import { distinct } from "../../../core/model/distinct.ts";
import type { RestartWorkloadStep } from "../../../core/model/plan/stage.ts";
import { makeReason, type Reason } from "../../../core/model/reason.ts";
import { updateCopies } from "../../journal/update-copies.ts";
import type { RestartRequest } from "../../ports/cluster-api.ts";
import { mapInParallel } from "../../run/batches.ts";
import { checkSignal, type RunContext, currentRunView } from "../../run/run-context.ts";
import type { PreparedUndo, StepHandler } from "../step-handler.ts";
import { currentApi } from "./current-api.ts";
import { isBegun } from "./object-backups.ts";

export const restartWorkload: StepHandler<RestartWorkloadStep> = {
  changesLive: true,
  apply: restartAll,
  recover: restartAll,
  prepareUndo,
};

/**
 * Fences and performs a restart whose intent is in the journal. Every step kind that restarts a workload calls this. Returns null
 * when the new pods are Ready, and otherwise the reason why they are not.
 */
export async function restartPods(context: RunContext, request: RestartRequest): Promise<Reason | null> {
  const { ports, lock } = context;
  await ports.failpoints.hit("workload.before-restart");
  await lock.fence();
  const reason = await currentApi(context).restart({
    ...request,
    onUnknownBudgets: (cause) =>
      context.emit({ type: "availability-warning", warning: { code: "budgets-unknown", reason: cause } }),
  });
  await ports.failpoints.hit("workload.after-restart");
  return reason;
}

async function restartAll(context: RunContext, steps: readonly RestartWorkloadStep[]): Promise<void> {
  const { journal } = context;
  const isDone = (id: string): boolean => currentRunView(context).steps.get(id)?.proof != null;
  const due = steps
    .filter(({ id, isUnconditional, after }) => !isDone(id) && (isUnconditional || after.some(isDone)))
    // A restart does not help while an object still has the expired certificate.
    .map((step) => (step.after.every(isDone) ? step : { ...step, hasExpired: false }));
  const restart = createRestarter(
    context,
    steps.filter(({ id }) => isDone(id)),
  );
  for (const batch of orderRestarts(due)) {
    checkSignal(context);
    await journal.append(
      ...batch.flatMap(({ items }) => items).map(({ id }) => ({ type: "intent", step: id }) as const),
    );
    await updateCopies(context);
    await mapInParallel(batch, async (unit) => {
      const results = (await restart(unit)).map(({ step: { id }, reason }) =>
        reason === null
          ? ({ type: "proof", sha256: "ready", step: id } as const)
          : ({ type: "left", reason: String(reason), step: id } as const),
      );
      await journal.append(...results);
    });
  }
}

interface StepResult {
  readonly step: RestartWorkloadStep;
  readonly reason: Reason | null;
}

/** Returns a function that restarts a unit and reports it. After an operator's pod has not come back, its other pods keep running. */
function createRestarter(
  context: RunContext,
  done: readonly RestartWorkloadStep[] = [],
): (unit: RestartUnit<RestartWorkloadStep>) => Promise<readonly StepResult[]> {
  const down: Workload[] = [];
  return async ({ workload, items }) => {
    let reason: Reason | null;
    if (down.some((other) => mayBeReplicas(other, workload))) {
      reason = makeReason("pod-left-running", { pod: workload.name });
    } else {
      for (const step of items)
        context.emit({ type: "workload", workload: step.workload, state: "restarting" });
      // The pods that are already replaced still count towards the replicas that the owner must have.
      const replaced = done.filter((step) => replicaKey(step.workload) === replicaKey(workload));
      reason = await restartPods(context, {
        workload,
        pods: distinct([...replaced, ...items].flatMap(({ pods }) => pods)),
        expiredPods: items.flatMap(({ hasExpired, pods }) => (hasExpired ? pods : [])),
        markedAt: Math.max(...items.map(({ markedAt }) => markedAt)),
        skippedNodes: items[0]?.skippedNodes,
      });
      // The budget may be waiting for an unready pod that comes later.
      if (reason !== null && !isBlockedByBudget(reason)) down.push(workload);
    }
    const results = await toResults(context, items, reason);
    for (const { step, reason: failure } of results) {
      const state =
        failure === null ? ({ state: "ready" } as const) : ({ state: "not-ready", reason: failure } as const);
      context.emit({ type: "workload", workload: step.workload, ...state });
    }
    return results;
  };
}

/** Attributes a failure to those pods of an owner that have no Ready replacement, or to all if none of them explains it. */
async function toResults(
  context: RunContext,
  steps: readonly RestartWorkloadStep[],
  reason: Reason | null,
): Promise<readonly StepResult[]> {
  if (reason === null || steps.length === 1) return steps.map((step) => ({ step, reason }));
  const { pods } = await currentApi(context).listPods();
  const left = steps.filter((step) => !isReplaced(step, pods, isBlockedByBudget(reason)));
  return steps.map((step) => ({ step, reason: left.length === 0 || left.includes(step) ? reason : null }));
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
  const begun = steps.filter((step) => step.after.length > 0 && isBegun(context, step));
  return {
    restored: [],
    leftAlone: [],
    run: async () => {},
    afterRestore: () => restartRestored(context, begun),
    discard: async () => {},
  };
}

async function restartRestored(context: RunContext, steps: readonly RestartWorkloadStep[]): Promise<void> {
  const { ports, journal } = context;
  const markUndone = async (done: readonly RestartWorkloadStep[]): Promise<void> => {
    for (const { id } of done) await journal.append({ type: "undone", step: id, sha256: "restarted" });
  };
  const now = ports.clock.now();
  await markUndone(steps.filter(({ restoredUntil }) => restoredUntil <= now));
  const due = await toUndoSteps(
    context,
    steps.filter(({ restoredUntil }) => restoredUntil > now),
  );
  const restart = createRestarter(context);
  for (const batch of orderRestarts(due)) {
    checkSignal(context);
    await mapInParallel(batch, async (unit) => {
      await restart(unit);
      await markUndone(unit.items);
    });
  }
}

/** Journals the pods that a rollback restarts, so that a repeated rollback sends the same requests. */
async function toUndoSteps(
  context: RunContext,
  steps: readonly RestartWorkloadStep[],
): Promise<readonly RestartWorkloadStep[]> {
  const recorded = (id: string): readonly string[] | null =>
    currentRunView(context).steps.get(id)?.instances ?? null;
  const unrecorded = steps.filter(({ id }) => recorded(id) === null);
  if (unrecorded.length > 0) {
    const { pods } = await currentApi(context).listPods();
    await context.journal.append(
      ...unrecorded.map(({ id, workload, pods: old }) => {
        const current = findCurrentPods(workload, pods);
        // The replacement of an evicted pod is still waited for.
        return { type: "bounce-begun", step: id, instances: current.length > 0 ? current : old } as const;
      }),
    );
  }
  // The mark only has to differ from that of the first restart.
  return steps.map((step) => ({
    ...step,
    pods: recorded(step.id) ?? [],
    markedAt: step.markedAt + 1,
    hasExpired: false,
  }));
}
