// Rolls back a run: restores the bytes, mode, owner, time, link and labels of every object that it wrote.
import { AppError } from "../../core/model/errors.ts";
import type { RunId } from "../../core/model/run/run-state.ts";
import { canBeUndone, type RunView } from "../journal/derive-run.ts";
import { checkNoForeignOpenRun, findUnfinishedRun } from "../journal/foreign-runs.ts";
import { findLastUndoableRun } from "../journal/runs.ts";
import type { Lock } from "../lock/lock.ts";
import { withLock } from "../lock/with-lock.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import { openRun } from "../run/open-run.ts";
import { preflightReopened } from "../run/preflight.ts";
import {
  createContext,
  zeroSecrets,
  createEventReporter,
  currentRunView,
  type RunContext,
  type RunOptions,
} from "../run/run-context.ts";
import { asAppError, buildRunResult, type RunResult } from "../run/run-result.ts";
import { callHooks } from "../run/step-hooks.ts";
import { sweepOlder } from "../run/sweep.ts";
import { listExpiredBackupNames } from "./expired-before.ts";
import { findDownProcesses } from "./processes-down.ts";
import { checkUndo, undoRun } from "./undo-run.ts";

export interface RollbackOptions extends RunOptions {
  /** True if the operator confirmed that expired certificates may be restored. */
  readonly acceptExpired: boolean;
}

/**
 * Rolls back a run under the lock.
 * @param run a run id, or `last` for the newest run that was not abandoned
 * @throws AppError, before any live change: `rollback-refused` with the objects that others have changed, `rollback-expired` with
 * the certificates that would be expired, `run-not-open` if there is nothing to roll back, `run-unknown`, `run-unfinished`
 * (another run), `run-unfinished-elsewhere`, `locked`, `journal-damaged`, `plan-invalid`, `store-mismatch` for a damaged backup,
 * `repair-other-cluster`, `preflight-failed`, `tunnel-refused`
 */
export async function rollbackRun(
  ports: EnginePorts,
  run: RunId,
  options: RollbackOptions,
): Promise<RunResult> {
  const { breakLock = false, breakLockOf } = options;
  return withLock(
    ports,
    { what: "rollback", breakLock, breakLockOf, emit: createEventReporter(ports, options) },
    async (lock) => {
      const id = run === "last" ? await findLastUndoableRun(ports.state) : run;
      const opened = await openRun(ports, lock, {
        run: id,
        accepts: canBeUndone,
        emit: createEventReporter(ports, options),
      });
      await refuseIfOtherOpen(ports, id);
      await checkNoForeignOpenRun(ports);
      const context = createContext(ports, options, { ...opened, lock });
      await callHooks(context, "checkReopened");
      if (!options.acceptExpired && opened.view.state !== "rolling-back") await refuseExpired(context);
      await preflightReopened(context, "back");
      return undo(context, lock, opened.view);
    },
  );
}

async function undo(context: RunContext, lock: Lock, view: RunView): Promise<RunResult> {
  // A refusal must leave the staged files of an interrupted run alone: `resume` may still want them.
  await checkUndo(context, "operator");
  await lock.fence();
  await sweepOlder(context);
  try {
    const { restored, leftAlone, restarted } = await undoRun(context, "operator");
    const down = await findDownProcesses(context);
    return buildRunResult(currentRunView(context), "rolled-back", {
      changed: restored,
      leftAlone,
      restarted,
      down,
    });
  } catch (error) {
    // If this call started the rollback, the run is now open. Otherwise its state is unchanged, and the error is thrown.
    if (currentRunView(context).state !== "rolling-back" || view.state === "rolling-back") throw error;
    return buildRunResult(currentRunView(context), "interrupted", { error: asAppError(error) });
  } finally {
    zeroSecrets(context);
  }
}

async function refuseIfOtherOpen(ports: EnginePorts, run: RunId): Promise<void> {
  const open = await findUnfinishedRun(ports);
  if (open !== null && open.run !== run) throw new AppError("run-unfinished", { run: open.run });
}

async function refuseExpired(context: RunContext): Promise<void> {
  const names = await listExpiredBackupNames(context);
  if (names.length > 0) throw new AppError("rollback-expired", { run: context.run, names });
}
