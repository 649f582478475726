// Describes the stages of a rotation before they run.
import type { RestartPreview } from "../../checks/key-rotation/api-workloads.ts";
import type {
  Dependant,
  RotationRecord,
  RotationStage,
  RotationStatus,
} from "../../model/plan/key-rotation.ts";
import type { EndpointNotice } from "../../model/plan/notice.ts";
import type { Plan } from "../../model/plan/plan.ts";
import { digestOf } from "../common/digest.ts";

/** What the operator approves. */
export interface RotationPreview extends RestartPreview {
  readonly record: RotationRecord;
  /** The stages that this command runs. */
  readonly stages: readonly RotationStage[];
  /** The plan of the first of them. Absent if the rotation is paused and only workloads are restarted. */
  readonly plan?: Plan;
  /** What depends on the old keys before these stages. */
  readonly dependants?: readonly Dependant[];
  /** The dependants that the operator has agreed to break. */
  readonly ignored?: readonly string[];
  /** The key files, as `NODE:PATH`, that get no new key because they do not hold the old one. */
  readonly skippedKeyFiles?: readonly string[];
  readonly notices?: RotationStatus["notices"];
  /** The effect of the restarts of all these stages. */
  readonly availability?: readonly EndpointNotice[];
  readonly isOutage: boolean;
}

/**
 * Returns a digest of the effects that a preview announces. It omits the new keys of a rotation that has not started, because they
 * are generated again for the run.
 */
export function digestOfPreview(preview: RotationPreview, request: object): string {
  const { record, stages, restarted, withDowntime, dependants = [], isOutage } = preview;
  return digestOf({
    request,
    id: stages[0] === "trust" ? null : record.id,
    keys: record.keys.map(({ name, oldPem }) => [name, oldPem]),
    stages,
    restarted: restarted.toSorted(),
    withDowntime: withDowntime.toSorted(),
    leaves: dependants.flatMap(({ leaves = [] }) => leaves.map(({ sha256 }) => sha256)).toSorted(),
    isOutage,
  });
}
