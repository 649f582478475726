// Finds the disks on which `runs prune` would free much space.
import { join } from "node:path";
import { isAppError } from "../../core/model/errors.ts";
import { clusterStateSubdirectory } from "../../core/model/run/state-paths.ts";
import { systemClock } from "../../drivers/system/system-ports.ts";
import { findPrunableRuns, listRuns } from "../../engine/journal/runs.ts";
import type { BackupSpace } from "../../engine/ports/state.ts";
import { mainState } from "../target/target.ts";
import type { OldBackups, Snapshot } from "./snapshot.ts";

type Disk = BackupSpace & Pick<OldBackups, "node" | "path">;

/** Backups are reported once their size reaches this fraction of the free space. */
const reportedShare = 0.1;

/** Returns nothing while a run may be open or a node is unreachable, because any backup may then be needed. */
export async function readOldBackups(snapshot: Snapshot): Promise<readonly OldBackups[]> {
  const { runs, unread } = snapshot;
  if (unread.length > 0 || runs.some(({ open, faults }) => open !== undefined || faults.length > 0))
    return [];
  try {
    return await findOldBackups(snapshot, await listDisks(snapshot));
  } catch (error) {
    // An unknown size says nothing about the certificates, so it must not fail their check.
    if (isAppError(error)) return [];
    throw error;
  }
}

async function listDisks({ target, nodes }: Snapshot): Promise<readonly Disk[]> {
  const main = mainState(target);
  const path = join(main.path, "runs");
  const space = await main.measureBackups?.("runs");
  const own = space ? [{ ...space, path, node: target.cluster ? "" : (nodes[0]?.name ?? "") }] : [];
  const onNodes = nodes.flatMap(({ name, place, runs }) => {
    if (!runs?.backupSpace) return [];
    const directory = join(runs.state.path, clusterStateSubdirectory(target.cluster?.name ?? ""), "runs");
    return place.isLocal && directory === path ? [] : [{ ...runs.backupSpace, node: name, path: directory }];
  });
  return [...own, ...onNodes];
}

async function findOldBackups({ state }: Snapshot, disks: readonly Disk[]): Promise<readonly OldBackups[]> {
  // Old journals and plans are read only if the backups are large.
  if (disks.every((disk) => measureIfLarge(disk, [...disk.bytesByRun.keys()]) === null)) return [];
  const listings = await listRuns(state);
  const withBackup = listings.filter(({ run }) => disks.some(({ bytesByRun }) => bytesByRun.has(run)));
  const kept = withBackup.find(({ view }) => view?.state === "succeeded") ?? withBackup[0];
  if (kept === undefined) return [];
  const keep = listings.indexOf(kept) + 1;
  const old = (await findPrunableRuns(state, { keep, olderThanMs: 0 }, systemClock.now())).map(
    ({ run }) => run,
  );
  return disks.flatMap((disk) => {
    const size = measureIfLarge(disk, old);
    return size === null ? [] : [{ node: disk.node, path: disk.path, ...size, keep }];
  });
}

function measureIfLarge(
  { bytesByRun, freeBytes }: BackupSpace,
  runs: readonly string[],
): Pick<OldBackups, "bytes" | "freeBytes"> | null {
  const bytes = runs.reduce((sum, run) => sum + (bytesByRun.get(run) ?? 0), 0);
  return freeBytes !== null && bytes > freeBytes * reportedShare ? { bytes, freeBytes } : null;
}
