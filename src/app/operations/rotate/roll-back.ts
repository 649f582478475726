// Rolls back a rotation by undoing its runs, newest first.
import type { RotationMark, RotationRecord, RotationStage } from "../../../core/model/key-rotation.ts";
import { doNodesDisagree } from "../../../core/plan/rotation/agreement.ts";
import { refuseDamagedRollback } from "../../../core/plan/rotation/damage.ts";
import { findRotationRecord } from "../../../core/plan/rotation/record.ts";
import { unreadApiName } from "../../../core/plan/rotation/sequence.ts";
import { readStageProgress } from "../../../core/plan/rotation/stage-progress.ts";
import { findUndoRefusal, isCatchUp, listNewCertificates } from "../../../core/plan/rotation/undo.ts";
import { systemClock } from "../../../drivers/shared/system-ports.ts";
import { canBeUndone, isOpen } from "../../../engine/journal/derive-run.ts";
import { mergePlaceFacts } from "../../read/read-places.ts";
import { readStoredFacts } from "../../read/stored-facts.ts";
import { rollback } from "../../run/runs.ts";
import type { Session } from "../../session/session.ts";
import { alignApi, listNewKeyWorkloads } from "./api.ts";
import { isOutage } from "./plan-stage.ts";
import type { RotateOptions, RotationResult } from "./request.ts";
import { listRotationRuns, type RotationRun } from "./rotation-runs.ts";
import { settle, toApiTask } from "./settle.ts";
import { refuse, type Snapshot, withSnapshot } from "./snapshot.ts";

export interface RotationRollbackOptions extends RotateOptions {
  readonly trustsOldKeys: boolean;
  readonly acceptExpired: boolean;
}

interface Undoing {
  readonly session: Session;
  readonly record: RotationRecord;
  /** The runs of the rotation that were not abandoned, newest first, as they were before this command. */
  readonly runs: readonly RotationRun[];
  readonly options: RotationRollbackOptions;
}

/**
 * After each run is undone, the API and the pods follow the restored files, so that the cluster keeps serving.
 * @throws AppError `rotation-refused`, and the errors of `rollback`
 */
export async function rollBackRotation(
  session: Session,
  { id, record: marked }: RotationMark,
  options: RotationRollbackOptions,
): Promise<RotationResult> {
  const all = (await listRotationRuns(session)).filter(({ view }) => view.state !== "abandoned");
  const runs = all.filter(({ mark }) => mark.id === id);
  const pending = runs.filter(({ view }) => canBeUndone(view));
  const record =
    marked ?? (await withSnapshot(session, async ({ facts, files }) => findRotationRecord(facts, files)));
  if (record?.id !== id || (pending.length === 0 && all[0]?.mark.id !== id))
    throw refuse({ why: "not-open" });
  const undoing = { session, record, runs, options };
  refuseUndo(undoing);
  const stored = mergePlaceFacts(session, await readStoredFacts(session, systemClock.now()));
  const progress = pending.map(({ plan, view }) => readStageProgress(plan, view));
  if (stored !== null) refuseDamagedRollback(stored, { ...record, ignored: options.ignored }, progress);
  await prepareFirstUndo(undoing, pending);
  for (const [index, { mark, plan, view }] of pending.entries()) {
    const { run } = view;
    const older = pending.slice(index + 1).map((one) => one.mark);
    const isRepeat = isCatchUp(mark.stage, older);
    if (!isRepeat && !isOpen(view)) await refuseNewDependants(undoing, mark.stage);
    const result = await rollback(session, run, {
      ...options.run,
      ...options.onPlan?.(plan),
      acceptExpired: options.acceptExpired,
    });
    if (result.outcome !== "rolled-back") return { outcome: "stopped", plan, result };
    options.onEvent({ type: "stage-rolled-back", stage: mark.stage, run });
    if (!isRepeat) await followFiles(undoing, (snapshot) => settle(snapshot, record, options));
  }
  return { outcome: "rolled-back", record };
}

function refuseUndo({ record, runs, options }: Undoing): void {
  const refusal = findUndoRefusal(
    record,
    runs.map(({ mark, view }) => ({ ...view, stage: mark.stage })),
  );
  if (refusal !== null) throw refuse(refusal);
  const isRevoked = runs.some(
    ({ mark, view }) => mark.stage === "distrust" && view.allStaged && canBeUndone(view),
  );
  if (isRevoked && !options.trustsOldKeys)
    throw refuse({ why: "revoked", keys: record.keys.map(({ name }) => name) });
}

/** Repeats the API step of an interrupted rollback. No listener is tested, because a failed gate must not prevent a rollback. */
async function prepareFirstUndo(undoing: Undoing, pending: readonly RotationRun[]): Promise<void> {
  const { session, record, runs, options } = undoing;
  if (pending.some(({ view }) => isOpen(view))) return;
  const isContinued = runs.some(
    ({ view }) => view.rollback === "operator" && view.startedAt > (pending[0]?.view.startedAt ?? 0),
  );
  if (isContinued)
    return followFiles(undoing, async (snapshot) => {
      if (!doNodesDisagree(snapshot.facts, snapshot.files, record))
        await alignApi(toApiTask(snapshot, record, options));
    });
  // Undoing `trust` alone leaves no state that a lagging node could contradict.
  if (pending.every(({ mark }) => mark.stage === "trust")) return;
  if (await withSnapshot(session, async ({ facts, files }) => doNodesDisagree(facts, files, record)))
    throw refuse({ why: "nodes-lag" });
}

async function followFiles(
  { session, record, options }: Undoing,
  action: (snapshot: Snapshot) => Promise<void>,
): Promise<void> {
  if (options.ignored.includes(unreadApiName)) return;
  await withSnapshot(session, async (snapshot) => {
    if (!isOutage(snapshot, record)) await action(snapshot);
  });
}

/** Pods can depend on a new CA only after `distrust`, and on a new token or certificate only after `signer`. */
async function refuseNewDependants(undoing: Undoing, stage: RotationStage): Promise<void> {
  if (stage !== "servers" && stage !== "trust") return;
  const { session, record, runs, options } = undoing;
  const cause = stage === "servers" ? "distrust" : "signer";
  const since = runs.findLast(({ mark, view }) => mark.stage === cause && view.allStaged)?.view.startedAt;
  if (since === undefined) return;
  const found = await withSnapshot(session, async (snapshot) => {
    const skipsApi = options.ignored.includes(unreadApiName) || isOutage(snapshot, record);
    const withdrawal = stage === "servers" ? ({ key: "ca", since } as const) : ({ key: "sa" } as const);
    return [
      ...(stage === "trust" ? listNewCertificates(snapshot.facts, record) : []),
      ...(skipsApi ? [] : await listNewKeyWorkloads(toApiTask(snapshot, record, options), withdrawal)),
    ];
  });
  const dependants = found.filter(({ name }) => !options.ignored.includes(name));
  if (dependants.length > 0) throw refuse({ why: "new-dependants", stage, dependants });
}
