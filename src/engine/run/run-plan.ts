// Executes a plan as a new run, journalling each step.
//
// It takes the lock, checks that no other run is open, sweeps old temporary files and checks the guards. It then saves plan.json,
// records `run-started` and calls `drive`.
//
// Outputs: runs/ID/{plan.json,journal.jsonl,before/...} and the objects that the plan writes.
import { AppError } from "../../core/model/errors.ts";
import type { PlanDifference } from "../../core/model/faults.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { isCopyStage } from "../../core/model/plan/stage.ts";
import { makeReason } from "../../core/model/reason.ts";
import { encodePlan } from "../../core/model/run/encode-records.ts";
import type { RunId } from "../../core/model/run/run-state.ts";
import { allSteps } from "../../core/plan/common/steps.ts";
import { checkNoForeignOpenRun, findUnfinishedRun } from "../journal/foreign-runs.ts";
import { openJournal, runDirectory, type Journal } from "../journal/journal.ts";
import { listRuns, removeRun, removeUnstartedRuns } from "../journal/runs.ts";
import type { Lock } from "../lock/lock.ts";
import { withLock } from "../lock/with-lock.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import { startKeys } from "../steps/files/issue.ts";
import { checkPlan } from "./check-plan.ts";
import { drive } from "./drive.ts";
import { readGuards } from "./guards.ts";
import { createContext, journalledOptions, createEventReporter, type RunOptions } from "./run-context.ts";
import type { RunResult } from "./run-result.ts";
import { readStepGuards } from "./step-hooks.ts";
import { sweepOlder } from "./sweep.ts";

/**
 * Executes a plan as a new run.
 * @throws AppError, with nothing written but the lock: `plan-invalid`, `refused`, `locked`, `run-unfinished`,
 * `run-unfinished-elsewhere`, `plan-stale` with every difference, `journal-damaged`, the store's read errors, the state
 * directory's errors
 */
export async function runPlan(ports: EnginePorts, plan: Plan, options: RunOptions = {}): Promise<RunResult> {
  checkPlan(plan);
  const { breakLock = false } = options;
  const tell = createEventReporter(ports, options);
  return withLock(ports, { what: "renew", breakLock, emit: tell }, async (lock) => {
    await refuseIfUnfinished(ports);
    const keys = startKeys(ports, plan, options.keys);
    await sweepOlder({ ports, plan, lock, emit: tell });
    const { found, differences } = await readGuards(ports.store, plan.guards, options.signal);
    if (differences.length > 0) throw await staleError(ports, plan, differences);
    const changed = await readStepGuards(ports, plan);
    if (changed.length > 0) throw await staleError(ports, plan, changed);
    await ports.failpoints.hit("run.after-guards");
    const run = newRunId(ports);
    const journal = await begin(ports, { plan, run, lock, options });
    const context = createContext(ports, options, { plan, run, lock, journal, found, keys });
    tell({ type: "run-started", run, steps: allSteps(plan).length });
    return drive(context, "apply");
  });
}

/** Returns `plan-done` if the plan was already applied successfully, which is the usual cause, and `plan-stale` otherwise. */
async function staleError(
  { state }: EnginePorts,
  { digest }: Plan,
  differences: readonly PlanDifference[],
): Promise<AppError> {
  const done = (await listRuns(state)).find(
    ({ view }) => view?.planDigest === digest && view.state === "succeeded",
  );
  if (done) return new AppError("plan-done", { run: done.run });
  return new AppError("plan-stale", { differences });
}

/**
 * Checks that no run is unfinished, and removes the directories of runs that never started.
 * @throws AppError `run-unfinished`, `run-unfinished-elsewhere`, `journal-damaged`
 */
export async function refuseIfUnfinished(ports: EnginePorts): Promise<void> {
  await removeUnstartedRuns(ports.state);
  const open = await findUnfinishedRun(ports);
  if (open !== null) throw new AppError("run-unfinished", { run: open.run });
  await checkNoForeignOpenRun(ports);
}

function newRunId({ clock, randomness }: EnginePorts): RunId {
  const start = new Date(clock.now())
    .toISOString()
    .replace(/\.\d+Z$/, "Z")
    .replace(/[-:]/g, "");
  const suffix = [...randomness.bytes(3)].map((byte) => byte.toString(16).padStart(2, "0")).join("");
  return `${start}-${suffix}`;
}

interface RunStart {
  readonly plan: Plan;
  readonly run: RunId;
  readonly lock: Lock;
  readonly options: RunOptions;
}

/** Saves the plan and writes the first journal entry, which creates the run. A failure leaves no directory behind. */
async function begin(ports: EnginePorts, { plan, run, lock, options }: RunStart): Promise<Journal> {
  const { state, failpoints, processes } = ports;
  try {
    const text = `${JSON.stringify(encodePlan(plan), null, 2)}\n`;
    const isNew = await state.create(`${runDirectory(run)}/plan.json`, new TextEncoder().encode(text));
    if (!isNew)
      throw new AppError("step-failed", {
        step: "run-started",
        reason: makeReason("run-exists", { run }),
      });
    await failpoints.hit("run.after-plan-saved");
    const journal = await openJournal(ports, run, lock);
    const { ticket = null, reason = null, clusterFile } = options;
    await journal.append({
      type: "run-started",
      run,
      planDigest: plan.digest,
      actor: processes.self(),
      ticket,
      reason,
      ...(clusterFile !== undefined && { clusterFile }),
      ...journalledOptions(options),
      ...(options.isYes === true &&
        plan.stages?.filter(isCopyStage).some(({ rule }) => rule.others === "ask") && {
          approvesCopies: true,
        }),
    });
    await failpoints.hit("run.after-started");
    return journal;
  } catch (error) {
    await removeRun(state, run);
    throw error;
  }
}
