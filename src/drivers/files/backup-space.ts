// Measures the etcd backups in a local state directory.
import { lstatSync } from "node:fs";
import type { BackupSpace } from "../../engine/ports/state.ts";
import { diskSpaceAt } from "./disk-space.ts";
import { withReadErrors } from "./read-errors.ts";
import { entryPath, listDirectory, type State } from "./state-entries.ts";

/** Implements `StateDirectory.measureBackups`. Throws `store-unreadable`. */
export function measureBackups(state: State, base: number, directory: string): BackupSpace {
  const measure = (path: string, prefix = ""): number => {
    const stats = lstatSync(entryPath(base, path), { throwIfNoEntry: false });
    if (stats?.isDirectory() !== true) return stats?.size ?? 0;
    return listDirectory(state, base, path)
      .filter((name) => name.startsWith(prefix))
      .reduce((sum, name) => sum + measure(`${path}/${name}`), 0);
  };
  const sizes = withReadErrors(state.path, () =>
    listDirectory(state, base, directory).map(
      (run) => [run, measure(`${directory}/${run}`, "etcd-")] as const,
    ),
  );
  return {
    bytesByRun: new Map(sizes.filter(([, bytes]) => bytes > 0)),
    freeBytes: diskSpaceAt(`${state.path}/${directory}`).freeBytes,
  };
}
