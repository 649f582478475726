// Decides whether a run starts. It is evaluated under the write lock, right after the cluster file was read again.
import { type ClusterRecord, findActiveRun, updateLatestRun } from "../model/records.ts";
import type { TransitionContext } from "../model/settings.ts";
import { isInVerifiedOutage, startNowMs } from "./approval.ts";
import { isFollowUpAuthorized } from "./authorization.ts";
import { earliest } from "./findings.ts";
import { reconcile } from "./reconcile.ts";
import { findNextWindow } from "./renewal.ts";
import {
  findCrashedJournal,
  listDuePlans,
  findQueuedRun,
  queueApply,
  queueResume,
  unqueueRun,
} from "./runs.ts";
import { computeHolds } from "./waves.ts";
import type { TimeWindow } from "./windows.ts";

/** Returns when the cluster needs a replica to start or watch a run, or null if it does not. */
export function runDueAt(record: ClusterRecord, now: number): number | null {
  if (findActiveRun(record) !== null) return 0;
  if (findCrashedJournal(record) !== null) return findResumeWindow(record, now)?.fromAt ?? 0;
  return earliest(
    listDuePlans(record, Infinity).map(({ hold, decision }) =>
      hold === null ? (decision?.startAt ?? null) : null,
    ),
  );
}

/** Returns the maintenance window in which an interrupted run is resumed automatically, or null if it is not limited to one. */
function findResumeWindow(record: ClusterRecord, now: number): TimeWindow | null {
  const [run] = record.runs;
  // A run that was allowed to start outside the windows may continue if it was interrupted only a moment ago.
  const wasJustAllowed = run?.order.window === null && now < (run.endedAt ?? 0) + startNowMs;
  return wasJustAllowed || isInVerifiedOutage(record) ? null : findNextWindow(record.file.policy, now);
}

/**
 * Claims the run that is queued or due. The returned record has a new active run only if it may start now.
 * `clusters` are all records, and `id` is the id for a run that is not queued yet.
 */
export function claimRun(
  current: ClusterRecord,
  { clusters, id }: { readonly clusters: readonly ClusterRecord[]; readonly id: string },
  context: TransitionContext,
): ClusterRecord {
  const { now } = context;
  const claim = (record: ClusterRecord): ClusterRecord =>
    findQueuedRun(record) === null ? record : updateLatestRun(record, { heartbeatAt: now });
  const queued = findQueuedRun(current);
  if (queued === null && findActiveRun(current) !== null) return current;
  if (queued?.isStopRequested) return unqueueRun(current);
  if (queued !== null && queued.order.what !== "apply") {
    const request = { ...queued, what: queued.order.what, journalId: queued.order.run ?? "" };
    return isFollowUpAuthorized(current, request, now) ? claim(current) : unqueueRun(current);
  }
  const journalId = findCrashedJournal(current);
  if (journalId !== null) {
    const window = findResumeWindow(current, now);
    if (window !== null && window.fromAt > now) return current;
    return claim(queueResume(current, { id, now, journalId, by: null, window }));
  }
  // The approval of a queued run is reviewed again, because the file may have changed since it was given.
  // The status before the run is never stored, so it must not count as notified.
  const record = { ...reconcile(unqueueRun(current), context).record, notified: current.notified };
  const fleet = clusters.map((one) => (one.file.id === record.file.id ? record : one));
  const hold = computeHolds(fleet, context).get(record.file.id) ?? null;
  const [plan] = listDuePlans(record, now);
  if (plan === undefined) return record;
  if (hold !== null && plan === record.plan) return { ...record, plan: { ...plan, hold } };
  return claim(queueApply(record, plan.summary.digest, { id: queued?.order.key ?? id, now }));
}
