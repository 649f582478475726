// Implements the commands for existing runs: resume, rollback, close, list, show, report and prune.
import { join } from "node:path";
import { AppError, isAppError, orError } from "../../../core/model/errors.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { RollbackImpact } from "../../../core/model/run/rollback-impact.ts";
import type { RunRecord } from "../../../core/model/run/run-record.ts";
import type { RunId } from "../../../core/model/run/run-state.ts";
import type { RunSummary } from "../../../core/model/run/run.ts";
import { refuseDamagedResume } from "../../../core/plan/rotation/damage.ts";
import { readStageProgress } from "../../../core/plan/rotation/stage-progress.ts";
import { isOpen, type RunView } from "../../../engine/journal/derive-run.ts";
import { checkNoForeignOpenRun, endStaleCopies } from "../../../engine/journal/foreign-runs.ts";
import {
  findLastUndoableRun,
  listRuns,
  findPrunableRuns,
  pruneRuns,
  readRunDetails,
  unfinishedRun,
} from "../../../engine/journal/runs.ts";
import { lockDirectory } from "../../../engine/lock/lock.ts";
import { forecastRollback } from "../../../engine/rollback/rollback-forecast.ts";
import { rollbackRun } from "../../../engine/rollback/rollback-run.ts";
import { closeRun } from "../../../engine/run/close-run.ts";
import { resumeRun } from "../../../engine/run/resume-run.ts";
import type { RunOptions } from "../../../engine/run/run-context.ts";
import type { RunResult } from "../../../engine/run/run-result.ts";
import { listInterruptedRestarts } from "../../../engine/stages/reinstate-workloads.ts";
import { inParallel, maxConcurrentNodes } from "../../in-parallel.ts";
import { readSnapshot } from "../../snapshot/read-snapshot.ts";
import type { OperationRun } from "../../snapshot/stored-runs.ts";
import {
  listAffectedNodes,
  buildEnginePorts,
  statePorts,
  withFilesOf,
  withLinksOf,
  withPlan,
  withStores,
  systemPorts,
} from "../../target/engine-ports.ts";
import { findRuns, findOpenRun, runPlaces, readFromFirstPlace } from "../../target/run-copies.ts";
import { mainState, placeOfNode, type Target } from "../../target/target.ts";
import { refuseCopiesOfPlan } from "../reconfigure/refuse-copies.ts";
import { checkClockForRun, refuseOtherTarget } from "./apply.ts";
import { summarizeRun } from "./run-summary.ts";
import { refuseStrandedRun } from "./stranded-run.ts";

export interface Resumed {
  readonly result: RunResult;
  /** The plan with which the run was started. It lists what to restart and what was left out. */
  readonly plan: Plan;
}

export type ResumeOptions = RunOptions & { readonly ignored?: readonly string[] | undefined };

/** Reads `run`, or the unfinished run if `run` is null. Returns null if there is none. */
export async function findRunToResume(target: Target, run: string | null): Promise<OperationRun | null> {
  const id = run === null ? await unfinishedId(target) : await idOf(target, run);
  if (id !== null) return showRunOf(target, id);
  await bringCopiesUpToDate(target);
  return null;
}

/**
 * Reports an unfinished run that this target cannot resume, because it was started with another cluster file or without one.
 * @throws AppError `run-unfinished-elsewhere`
 */
export async function refuseForeignRun(target: Target): Promise<void> {
  if (target.kind !== "node" && target.kind !== "cluster") return;
  const result = await orError(checkNoForeignOpenRun(statePorts(target)));
  if (isAppError(result, "run-unfinished-elsewhere")) throw result;
}

/** Reads the run that {@link undoableRun} selects. */
export async function findRunToUndo(target: Target, run: string): Promise<OperationRun> {
  return showRunOf(target, await undoableRun(target, run));
}

/**
 * Resumes `run`, or the unfinished run if `run` is null. A run that was started on another machine is taken over from its copies
 * on the nodes. Returns null if there is nothing to resume. `stored` is that run, if the caller has just read it.
 */
export async function resume(
  target: Target,
  run: string | null,
  options: ResumeOptions,
  stored?: OperationRun,
): Promise<Resumed | null> {
  const found = stored ?? (await findRunToResume(target, run));
  if (found === null) return null;
  const { plan, view } = found;
  const id = view.run;
  refuseOtherTarget(target, plan);
  try {
    await refuseStrandedRun(target, { run: id, plan, view });
    await refuseDamagedStage(target, { plan, view }, options.ignored);
    // A rollback does not depend on the clock.
    const overruled = view.state === "rolling-back" ? [] : await checkClockForRun(target, plan, options);
    const result = await withPlan(target, plan, async (ports) => {
      await refuseCopiesOfPlan(target, plan, view.state === "rolling-back" ? "back" : "forward");
      return resumeRun(ports, id, { ...options, overruled });
    });
    return { result, plan };
  } catch (error) {
    // Another operator has finished the run in the meantime.
    if (run === null && isAppError(error, "run-not-open")) return null;
    throw withBlockedRun(error, view);
  }
}

/** Adds an unfinished run to the error of an unreachable node, so that the advice can say how to close it. */
export function withBlockedRun(error: unknown, view: RunView): unknown {
  return isAppError(error, "host-unreachable") && isOpen(view)
    ? new AppError(error.code, { ...error.params, openRun: view.run }, { cause: error.cause })
    : error;
}

/**
 * Reads the nodes again before a stage of a rotation resumes, because a file may have been damaged since it was planned.
 * @throws AppError `rotation-refused`
 */
async function refuseDamagedStage(
  target: Target,
  { plan, view }: { readonly plan: Plan; readonly view: RunView },
  ignored: readonly string[] = [],
): Promise<void> {
  const { record, options } = plan.rotation ?? {};
  if (record === undefined || view.state !== "running-or-crashed") return;
  const facts = (await readSnapshot(target, { at: systemPorts().clock.now() })).facts;
  const scope = { ...record, ignored: [...(options?.ignored ?? []), ...ignored] };
  if (facts !== null) refuseDamagedResume(facts, scope, readStageProgress(plan, view));
}

async function unfinishedId(target: Target): Promise<RunId | null> {
  const found = findOpenRun(await findRuns(runPlaces(target)));
  return found?.run ?? (await unfinishedRun(mainState(target)))?.run ?? null;
}

/** Resolves `last` to the newest run, on whichever machine it was started. @throws AppError `run-unknown` */
async function idOf(target: Target, run: RunId): Promise<RunId> {
  if (run !== "last") return run;
  const [newest] = await findRuns(runPlaces(target));
  if (!newest) throw new AppError("run-unknown", { run });
  return newest.run;
}

/**
 * Updates stale journal copies. A node that was unreachable when a run ended still sees it as open, and would refuse new runs.
 */
async function bringCopiesUpToDate(target: Target): Promise<void> {
  if (target.kind !== "cluster" || (await listRuns(mainState(target))).length === 0) return;
  await endStaleCopies(statePorts(target));
}

/** Reads a run from the first state directory that contains it. */
function showRunOf(target: Target, run: RunId): ReturnType<typeof readRunDetails> {
  return readFromFirstPlace(runPlaces(target), run, (state) => readRunDetails(state, run));
}

/**
 * Returns the ID of the run to roll back. If `run` is `last`, this is the newest run that may have changed something, on
 * whichever machine it was started. Any other value is returned unchanged.
 * @throws AppError `run-unknown`
 */
export async function undoableRun(target: Target, run: string): Promise<RunId> {
  if (run !== "last") return run;
  const newest = (await findRuns(runPlaces(target))).find(({ view }) => view.state !== "abandoned");
  // `findRuns` returns only the newest of the operator's own runs, so search the older ones too.
  return newest?.run ?? findLastUndoableRun(mainState(target));
}

/** Previews what {@link rollback} would restore. @throws AppError `run-unknown`, `store-mismatch` for a damaged backup */
export async function rollbackOutlook(target: Target, run: RunId): Promise<RollbackImpact> {
  const { plan, view } = await showRunOf(target, run);
  refuseOtherTarget(target, plan);
  return withFilesOf(target, plan, (ports) => forecastRollback({ ports, plan, run }, view));
}

/** Rolls back a run. `run` is an ID or `last`. @throws AppError `rollback-refused`, `rollback-expired`, `run-unknown` */
export async function rollback(
  target: Target,
  run: string,
  options: RunOptions & { readonly acceptExpired: boolean },
): Promise<RunResult> {
  const id = await undoableRun(target, run);
  const { plan, view } = await showRunOf(target, id);
  refuseOtherTarget(target, plan);
  return withPlan(target, plan, async (ports) => {
    // Before `all-staged`, a run has only temporary files to remove.
    if (view.allStaged) await refuseCopiesOfPlan(target, plan, "back");
    return rollbackRun(ports, id, options);
  });
}

export interface ClosedRun {
  /** The nodes that were skipped because they are unreachable or no longer in the cluster file. */
  readonly skippedNodes: readonly string[];
  /** True if the run is a repair whose suspensions and handovers could not be ended. */
  readonly isUnreleased: boolean;
}

/**
 * Marks an unfinished run as closed and keeps its changes.
 * @throws AppError `run-not-open`, `locked`
 */
export async function closeOpenRun(target: Target, run: RunId, options: RunOptions): Promise<ClosedRun> {
  const { plan, view } = await showRunOf(target, run);
  const needsRelease = view.allStaged && (plan.repair?.backends.length ?? 0) > 0;
  const mayHaveChangedStrategy =
    (target.kind === "hosted" && view.allStaged) ||
    [...view.stages.values()].flatMap(listInterruptedRestarts).length > 0;
  const names = [...new Set(listAffectedNodes(plan))].toSorted();
  if (needsRelease || mayHaveChangedStrategy) {
    try {
      const nodes = needsRelease ? [] : names;
      const swept = await withPlan(target, plan, (ports) => closeRun(ports, run, { ...options, nodes }));
      return { skippedNodes: nodes.filter((name) => !swept.includes(name)), isUnreleased: false };
    } catch (error) {
      // The run must be closable without its API, because an open run blocks the renewal that may bring the API back.
      if (!isAppError(error) || isAppError(error, "interrupted")) throw error;
    }
  }
  const results = await inParallel(names, maxConcurrentNodes, async (name) => {
    try {
      const place = placeOfNode(target, name);
      await place.state("").list(lockDirectory);
      return [{ name, place }];
    } catch (error) {
      if (isAppError(error) && target.kind === "cluster") return [];
      throw error;
    }
  });
  const nodes = results.flat();
  const swept = await withStores(withLinksOf(plan, nodes), (stores) =>
    closeRun(buildEnginePorts(target, { nodes, stores, live: null }), run, {
      ...options,
      nodes: nodes.map(({ name }) => name),
    }),
  );
  return { skippedNodes: names.filter((name) => !swept.includes(name)), isUnreleased: needsRelease };
}

/**
 * Lists the runs in the operator's state directory, newest first. A damaged journal is an error, because it may hide an open run.
 */
export async function listRunSummaries(target: Target): Promise<readonly RunSummary[]> {
  const state = mainState(target);
  const listings = await listRuns(state);
  return Promise.all(
    listings.map(async ({ run, error }) => {
      if (error) throw error;
      return summarizeRun(await readRunDetails(state, run));
    }),
  );
}

/** Returns the summary of a run. For a run that was started on another machine, it uses the copies on the nodes. */
export async function readRunSummary(target: Target, run: string): Promise<RunSummary> {
  return summarizeRun(await showRunOf(target, await idOf(target, run)));
}

/**
 * Returns a run's summary, plan and journal, for its report. @throws AppError `run-unknown`, `journal-damaged`, `plan-invalid`
 */
export async function readRunRecord(target: Target, run: string): Promise<RunRecord> {
  const details = await showRunOf(target, await idOf(target, run));
  const summary = summarizeRun(details);
  const { plan, entries } = details;
  return { summary, plan, entries, folder: join(target.stateDirectory, "runs", summary.run) };
}

export interface PruneChoice {
  /** The number of newest runs to keep. */
  readonly keep: number;
  readonly olderThanMs: number;
  /** Restricts pruning to these runs, which the operator has confirmed. By default, all eligible runs are pruned. */
  readonly only?: ReadonlySet<string>;
}

export type PrunableRun = Pick<RunSummary, "run" | "startedAt" | "state" | "actor">;

/** Returns the runs that {@link prune} would delete now. */
export function prunableRuns(target: Target, options: PruneChoice): Promise<readonly PrunableRun[]> {
  return findPrunableRuns(mainState(target), options, systemPorts().clock.now());
}

/**
 * Deletes old runs, including their backups and their journal copies on all nodes.
 * The locks of all nodes are taken first, so that a run is not deleted from only some of the nodes.
 */
export function prune(target: Target, options: PruneChoice): Promise<readonly string[]> {
  return pruneRuns(statePorts(target), options);
}
