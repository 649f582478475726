// Creates runs whose etcd backups appear to fill the disk.
import { mkdirSync, statfsSync, truncateSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { openStateDirectory } from "../../src/drivers/files/state-directory.ts";
import { listRuns } from "../../src/engine/journal/runs.ts";
import { runCli } from "./cli.ts";

/** Renews one certificate and returns the ID of the run. */
export async function addRun(state: string, args: readonly string[]): Promise<string> {
  const { err } = await runCli(["renew", "scheduler.conf", "--yes", "--keep-key", ...args]);
  const [newest] = await listRuns(openStateDirectory(state));
  if (newest?.view?.state !== "succeeded") throw new Error(err);
  return newest.run;
}

/** Writes a sparse file that is as large as its disk, and returns its size. */
export function addLargeBackup(state: string, run: string, file = "etcd-snapshot.db"): number {
  const path = join(state, "runs", run, file);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, "");
  const { blocks, bsize } = statfsSync(path);
  truncateSync(path, blocks * bsize);
  return blocks * bsize;
}
