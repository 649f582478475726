// Finds the runs that are stages of a rotation.
import { isAppError } from "../../../core/model/errors.ts";
import type { RotationMark, RotationStage } from "../../../core/model/key-rotation.ts";
import type { Plan } from "../../../core/model/plan.ts";
import type { StageChanges } from "../../../core/plan/rotation/changes.ts";
import { readStageProgress } from "../../../core/plan/rotation/stage-progress.ts";
import type { RunView } from "../../../engine/journal/derive-run.ts";
import { listRuns } from "../../../engine/journal/runs.ts";
import { findRuns, readRunPlan, runPlaces } from "../../run/run-copies.ts";
import { mainState, type Session } from "../../session/session.ts";

export interface RotationRun {
  readonly mark: RotationMark;
  readonly plan: Plan;
  readonly view: RunView;
}

/** Returns the runs of all rotations, newest first, including those that another machine started. */
export async function listRotationRuns(session: Session): Promise<readonly RotationRun[]> {
  const places = runPlaces(session);
  const runs = await Promise.all(
    (await listViews(session)).map(async (view) => {
      const plan = await readRunPlan(places, view.run);
      return plan.rotation === undefined ? [] : [{ mark: plan.rotation, plan, view }];
    }),
  );
  return runs.flat();
}

/** Checks the journals for a rotation that has started and not ended. Returns false if they cannot be read. */
export async function hasOpenRotation(session: Session): Promise<boolean> {
  try {
    // `trust` and `close` issue no certificate, so the plans of renewals need not be read.
    for (const { run, state, issued, allStaged } of await listViews(session)) {
      const isPartial = state === "closed" && allStaged;
      if ((state !== "succeeded" && !isPartial) || issued.size > 0) continue;
      const { rotation } = await readRunPlan(runPlaces(session), run);
      if (rotation !== undefined) return isPartial || rotation.stage !== "close";
    }
    return false;
  } catch (error) {
    if (isAppError(error)) return false;
    throw error;
  }
}

export interface RotationProgress {
  readonly newest: RotationRun;
  /** True if the operator has started a rollback, and no stage has started since. An automatic rollback does not count. */
  readonly isRollingBack: boolean;
}

/** Returns the progress of the rotation `id`, or by default of the newest one. Returns null if none of its runs is found. */
export async function readRotationProgress(session: Session, id?: string): Promise<RotationProgress | null> {
  const all = await listRotationRuns(session);
  const runs = all.filter(({ mark }) => mark.id === (id ?? all[0]?.mark.id));
  const [newest] = runs;
  if (newest === undefined) return null;
  // A rollback skips the newest run if that had failed, so the older runs count too.
  const isRollingBack = runs.some(
    ({ view }) =>
      view.rollback === "operator" &&
      (view === newest.view || (view.endedAt ?? Infinity) > newest.view.startedAt),
  );
  return { newest, isRollingBack };
}

/** The restarts that a stage still needs although its files are in place. */
export interface MissedRestarts {
  readonly stage: RotationStage;
  readonly restarts: StageChanges["restarts"];
}

/** Returns the restarts that the runs which were closed since the last completed stage have left undone, or null. */
export async function findMissedRestarts(session: Session, id: string): Promise<MissedRestarts | null> {
  let missed: MissedRestarts | null = null;
  for (const { mark, plan, view } of await listRotationRuns(session)) {
    if (mark.id !== id || view.state === "succeeded") break;
    if (view.state !== "closed") continue;
    const { pendingRestarts, partialNodes } = readStageProgress(plan, view);
    const own = pendingRestarts.filter(({ node }) => partialNodes.includes(node));
    const restarts: MissedRestarts["restarts"] = [...own, ...(missed?.restarts ?? [])];
    if (own.length > 0) missed = { stage: mark.stage, restarts };
  }
  return missed;
}

/** Returns the state of every run, newest first. */
async function listViews(session: Session): Promise<readonly RunView[]> {
  const listed = [
    ...(await listRuns(mainState(session))),
    ...(await findRuns(runPlaces(session), () => false)),
  ];
  const views = new Map(listed.flatMap(({ run, view }) => (view === null ? [] : [[run, view] as const])));
  return [...views.values()].toSorted((a, b) => b.startedAt - a.startedAt);
}
