// Executes a run's phases, and decides the outcome when something fails.
//
// - Before `all-staged` (back up, issue, stage), a failure or signal abandons the run.
// - After it (swap, verify, restart), a failure rolls the run back, with the exceptions in `endFailed`.
// - The run stays open (`interrupted`) after a lost lock, a signal after `all-staged`, a failed journal write or a failed
//   rollback.
// - Whatever the outcome, the step kinds clean up while the lock is held.
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { RestartStep } from "../../core/model/plan/live-step.ts";
import { isPartOfRollback } from "../../core/model/plan/operation-kind.ts";
import { listRestartSteps } from "../../core/plan/common/steps.ts";
import { isOpen } from "../journal/derive-run.ts";
import { openJournal } from "../journal/journal.ts";
import { updateCopies } from "../journal/update-copies.ts";
import { hasReachedProcess, wouldRestoreExpired } from "../rollback/roll-back-node.ts";
import { undoRun } from "../rollback/undo-run.ts";
import { runStages } from "../stages/run-stages.ts";
import { startKeys } from "../steps/files/issue.ts";
import { discardStaged } from "../steps/files/stage.ts";
import { isProcessError } from "../steps/processes/process-errors.ts";
import { isRestartUndecided } from "../steps/processes/restart-evidence.ts";
import { restartHandler } from "../steps/processes/restart.ts";
import type { DriveMode } from "../steps/step-handler.ts";
import { findFailedStep } from "./failed-step.ts";
import { checkWorkers } from "./roll.ts";
import { zeroSecrets, currentRunView, type RunContext, livePortsForStep } from "./run-context.ts";
import { runPhases } from "./run-phases.ts";
import { asAppError, buildRunResult, type RunResult, withCause } from "./run-result.ts";
import { callHooks, isRollbackVetoed, listHooks, worksOnApi, withCleanUp } from "./step-hooks.ts";

/** Executes a run to its end. Failures are reported in the result instead of being thrown. */
export async function drive(context: RunContext, mode: DriveMode): Promise<RunResult> {
  const result = await driveToOutcome(context, mode);
  const hooks = await listHooks(context.plan, "listChanged");
  return hooks.length === 0 ? result : { ...result, changed: hooks.flatMap((list) => list(context)) };
}

async function driveToOutcome(context: RunContext, mode: DriveMode): Promise<RunResult> {
  try {
    if (!currentRunView(context).areNodesDone) await runNodes(context, mode);
    const error = await runStages(context);
    await callHooks(context, "cleanUp");
    await callHooks(context, "discardWork");
    await endSucceeded(context);
    await updateCopies(context);
    return buildRunResult(currentRunView(context), "succeeded", { error });
  } catch (error) {
    return await settle(context, errorOf(context, error));
  } finally {
    zeroSecrets(context);
  }
}

async function runNodes(context: RunContext, mode: DriveMode): Promise<void> {
  if (mode === "apply") startKeys(context.ports, context.plan, context.memory.keys);
  if (mode === "recover") {
    await callHooks(context, "setUp");
    await startStopped(context);
  }
  await runPhases(context, mode);
  checkWorkers(context);
}

async function endSucceeded({ ports, plan, journal, run, emit: tell }: RunContext): Promise<void> {
  await ports.failpoints.hit("run.before-ended");
  await journal.append({ type: "run-ended", outcome: isPartOfRollback(plan) ? "rolled-back" : "succeeded" });
  await ports.failpoints.hit("run.after-ended");
  tell({ type: "run-ended", run, outcome: "succeeded" });
}

/** Converts an error to an AppError. An aborted port throws the signal's reason, which can be any value. */
function errorOf({ signal }: RunContext, error: unknown): AppError {
  if (signal?.aborted !== true || error !== signal.reason) return asAppError(error);
  return new AppError("interrupted", { signal: typeof error === "string" ? error : "abort" });
}

/** A takeover can first appear as another failure, such as a missing temporary file or an expired timeout. */
function findLockLoss({ lock }: RunContext): Promise<AppError | null> {
  return lock.fence(undefined, { allowUnreachable: true }).then(
    () => null,
    (error: unknown) => (isAppError(error, "lock-lost") ? error : null),
  );
}

async function settle(context: RunContext, error: AppError): Promise<RunResult> {
  const view = currentRunView(context);
  if (!isOpen(view)) return buildRunResult(view, "succeeded");
  // Another process holds the lock now, so nothing more may be written.
  const lost = isAppError(error, "lock-lost") ? error : await findLockLoss(context);
  if (lost !== null) return buildRunResult(view, "interrupted", { error: lost });
  context.emit({ type: "step-failed", step: findFailedStep(context.plan, view, error), code: error.code });
  if (await hasNothingToKeep(context)) return abandon(context, error);
  try {
    return await withCleanUp(context, () => endFailed(context, error));
  } catch (second) {
    return buildRunResult(currentRunView(context), "interrupted", describeFailedRollback(error, second));
  }
}

/** Staged files are kept for a resume. Steps that work on the API stage nothing, so only an intent keeps their run open. */
async function hasNothingToKeep(context: RunContext): Promise<boolean> {
  const { allStaged, steps } = currentRunView(context);
  if (!allStaged) return true;
  return (await worksOnApi(context.plan)) && ![...steps.values()].some(({ intent }) => intent);
}

/**
 * Ends a run that failed before it changed any file in use, and removes its temporary files. Reopens the journal to record this,
 * because an earlier write error may have closed the journal.
 */
export async function abandon(context: RunContext, error: AppError): Promise<RunResult> {
  const { ports, run, lock, emit: tell } = context;
  try {
    await discardStaged(context);
    await callHooks(context, "discardWork");
    const journal = await openJournal(ports, run, lock);
    await journal.append(failedEntry(context, error), { type: "run-ended", outcome: "abandoned" });
    tell({ type: "run-ended", run, outcome: "abandoned" });
    await updateCopies(context);
    return buildRunResult(currentRunView(context), "abandoned", { error });
  } catch (second) {
    return buildRunResult(currentRunView(context), "interrupted", describeFailedRollback(error, second));
  }
}

/** Reports both the original failure and the reason why the run is still open. */
function describeFailedRollback(
  error: AppError,
  second: unknown,
): Pick<RunResult, "error" | "rollbackError"> {
  return { error: withCause(error, second), rollbackError: asAppError(second) };
}

/**
 * Ends a failed run. Rolls back if this process changed live state, unless `staysOpen` applies, a step kind vetoes it, or it would
 * restore expired certificates. Otherwise the run stays open.
 */
async function endFailed(context: RunContext, error: AppError): Promise<RunResult> {
  if (isAppError(error, "interrupted"))
    return buildRunResult(currentRunView(context), "interrupted", { error });
  await context.journal.append(failedEntry(context, error));
  if (
    !context.memory.liveTouched ||
    staysOpen(context, error) ||
    (await isRollbackVetoed(context, error)) ||
    (await wouldRestoreExpired(context))
  ) {
    await updateCopies(context);
    return buildRunResult(currentRunView(context), "interrupted", { error });
  }
  const { leftAlone } = await undoRun(context, "failure");
  return buildRunResult(currentRunView(context), "rolled-back", { error, leftAlone, changed: [] });
}

/**
 * Returns true if the run must not be rolled back automatically. A failed node was already handled, and finished nodes stay
 * renewed. Once a multi-node run has restarted a process, rolling back is as disruptive as resuming, so the operator decides.
 */
function staysOpen(context: RunContext, error: AppError): boolean {
  if (currentRunView(context).areNodesDone || isRestartUndecided(error)) return true;
  if (context.plan.nodes === undefined) return false;
  if (isAppError(error, "node-failed"))
    return error.params.done.length > 0 || error.params.outcome !== "rolled-back";
  if (["gate-refused", "endpoint-not-ready", "workers-failed"].includes(error.code)) return true;
  const { steps } = currentRunView(context);
  const records = listRestartSteps(context.plan).flatMap(({ id }) => steps.get(id) ?? []);
  // Restoring the files that a process has just recovered from would bring the outage back.
  if (context.plan.nodes.order === "outage") return records.some(hasReachedProcess);
  return records.some(({ instances }) => instances !== null);
}

function failedEntry(
  context: RunContext,
  error: AppError,
): {
  readonly type: "failed";
  readonly step: string;
  readonly code: string;
  readonly detail: string;
} {
  return {
    type: "failed",
    step: findFailedStep(context.plan, currentRunView(context), error),
    code: error.code,
    detail: error.message,
  };
}

/**
 * Starts the processes that an interrupted restart left stopped. No preconditions are checked, because starting a stopped process
 * cannot cause an outage. If a process fails to start, the resumed run retries it later and handles the failure then.
 * This is the first action of a resume, even if it then fails.
 */
async function startStopped(context: RunContext): Promise<void> {
  const stopped = (await Promise.all(begun(context).map((step) => ifStopped(context, step)))).flat();
  const outcomes = await Promise.allSettled(stopped.map((step) => restartHandler.recover(context, [step])));
  for (const end of outcomes) if (end.status === "rejected" && !isProcessError(end.reason)) throw end.reason;
}

/** Starts the processes that an interrupted restart left stopped, for a resume that is refused. */
export async function startStoppedOnly(context: RunContext): Promise<void> {
  if (begun(context).length === 0) return;
  await withCleanUp(context, () => callHooks(context, "setUp").then(() => startStopped(context)));
}

/** Returns the restart steps that have started but are neither done nor rolled back. */
function begun(context: RunContext): readonly RestartStep[] {
  const { steps } = currentRunView(context);
  return listRestartSteps(context.plan).filter(({ id }) => {
    const record = steps.get(id);
    return record !== undefined && record.instances !== null && record.effect === null && !record.undone;
  });
}

/** Returns the step if its process is not running. An unreachable node is skipped until its own step. */
async function ifStopped(context: RunContext, step: RestartStep): Promise<readonly RestartStep[]> {
  try {
    const { processes } = livePortsForStep(context, step);
    await processes.restore();
    const { instances } = await processes.observe(step.consumer);
    return instances.some(({ state }) => state === "running") ? [] : [step];
  } catch (error) {
    if (isAppError(error)) return [];
    throw error;
  }
}
