// Decides when a cluster needs a new plan, and records the result of planning.
import { AppError, codedError } from "../../core/model/errors.ts";
import type { PlanOutcome } from "../commands/commands.ts";
import { localizePlanFailure } from "../model/localized-text.ts";
import { type ClusterRecord, findActiveRun, findInterruptedRun, findOpenPlan } from "../model/records.ts";
import { retryMs } from "./failures.ts";
import { findUnfinishedRun, listUnreachableNodes, hashScan } from "./findings.ts";
import { listAutomaticallyDue } from "./renewal.ts";
import type { Assessment } from "./status.ts";

/** Checks whether the cluster has a problem that a plan resolves, or certificates that are due for automatic renewal. */
export function needsPlan(record: ClusterRecord, { action, wasPlanEmpty }: Assessment, now: number): boolean {
  const { scan, file } = record;
  if (scan === null || findUnfinishedRun(scan) !== null || findInterruptedRun(record) !== null) return false;
  return (
    action?.kind === "plan" ||
    wasPlanEmpty === true ||
    listAutomaticallyDue(scan, file.policy, now).length > 0
  );
}

/** Returns when to create the next plan: immediately if the scan has changed, and otherwise an hour after the last attempt. */
export function planningDueAt(record: ClusterRecord, assessment: Assessment, now: number): number | null {
  const { scan, scanning, planning, file } = record;
  if (scan === null || record.isRemoved || file.isScanOnly || findActiveRun(record) !== null) return null;
  const immediately = Math.min(planning.dueAt ?? now, now);
  if (planning.isRequested) return immediately;
  const isScanUsable = file.error === null && scanning.failure === null && scanning.outdatedBy === null;
  if (!isScanUsable || assessment.status === "running" || !needsPlan(record, assessment, now)) return null;
  const { lastAttempt } = planning;
  return lastAttempt?.basis === hashScan(scan) ? lastAttempt.at + retryMs : immediately;
}

interface PlanAttempt {
  /** The record from which the attempt started. */
  readonly before: ClusterRecord;
  /** False if the plan was created only because a user requested it. */
  readonly wasNeeded: boolean;
  readonly isEarly?: boolean;
  readonly outcome: PlanOutcome;
  readonly now: number;
}

/** Marks the open plan as stale if it was created for a problem that the latest scan no longer shows. */
export function withdrawUnneededPlan(
  record: ClusterRecord,
  assessment: Assessment,
  now: number,
): ClusterRecord {
  const [plan, { scan }] = [findOpenPlan(record), record];
  if (plan?.wasNeeded !== true || scan === null || needsPlan(record, assessment, now)) return record;
  // The problem may still exist on an unreachable node, or be hidden by a run.
  const hasOpenRun =
    assessment.status === "running" || (findUnfinishedRun(scan) ?? findInterruptedRun(record)) !== null;
  if (hasOpenRun || listUnreachableNodes(scan).length > 0) return record;
  // Without a last attempt, a problem that returns gets a new plan immediately.
  return {
    ...record,
    plan: { ...plan, state: "stale", hold: null },
    planning: { ...record.planning, lastAttempt: null },
  };
}

export function recordPlanOutcome(
  record: ClusterRecord,
  { before, outcome, now, wasNeeded, isEarly }: PlanAttempt,
): ClusterRecord {
  const { file } = record;
  // The plan is useless if the file changed or a run started while it was being created.
  if (before.scan === null || before.file.target !== file.target) return record;
  if (before.runs[0]?.order.key !== record.runs[0]?.order.key) return record;
  const failure =
    "refused" in outcome
      ? { error: codedError(outcome.refused), reason: localizePlanFailure(outcome.refused) }
      : null;
  const lastAttempt = { basis: hashScan(before.scan), at: now, failure };
  const attempted = { ...record, planning: { dueAt: null, isRequested: false, lastAttempt } };
  const open = findOpenPlan(record);
  if ("refused" in outcome) return attempted;
  if ("nothing" in outcome)
    return open === null ? attempted : { ...attempted, plan: { ...open, state: "stale", hold: null } };
  const summary = { ...outcome.summary, ...(isEarly && { isEarly }) };
  if (open?.summary.digest === summary.digest && open.summary.isEarly === summary.isEarly) {
    // The decision still applies. Only the preview of the API changes is not covered by the digest.
    const { api } = summary;
    const kept = wasNeeded ? open : { ...open, wasNeeded };
    return { ...attempted, plan: api === undefined ? kept : { ...kept, summary: { ...open.summary, api } } };
  }
  const plan = {
    summary,
    cluster: file.id,
    path: file.path,
    target: file.target,
    hold: null,
    run: null,
    wasNeeded,
  };
  return { ...attempted, plan: { ...plan, state: "waiting", decision: null } };
}

/** Returns an error if an earlier cluster file of the same site has the same `name`, because their journals would be mixed. */
export function findNameConflict(
  { file, scan, site }: ClusterRecord,
  clusters: Iterable<ClusterRecord>,
): AppError<"name-shared"> | null {
  if (scan === null || file.isScanOnly) return null;
  for (const other of clusters)
    if (
      other.scan?.cluster === scan.cluster &&
      other.site === site &&
      other.file.id < file.id &&
      !other.file.isScanOnly
    )
      return new AppError("name-shared", { path: file.path, other: other.file.path, name: scan.cluster });
  return null;
}
