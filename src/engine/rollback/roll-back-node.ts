// Rolls back a single failed node of a multi-node run, unless that would restore expired certificates.
import type { NodeName } from "../../core/model/address.ts";
import { type AppError, isAppError } from "../../core/model/errors.ts";
import type { NodeFailureOutcome } from "../../core/model/faults.ts";
import { allSteps, planOfNode } from "../../core/plan/common/steps.ts";
import type { StepRecord } from "../journal/derive-run.ts";
import { isTouched } from "../journal/node-progress.ts";
import { type RunContext, currentRunView } from "../run/run-context.ts";
import { isRollbackVetoed } from "../run/step-hooks.ts";
import { listExpiredBackupNames } from "./expired-before.ts";
import { undoNode } from "./undo-node.ts";

export interface NodeRollbackResult {
  readonly outcome: NodeFailureOutcome;
  /** The rollback's error if the outcome is `stuck`; otherwise null. */
  readonly failure: AppError | null;
}

/**
 * Rolls back one failed node of a multi-node run and returns the outcome. Leaves the node unchanged if the rollback would restore
 * expired certificates (see {@link wouldRestoreExpired}), or if a step kind vetoes it.
 * @throws AppError `lock-lost`, `interrupted`
 */
export async function rollBackNode(
  context: RunContext,
  node: NodeName,
  cause: AppError,
): Promise<NodeRollbackResult> {
  if (!isTouched(context, node)) return { outcome: "untouched", failure: null };
  try {
    if (await isRollbackVetoed(context, cause)) return { outcome: "kept", failure: null };
    if (await wouldRestoreExpired(context, node)) return { outcome: "left", failure: null };
    await undoNode(context, node);
    return { outcome: "rolled-back", failure: null };
  } catch (error) {
    // The run stays open with a partly restored node. Both resume and rollback can continue from there.
    if (!isAppError(error) || isRunStopError(error)) throw error;
    const { code, message } = error;
    await context.journal.append({ type: "failed", step: `${node}/`, code, detail: message });
    context.emit({ type: "step-failed", step: node, code });
    return { outcome: "stuck", failure: error };
  }
}

/** Checks whether a step has begun to restart its process, or has seen it reload the new files. */
export function hasReachedProcess(record: StepRecord | undefined): boolean {
  return record !== undefined && (record.instances !== null || record.effect === "reloaded");
}

/** Returns true for errors that stop the whole run and are not caused by a node. */
export function isRunStopError(error: AppError): boolean {
  return isAppError(error, "interrupted") || isAppError(error, "lock-lost");
}

/**
 * Returns true if an automatic rollback must be skipped because it would restore expired certificates. This applies only once the
 * new files have been verified or a process has got them: a process that fails with valid new certificates would also fail with the
 * expired ones.
 */
export async function wouldRestoreExpired(context: RunContext, node?: NodeName): Promise<boolean> {
  const { steps } = currentRunView(context);
  const own = allSteps(node === undefined ? context.plan : planOfNode(context.plan, node));
  const hasRestarted = own.some(({ id }) => hasReachedProcess(steps.get(id)));
  // The outage order replaces some files only after etcd has loaded its own.
  const firstRestart =
    context.plan.nodes?.order === "outage" ? own.findIndex(({ kind }) => kind === "bounce") : -1;
  const proofs = (firstRestart < 0 ? own : own.slice(0, firstRestart)).filter(({ kind }) => kind === "prove");
  const isVerified = proofs.length > 0 && proofs.every(({ id }) => (steps.get(id)?.proof ?? null) !== null);
  return (hasRestarted || isVerified) && (await listExpiredBackupNames(context, node)).length > 0;
}
