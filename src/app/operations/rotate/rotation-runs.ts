// Finds the runs that are stages of a rotation.
import { isAppError } from "../../../core/model/errors.ts";
import type {
  RotationMark,
  RotationStage,
  WorkloadSelection,
} from "../../../core/model/plan/key-rotation.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import { inheritWorkloads } from "../../../core/plan/rotation/approval.ts";
import type { StageChanges } from "../../../core/plan/rotation/changes.ts";
import { readStageProgress } from "../../../core/plan/rotation/stage-progress.ts";
import { isOpen } from "../../../engine/journal/derive-run.ts";
import {
  isBeingRolledBack,
  listRunViews,
  listStoredRuns,
  type OperationRun,
  openRunPlaces,
} from "../../snapshot/stored-runs.ts";
import { readRunPlan } from "../../target/run-copies.ts";
import type { Target } from "../../target/target.ts";

export interface RotationRun extends OperationRun {
  readonly mark: RotationMark;
}

/** Returns the stage whose files a plan changes, or null if it changes none. */
export function findOwnStage({ rotation }: Plan): RotationStage | null {
  return rotation === undefined || rotation.follows !== undefined ? null : rotation.stage;
}

/** Returns the runs of all rotations, newest first, including those that another machine started. */
export async function listRotationRuns(target: Target): Promise<readonly RotationRun[]> {
  return (await listStoredRuns(target)).flatMap((run) =>
    run.plan.rotation ? [{ ...run, mark: run.plan.rotation }] : [],
  );
}

/** Returns a run of the rotation that has started and not ended. Returns null if there is none, or the journals cannot be read. */
export async function findOpenRotationRun(target: Target): Promise<OperationRun | null> {
  try {
    const places = openRunPlaces(target);
    // `trust` and `close` issue no certificate, so the plans of renewals need not be read.
    for (const view of await listRunViews(places)) {
      const isPartial = view.state === "closed" && view.allStaged;
      if ((view.state !== "succeeded" && !isPartial) || view.issued.size > 0) continue;
      const plan = await readRunPlan(places, view.run);
      const stage = findOwnStage(plan);
      if (stage !== null) return isPartial || stage !== "close" ? { plan, view } : null;
    }
    return null;
  } catch (error) {
    if (isAppError(error)) return null;
    throw error;
  }
}

export async function hasOpenRotation(target: Target): Promise<boolean> {
  return (await findOpenRotationRun(target)) !== null;
}

export interface RotationProgress {
  /** The newest run that went forward. */
  readonly newest: RotationRun;
  readonly isRollingBack: boolean;
  /** The marks of all its runs. */
  readonly marks: readonly RotationMark[];
}

/** Returns the progress of the rotation `id`, or null if none of its runs is found. */
export async function readRotationProgress(target: Target, id: string): Promise<RotationProgress | null> {
  const all = (await listRotationRuns(target)).filter(({ mark }) => mark.id === id);
  const runs = all.filter(({ mark }) => mark.follows !== "rollback");
  const [newest] = runs;
  if (newest === undefined) return null;
  // A `rotate finish` that stopped before it changed a file has left the rotation paused, so `resume` must not finish it.
  const finishes =
    runs.find(({ mark, view }) => mark.follows === undefined || isOpen(view))?.mark.options?.finishes ===
    true;
  const { options } = newest.mark;
  const mark = { ...newest.mark, ...(options && { options: { ...options, finishes } }) };
  return {
    newest: { ...newest, mark },
    isRollingBack: isBeingRolledBack(runs),
    marks: all.map((run) => run.mark),
  };
}

/** Returns the progress of the rotation to which a run belongs. */
export async function readProgressOfRun(target: Target, run: OperationRun): Promise<RotationProgress> {
  const mark = run.plan.rotation;
  if (mark === undefined) throw new TypeError("the run belongs to no rotation");
  const alone = { newest: { ...run, mark }, isRollingBack: mark.follows === "rollback", marks: [mark] };
  return (await readRotationProgress(target, mark.id)) ?? alone;
}

/** Adds to `own` every workload that a run of the rotation was allowed to restart, because it may hold a new key. */
export function selectForRollback(
  { newest: { mark }, marks }: RotationProgress,
  own: WorkloadSelection,
): WorkloadSelection {
  return marks.reduce(inheritWorkloads, inheritWorkloads(own, mark));
}

/** The restarts that a stage still needs although its files are in place. */
export interface MissedRestarts {
  readonly stage: RotationStage;
  readonly restarts: StageChanges["restarts"];
}

/** Returns the restarts that the runs which were closed since the last completed stage have left undone, or null. */
export async function findMissedRestarts(target: Target, id: string): Promise<MissedRestarts | null> {
  let missed: MissedRestarts | null = null;
  for (const { mark, plan, view } of await listRotationRuns(target)) {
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
