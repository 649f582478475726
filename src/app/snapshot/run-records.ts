// Reads and caches a node's run records while its connection is open, so that they can be evaluated after it is closed.
// Reads, below the node's var/lib/perennial: runs/*/journal.jsonl, clusters/NAME/runs/*/journal.jsonl, lock/*
import type { NodeName } from "../../core/model/address.ts";
import { AppError, isAppError, orError } from "../../core/model/errors.ts";
import { getOrCompute } from "../../core/model/memoize.ts";
import { makeReason, noReason } from "../../core/model/reason.ts";
import { clusterStateSubdirectory, nodeStateDirectory } from "../../core/model/run/state-paths.ts";
import { type LivenessCheck, checkHolderLocally } from "../../drivers/system/processes.ts";
import type { ReadableState } from "../../engine/journal/runs.ts";
import type { LockRecord } from "../../engine/lock/lock.ts";
import type { BackupSpace, ProcessLiveness, StateDirectory } from "../../engine/ports/state.ts";
import type { Place } from "../target/place.ts";

/** A lock that has not been released, and whether its holder is still running. */
export interface HeldLock {
  readonly record: LockRecord;
  readonly life: ProcessLiveness;
  /** Set if the holder runs on this machine, and `runs follow` prints its output. */
  readonly canFollow?: true;
}

export interface CachedRunRecords {
  /** A cached view of the node's `var/lib/perennial`. It replays the earlier reads, including their errors. */
  readonly state: ReadableState;
  /** The names of the clusters whose runs have copies on the node. */
  readonly clusters: readonly string[];
  /** The held lock, the error from reading it, or null if it is free. */
  readonly lock: HeldLock | AppError | null;
  /** The etcd backups of the target cluster's runs. Absent if they were not needed or could not be measured. */
  readonly backupSpace?: BackupSpace;
}

/** The run journals and the run lock that were read from a node. `runs` is null if no run is recorded on the node. */
export interface NodeRunRecords {
  readonly place: Place;
  /** The node's name in the cluster. */
  readonly name: NodeName;
  readonly runs: CachedRunRecords | null;
}

/**
 * Reads a node's journals and lock. Returns null if no run is recorded on the node. If reading a file fails with an AppError, the
 * error is thrown later, when the caller accesses that file. `clusterName` is the name of the target's cluster, whose journal
 * copies are looked up even if the node does not list that cluster.
 */
export async function readRunRecords(
  { state: open, checkLiveness: lifeOf = checkHolderLocally }: Pick<Place, "state" | "checkLiveness">,
  clusterName: string | null,
  measuresBackups = false,
): Promise<CachedRunRecords | null> {
  const opened = openOrDeferError(() => open(""), `/${nodeStateDirectory}`);
  const state = remembered(opened);
  const [own, others] = await Promise.all([orError(state.list("runs")), orError(state.list("clusters"))]);
  // If the connection has failed, each further read would log in again.
  if (isAppError(own) && "host" in own.params)
    return { state: failingState(state.path, own), clusters: [], lock: own };
  const clusters = isAppError(others) ? [] : others;
  if (!isAppError(own) && own.length === 0 && clusters.length === 0) return null;
  const { journalFile } = await import("../../engine/journal/journal.ts");
  const known = new Set([...clusters, ...(clusterName === null ? [] : [clusterName])]);
  const directories = ["", ...[...known].map((name) => `${clusterStateSubdirectory(name)}/`)];
  const journals = directories.map(async (directory) => {
    const runs = await orError(state.list(`${directory}runs`));
    const files = isAppError(runs) ? [] : runs.map((run) => `${directory}${journalFile(run)}`);
    await Promise.all(files.map((file) => orError(state.read(file))));
  });
  const measuring =
    measuresBackups && clusterName !== null
      ? opened.measureBackups?.(`${clusterStateSubdirectory(clusterName)}/runs`)
      : undefined;
  const [lock, space] = await Promise.all([
    orError(heldLock(state, lifeOf)),
    measuring && orError(measuring),
    ...journals,
  ]);
  return { state, clusters, lock, ...(space && !isAppError(space) && { backupSpace: space }) };
}

/**
 * Returns the lock if it is held, otherwise null.
 * @throws AppError `store-unreadable` for an invalid lock record; errors of the state directory
 */
export async function heldLock(state: ReadableState, lifeOf: LivenessCheck): Promise<HeldLock | null> {
  const { lockDirectory, readLock } = await import("../../engine/lock/lock.ts");
  const record = await readLock(state);
  if (record?.state !== "held") return null;
  if (!hasValidFields(record))
    throw new AppError("store-unreadable", {
      address: `${state.path}/${lockDirectory}`,
      reason: makeReason("lock-record-invalid"),
      cause: noReason,
    });
  return { record, life: await lifeOf(record.holder) };
}

/** Validates the fields of a lock record that messages display. Its other fields are only compared. */
function hasValidFields({ what, sinceAt, holder }: LockRecord): boolean {
  const texts: readonly unknown[] = [what, holder.user, holder.host];
  const numbers: readonly unknown[] = [sinceAt, holder.pid];
  return (
    texts.every((each) => typeof each === "string") && numbers.every((each) => Number.isSafeInteger(each))
  );
}

/**
 * Opens a state directory. If opening fails, returns a placeholder that throws the error on every read.
 * `path` is used in messages.
 */
export function openOrDeferError(
  open: () => ReadableState,
  path: string,
): ReadableState & Pick<StateDirectory, "measureBackups"> {
  try {
    return open();
  } catch (error) {
    if (!isAppError(error)) throw error;
    return failingState(path, error);
  }
}

function failingState(path: string, error: AppError): ReadableState {
  const refuse = (): Promise<never> => Promise.reject(error);
  return { path, list: refuse, read: refuse };
}

/** Returns a view of a state directory that reads each file and lists each directory once. */
export function remembered(state: ReadableState): ReadableState {
  const lists = new Map<string, Promise<readonly string[]>>();
  const files = new Map<string, Promise<Uint8Array | null>>();
  return {
    path: state.path,
    list: (directory) => getOrCompute(lists, directory, (key) => state.list(key)),
    read: (file) => getOrCompute(files, file, (key) => state.read(key)),
  };
}
