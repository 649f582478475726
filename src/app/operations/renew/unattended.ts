// Implements `renew --unattended`, which several nodes may start at the same time.
import { setTimeout as sleep } from "node:timers/promises";
import { AppError, isAppError, orError } from "../../../core/model/errors.ts";
import { findUnattendedRisk } from "../../../core/plan/renew/unattended.ts";
import { checkHolderLocally } from "../../../drivers/system/processes.ts";
import { checkLocksFree } from "../../../engine/lock/cluster-lock.ts";
import { type LockHolder, type LockRecord, readLock } from "../../../engine/lock/lock.ts";
import { checkSignal } from "../../../engine/run/run-context.ts";
import { statePorts } from "../../target/engine-ports.ts";
import type { Place } from "../../target/place.ts";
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
      attempt < maxAttempts && (await readLocks(target)).token > before;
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

/** Waits until no running process holds the lock, or the time is over. Returns the highest lock token. */
async function waitForOtherRun(target: Target, { signal, onWait }: WaitControls): Promise<number> {
  for (let waitedMs = 0; ; waitedMs += pollMs) {
    checkSignal({ signal });
    const { token, holder } = await readLocks(target);
    if (holder === undefined || waitedMs >= maxWaitMs) return token;
    if (waitedMs === 0) onWait(holder);
    await sleep(pollMs);
  }
}

/** Returns the highest lock token, and a holder that may be running. Unreadable nodes are left to the plan and its review. */
async function readLocks({ places }: Target): Promise<{ token: number; holder: LockHolder | undefined }> {
  const results = await Promise.all(places.map((place) => orError(readNodeLock(place))));
  const locks = results.flatMap((lock) => (lock === null || isAppError(lock) ? [] : [lock]));
  // Only the holder's own node can report that it has exited.
  const dead = new Set(locks.filter(({ isDead }) => isDead).map(({ token }) => token));
  return {
    token: Math.max(0, ...locks.map(({ token }) => token)),
    holder: locks.find(({ state, token }) => state === "held" && !dead.has(token))?.holder,
  };
}

async function readNodeLock(place: Place): Promise<(LockRecord & { readonly isDead: boolean }) | null> {
  const record = await readLock(place.state(""));
  const { checkLiveness = checkHolderLocally } = place;
  return (
    record && {
      ...record,
      isDead: record.state === "held" && (await checkLiveness(record.holder)) === "dead",
    }
  );
}
