// Completes every change of a cluster's record: it updates the approval, the status and the times of the next actions.
import { type ClusterRecord, type NotifiedStatus, isOpenPlan, listPlans } from "../model/records.ts";
import type { TransitionContext } from "../model/settings.ts";
import { decisionEnd, reviewPlans } from "./approval.ts";
import { approvalLifetimeMs } from "./authorization.ts";
import { retryAt } from "./failures.ts";
import { earliest } from "./findings.ts";
import { reviewFollowUp } from "./follow-ups.ts";
import { planningDueAt } from "./planning.ts";
import { findQueuedRun, queuedRunEnd, unqueueRun } from "./runs.ts";
import { type Assessment, assess } from "./status.ts";

export interface Reconciled {
  readonly record: ClusterRecord;
  readonly assessment: Assessment;
}

export function reconcile(changed: ClusterRecord, context: TransitionContext): Reconciled {
  const { now, settings } = context;
  const queued = findQueuedRun(changed);
  const isUnclaimed = queued !== null && (changed.isRemoved || queuedRunEnd(queued) <= now);
  const current = isUnclaimed ? unqueueRun(changed) : changed;
  const before = assess(current, context);
  const record = reviewPlans(current, before, now);
  const assessment = record.plan === current.plan ? before : assess(record, context);
  const status = updateStatus(record, assessment, now);
  // After a pause of the daemon every scan is stale. Notify only if the next scan does not arrive either.
  const notifyAt = status.value === "stale" ? status.since + settings.scanIntervalMs : now;
  const run = findQueuedRun(record);
  const followUp = reviewFollowUp(record, now);
  const times = [
    ...[followUp, ...listPlans(record).filter(isOpenPlan)]
      .flatMap((change) => change?.approvals ?? [])
      .map(({ at }) => at + approvalLifetimeMs),
    assessment.changesAt,
    notifyAt,
    retryAt(record),
    ...listPlans(record)
      .filter(isOpenPlan)
      .map(({ decision }) => decision && decisionEnd(decision)),
    run && queuedRunEnd(run),
  ];
  return {
    assessment,
    record: {
      ...record,
      status,
      followUp,
      planning: { ...record.planning, dueAt: planningDueAt(record, assessment, now) },
      notified: notifyAt <= now ? chooseNotified(record, assessment) : record.notified,
      reviewAt: record.isRemoved ? null : earliest(times.filter((at) => at !== null && at > now)),
    },
  };
}

function updateStatus(
  { status }: ClusterRecord,
  { status: value, reason }: Assessment,
  now: number,
): ClusterRecord["status"] {
  const isInCluster =
    reason.code === "in-cluster" || (reason.code === "partly-checked" && reason.area === "api");
  if (value === status.value && isInCluster === (status.isInCluster ?? false)) return status;
  return { value, since: value === status.value ? status.since : now, ...(isInCluster && { isInCluster }) };
}

function chooseNotified(
  { notified, isRemoved }: ClusterRecord,
  { status, severity }: Assessment,
): NotifiedStatus {
  if (isRemoved) return { status: "healthy", severity: null };
  // A run is reported when it ends, and nothing is known before the first scan.
  return status === "running" || status === "unknown" ? notified : { status, severity };
}
