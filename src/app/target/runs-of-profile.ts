// Finds out whether a node has a run that was planned with a given profile file.
import { basename } from "node:path";
import { listRuns, readRunDetails } from "../../engine/journal/runs.ts";
import { mainState, type Target } from "./target.ts";

/**
 * Checks whether a run used the profile file at `path`. It compares file names only, because the working directory may differ.
 */
export async function hasRunOfProfile(target: Target, path: string): Promise<boolean> {
  const state = mainState(target);
  for (const { run, view } of await listRuns(state)) {
    const file = view === null ? undefined : (await readRunDetails(state, run)).plan.profile.file;
    if (file !== undefined && basename(file) === basename(path)) return true;
  }
  return false;
}
