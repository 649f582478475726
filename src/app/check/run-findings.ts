// What runs add to a check: those that were cut short or are at work, wherever that is known, and what cannot be read of them.
import { lstatSync } from "node:fs";
import { join } from "node:path";
import type { RunFindings } from "./judge-runs.ts";
import { type Keeping, keptRuns } from "../read/kept-runs.ts";
import { type Session, theOnlyPlace } from "../session/session.ts";

/** Loads the engine only when there are runs at all: most checks never need it. */
export async function runFindings(session: Session, read: readonly Keeping[]): Promise<RunFindings> {
  if (read.every(({ runs }) => runs === null) && !mayHaveRuns(session.stateDirectory))
    return { findings: [], open: [], proved: null };
  return (await import("./judge-runs.ts")).judgeRuns(session, read);
}

/** Open runs over several nodes of which a lone node has copies. */
export async function clusterRunsOn(session: Session): Promise<RunFindings["findings"]> {
  const place = theOnlyPlace(session);
  const runs = await keptRuns(place, null);
  if (runs === null) return [];
  return (await (await import("./judge-runs.ts")).judgeClusterRuns(session, { place, name: "", runs }))
    .findings;
}

/** False only when there are none for certain. */
function mayHaveRuns(directory: string): boolean {
  try {
    return lstatSync(join(directory, "runs"), { throwIfNoEntry: false }) !== undefined;
  } catch {
    return true;
  }
}
