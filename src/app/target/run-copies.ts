// Manages the copies of a run's plan and journal on the nodes, from which another operator can find and take over the run.
// Writes clusters/NAME/runs/RUN/{plan.json,journal.jsonl} on the nodes, and both files in the operator's state directory when a
// run is taken over.
import type { NodeName } from "../../core/model/address.ts";
import { AppError, attempt, isAppError } from "../../core/model/errors.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import type { RunId } from "../../core/model/run/run-state.ts";
import type { Actor, JournalEntry } from "../../core/model/run/run.ts";
import { clusterStateSubdirectory } from "../../core/model/run/state-paths.ts";
import { chooseJournal, type KnownJournal } from "../../engine/journal/choose-journal.ts";
import { deriveRun, isOpen, type RunView } from "../../engine/journal/derive-run.ts";
import { isSummary } from "../../engine/journal/journal-summary.ts";
import { journalFile, runDirectory } from "../../engine/journal/journal.ts";
import { createJournalReader, encodeEntries, type readJournal } from "../../engine/journal/read-journal.ts";
import { isRunId, type ReadableState, runTimestamp, readRunDetails } from "../../engine/journal/runs.ts";
import type { AdoptedRun, RunCopies } from "../../engine/ports/engine-ports.ts";
import type { StateDirectory } from "../../engine/ports/state.ts";
import { mainState, type Target } from "./target.ts";
import { createCopyWriter } from "./write-run-copies.ts";

/** A state directory that contains runs. `node` is null for the directory on the operator's machine. */
export interface RunPlace {
  readonly node: NodeName | null;
  readonly state: ReadableState;
}

/** Returns the operator's state directory and, for a cluster, each node's directory with copies of the plans and journals. */
export function runPlaces(target: Target): readonly RunPlace[] {
  const { cluster, places } = target;
  const copies = target.kind === "cluster" ? places : [];
  return [
    { node: null, state: mainState(target) },
    ...copies.map((place) => ({
      node: place.nodeName ?? "",
      state: place.state(clusterStateSubdirectory(cluster?.name ?? "")),
    })),
  ];
}

interface CopyPlaces {
  readonly main: StateDirectory;
  readonly nodes: ReadonlyMap<NodeName, StateDirectory>;
  /** The nodes that receive copies, best candidates for a full copy first. Excludes a node whose state directory is `main` itself. */
  readonly copied: readonly NodeName[];
  readonly self: () => Actor;
}

export function runCopies({ main, nodes, copied, self }: CopyPlaces): RunCopies {
  const places: readonly RunPlace[] = [
    { node: null, state: main },
    ...[...nodes].map(([node, state]) => ({ node, state })),
  ];
  const receivers = copied.flatMap((node) => {
    const state = nodes.get(node);
    return state ? [{ node, state }] : [];
  });
  return {
    update: createCopyWriter(main, receivers),
    adopt: (run, claim) => adopt({ main, places, self }, run, claim),
    importEnded: (run) => importEnded({ main, places }, run),
  };
}

interface AdoptOptions {
  readonly main: StateDirectory;
  readonly places: readonly RunPlace[];
  readonly self: () => Actor;
}

/** Takes over a run by atomically installing a node's newer journal. Returns null if the operator's own journal is the newest. */
async function adopt(
  { main, places, self }: AdoptOptions,
  run: RunId,
  { at, token }: { readonly at: number; readonly token: number },
): Promise<AdoptedRun | null> {
  const newest = chooseJournal(await journalsOf(places, run));
  if (newest === undefined || newest.from.node === null) return null;
  const { node, state } = newest.from;
  const view = deriveRun(newest.entries);
  if (view === null) return null;
  await copyPlan(main, state, run);
  const body = { type: "adopted", actor: self(), from: node } as const;
  const { text } = encodeEntries([...newest.entries, { at, token, body }]);
  await main.replace(journalFile(run), new TextEncoder().encode(text));
  const hasSnapshot = view.snapshots.some((one) => one.form === "snapshot" && one.node === undefined);
  return { run, from: node, begunBy: view.actor, hasSnapshot };
}

async function importEnded({ main, places }: Omit<AdoptOptions, "self">, run: RunId): Promise<boolean> {
  const newest = chooseJournal(await journalsOf(places, run));
  const view = newest ? deriveRun(newest.entries) : null;
  if (newest === undefined || view === null || isOpen(view)) return false;
  const bytes = await newest.from.state.read(journalFile(run));
  if (bytes !== null) await main.replace(journalFile(run), bytes);
  return bytes !== null;
}

async function copyPlan(main: StateDirectory, from: ReadableState, run: RunId): Promise<void> {
  const file = `${runDirectory(run)}/plan.json`;
  const bytes = await from.read(file);
  if (bytes !== null) await main.create(file, bytes);
}

type PlacedJournal = KnownJournal<RunPlace>;

/** Reads all full copies of a run's journal. @throws AppError `journal-damaged`, because the damaged copy might be the newest */
async function journalsOf(places: readonly RunPlace[], run: RunId): Promise<readonly PlacedJournal[]> {
  const parse = createJournalReader();
  const found = await Promise.all(places.map((place) => journalAt(place, run, parse)));
  return found.flat().filter(({ entries }) => !isSummary(entries));
}

/**
 * Reads one copy of a run's journal. Empty if there is none. @throws AppError `journal-damaged`; errors of the state directory
 */
async function journalAt(
  from: RunPlace,
  run: RunId,
  parse: typeof readJournal,
): Promise<readonly PlacedJournal[]> {
  const path = `${from.state.path}/${journalFile(run)}`;
  const bytes = await from.state.read(journalFile(run));
  const entries: readonly JournalEntry[] = bytes === null ? [] : parse(bytes, path).entries;
  return entries.length === 0 ? [] : [{ from, path, entries }];
}

export interface FoundRun {
  readonly run: RunId;
  /** The run's state according to its newest journal. */
  readonly view: RunView;
  /** The state directory that has the newest journal. */
  readonly from: RunPlace;
  /** The time of the newest journal entry, in ms since the epoch. */
  readonly heardAt: number;
  /** True if no full copy was found. The plan is then unavailable, and `view` lacks most steps. */
  readonly isSummary: boolean;
}

/** A failure to read one run's journal, or a whole state directory if `run` is null. */
export interface RunReadFailure {
  readonly place: RunPlace;
  readonly run: RunId | null;
  readonly error: AppError;
}

export interface RunSurvey {
  /** The runs, newest first, each according to its newest intact journal. */
  readonly found: readonly FoundRun[];
  readonly faults: readonly RunReadFailure[];
}

/**
 * Returns the newest run in each state directory, and all runs that are recorded on nodes but not on the operator's machine,
 * newest first. If a directory cannot be read, its error is thrown if `needed` returns true for the directory, and is ignored
 * otherwise. Without `needed`, the error is thrown only if no run is found at all.
 * @throws AppError `journal-damaged`; errors of the state directories
 */
export async function findRuns(
  places: readonly RunPlace[],
  needed?: (place: RunPlace) => boolean,
): Promise<readonly FoundRun[]> {
  const { found, faults } = await surveyRuns(places);
  const isNeeded = needed ?? (() => found.length === 0);
  // An unreadable journal might belong to the newest run, or to the unfinished one.
  const fault = faults.find(({ run, place }) => run !== null || isNeeded(place));
  if (fault) throw fault.error;
  return found;
}

/** Finds the same runs as {@link findRuns}, but returns read errors in `faults` instead of throwing them. */
export async function surveyRuns(places: readonly RunPlace[]): Promise<RunSurvey> {
  const listed = await Promise.all(places.map(listRunsOf));
  const own = new Set(listed.find(({ place }) => place.node === null)?.names);
  // IDs from the same second do not reveal their order, so read all of their journals.
  const wanted = listed.flatMap(({ names }) =>
    names.filter((run) => !own.has(run) || runTimestamp(run) === runTimestamp(names[0] ?? run)),
  );
  // Read only from directories that list the run. A node's connection may be closed by now, and only listed runs are cached.
  const placesWithRun = (run: RunId): readonly RunPlace[] =>
    listed.filter(({ names }) => names.includes(run)).map(({ place }) => place);
  const runs = await Promise.all([...new Set(wanted)].map((run) => surveyRun(placesWithRun(run), run)));
  const unlisted = listed.flatMap(({ place, error }) =>
    error === null ? [] : [{ place, run: null, error }],
  );
  return {
    found: runs.flatMap(({ found }) => found).toSorted((a, b) => b.view.startedAt - a.view.startedAt),
    faults: [...unlisted, ...runs.flatMap(({ faults }) => faults)],
  };
}

async function surveyRun(places: readonly RunPlace[], run: RunId): Promise<RunSurvey> {
  const parse = createJournalReader();
  const read = await Promise.all(places.map((place) => journalOrFault(place, run, parse)));
  const faults = read.flatMap((each) => ("error" in each ? [each] : []));
  let newest: PlacedJournal | undefined;
  for (const journal of read.flatMap((each) => ("error" in each ? [] : each))) {
    const chosen = attempt(() => chooseJournal(newest === undefined ? [journal] : [newest, journal]));
    if (isAppError(chosen)) faults.push({ place: journal.from, run, error: chosen });
    else newest = chosen;
  }
  const view = newest ? deriveRun(newest.entries) : null;
  if (newest === undefined || view === null) return { found: [], faults };
  const heardAt = newest.entries.at(-1)?.at ?? view.startedAt;
  return { found: [{ run, view, from: newest.from, heardAt, isSummary: isSummary(newest.entries) }], faults };
}

async function journalOrFault(
  place: RunPlace,
  run: RunId,
  parse: typeof readJournal,
): Promise<readonly PlacedJournal[] | RunReadFailure> {
  try {
    return await journalAt(place, run, parse);
  } catch (error) {
    if (!isAppError(error)) throw error;
    return { place, run, error };
  }
}

interface Listed {
  readonly place: RunPlace;
  /** Newest first. */
  readonly names: readonly RunId[];
  readonly error: AppError | null;
}

async function listRunsOf(place: RunPlace): Promise<Listed> {
  try {
    const names = (await place.state.list("runs")).filter(isRunId);
    return { place, names: names.toReversed(), error: null };
  } catch (error) {
    if (isAppError(error)) return { place, names: [], error };
    throw error;
  }
}

/** Returns the run that is waiting for `resume` or `rollback`, on whichever machine it was started. */
export function findOpenRun(runs: readonly FoundRun[]): FoundRun | undefined {
  return runs.find(({ view }) => isOpen(view));
}

/**
 * Reads a run's plan from the first state directory in `places` that contains it.
 * @throws AppError `run-unknown`, `plan-invalid`, `journal-damaged`
 */
export async function readRunPlan(places: readonly RunPlace[], run: RunId): Promise<Plan> {
  const { plan } = await readFromFirstPlace(places, run, (state) => readRunDetails(state, run));
  return plan;
}

/**
 * Calls `read` on the first state directory in `places` that contains the run, and returns the result.
 * @throws AppError `run-unknown`, and the errors of `read`
 */
export async function readFromFirstPlace<T>(
  places: readonly RunPlace[],
  run: string,
  read: (state: ReadableState) => Promise<T>,
): Promise<T> {
  for (const { state } of places) {
    try {
      return await read(state);
    } catch (error) {
      if (!isAppError(error, "run-unknown")) throw error;
    }
  }
  throw new AppError("run-unknown", { run });
}
