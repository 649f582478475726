// The requests and results of the `rotate` commands.
import type {
  Dependant,
  RotatedKeyName,
  RotationEvent,
  RotationRecord,
  RotationStage,
  RotationStatus,
  StageOptions,
} from "../../../core/model/key-rotation.ts";
import type { Plan } from "../../../core/model/plan.ts";
import type { RunOptions, RunResult } from "../../run/apply.ts";

export interface RotateOptions extends StageOptions {
  readonly run: RunOptions;
  readonly onEvent: (event: RotationEvent) => void;
}

export interface StartRequest {
  readonly keys: readonly RotatedKeyName[] | "all";
  readonly revokesNow: boolean;
  /** `--lost-key`: the operator confirms that a missing private key is lost, and not held by an external CA. */
  readonly acceptsLostKey: boolean;
  /** The files of a supplied CA on this machine. Valid only if one CA is rotated. */
  readonly supplied?: { readonly certificate: string; readonly key: string };
}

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

export type RotationResult =
  | { readonly outcome: "paused"; readonly status: RotationStatus }
  | { readonly outcome: "finished" | "rolled-back"; readonly record: RotationRecord }
  /** The run of a stage did not succeed. */
  | { readonly outcome: "stopped"; readonly plan: Plan; readonly result: RunResult };
