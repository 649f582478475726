// Rolls back the changes that a run made to Kubernetes API objects, last stage first.
import type { AppError } from "../../core/model/errors.ts";
import type { StagePlan } from "../../core/model/plan/plan.ts";
import { type CopyStage, isCopyStage } from "../../core/model/plan/stage.ts";
import type { StageView } from "../journal/derive-run.ts";
import { updateCopies } from "../journal/update-copies.ts";
import { groupSteps, stepsOf } from "../run/phases.ts";
import { type RunContext, currentRunView } from "../run/run-context.ts";
import { catchApiError, pollApi } from "../stages/poll-api.ts";
import { reinstateWorkloads } from "../stages/reinstate-workloads.ts";
import { enterStage, stageError } from "../stages/stage-context.ts";
import { loadStepHandler } from "../steps/handlers.ts";
import { remainingEtcdStartMs } from "../steps/processes/etcd-start.ts";
import type { PreparedUndo, UndoCause } from "../steps/step-handler.ts";

export interface UndoneStages {
  readonly restored: readonly string[];
  readonly leftAlone: readonly string[];
  /** Set if the API of a stage did not respond. The other stages are still rolled back. */
  readonly missed: AppError | null;
}

/**
 * Checks that the run's changes to Kubernetes API objects can be rolled back. Objects whose API server is unreachable are not
 * checked.
 * @throws AppError `rollback-refused`
 */
export async function checkStageUndo(context: RunContext, cause: UndoCause): Promise<void> {
  for (const { stage, plan } of stagesToUndo(context))
    await inStage(context, { stage, seconds: 0 }, (own) => prepare(own, plan, cause));
}

/**
 * Rolls back the run's changes to Kubernetes API objects, in reverse order. If `waits` is true, waits for each API server with the
 * same timeout as during the renewal. Otherwise tries to connect only once.
 */
export async function undoStages(
  context: RunContext,
  { cause, waits }: { readonly cause: UndoCause; readonly waits: boolean },
): Promise<UndoneStages> {
  await reinstateWorkloads(context);
  const done: PreparedUndo[] = [];
  let missed: AppError | null = null;
  for (const { stage, plan } of stagesToUndo(context)) {
    const seconds = waits ? remainingEtcdStartMs(context) / 1000 + stage.gate.timeoutSeconds : 0;
    const lost = await inStage(context, { stage, seconds }, async (own) => {
      const undos = (await prepare(own, plan, cause)).toReversed();
      for (const undo of undos) await undo.run();
      done.push(...undos);
      for (const undo of undos) await undo.afterRestore?.();
    });
    if (lost !== null) missed ??= stageError(context, stage, { cause: lost, isRollback: true });
    await updateCopies(context);
  }
  return {
    restored: done.flatMap(({ restored }) => restored),
    leftAlone: done.flatMap(({ leftAlone }) => leftAlone),
    missed,
  };
}

/** A stage with nothing left to undo is not contacted, because its API may be down with the restored certificates. */
function stagesToUndo(
  context: RunContext,
): readonly { readonly stage: CopyStage; readonly plan: StagePlan }[] {
  return (context.plan.stages ?? [])
    .filter(isCopyStage)
    .toReversed()
    .flatMap((stage) => {
      const begun = currentRunView(context).stages.get(stage.id);
      return begun !== undefined && hasEffects(begun) ? [{ stage, plan: begun.plan }] : [];
    });
}

function hasEffects({ plan, view }: StageView): boolean {
  return plan.phases.flatMap(stepsOf).some((step) => {
    const record = view.steps.get(step.id);
    const isUndoable = step.kind !== "restart-workload" || step.after.length > 0;
    return isUndoable && record?.intent === true && !record.undone;
  });
}

/** Runs `action` in a stage's context. Returns the error if the API fails, otherwise null. */
async function inStage(
  context: RunContext,
  { stage, seconds }: { readonly stage: CopyStage; readonly seconds: number },
  action: (own: RunContext) => Promise<unknown>,
): Promise<AppError | null> {
  const outcome = await pollApi(
    context,
    (api) => catchApiError(action(enterStage({ ...context, stage: { definition: stage, api } }, stage))),
    { ...stage, gate: { ...stage.gate, timeoutSeconds: seconds } },
  );
  return "error" in outcome ? outcome.error : outcome.value;
}

async function prepare(
  own: RunContext,
  { phases }: StagePlan,
  cause: UndoCause,
): Promise<readonly PreparedUndo[]> {
  const undos: PreparedUndo[] = [];
  for (const { kind, steps } of phases.flatMap(groupSteps))
    undos.push(await (await loadStepHandler(kind)).prepareUndo(own, steps, cause));
  return undos;
}
