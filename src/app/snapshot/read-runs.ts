// Reads the runs of a target from its main state directory and from the records of its nodes.
import { lstatSync } from "node:fs";
import { join, resolve } from "node:path";
import { clusterStateSubdirectory, nodeStateDirectory } from "../../core/model/run/state-paths.ts";
import type { ReadableState } from "../../engine/journal/runs.ts";
import { type Target, mainState } from "../target/target.ts";
import { type NodeRunRecords, openOrDeferError, remembered } from "./run-records.ts";
import type { RunGroupState } from "./run-states.ts";

/** Opens the target's state directory for one snapshot. If it is on one of the nodes, the reads of that node are reused. */
export function openMainState(target: Target, nodes: readonly NodeRunRecords[]): ReadableState {
  const { stateDirectory: path, cluster } = target;
  const prefix = cluster ? `${clusterStateSubdirectory(cluster.name)}/` : "";
  const isMain = ({ place }: NodeRunRecords): boolean =>
    place.isLocal ? resolve(place.root, nodeStateDirectory, prefix) === path : place.keepsRuns === true;
  const own = nodes.find(isMain)?.runs?.state;
  if (own)
    return {
      path,
      list: (directory) => own.list(prefix + directory),
      read: (file) => own.read(prefix + file),
    };
  // Most snapshots need no journal, so the directory is opened on first use.
  let state: ReadableState | undefined;
  const open = (): ReadableState => (state ??= openOrDeferError(() => mainState(target), path));
  return remembered({ path, list: (directory) => open().list(directory), read: (file) => open().read(file) });
}

/** Returns the state of the runs on `nodes` and in `main`. To keep checks fast, the journal reader is loaded only if there are runs. */
export async function readRuns(
  target: Target,
  nodes: readonly NodeRunRecords[] = [],
  main = openMainState(target, nodes),
): Promise<readonly RunGroupState[]> {
  if (nodes.every(({ runs }) => runs === null) && !mayHaveRuns(target.stateDirectory)) return [];
  return (await import("./run-states.ts")).readRunStates(target, nodes, main);
}

/** Returns false only if the directory certainly has no runs. */
function mayHaveRuns(directory: string): boolean {
  try {
    return lstatSync(join(directory, "runs"), { throwIfNoEntry: false }) !== undefined;
  } catch {
    return true;
  }
}
