// Implements `rotate KEY` and `rotate finish`: runs the stages of a rotation, each as one run (ADR 0034).
import {
  type RotationRecord,
  type RotationStage,
  rotationStages,
  type RotationStatus,
} from "../../../core/model/key-rotation.ts";
import { doNodesDisagree } from "../../../core/plan/rotation/agreement.ts";
import { listSkippedKeyFiles } from "../../../core/plan/rotation/holders.ts";
import { findExpiryRefusal, listExpiredLeaves } from "../../../core/plan/rotation/outage.ts";
import { findNextStage } from "../../../core/plan/rotation/progress.ts";
import { findRotationRecord } from "../../../core/plan/rotation/record.ts";
import {
  findUncoveredMembers,
  listBlockingBlindSpots,
  listStages,
  selectBlocking,
} from "../../../core/plan/rotation/sequence.ts";
import { checkSignal } from "../../../engine/run/run-context.ts";
import { applyPlan, refuseUnfinishedRun } from "../../run/apply.ts";
import type { Session } from "../../session/session.ts";
import { prepareRotation, resolveKeys } from "./begin.ts";
import { isOutage, type PlannedStage, planRotationStage, type StageTask } from "./plan-stage.ts";
import type { RotateOptions, RotationPreview, RotationResult, StartRequest } from "./request.ts";
import { findMissedRestarts } from "./rotation-runs.ts";
import { settle } from "./settle.ts";
import { refuse, type Snapshot, withSnapshot } from "./snapshot.ts";
import { surveyRotation } from "./status.ts";

/** `approve` is called before the first change. It throws to stop the command. */
type Approve = (preview: RotationPreview) => Promise<void>;

type Rotation = Omit<StageTask, "stage" | "missedRestarts">;

/**
 * Starts a rotation, or continues the open one if it has the same keys.
 * @throws AppError `rotation-refused`, and the errors of planning and applying
 */
export async function startRotation(
  session: Session,
  request: StartRequest,
  options: RotateOptions & { readonly approve: Approve },
): Promise<RotationResult> {
  await refuseUnfinishedRun(session);
  const rotation = await withSnapshot(session, async (snapshot): Promise<Rotation> => {
    const open = findRotationRecord(snapshot.facts, snapshot.files);
    const keys = open?.keys.map(({ name }) => name) ?? [];
    const isOther = request.supplied !== undefined || (request.revokesNow && open?.revokesNow !== true);
    if (open && (isOther || resolveKeys(snapshot, request).join() !== keys.join()))
      throw refuse({ why: "already-open", keys });
    const prepared = open ? { record: open, newKeys: new Map() } : await prepareRotation(snapshot, request);
    const { record } = prepared;
    const refusal = open ? null : findExpiryRefusal(record, listExpiredLeaves(snapshot.facts, record));
    if (refusal !== null) throw refuse(refusal);
    await askApproval(snapshot, { ...prepared, options }, options.approve);
    return { ...prepared, options };
  });
  return runStages(session, rotation);
}

/**
 * Continues the open rotation. Returns null if there is none. `approvedFor` is the ID of the rotation whose options were inherited.
 * @throws AppError as {@link startRotation} does
 */
export async function continueRotation(
  session: Session,
  options: RotateOptions & { readonly approve?: Approve; readonly approvedFor?: string },
): Promise<RotationResult | null> {
  await refuseUnfinishedRun(session);
  const rotation = await withSnapshot(session, async (snapshot): Promise<Rotation | null> => {
    const record = findRotationRecord(snapshot.facts, snapshot.files);
    if (record === null) return null;
    refuseOtherRotation(snapshot, { id: options.approvedFor ?? record.id });
    const open = { record, newKeys: new Map(), options };
    if (options.approve) await askApproval(snapshot, open, options.approve);
    return open;
  });
  return rotation === null ? null : runStages(session, rotation);
}

async function askApproval(snapshot: Snapshot, rotation: Rotation, approve: Approve): Promise<void> {
  const { record, options } = rotation;
  if (snapshot.places.read.every(({ live }) => live === null)) throw refuse({ why: "not-running" });
  const certificates = listExpiredLeaves(snapshot.facts, record).map(({ id }) => id);
  const isDown = isOutage(snapshot, record);
  if (isDown && !options.acceptOutage) throw refuse({ why: "outage", certificates });
  const status = await surveyRotation(snapshot, record, options);
  const stages = listStages(record, status.next, options.finishes);
  const { restarted, notSelected, dependants, notices } = status;
  const skippedKeyFiles = record.keys.flatMap((key) =>
    listSkippedKeyFiles(snapshot.facts, snapshot.files, key),
  );
  const preview = {
    record,
    stages,
    restarted,
    notSelected,
    dependants,
    notices,
    skippedKeyFiles,
    isOutage: isDown,
  };
  if (stages.length === 0) return restarted.length > 0 ? approve(preview) : undefined;
  // Other dependants may still be resolved by the restarts that the operator is about to approve.
  const nodes = dependants.filter(({ kind }) => kind === "node");
  refuseDependants({ ...status, dependants: nodes }, options);
  if (status.next === "trust") refuseUnknownMembers(snapshot, options);
  const { plan, supplied } = await planRotationStage(snapshot, { ...rotation, stage: status.next });
  zero(supplied);
  await approve({ ...preview, plan });
}

async function runStages(session: Session, rotation: Rotation): Promise<RotationResult> {
  const { record, options } = rotation;
  const done = new Set<RotationStage>();
  while (!done.has("close")) {
    checkSignal({ signal: options.run.signal });
    const next = await withSnapshot(session, (snapshot) => prepareNext(snapshot, rotation, done));
    if ("outcome" in next) return next;
    const { stage, plan, supplied } = next;
    options.onEvent({ type: "stage-started", stage });
    const runOptions = { ...options.run, ...options.onPlan?.(plan), supplied };
    const result = await applyPlan(session, plan, runOptions).finally(() => zero(supplied));
    if (result.outcome !== "succeeded") return { outcome: "stopped", plan, result };
    options.onEvent({ type: "stage-ended", stage, run: result.run });
    done.add(stage);
  }
  return { outcome: "finished", record };
}

/** Passes the gate behind the previous stage, and returns the plan of the next one or the pause. */
async function prepareNext(
  snapshot: Snapshot,
  rotation: Rotation,
  done: ReadonlySet<RotationStage>,
): Promise<RotationResult | (PlannedStage & { readonly stage: RotationStage })> {
  const { record, options } = rotation;
  refuseOtherRotation(snapshot, record);
  const next = findNextStage(snapshot.facts, snapshot.files, record);
  // The files do not show that a closed run has left processes with the previous keys. No gate would pass until they restart.
  const missed = done.size === 0 ? await findMissedRestarts(snapshot.session, record.id) : null;
  const stage = rotationStages.find((one) => one === next || one === missed?.stage) ?? next;
  if (done.has(stage)) throw refuse({ why: "no-progress", stage });
  const isDown = isOutage(snapshot, record);
  const isCatchingUp = missed !== null || doNodesDisagree(snapshot.facts, snapshot.files, record);
  if (stage !== "trust" && !isDown && !isCatchingUp) await settle(snapshot, record, options);
  const status = await surveyRotation(snapshot, record, options);
  if (status.isPaused && !options.finishes && missed === null) return { outcome: "paused", status };
  refuseDependants({ ...status, next: stage }, options);
  if (stage === "trust") refuseUnknownMembers(snapshot, options);
  if (!isDown && !isCatchingUp) refuseBlindSpots(status, options);
  return {
    stage,
    ...(await planRotationStage(snapshot, { ...rotation, stage, missedRestarts: missed?.restarts })),
  };
}

/** No lock is held between two stages, so another operator may have started a rotation since this one was approved. */
function refuseOtherRotation({ facts, files }: Snapshot, { id }: Pick<RotationRecord, "id">): void {
  const open = findRotationRecord(facts, files);
  if (open !== null && open.id !== id)
    throw refuse({ why: "already-open", keys: open.keys.map(({ name }) => name) });
}

function refuseDependants({ record, next, dependants }: RotationStatus, { ignored }: RotateOptions): void {
  const blocking = selectBlocking(record, next, dependants).filter(({ name }) => !ignored.includes(name));
  if (blocking.length === 0) return;
  if (next === "trust" && blocking.every(({ why }) => why === "not-in-cluster-file"))
    throw refuse({ why: "other-nodes", nodes: blocking.map(({ name }) => name.slice("node/".length)) });
  throw refuse({ why: "dependants", stage: next, dependants: blocking });
}

function refuseBlindSpots({ record, next, blindSpots }: RotationStatus, { ignored }: RotateOptions): void {
  const names = listBlockingBlindSpots(record, next, blindSpots).filter((name) => !ignored.includes(name));
  if (names.length > 0) throw refuse({ why: "not-read", stage: next, names });
}

/** Node objects reveal missing nodes only while the API is readable. etcd's member count is also in its files. */
function refuseUnknownMembers({ facts, places }: Snapshot, { ignored }: RotateOptions): void {
  const absent = new Set([
    ...places.unread.map(({ name }) => `node/${name}`),
    ...ignored.filter((name) => name.startsWith("node/")),
  ]);
  for (const { name } of places.read) absent.delete(`node/${name}`);
  const consumers = facts.inventory.nodes.flatMap((node) => node.consumers);
  const members = findUncoveredMembers(consumers, absent.size);
  if (members !== null) throw refuse({ why: "other-nodes", nodes: [], members });
}

function zero(supplied: PlannedStage["supplied"]): void {
  for (const bytes of supplied.values()) bytes.fill(0);
}
