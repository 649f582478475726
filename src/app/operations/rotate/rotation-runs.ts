// Finds the runs that are stages of a rotation.
import { isAppError } from "../../../core/model/errors.ts";
import type { RotationMark, RotationStage, WorkloadSelection } from "../../../core/model/key-rotation.ts";
import type { Plan } from "../../../core/model/plan.ts";
import { inheritWorkloads } from "../../../core/plan/rotation/approval.ts";
import type { StageChanges } from "../../../core/plan/rotation/changes.ts";
import { readStageProgress } from "../../../core/plan/rotation/stage-progress.ts";
import { isOpen } from "../../../engine/journal/derive-run.ts";
import { readRunPlan, runPlaces } from "../../target/run-copies.ts";
import type { Session } from "../../target/target.ts";
import {
  isBeingRolledBack,
  listRunViews,
  listStoredRuns,
  type OperationRun,
} from "../../snapshot/stored-runs.ts";

export interface RotationRun extends OperationRun {
  readonly mark: RotationMark;
}

/** Returns the stage whose files a plan changes, or null if it changes none. */
export function findOwnStage({ rotation }: Plan): RotationStage | null {
  return rotation === undefined || rotation.follows !== undefined ? null : rotation.stage;
}

/** Returns the runs of all rotations, newest first, including those that another machine started. */
export async function listRotationRuns(session: Session): Promise<readonly RotationRun[]> {
  return (await listStoredRuns(session)).flatMap((run) =>
    run.plan.rotation ? [{ ...run, mark: run.plan.rotation }] : [],
  );
}

/** Returns a run of the rotation that has started and not ended. Returns null if there is none, or the journals cannot be read. */
export async function findOpenRotationRun(session: Session): Promise<OperationRun | null> {
  try {
    // `trust` and `close` issue no certificate, so the plans of renewals need not be read.
    for (const view of await listRunViews(session)) {
      const isPartial = view.state === "closed" && view.allStaged;
      if ((view.state !== "succeeded" && !isPartial) || view.issued.size > 0) continue;
      const plan = await readRunPlan(runPlaces(session), view.run);
      const stage = findOwnStage(plan);
      if (stage !== null) return isPartial || stage !== "close" ? { plan, view } : null;
    }
    return null;
  } catch (error) {
    if (isAppError(error)) return null;
    throw error;
  }
}

export async function hasOpenRotation(session: Session): Promise<boolean> {
  return (await findOpenRotationRun(session)) !== null;
}

export interface RotationProgress {
  /** The newest run that went forward. */
  readonly newest: RotationRun;
  readonly isRollingBack: boolean;
}

/** Returns the progress of the rotation `id`, or null if none of its runs is found. */
export async function readRotationProgress(session: Session, id: string): Promise<RotationProgress | null> {
  const runs = (await listRotationRuns(session)).filter(
    ({ mark }) => mark.id === id && mark.follows !== "rollback",
  );
  const [newest] = runs;
  if (newest === undefined) return null;
  // A `rotate finish` that stopped before it changed a file has left the rotation paused, so `resume` must not finish it.
  const finishes =
    runs.find(({ mark, view }) => mark.follows === undefined || isOpen(view))?.mark.options?.finishes ===
    true;
  const { options } = newest.mark;
  const mark = { ...newest.mark, ...(options && { options: { ...options, finishes } }) };
  return { newest: { ...newest, mark }, isRollingBack: isBeingRolledBack(runs) };
}

/** Returns the progress of the rotation to which a run belongs. */
export async function readProgressOfRun(session: Session, run: OperationRun): Promise<RotationProgress> {
  const mark = run.plan.rotation;
  if (mark === undefined) throw new TypeError("the run belongs to no rotation");
  const alone = { newest: { ...run, mark }, isRollingBack: mark.follows === "rollback" };
  return (await readRotationProgress(session, mark.id)) ?? alone;
}

/** Adds to `own` every workload that a run of the rotation was allowed to restart, because it may hold a new key. */
export async function readRollbackSelection(
  session: Session,
  mark: RotationMark,
  own: WorkloadSelection,
): Promise<WorkloadSelection> {
  const marks = (await listRotationRuns(session)).map((run) => run.mark).filter(({ id }) => id === mark.id);
  return marks.reduce(inheritWorkloads, inheritWorkloads(own, mark));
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
    if (mark.follows !== undefined) continue;
    if (mark.id !== id || view.state === "succeeded") break;
    if (view.state !== "closed") continue;
    const { pendingRestarts, partialNodes } = readStageProgress(plan, view);
    const own = pendingRestarts.filter(({ node }) => partialNodes.includes(node));
    const restarts: MissedRestarts["restarts"] = [...own, ...(missed?.restarts ?? [])];
    if (own.length > 0) missed = { stage: mark.stage, restarts };
  }
  return missed;
}
