// Rolls back a rotation by undoing its runs, newest first.
import type { RotationMark, RotationRecord } from "../../core/model/key-rotation.ts";
import { findRotationRecord } from "../../core/plan/rotation/record.ts";
import { canBeUndone } from "../../engine/derive-run.ts";
import { rollback } from "../run/runs.ts";
import type { Session } from "../session/session.ts";
import { isOutage } from "./plan-stage.ts";
import type { RotateOptions, RotationResult } from "./request.ts";
import { listRotationRuns } from "./rotation-runs.ts";
import { settle } from "./settle.ts";
import { refuse, withSnapshot } from "./snapshot.ts";

export interface RotationRollbackOptions extends RotateOptions {
  readonly trustsOldKeys: boolean;
  readonly acceptExpired: boolean;
}

/**
 * After each run is undone, the API and the pods follow the restored files, so that the cluster keeps serving.
 * @throws AppError `rotation-refused`, and the errors of `rollback`
 */
export async function rollBackRotation(
  session: Session,
  { id, keys }: RotationMark,
  options: RotationRollbackOptions,
): Promise<RotationResult> {
  const runs = (await listRotationRuns(session)).filter(
    ({ mark, view }) => mark.id === id && canBeUndone(view),
  );
  const isRevoked = runs.some(({ mark, view }) => mark.stage === "distrust" && view.allStaged);
  if (isRevoked && !options.trustsOldKeys) throw refuse({ why: "revoked", keys });
  // A failed gate must not prevent a rollback, so nothing is tested before the first run is undone.
  let record = await withSnapshot(session, async ({ facts, files }) => findRotationRecord(facts, files));
  for (const { mark, plan, view } of runs) {
    const { run } = view;
    const result = await rollback(session, run, {
      ...options.run,
      ...options.onPlan?.(plan),
      acceptExpired: options.acceptExpired,
    });
    if (result.outcome !== "rolled-back") return { outcome: "stopped", plan, result };
    options.onEvent({ type: "stage-rolled-back", stage: mark.stage, run });
    record = await settleRestored(session, record, options);
  }
  if (record === null) throw refuse({ why: "not-open" });
  return { outcome: "rolled-back", record };
}

/** Returns the rotation's record. `known` is used once the rollback has removed the record from the nodes. */
function settleRestored(
  session: Session,
  known: RotationRecord | null,
  options: RotateOptions,
): Promise<RotationRecord | null> {
  return withSnapshot(session, async (snapshot) => {
    const record = findRotationRecord(snapshot.facts, snapshot.files) ?? known;
    if (record !== null && !isOutage(snapshot, record)) await settle(snapshot, record, options);
    return record;
  });
}
