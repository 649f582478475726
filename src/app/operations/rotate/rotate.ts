// A key rotation as an operation, and the use cases that start, continue and roll back one.
import { formatCopyName } from "../../../core/checks/key-rotation/api-bundles.ts";
import { formatWorkload } from "../../../core/model/cluster/workload.ts";
import type { RotationMark, RotationStatus, StageOptions } from "../../../core/model/plan/key-rotation.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import { findExpiryRefusal, listExpiredLeaves } from "../../../core/plan/rotation/outage.ts";
import type { RotationPreview } from "../../../core/plan/rotation/preview.ts";
import { listOldLeaves } from "../../../core/plan/rotation/progress.ts";
import { findRotationRecord } from "../../../core/plan/rotation/record.ts";
import type { RotatedKeys } from "../../../engine/ports/key-objects.ts";
import { createKeyPregenerator } from "../../target/key-pregenerator.ts";
import type { Target } from "../../target/target.ts";
import type { Operation } from "../operation.ts";
import { type OperationControls, runOperation } from "../run-operation.ts";
import { refuseUnfinishedRun } from "../run/apply.ts";
import type { ResumeOptions } from "../run/runs.ts";
import { prepareRotation, resolveKeys } from "./begin.ts";
import { findNextRun, type Rotation } from "./next-run.ts";
import type { RotateOptions, RotationResult, StartRequest } from "./request.ts";
import { type Undoing, createRollback } from "./roll-back.ts";
import { readRotatedKeys } from "./rotated-keys.ts";
import { findOwnStage } from "./rotation-runs.ts";
import { refuse, type RotationSnapshot, withRotationSnapshot } from "./snapshot.ts";

type Controls = RotateOptions &
  Pick<OperationControls<RotationPreview>, "approve" | "interrupted" | "onResumed">;

interface RotationTask extends Controls, Pick<OperationControls<RotationPreview>, "rollback"> {
  /** The rotation to start if none is open. */
  readonly request?: StartRequest;
  /** The ID of the rotation whose options were inherited. */
  readonly approvedFor?: string;
  readonly undoing?: Undoing;
}

/**
 * Starts a rotation, or continues the open one if it has the same keys.
 * @throws AppError `rotation-refused`, and the errors of planning and applying
 */
export async function startRotation(
  target: Target,
  request: StartRequest,
  options: RotateOptions & { readonly approve: (preview: RotationPreview) => Promise<void> },
): Promise<RotationResult> {
  await refuseUnfinishedRun(target);
  return requireOpen(await runRotation(target, { ...options, request }));
}

/** Continues the open rotation. Returns null if there is none. @throws AppError as {@link startRotation} does */
export async function continueRotation(
  target: Target,
  options: Controls & Pick<RotationTask, "approvedFor">,
): Promise<RotationResult | null> {
  if (options.interrupted === undefined) await refuseUnfinishedRun(target);
  return runRotation(target, options);
}

/**
 * Returns what the operator would have to approve to start the requested rotation, or to continue the open one. Changes nothing.
 * @throws AppError as {@link startRotation} does, also if there is nothing to approve
 */
export async function previewRotation(
  target: Target,
  options: StageOptions & Pick<RotationTask, "request">,
): Promise<RotationPreview> {
  await refuseUnfinishedRun(target);
  return withRotationSnapshot(target, async (snapshot) => {
    const rotation = await openRotation(snapshot, { ...options, run: {}, onEvent: () => {} });
    if (rotation === null) throw refuse({ why: "not-open" });
    const next = await findNextRun(snapshot, rotation, { done: [], needsApproval: true });
    if (next.type === "plan") for (const bytes of next.supplied?.values() ?? []) bytes.fill(0);
    if (next.type === "plan" && next.preview !== undefined) return next.preview;
    throw refuse({ why: "already-open", keys: rotation.record.keys.map(({ name }) => name) });
  });
}

/** Undoes the runs of a rotation, newest first. @throws AppError `rotation-refused`, and the errors of `rollback` */
export async function rollBackRotation(
  target: Target,
  mark: RotationMark,
  options: Controls & { readonly trustsOldKeys: boolean; readonly acceptExpired: boolean },
): Promise<RotationResult> {
  const record =
    mark.record ??
    (await withRotationSnapshot(target, async ({ facts, files }) => findRotationRecord(facts, files), {}));
  if (record?.id !== mark.id) throw refuse({ why: "not-open" });
  return requireOpen(
    await runRotation(target, { ...options, rollback: options, undoing: { target, record, options } }),
  );
}

function requireOpen(result: RotationResult | null): RotationResult {
  if (result === null) throw refuse({ why: "not-open" });
  return result;
}

async function runRotation(target: Target, task: RotationTask): Promise<RotationResult | null> {
  const { undoing, onEvent } = task;
  const found: { rotation?: Rotation | null } = {};
  const keyGenerator = createKeyPregenerator();
  const rollback = undoing && createRollback(undoing);
  const operation: Operation<RotationSnapshot, RotationPreview, RotationStatus> = {
    withSnapshot: (use) => withRotationSnapshot(target, use),
    async next(snapshot, done) {
      found.rotation ??= await openRotation(snapshot, task);
      const needsApproval = task.approve !== undefined && done.length === 0;
      if (!found.rotation) return { type: "end" };
      const next = await findNextRun(snapshot, found.rotation, { done, needsApproval });
      // The keys of the next two stages are generated while this one waits for its restarts.
      if (next.type === "plan" && findOwnStage(next.plan) === "signer") {
        const leaves = listOldLeaves(snapshot.facts, found.rotation.record);
        keyGenerator.expectSlots(leaves.flatMap(({ slot, isRenewable }) => (isRenewable ? slot : [])));
      }
      return next;
    },
    listRunsToUndo: async () => [],
    ...rollback,
    beforeRun({ action, plan }) {
      const stage = findOwnStage(plan);
      if (action === "apply" && stage !== null) onEvent({ type: "stage-started", stage });
      return buildRunOptions(target, plan, task);
    },
    afterRun({ plan, result: { run, outcome } }) {
      const stage = findOwnStage(plan);
      if (stage !== null && outcome !== "abandoned")
        onEvent({ type: outcome === "succeeded" ? "stage-ended" : "stage-rolled-back", stage, run });
    },
  };
  const end = await runOperation(target, operation, {
    ...task,
    run: { ...task.run, keyGenerator, acceptOutage: task.acceptOutage },
  }).finally(() => keyGenerator.close());
  if (end.outcome === "paused" || end.outcome === "stopped") return end;
  const closed = end.runs.find(({ plan }) => findOwnStage(plan) === "close");
  const record = undoing?.record ?? closed?.plan.rotation?.record;
  return record === undefined ? null : { outcome: end.outcome, record };
}

/** Returns the open rotation, or else the requested one with new keys, or else null. */
async function openRotation(snapshot: RotationSnapshot, options: RotationTask): Promise<Rotation | null> {
  const { request, approvedFor } = options;
  const open = findRotationRecord(snapshot.facts, snapshot.files);
  if (open !== null) {
    const keys = open.keys.map(({ name }) => name);
    const isOther = request
      ? request.supplied !== undefined ||
        (request.revokesNow && open.revokesNow !== true) ||
        resolveKeys(snapshot, request).join() !== keys.join()
      : open.id !== (approvedFor ?? open.id);
    if (isOther) throw refuse({ why: "already-open", keys });
    return { record: open, newKeys: new Map(), options };
  }
  if (request === undefined) return null;
  const { record, newKeys } = await prepareRotation(snapshot, request);
  const refusal = findExpiryRefusal(record, listExpiredLeaves(snapshot.facts, record));
  if (refusal !== null) throw refuse(refusal);
  return { record, newKeys, options };
}

function buildRunOptions(target: Target, { rotation }: Plan, options: RotateOptions): ResumeOptions {
  const { record, follows } = rotation ?? {};
  const approvedLeaves = rotation?.options?.approvedLeaves;
  let keys: Promise<RotatedKeys | null> | undefined;
  return {
    ignored: options.ignored,
    ...(record && {
      readKeys: () => (keys ??= readRotatedKeys(target, record, { ...options, approvedLeaves })),
    }),
    // A rollback does not depend on the clock.
    ...(follows === "rollback" && { acceptClock: true }),
    onEvent(event) {
      options.run.onEvent?.(event);
      if (event.type === "object-updated")
        options.onEvent({ type: "object-updated", name: formatCopyName(event.object) });
      if (event.type === "workload" && event.state === "ready")
        options.onEvent({ type: "workload-restarted", name: formatWorkload(event.workload) });
    },
  };
}
