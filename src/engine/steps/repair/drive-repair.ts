// Executes a repair, and decides the outcome when something fails. Whatever the outcome, no webhook stays suspended.
//
// - Before the first change, a failure or signal abandons the run.
// - After it, a failure rolls the run back, unless that would restore expired certificates or `keepsEdits` applies.
// - Otherwise the run stays open (`interrupted`).
import { type AppError, isAppError } from "../../../core/model/errors.ts";
import { abandon, describeFailedRollback, endSucceeded, errorOf, findLockLoss } from "../../run/drive.ts";
import { currentRunView, type RunContext } from "../../run/run-context.ts";
import { buildRunResult, type RunResult } from "../../run/run-result.ts";
import { isApiLost } from "../../stages/gate.ts";
import { updateCopies } from "../../journal/update-copies.ts";
import { findExpiredValues } from "./backups.ts";
import { removeIssuedKeys } from "./issued-files.ts";
import { findCurrentStep, hasBegunChanges, keepsEdits, listChangedObjects, runRepair } from "./run-repair.ts";
import { liftSuspensions } from "./suspend.ts";
import { undoRepair } from "./undo-repair.ts";

/** Executes a new or resumed repair to its end. Failures are reported in the result instead of being thrown. */
export async function driveRepair(context: RunContext): Promise<RunResult> {
  try {
    await runRepair(context);
    await removeIssuedKeys(context);
    await endSucceeded(context);
    await updateCopies(context);
    return toResult(context, "succeeded");
  } catch (error) {
    return settle(context, errorOf(context, error));
  }
}

function toResult(
  context: RunContext,
  outcome: RunResult["outcome"],
  details: Parameters<typeof buildRunResult>[2] = {},
): RunResult {
  return buildRunResult(currentRunView(context), outcome, {
    changed: listChangedObjects(context),
    ...details,
  });
}

async function settle(context: RunContext, error: AppError): Promise<RunResult> {
  if (currentRunView(context).state === "succeeded") return toResult(context, "succeeded");
  // Another process holds the lock now, so nothing more may be written.
  const lost = isAppError(error, "lock-lost") ? error : await findLockLoss(context);
  if (lost !== null) return toResult(context, "interrupted", { error: lost });
  const step = isAppError(error, "step-failed") ? error.params.step : findCurrentStep(context);
  context.emit({ type: "step-failed", step, code: error.code });
  if (!hasBegunChanges(context)) return abandon(context, error);
  try {
    const isRolledBack = await endFailed(context, error, step);
    return toResult(context, isRolledBack ? "rolled-back" : "interrupted", { error });
  } catch (second) {
    return toResult(context, "interrupted", describeFailedRollback(error, second));
  }
}

/** Returns true if the run was rolled back. */
async function endFailed(context: RunContext, error: AppError, step: string): Promise<boolean> {
  try {
    return await rollBackIfSafe(context, error, step);
  } finally {
    await liftSuspensions(context);
  }
}

async function rollBackIfSafe(context: RunContext, error: AppError, step: string): Promise<boolean> {
  if (isAppError(error, "interrupted")) return false;
  await context.journal.append({ type: "failed", step, code: error.code, detail: error.message });
  await updateCopies(context);
  // A lost connection says nothing about the repair, and would stop the rollback too.
  if (!context.memory.liveTouched || isApiLost(error) || keepsEdits(context, error)) return false;
  if ((await findExpiredValues(context, currentRunView(context))).length > 0) return false;
  await undoRepair(context, "failure");
  return true;
}
