// Decides where a rotation pauses, and which dependants block a stage.
import {
  type Dependant,
  type RotationRecord,
  type RotationStage,
  rotationStages,
} from "../../model/key-rotation.ts";

/** Checks whether only `rotate finish` may start a stage. With `--revoke-now`, the old CA is distrusted before the pause. */
export function needsFinish(
  { revokesNow }: Pick<RotationRecord, "revokesNow">,
  stage: RotationStage,
): boolean {
  return stage === (revokesNow ? "close" : "distrust");
}

/** Returns the stages from `next` up to the pause, or up to the end if `finishes` is true. */
export function listStages(
  record: Pick<RotationRecord, "revokesNow">,
  next: RotationStage,
  finishes: boolean,
): readonly RotationStage[] {
  const remaining = rotationStages.slice(rotationStages.indexOf(next));
  const pause = finishes ? -1 : remaining.findIndex((stage) => needsFinish(record, stage));
  return pause === -1 ? remaining : remaining.slice(0, pause);
}

/** Returns the dependants that a stage would break. */
export function selectBlocking(
  { revokesNow }: Pick<RotationRecord, "revokesNow">,
  stage: RotationStage,
  dependants: readonly Dependant[],
): readonly Dependant[] {
  return dependants.filter(({ kind, why }) => {
    if (kind === "node") return true;
    // A client that knows only the old CA works until the servers present nothing that this CA has signed.
    if (why === "trusts-only-old-ca")
      return revokesNow ? stage === "close" : stage === "servers" || stage === "distrust";
    return stage === "distrust";
  });
}
