// Finds the runs whose backups an unfinished key rotation needs for its rollback.
import type { RotationMark } from "../../core/model/key-rotation.ts";
import type { RunId, RunState } from "../../core/model/run.ts";

export interface RotationRun {
  readonly run: RunId;
  readonly state: RunState;
  readonly mark: RotationMark;
}

/** Returns the runs of every rotation that has neither completed its `close` stage nor been rolled back entirely. */
export function findRunsOfOpenRotations(runs: readonly RotationRun[]): ReadonlySet<RunId> {
  const isOpenRotation = (id: string): boolean => {
    const own = runs.filter(({ mark }) => mark.id === id);
    const isComplete = own.some(({ mark, state }) => mark.stage === "close" && state === "succeeded");
    return !isComplete && own.some(({ state }) => state !== "rolled-back" && state !== "abandoned");
  };
  return new Set(runs.filter(({ mark }) => isOpenRotation(mark.id)).map(({ run }) => run));
}
