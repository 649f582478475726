// Detects unfinished runs that were started from another state directory and affect the same node. A new run would delete their
// staged files.
//
// Two locations in each node's var/lib/perennial are searched:
// - runs/: the runs started on the node itself.
// - clusters/NAME/runs/: copies of cluster runs. A copy is ignored if the local state directory has the same run.
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { RunId } from "../../core/model/run/run-state.ts";
import type { EnginePorts, LockPlace } from "../ports/engine-ports.ts";
import { mapInParallel } from "../run/batches.ts";
import { hasTouchedNothing, isOpen, type RunView } from "./derive-run.ts";
import { summarizeJournal } from "./journal-summary.ts";
import { journalFile, runDirectory } from "./journal.ts";
import { stateSubdirectory, listRuns, readEntries, type ReadableState, unfinishedRun } from "./runs.ts";

interface RunLocation {
  readonly place: LockPlace;
  /** The name of the cluster; empty for runs that were started on the node itself. */
  readonly cluster: string;
  readonly state: ReadableState;
}

/**
 * Checks that the locked nodes have no unfinished run that was started from another state directory. Call this function only
 * while holding the lock.
 * @throws AppError `run-unfinished-elsewhere`, `journal-damaged`
 */
export async function checkNoForeignOpenRun(ports: EnginePorts): Promise<void> {
  const own = new Set(await ports.state.list("runs"));
  const places = ports.locks ?? [{ node: null, state: ports.state }];
  const open = await Promise.all(places.map((place) => firstOpen(ports, place, own)));
  const first = open.find((each) => each !== null);
  if (first) throw first;
}

/** Returns the unfinished run of the local state directory, unless another machine has taken it over and ended it. */
export async function findUnfinishedRun(ports: EnginePorts): ReturnType<typeof unfinishedRun> {
  const open = await unfinishedRun(ports.state);
  return open !== null && (await ports.copies?.importEnded(open.run)) ? findUnfinishedRun(ports) : open;
}

/**
 * Finds finished runs that a node's copy of the journal still shows as unfinished, updates those copies, and returns the ids of
 * the runs. This happens if a node was unreachable when the run ended. No lock is needed, because the journal of a finished run
 * does not change.
 */
export async function endStaleCopies(ports: EnginePorts): Promise<readonly RunId[]> {
  const ended = new Map<RunId, readonly number[]>();
  for (const { run, view } of await listRuns(ports.state)) {
    const journal = view && !isOpen(view) ? await ports.state.read(journalFile(run)) : null;
    if (journal)
      ended.set(run, [journal.length, summarizeJournal(await readEntries(ports.state, run)).length]);
  }
  const places = ports.locks ?? [];
  const stale = new Set((await Promise.all(places.map((place) => staleAt(ports, place, ended)))).flat());
  for (const run of stale) await ports.copies?.update(run);
  return [...stale];
}

/** @param ended the sizes in bytes of each finished run's journal and of its summary */
async function staleAt(
  ports: EnginePorts,
  place: LockPlace,
  ended: ReadonlyMap<RunId, readonly number[]>,
): Promise<readonly RunId[]> {
  try {
    const stale: RunId[] = [];
    for (const { state } of await listRunLocations(ports, place)) {
      const names = (await state.list("runs")).filter((run) => ended.has(run));
      const copies = await Promise.all(names.map((run) => state.read(journalFile(run))));
      stale.push(...names.filter((run, index) => !ended.get(run)?.includes(copies[index]?.length ?? 0)));
    }
    return stale;
  } catch (error) {
    if (isAppError(error)) return [];
    throw error;
  }
}

async function firstOpen(
  ports: EnginePorts,
  place: LockPlace,
  own: ReadonlySet<RunId>,
): Promise<AppError<"run-unfinished-elsewhere"> | null> {
  const locations = await mapInParallel(await listRunLocations(ports, place), async (directory) => ({
    directory,
    // Skip our own runs: the local journal is authoritative, and the copies may be older.
    others: await listRuns(without(directory.state, own)),
  }));
  for (const { directory, others } of locations) {
    const damaged = others.find(({ error }) => error !== null);
    if (damaged?.error) throw damaged.error;
    for (const { view } of others)
      if (
        view !== null &&
        isOpen(view) &&
        !hasTouchedNothing(view) &&
        !(await isOfOtherMachines(directory, view))
      )
        return refusal(directory, view);
  }
  return null;
}

/**
 * Returns true if a cluster run has made backups, but none here. Backups are stored on the machine that has the files, so this is
 * an operator's machine with only the journal, and nothing is staged on it.
 */
async function isOfOtherMachines(
  { cluster, state }: RunLocation,
  { run, images }: RunView,
): Promise<boolean> {
  return cluster !== "" && images.size > 0 && (await state.list(`${runDirectory(run)}/before`)).length === 0;
}

async function listRunLocations(ports: EnginePorts, place: LockPlace): Promise<readonly RunLocation[]> {
  const clusters = await place.state.list("clusters");
  const all: readonly RunLocation[] = [
    { place, cluster: "", state: place.state },
    ...clusters.map((cluster) => ({
      place,
      cluster,
      state: stateSubdirectory(place.state, `clusters/${cluster}`),
    })),
  ];
  // Skip our own state directory. The same path on another machine is a different directory.
  const isHere = place.node === null || place.isHere === true;
  return all.filter(({ state }) => !isHere || state.path !== ports.state.path);
}

function without(state: ReadableState, runs: ReadonlySet<RunId>): ReadableState {
  const list = async (directory: string): Promise<readonly string[]> => {
    const names = await state.list(directory);
    return directory === "runs" ? names.filter((name) => !runs.has(name)) : names;
  };
  return { ...state, list, read: (file) => state.read(file) };
}

function refusal(
  { place, cluster, state }: RunLocation,
  view: RunView,
): AppError<"run-unfinished-elsewhere"> {
  const { user, sudoUser, host } = view.actor;
  return new AppError("run-unfinished-elsewhere", {
    run: view.run,
    cluster,
    node: place.node ?? "",
    path: `${state.path}/${journalFile(view.run)}`,
    user: sudoUser ?? user,
    host,
    startedAt: view.startedAt,
  });
}
