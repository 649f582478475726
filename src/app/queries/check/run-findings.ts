// Adds findings about unfinished runs, runs in progress and unreadable journals to the result of a check.
import { lstatSync } from "node:fs";
import { join } from "node:path";
import type { RunFindings } from "../../snapshot/run-states.ts";
import { type NodeRunRecords, readRunRecords } from "../../snapshot/run-records.ts";
import { type Session, singlePlace } from "../../target/target.ts";

/**
 * Returns the findings about unfinished runs and unreadable journals.
 * To keep checks fast, the code that evaluates journals is loaded only if a node has runs.
 */
export async function runFindings(session: Session, read: readonly NodeRunRecords[]): Promise<RunFindings> {
  if (read.every(({ runs }) => runs === null) && !mayHaveRuns(session.stateDirectory))
    return { findings: [], open: [], proved: null };
  return (await import("../../snapshot/run-states.ts")).evaluateRuns(session, read);
}

/** For a command that targets a single node, returns findings about unfinished cluster-wide runs that include this node. */
export async function clusterRunsOn(session: Session): Promise<RunFindings["findings"]> {
  const place = singlePlace(session);
  const runs = await readRunRecords(place, null);
  if (runs === null) return [];
  return (await (await import("../../snapshot/run-states.ts")).evaluateClusterRuns(session, { place, name: "", runs }))
    .findings;
}

/** Returns false only if the directory certainly has no runs. */
function mayHaveRuns(directory: string): boolean {
  try {
    return lstatSync(join(directory, "runs"), { throwIfNoEntry: false }) !== undefined;
  } catch {
    return true;
  }
}
