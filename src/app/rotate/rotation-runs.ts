// Finds the runs that are stages of a rotation.
import type { RotationMark } from "../../core/model/key-rotation.ts";
import type { Plan } from "../../core/model/plan.ts";
import type { RunView } from "../../engine/derive-run.ts";
import { listRuns } from "../../engine/runs.ts";
import { findRuns, readRunPlan, runPlaces } from "../run/run-copies.ts";
import { mainState, type Session } from "../session/session.ts";

export interface RotationRun {
  readonly mark: RotationMark;
  readonly plan: Plan;
  readonly view: RunView;
}

/** Returns the runs of all rotations, newest first, including those that another machine started. */
export async function listRotationRuns(session: Session): Promise<readonly RotationRun[]> {
  const places = runPlaces(session);
  const listed = [...(await listRuns(mainState(session))), ...(await findRuns(places, () => false))];
  const views = new Map(listed.flatMap(({ run, view }) => (view === null ? [] : [[run, view] as const])));
  const runs = await Promise.all(
    [...views.values()].map(async (view) => {
      const plan = await readRunPlan(places, view.run);
      return plan.rotation === undefined ? [] : [{ mark: plan.rotation, plan, view }];
    }),
  );
  return runs.flat().toSorted((a, b) => b.view.startedAt - a.view.startedAt);
}
