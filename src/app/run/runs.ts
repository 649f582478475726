// The use cases for existing runs: resume, rollback, close, list, show, report and prune.
import { join } from "node:path";
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { Outlook } from "../../core/model/outlook.ts";
import type { Plan } from "../../core/model/plan.ts";
import type { RunId, RunSummary } from "../../core/model/run.ts";
import type { RunRecord } from "../../core/model/run-record.ts";
import { systemClock } from "../../drivers/shared/world.ts";
import { closeRun } from "../../engine/close-run.ts";
import { lockFolder } from "../../engine/lock.ts";
import { outlookOf } from "../../engine/outlook.ts";
import { resumeRun } from "../../engine/resume-run.ts";
import { rollbackRun } from "../../engine/rollback-run.ts";
import type { RunOptions } from "../../engine/run-context.ts";
import type { RunResult } from "../../engine/run-result.ts";
import { lastUndoable, listRuns, prunable, pruneRuns, showRun, unfinishedRun } from "../../engine/runs.ts";
import { endStaleCopies } from "../../engine/runs-elsewhere.ts";
import { overruledDoubts, refuseOther } from "./apply.ts";
import { findRuns, openAmong, runPlaces, whereKnown } from "./run-copies.ts";
import { summaryOf } from "./run-summary.ts";
import { mainState, placeOfNode, type Session } from "../session/session.ts";
import { nodesOf, portsOf, statePorts, withFilesOf, withPlan, withStores } from "../session/session-ports.ts";
import { refuseStrandedRun } from "./stranded-run.ts";
import { inParallel, nodesAtOnce } from "../in-parallel.ts";

export interface Resumed {
  readonly result: RunResult;
  /** The plan with which the run was started. It lists what to restart and what was left out. */
  readonly plan: Plan;
}

/**
 * Resumes `run`, or the unfinished run if `run` is null. A run that was started on another machine is taken over from its copies
 * on the nodes. Returns null if there is nothing to resume.
 */
export async function resume(
  session: Session,
  run: string | null,
  options: RunOptions,
): Promise<Resumed | null> {
  const id = run === null ? await unfinishedId(session) : await idOf(session, run);
  if (id === null) {
    await bringCopiesUpToDate(session);
    return null;
  }
  const { plan, view } = await showRunOf(session, id);
  refuseOther(session, plan);
  await refuseStrandedRun(session, { run: id, plan, view });
  // A rollback does not depend on the clock.
  const overruled = view.state === "rolling-back" ? [] : await overruledDoubts(session, plan, options);
  try {
    const result = await withPlan(session, plan, (ports) => resumeRun(ports, id, { ...options, overruled }));
    return { result, plan };
  } catch (error) {
    // Another operator has finished the run in the meantime.
    if (run === null && isAppError(error, "run-not-open")) return null;
    throw error;
  }
}

async function unfinishedId(session: Session): Promise<RunId | null> {
  const found = openAmong(await findRuns(runPlaces(session)));
  return found?.run ?? (await unfinishedRun(mainState(session)))?.run ?? null;
}

/** Resolves `last` to the newest run, on whichever machine it was started. @throws AppError `run-unknown` */
async function idOf(session: Session, run: RunId): Promise<RunId> {
  if (run !== "last") return run;
  const [newest] = await findRuns(runPlaces(session));
  if (!newest) throw new AppError("run-unknown", { run });
  return newest.run;
}

/**
 * Updates stale journal copies. A node that was unreachable when a run ended still sees it as open, and would refuse new runs.
 */
async function bringCopiesUpToDate(session: Session): Promise<void> {
  if (session.cluster === null || (await listRuns(mainState(session))).length === 0) return;
  await endStaleCopies(statePorts(session));
}

/** Reads a run from the first place that has it. @throws AppError `run-unknown`, `plan-invalid`, `journal-damaged` */
function showRunOf(session: Session, run: RunId): ReturnType<typeof showRun> {
  return whereKnown(runPlaces(session), run, (state) => showRun(state, run));
}

/**
 * Resolves `last` to the newest run that may have changed something, on whichever machine it was started. Any other ID is
 * returned unchanged.
 * @throws AppError `run-unknown`
 */
export async function undoableRun(session: Session, run: string): Promise<RunId> {
  if (run !== "last") return run;
  const newest = (await findRuns(runPlaces(session))).find(({ view }) => view.state !== "abandoned");
  // `findRuns` returns only the newest of the operator's own runs, so search the older ones too.
  return newest?.run ?? lastUndoable(mainState(session));
}

/** Previews what {@link rollback} would restore. @throws AppError `run-unknown`, `store-mismatch` for a damaged backup */
export async function rollbackOutlook(session: Session, run: RunId): Promise<Outlook> {
  const { plan, view } = await showRunOf(session, run);
  refuseOther(session, plan);
  return withFilesOf(session, plan, (ports) => outlookOf({ ports, plan, run }, view));
}

/** Rolls back a run. `run` is an ID or `last`. @throws AppError `rollback-refused`, `rollback-expired`, `run-unknown` */
export async function rollback(
  session: Session,
  run: string,
  options: RunOptions & { readonly acceptExpired: boolean },
): Promise<RunResult> {
  const id = await undoableRun(session, run);
  const { plan } = await showRunOf(session, id);
  refuseOther(session, plan);
  return withPlan(session, plan, (ports) => rollbackRun(ports, id, options));
}

/**
 * Closes an open run and keeps its changes. It skips nodes that are unreachable or no longer in the cluster file, and returns
 * their names.
 * @throws AppError `run-not-open`, `locked`
 */
export async function close(session: Session, run: RunId, options: RunOptions): Promise<readonly string[]> {
  const { plan } = await showRunOf(session, run);
  const names = [...new Set(nodesOf(plan))].toSorted();
  const asked = await inParallel(names, nodesAtOnce, async (name) => {
    try {
      const place = placeOfNode(session, name);
      await place.state("").list(lockFolder);
      return [{ name, place }];
    } catch (error) {
      if (isAppError(error) && session.cluster !== null) return [];
      throw error;
    }
  });
  const nodes = asked.flat();
  const swept = await withStores(nodes, (stores) =>
    closeRun(portsOf(session, { nodes, stores, live: null }), run, {
      ...options,
      nodes: nodes.map(({ name }) => name),
    }),
  );
  return names.filter((name) => !swept.includes(name));
}

/**
 * Lists the runs in the operator's state directory, newest first. A damaged journal is an error, because it may hide an open run.
 */
export async function runs(session: Session): Promise<readonly RunSummary[]> {
  const state = mainState(session);
  const listings = await listRuns(state);
  return Promise.all(
    listings.map(async ({ run, error }) => {
      if (error) throw error;
      return summaryOf(await showRun(state, run));
    }),
  );
}

/** Returns the summary of a run. For a run that was started on another machine, it uses the copies on the nodes. */
export async function show(session: Session, run: string): Promise<RunSummary> {
  return summaryOf(await showRunOf(session, await idOf(session, run)));
}

/**
 * Returns a run's summary, plan and journal, for its report. @throws AppError `run-unknown`, `journal-damaged`, `plan-invalid`
 */
export async function record(session: Session, run: string): Promise<RunRecord> {
  const details = await showRunOf(session, await idOf(session, run));
  const summary = summaryOf(details);
  const { plan, entries } = details;
  return { summary, plan, entries, folder: join(session.stateDirectory, "runs", summary.run) };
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
export function prunableRuns(session: Session, options: PruneChoice): Promise<readonly PrunableRun[]> {
  return prunable(mainState(session), options, systemClock.now());
}

/** Deletes old runs with their backups and copies on all nodes. It takes all locks first, so that no node is left out. */
export function prune(session: Session, options: PruneChoice): Promise<readonly string[]> {
  return pruneRuns(statePorts(session), options);
}
