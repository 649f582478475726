// Implements `renew --unattended`, which several nodes may start at the same time.
import { setTimeout as sleep } from "node:timers/promises";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { findUnattendedRisk } from "../../../core/plan/renew/unattended.ts";
import { checkLocksFree } from "../../../engine/lock/cluster-lock.ts";
import type { LockHolder } from "../../../engine/lock/lock.ts";
import { checkSignal } from "../../../engine/run/run-context.ts";
import { readLocks } from "../../snapshot/node-locks.ts";
import { statePorts } from "../../target/engine-ports.ts";
import type { Target } from "../../target/target.ts";
import { refuseUnfinishedRun } from "../run/apply.ts";
import type { PlannedRenewal } from "./renewal.ts";

const maxAttempts = 5;
const maxWaitMs = 30 * 60_000;
const pollMs = 3000;

/** Throws unless the plan may be applied without an operator. */
export type PlanReview = (planned: PlannedRenewal) => Promise<void>;

interface WaitControls {
  readonly signal: AbortSignal;
  readonly onWait: (holder: LockHolder) => void;
}

/**
 * Calls `renew` when no other run is in progress. If it throws and the lock was taken meanwhile, calls it again, because it may
 * have seen another run's files and restarts. A run that has started returns its failure, and so is not repeated.
 */
export async function renewUnattended<T>(
  target: Target,
  controls: WaitControls,
  renew: (review: PlanReview) => Promise<T>,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    const before = await waitForOtherRun(target, controls);
    const shouldRetry = async (): Promise<boolean> =>
      attempt < maxAttempts && (await readLocks(target)).tokens !== before;
    try {
      return await renew(async (planned) => {
        await reviewPlan(target, planned);
        if (await shouldRetry()) throw new AppError("plan-stale", { differences: [] });
      });
    } catch (error) {
      if (!isAppError(error) || controls.signal.aborted || !(await shouldRetry())) throw error;
    }
  }
}

async function reviewPlan(target: Target, { plan, mayHaveOtherNodes }: PlannedRenewal): Promise<void> {
  // An interrupted run may have replaced all files, so these checks also apply if nothing is due.
  const nodes = target.places.map(({ nodeName = "" }) => nodeName);
  await refuseUnfinishedRun(target, nodes);
  await checkLocksFree(statePorts(target));
  // Without a cluster file, the nodes share no lock and could restart together.
  const needsClusterFile = mayHaveOtherNodes === true && target.places.some(({ canConnect }) => canConnect);
  const why = needsClusterFile ? "other-nodes" : findUnattendedRisk(plan.notices);
  if (why !== null) throw new AppError("unattended-refused", { why });
}

/** Waits until no running process holds the lock, or the time is over. Returns the lock tokens of the nodes. */
async function waitForOtherRun(target: Target, { signal, onWait }: WaitControls): Promise<string> {
  for (let waitedMs = 0; ; waitedMs += pollMs) {
    checkSignal({ signal });
    const { tokens, holder } = await readLocks(target);
    if (holder === undefined || waitedMs >= maxWaitMs) return tokens;
    if (waitedMs === 0) onWait(holder);
    await sleep(pollMs);
  }
}
