// Resumes an interrupted run. What happens depends on how far the run got:
//
// - Rollback started: the rollback is finished.
// - Everything staged: the staged files are adopted, the remaining ones are swapped, and everything is verified.
// - Not everything staged: nothing live was changed, and temporary files are removed. If the guards still hold, the run repeats
//   its steps. Otherwise, or if its `supplied` content is no longer available, it is abandoned.
import { isSupplied } from "../../core/codec/content.ts";
import { notSuppliedError } from "../../core/codec/supplied.ts";
import { AppError, orError } from "../../core/model/errors.ts";
import type { RunId } from "../../core/model/run/run-state.ts";
import { hasLiveSteps, stageSteps } from "../../core/plan/common/steps.ts";
import { isOpen } from "../journal/derive-run.ts";
import { unfinishedRun } from "../journal/runs.ts";
import type { Lock } from "../lock/lock.ts";
import { withLock } from "../lock/with-lock.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import { findDownProcesses } from "../rollback/processes-down.ts";
import { undoRun } from "../rollback/undo-run.ts";
import { abandon, drive, startStoppedOnly } from "./drive.ts";
import { readGuards } from "./guards.ts";
import { openRun, type OpenedRun } from "./open-run.ts";
import { preflightReopened } from "./preflight.ts";
import {
  type ChangeWindow,
  checkWindow,
  createContext,
  zeroSecrets,
  journalledOptions,
  createEventReporter,
  currentRunView,
  type RunContext,
  type RunOptions,
} from "./run-context.ts";
import { asAppError, buildRunResult, type RunResult } from "./run-result.ts";
import { callHooks, cleanUpStopped, lacksApi } from "./step-hooks.ts";
import { sweepOlder } from "./sweep.ts";

/**
 * Resumes a run under the lock.
 * @param run the run's id; undefined for the unfinished run
 * @throws AppError `locked`, `run-unknown` (also if no run is unfinished), `run-not-open`, `journal-damaged`, `plan-invalid`;
 * `probe-needed` or `outside-window` before any change, unless a rollback is being finished; `repair-other-cluster`,
 * `preflight-failed`, `tunnel-refused`
 */
export async function resumeRun(
  ports: EnginePorts,
  run: RunId | undefined,
  options: RunOptions = {},
): Promise<RunResult> {
  const { breakLock = false, breakLockOf } = options;
  return withLock(
    ports,
    { what: "resume", breakLock, breakLockOf, emit: createEventReporter(ports, options) },
    async (lock) => {
      const opened = await openRun(ports, lock, {
        run: run ?? (await soleUnfinished(ports)),
        accepts: isOpen,
        emit: createEventReporter(ports, options),
      });
      return resumeOpenedRun(ports, lock, { opened, options });
    },
  );
}

async function soleUnfinished({ state }: EnginePorts): Promise<RunId> {
  const open = await unfinishedRun(state);
  if (open === null) throw new AppError("run-unknown", { run: "unfinished" });
  return open.run;
}

interface Resumption {
  readonly opened: OpenedRun;
  readonly options: RunOptions;
}

async function resumeOpenedRun(
  ports: EnginePorts,
  lock: Lock,
  { opened, options }: Resumption,
): Promise<RunResult> {
  const { view, journal, run } = opened;
  const window = windowOf(opened, options);
  const context = createContext(ports, { ...options, ...(window ? { window } : {}) }, { ...opened, lock });
  // Only finishing a rollback is allowed outside the change window. Resuming a renewal replaces files in use or restarts
  // processes.
  try {
    if (window && view.state !== "rolling-back") checkWindow(window, ports.clock.now(), run);
  } catch (error) {
    // A crashed run must not keep a webhook suspended until the next window.
    await cleanUpStopped(context);
    throw error;
  }
  // A rollback can restore files without access to the processes. A renewal would fail at its first restart, with a misleading
  // error.
  if (view.state !== "rolling-back" && (await needsProbe(context)))
    throw new AppError("probe-needed", { run });
  await callHooks(context, "checkReopened");
  try {
    await preflightReopened(context, view.state === "rolling-back" ? "back" : "forward");
  } catch (error) {
    if (view.state !== "rolling-back") await orError(startStoppedOnly(context));
    zeroSecrets(context);
    throw error;
  }
  await journal.append({ type: "resumed", actor: ports.processes.self(), ...journalledOptions(options) });
  context.emit({ type: "run-resumed", run });
  if (view.state === "rolling-back") return finishRollback(context);
  return view.allStaged ? drive(context, "recover") : startAgain(ports, context, options);
}

async function needsProbe(context: RunContext): Promise<boolean> {
  const [{ live, apis }, { plan }] = [context.ports, context];
  if (await lacksApi(context)) return true;
  return (!live && hasLiveSteps(plan)) || (!apis && plan.stages !== undefined);
}

/** Returns the change window of this command, or else the run's. */
function windowOf({ view }: OpenedRun, { window }: RunOptions): ChangeWindow | null {
  return window ?? view.window;
}

async function finishRollback(context: RunContext): Promise<RunResult> {
  try {
    await sweepOlder(context);
    const { restored, leftAlone, restarted } = await undoRun(context, "operator");
    const down = await findDownProcesses(context);
    return buildRunResult(currentRunView(context), "rolled-back", {
      changed: restored,
      leftAlone,
      restarted,
      down,
    });
  } catch (error) {
    return buildRunResult(currentRunView(context), "interrupted", { error: asAppError(error) });
  } finally {
    zeroSecrets(context);
  }
}

async function startAgain(ports: EnginePorts, context: RunContext, options: RunOptions): Promise<RunResult> {
  try {
    await sweepOlder(context);
    const { found, differences } = await readGuards(ports.store, context.plan.guards, options.signal);
    if (differences.length > 0) {
      const error = new AppError("plan-stale", { differences });
      // An adopted journal may be outdated, so the differences may be this run's own changes. Abandoning would hide them.
      return currentRunView(context).adopted
        ? buildRunResult(currentRunView(context), "interrupted", { error })
        : await abandon(context, error);
    }
    const missing = stageSteps(context.plan).find(
      ({ object, content }) => isSupplied(content) && !context.supplied.has(object),
    );
    if (missing) return await abandon(context, notSuppliedError(missing.id));
    await ports.failpoints.hit("run.after-guards");
    const { window } = context;
    return await drive(
      createContext(ports, { ...options, ...(window ? { window } : {}) }, { ...context, found }),
      "apply",
    );
  } catch (error) {
    return buildRunResult(currentRunView(context), "interrupted", { error: asAppError(error) });
  }
}
