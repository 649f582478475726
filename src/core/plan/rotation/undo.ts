// Decides whether, and with which checks, the runs of a key rotation can be undone. Pure.
import type { Facts } from "../../checks/facts.ts";
import {
  type Dependant,
  listIndispensableKeys,
  type RotationRecord,
  type RotationRefusal,
  type RotationStage,
  rotationStages,
} from "../../model/plan/key-rotation.ts";
import type { RunId, RunState } from "../../model/run/run-state.ts";
import { listOldLeaves } from "./progress.ts";

export interface StageRun {
  readonly run: RunId;
  readonly stage: RotationStage;
  readonly state: RunState;
  /** False if the run has not changed any file in use. */
  readonly allStaged: boolean;
}

/** Returns why a rotation cannot be rolled back, or null. `runs` are all of its runs, newest first. */
export function findUndoRefusal(
  record: Pick<RotationRecord, "keys">,
  runs: readonly StageRun[],
): RotationRefusal | null {
  const applied = runs.filter(({ state, allStaged }) => allStaged && state !== "rolled-back");
  const oldest = applied.at(-1);
  if (oldest === undefined) return null;
  const keys = listIndispensableKeys(record);
  if (keys.length > 0) return { why: "forward-only", keys };
  const closed = applied.find(({ state }) => state === "closed");
  if (closed !== undefined) return { why: "run-closed", run: closed.run };
  return oldest.stage === "trust" ? null : { why: "run-missing" };
}

/** Checks whether a run only repeated a stage for a node that had missed it. `older` are the applied runs before it. */
export function isCatchUp(stage: RotationStage, older: readonly Pick<StageRun, "stage">[]): boolean {
  return older.some((one) => rotationStages.indexOf(one.stage) >= rotationStages.indexOf(stage));
}

/** Returns the stored certificates that a new key signed, such as those of a node that joined during the rotation. */
export function listNewCertificates(facts: Facts, record: RotationRecord): readonly Dependant[] {
  const keys = record.keys.map((key) => ({ ...key, oldPem: key.newPem, newPem: key.oldPem }));
  return listOldLeaves(facts, { ...record, keys }).map(({ slot: { slot }, key }) => ({
    kind: "certificate",
    name: `certificate/${slot.id}`,
    key,
    why: "signed-by-new-key",
  }));
}
