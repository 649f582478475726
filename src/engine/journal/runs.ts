// Lists, reads and prunes the runs of a state directory, and finds the unfinished one.
import { dayMs } from "../../core/model/duration.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { decodePlan } from "../../core/model/plan/decode-refusal.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { makeReason } from "../../core/model/reason.ts";
import type { StoredPlan } from "../../core/model/run/encode-records.ts";
import type { RunId } from "../../core/model/run/run-state.ts";
import type { JournalEntry } from "../../core/model/run/run.ts";
import { isObject, tryParseJsonBytes, objectOrEmpty } from "../../core/model/untrusted-json.ts";
import { isIntact } from "../../core/plan/common/digest.ts";
import { findRetainedRuns, type RunWithPlan } from "../../core/plan/rotation/retained-runs.ts";
import { withLock } from "../lock/with-lock.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import type { StateDirectory } from "../ports/state.ts";
import { deriveRun, isOpen, type RunView } from "./derive-run.ts";
import { isSummary } from "./journal-summary.ts";
import { journalFile, runDirectory } from "./journal.ts";
import { readJournal } from "./read-journal.ts";

/** The read-only part of a state directory, which is enough to inspect runs. */
export type ReadableState = Pick<StateDirectory, "path" | "read" | "list">;

/** Returns read-only access to a subdirectory that stores a separate set of runs. */
export function stateSubdirectory(state: ReadableState, dir: string): ReadableState {
  return {
    path: `${state.path}/${dir}`,
    read: (file) => state.read(`${dir}/${file}`),
    list: (directory) => state.list(`${dir}/${directory}`),
  };
}

/** Checks whether a name has the format of a run id. */
export function isRunId(name: string): boolean {
  return runIdPattern.test(name);
}

/**
 * An entry in the list of runs. It holds either the run's state or the error from reading its journal, so that one damaged journal
 * does not prevent listing the other runs.
 */
export type RunListing =
  | { readonly run: RunId; readonly view: RunView; readonly error: null }
  | { readonly run: RunId; readonly view: null; readonly error: AppError<"journal-damaged"> };

export interface RunDetails {
  readonly view: RunView;
  readonly plan: Plan;
  readonly entries: readonly JournalEntry[];
}

/** Lists the runs, newest first. Skips directories in which no run started. */
export async function listRuns(state: ReadableState): Promise<readonly RunListing[]> {
  const names = await state.list("runs");
  const listings = await Promise.all(names.toReversed().map((run) => listRun(state, run)));
  return listings.filter((listing) => listing !== null).toSorted(newestFirst);
}

/** Compares by the timestamp in the id, then by the journal's start time: a script can start two runs within one second. */
function newestFirst(a: RunListing, b: RunListing): number {
  const [left, right] = [runTimestamp(a.run), runTimestamp(b.run)];
  if (left !== right) return left < right ? 1 : -1;
  return (b.view?.startedAt ?? 0) - (a.view?.startedAt ?? 0);
}

/** Returns the timestamp part of a run id, which has a resolution of one second. */
export function runTimestamp(run: RunId): string {
  return run.slice(0, run.indexOf("-"));
}

/**
 * Returns the newest run that was not abandoned: the target of `rollback last`.
 * @throws AppError `run-unknown` if there are no runs; `run-not-open` if all were abandoned
 */
export async function findLastUndoableRun(state: StateDirectory): Promise<RunId> {
  const runs = await listRuns(state);
  const last = runs.find(({ view }) => view === null || view.state !== "abandoned");
  if (last) return last.run;
  const [newest] = runs;
  if (newest) throw new AppError("run-not-open", { run: newest.run, state: "abandoned" });
  throw new AppError("run-unknown", { run: "last" });
}

/** Returns the run and time of the newest entry in all readable journals; null if there is none. */
export async function newestEntry(
  state: ReadableState,
): Promise<{ readonly run: RunId; readonly at: number } | null> {
  const runs = (await state.list("runs")).filter(isRunId).toReversed();
  // Read in parallel, so that a remote state directory needs only one round trip.
  const youngest = await Promise.all(
    runs.map(async (run) => {
      try {
        const entries = await readEntries(state, run);
        if (entries[0]?.body.type !== "run-started") return [];
        return [{ run, at: Math.max(...entries.map((entry) => entry.at)) }];
      } catch (error) {
        if (isAppError(error, "journal-damaged")) return [];
        throw error;
      }
    }),
  );
  const [newest = null] = youngest.flat().toSorted((a, b) => b.at - a.at);
  return newest;
}

/** Returns the open run, or null. @throws AppError `journal-damaged` for any damaged journal, because that run may be open */
export async function unfinishedRun(state: ReadableState): Promise<RunView | null> {
  const listings = await listRuns(state);
  const damaged = listings.find(({ error }) => error !== null);
  if (damaged?.error) throw damaged.error;
  return listings.find(({ view }) => view !== null && isOpen(view))?.view ?? null;
}

/** Reads a run's state, plan and journal entries. @throws AppError `run-unknown`, `journal-damaged`, `plan-invalid` */
export async function readRunDetails(state: ReadableState, run: RunId): Promise<RunDetails> {
  const entries = await readEntries(state, run);
  const view = deriveRun(entries);
  if (view === null || isSummary(entries)) throw new AppError("run-unknown", { run });
  return { view, entries, plan: await readPlan(state, view) };
}

export interface PruneOptions {
  /** Number of newest runs to keep. Default 5. */
  readonly keep?: number;
  /** Minimum age of a pruned run, in ms. Default 90 days. */
  readonly olderThanMs?: number;
  /** Limits pruning to these runs, even if others have become old enough meanwhile. Default: no limit. */
  readonly only?: ReadonlySet<RunId>;
  readonly breakLock?: boolean;
}

/**
 * Returns the runs that {@link pruneRuns} would remove: those older than `olderThanMs` and not among the newest `keep`. Open runs,
 * runs with a damaged journal and the runs of an unfinished key rotation are never included.
 */
export async function findPrunableRuns(
  state: ReadableState,
  { keep = 5, olderThanMs = 90 * dayMs, only }: PruneOptions,
  now: number,
): Promise<readonly RunView[]> {
  const listings = await listRuns(state);
  const old = listings
    .slice(keep)
    .flatMap(({ view }) => view ?? [])
    .filter(
      (view) =>
        !isOpen(view) &&
        now - (view.endedAt ?? view.startedAt) > olderThanMs &&
        (only === undefined || only.has(view.run)),
    );
  if (old.length === 0) return [];
  const planned = await Promise.all(listings.map(({ view }) => readRunWithPlan(state, view)));
  const needed = findRetainedRuns(planned.filter((each) => each !== null));
  return old.filter(({ run }) => !needed.has(run));
}

/** Returns null if the run is too damaged to be rolled back. */
async function readRunWithPlan(state: ReadableState, view: RunView | null): Promise<RunWithPlan | null> {
  if (view === null) return null;
  try {
    return { run: view.run, state: view.state, plan: await readPlan(state, view) };
  } catch (error) {
    if (isAppError(error, "plan-invalid")) return null;
    throw error;
  }
}

/** Removes the runs that {@link findPrunableRuns} selects, including their backups, and returns their ids. */
export async function pruneRuns(ports: EnginePorts, options: PruneOptions = {}): Promise<readonly RunId[]> {
  const { breakLock = false } = options;
  const tell = ports.audience.emit.bind(ports.audience);
  return withLock(ports, { what: "runs prune", breakLock, emit: tell }, async (lock) => {
    const old = await findPrunableRuns(ports.state, options, ports.clock.now());
    // Remove the oldest first. A rotation whose last run is missing would count as unfinished.
    for (const { run } of old.toReversed()) {
      await lock.fence();
      await removeRun(ports.state, run);
    }
    return old.map(({ run }) => run);
  });
}

/** Removes the directories of runs that crashed before their first journal entry. The caller must hold the lock. */
export async function removeUnstartedRuns(state: StateDirectory): Promise<void> {
  for (const run of await state.list("runs")) {
    if (!runIdPattern.test(run)) continue;
    if ((await readEntries(state, run)).length === 0) await removeRun(state, run);
  }
}

const runIdPattern = /^\d{8}T\d{6}Z-[0-9a-f]{6}$/;

/**
 * Removes a run's directory. The journal is removed first, so that a partly removed directory is never mistaken for a run that
 * still has its backups.
 */
export async function removeRun(state: StateDirectory, run: RunId): Promise<void> {
  await state.remove(journalFile(run));
  await state.remove(runDirectory(run));
}

async function listRun(state: ReadableState, run: RunId): Promise<RunListing | null> {
  if (!runIdPattern.test(run)) return null;
  try {
    const view = deriveRun(await readEntries(state, run));
    return view === null ? null : { run, view, error: null };
  } catch (error) {
    if (!isAppError(error, "journal-damaged")) throw error;
    return { run, view: null, error };
  }
}

/** Returns the run's journal entries; empty if the run does not exist. */
export async function readEntries(state: ReadableState, run: RunId): Promise<readonly JournalEntry[]> {
  if (!runIdPattern.test(run)) throw new AppError("run-unknown", { run });
  const file = journalFile(run);
  const bytes = await state.read(file);
  return bytes === null ? [] : readJournal(bytes, `${state.path}/${file}`).entries;
}

async function readPlan(state: ReadableState, view: RunView): Promise<Plan> {
  const file = `${runDirectory(view.run)}/plan.json`;
  const plan = tryParseJsonBytes((await state.read(file)) ?? new Uint8Array());
  if (!isPlan(plan) || plan.digest !== view.planDigest || !isIntact(plan)) {
    throw new AppError("plan-invalid", {
      path: `${state.path}/${file}`,
      reason: makeReason("plan-differs-from-journal"),
    });
  }
  return decodePlan(plan);
}

/** Checks only the basic shape. The caller verifies the digest. */
function isPlan(value: unknown): value is StoredPlan {
  const { format, digest, phases, profile } = objectOrEmpty(value);
  return (
    format === "perennial/plan/v1" && typeof digest === "string" && Array.isArray(phases) && isObject(profile)
  );
}
