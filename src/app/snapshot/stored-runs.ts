// Finds the stored runs of an operation, and the direction in which it was going.
import type { Plan } from "../../core/model/plan.ts";
import type { RunView } from "../../engine/journal/derive-run.ts";
import { listRuns } from "../../engine/journal/runs.ts";
import { findRuns, readRunPlan, runPlaces } from "../target/run-copies.ts";
import { mainState, type Session } from "../target/target.ts";

export interface OperationRun {
  readonly plan: Plan;
  readonly view: RunView;
}

/** Returns the state of every run, newest first, including those that another machine started. */
export async function listRunViews(session: Session): Promise<readonly RunView[]> {
  const listed = [
    ...(await listRuns(mainState(session))),
    ...(await findRuns(runPlaces(session), () => false)),
  ];
  const views = new Map(listed.flatMap(({ run, view }) => (view === null ? [] : [[run, view] as const])));
  return [...views.values()].toSorted((a, b) => b.startedAt - a.startedAt);
}

/** Returns every run with its plan, newest first. */
export async function listStoredRuns(session: Session): Promise<readonly OperationRun[]> {
  const places = runPlaces(session);
  const views = await listRunViews(session);
  return Promise.all(views.map(async (view) => ({ view, plan: await readRunPlan(places, view.run) })));
}

/**
 * Checks whether the operator has started to roll back these runs, and none has started since. An automatic rollback does not count.
 * @param runs the runs of one operation, newest first
 */
export function isBeingRolledBack(runs: readonly OperationRun[]): boolean {
  const newest = runs[0]?.view;
  // A rollback skips the newest run if that had failed, so the older runs count too.
  return runs.some(
    ({ view }) =>
      view.rollback === "operator" &&
      (view === newest || (view.endedAt ?? Infinity) > (newest?.startedAt ?? 0)),
  );
}
