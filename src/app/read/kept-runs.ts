// What a node keeps of runs, read while the way to it is open: the way may be closed when it is judged.
//
// INPUTS  var/lib/perennial of the node: runs/*/journal.jsonl, clusters/NAME/runs/*/journal.jsonl, lock/*
import { AppError, isAppError } from "../../core/model/errors.ts";
import { type LifeOf, systemProcesses } from "../../drivers/shared/processes.ts";
import type { Life } from "../../engine/ports/state.ts";
import type { LockRecord } from "../../engine/lock.ts";
import type { ReadableState } from "../../engine/runs.ts";
import { partOf, stateOnNode } from "../../core/model/state-places.ts";
import type { Place } from "../session/place.ts";
import type { ReadPlace } from "./read-places.ts";

/** A lock that was not given back. */
export interface HeldLock {
  readonly record: LockRecord;
  readonly life: Life;
}

export interface KeptRuns {
  /** The node's `var/lib/perennial`: answers what was asked while it was read, errors among them. */
  readonly state: ReadableState;
  /** Clusters of which it has copies of runs. */
  readonly clusters: readonly string[];
  /** null for a lock that is free. */
  readonly lock: HeldLock | AppError | null;
}

/** A node that was read, and what it keeps of runs; null for none. */
export interface Keeping extends Pick<ReadPlace, "place" | "name"> {
  readonly runs: KeptRuns | null;
}

/** As far as this machine knows. */
export const lifeHere: LifeOf = async (actor) => systemProcesses().isAlive(actor);

/**
 * null for a node on which nothing is known of any run. Coded errors are kept and thrown at the question that they concern.
 * `asked` is the cluster that the question is about: whether the node has copies of its runs is read as well.
 */
export async function keptRuns(
  { state: open, lifeOf = lifeHere }: Pick<Place, "state" | "lifeOf">,
  asked: string | null,
): Promise<KeptRuns | null> {
  const state = remembered(openedOrRefusing(() => open(""), `/${stateOnNode}`));
  const [own, others] = await Promise.all([orError(state.list("runs")), orError(state.list("clusters"))]);
  const clusters = isAppError(others) ? [] : others;
  if (!isAppError(own) && own.length === 0 && clusters.length === 0) return null;
  const { journalFile } = await import("../../engine/journal.ts");
  const known = new Set([...clusters, ...(asked === null ? [] : [asked])]);
  const folders = ["", ...[...known].map((name) => `${partOf(name)}/`)];
  const journals = folders.map(async (folder) => {
    const runs = await orError(state.list(`${folder}runs`));
    const files = isAppError(runs) ? [] : runs.map((run) => `${folder}${journalFile(run)}`);
    await Promise.all(files.map((file) => orError(state.read(file))));
  });
  const [lock] = await Promise.all([orError(heldLock(state, lifeOf)), ...journals]);
  return { state, clusters, lock };
}

/** @throws AppError `store-unreadable` for a record that is none; what the state directory throws */
export async function heldLock(state: ReadableState, lifeOf: LifeOf): Promise<HeldLock | null> {
  const { lockFolder, readLock } = await import("../../engine/lock.ts");
  const record = await readLock(state);
  if (record?.state !== "held") return null;
  if (!isWhole(record))
    throw new AppError("store-unreadable", {
      address: `${state.path}/${lockFolder}`,
      reason: "not the record of a lock",
      cause: "",
    });
  return { record, life: await lifeOf(record.holder) };
}

/** Only what sentences are made of: the rest of a record that somebody else wrote is compared and no more. */
function isWhole({ what, sinceAt, holder }: LockRecord): boolean {
  const texts: readonly unknown[] = [what, holder.user, holder.host];
  const numbers: readonly unknown[] = [sinceAt, holder.pid];
  return (
    texts.every((each) => typeof each === "string") && numbers.every((each) => Number.isSafeInteger(each))
  );
}

/** One that cannot even be opened says so to every question. `path` is for messages. */
export function openedOrRefusing(open: () => ReadableState, path: string): ReadableState {
  try {
    return open();
  } catch (error) {
    if (!isAppError(error)) throw error;
    const refuse = async (): Promise<never> => {
      throw error;
    };
    return { path, list: refuse, read: refuse };
  }
}

function remembered(state: ReadableState): ReadableState {
  const lists = new Map<string, Promise<readonly string[]>>();
  const files = new Map<string, Promise<Uint8Array | null>>();
  return {
    path: state.path,
    list: (folder) => once(lists, folder, (what) => state.list(what)),
    read: (file) => once(files, file, (what) => state.read(what)),
  };
}

function once<T>(
  answers: Map<string, Promise<T>>,
  what: string,
  ask: (what: string) => Promise<T>,
): Promise<T> {
  const answer = answers.get(what) ?? ask(what);
  answers.set(what, answer);
  return answer;
}

export async function orError<T>(answer: Promise<T>): Promise<T | AppError> {
  try {
    return await answer;
  } catch (error) {
    if (isAppError(error)) return error;
    throw error;
  }
}
