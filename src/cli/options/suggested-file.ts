// Chooses the cluster file that suggested commands name: cluster.yaml, cluster-2.yaml and so on.
import { lstatSync } from "node:fs";
import type { Target } from "../../app/target/target.ts";
import { defaultClusterFile, type SuggestedFile } from "../../report/commands/cluster-file.ts";

/** Returns the file that lists the target's node, or else an unused name. */
export async function chooseClusterFile(target: Target, first = defaultClusterFile): Promise<SuggestedFile> {
  const { taken, unused } = listFileNames(first);
  if (taken.length === 0 || target.kind !== "node") return unused;
  const { findOwnClusterFile } = await import("../../app/snapshot/own-cluster-file.ts");
  const path = await findOwnClusterFile(target, taken);
  return path === null ? unused : { path, exists: true };
}

/** Numbers the name `first` until it is unused. */
export function listFileNames(first = defaultClusterFile): {
  readonly taken: readonly string[];
  readonly unused: SuggestedFile;
} {
  const taken: string[] = [];
  let path = first;
  while (isTaken(path)) {
    taken.push(path);
    path = first.replace(/(?:\.ya?ml)?$/i, `-${taken.length + 1}$&`);
  }
  return { taken, unused: { path, exists: false } };
}

function isTaken(path: string): boolean {
  try {
    return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch {
    // `init` reports a directory that it cannot access.
    return false;
  }
}
