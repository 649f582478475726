// Describes the stages of a rotation before they run.
import type { Dependant, RotationRecord, RotationStage, RotationStatus } from "../../model/key-rotation.ts";
import type { Plan } from "../../model/plan.ts";

/** What the operator approves. */
export interface RotationPreview {
  readonly record: RotationRecord;
  /** The stages that this command runs. */
  readonly stages: readonly RotationStage[];
  /** The plan of the first of them. Absent if the rotation is paused and only workloads are restarted. */
  readonly plan?: Plan;
  /** The names of the workloads that will be restarted, and of those that need a restart but are not selected. */
  readonly restarted: readonly string[];
  readonly notSelected: readonly string[];
  /** What depends on the old keys before these stages. */
  readonly dependants?: readonly Dependant[];
  /** The dependants that the operator has agreed to break. */
  readonly ignored?: readonly string[];
  /** The key files, as `NODE:PATH`, that get no new key because they do not hold the old one. */
  readonly skippedKeyFiles?: readonly string[];
  readonly notices?: RotationStatus["notices"];
  readonly isOutage: boolean;
}
