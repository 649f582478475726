// The changes that users request. Each function throws AppError `not-now` if the state of the cluster does not allow it.
import { AppError } from "../../core/model/errors.ts";
import type { RequestConflict } from "../../core/model/faults.ts";
import { getPlanId } from "../model/plan-id.ts";
import { type ClusterRecord, findActiveRun, findInterruptedRun, type PlanRecord } from "../model/records.ts";
import type { ApprovalRequest, PlanState } from "../views/documents.ts";
import { listOfferedWindows, rejectionEnd } from "./approval.ts";
import { findResumableRun } from "./findings.ts";
import { canRollBack, type NewRun, queueApply, queueResume, queueRollback, updateLatestRun } from "./runs.ts";
import { listBlockingRuns } from "./waves.ts";

export interface RequestContext extends NewRun {
  /** The name of the user. */
  readonly by: string;
}

function conflict(why: RequestConflict, detail: string): AppError<"not-now"> {
  return new AppError("not-now", { why, detail });
}

function assertIdle(record: ClusterRecord): void {
  if (findActiveRun(record) !== null) throw conflict("busy", record.file.id);
}

function assertRenewable({ file: { id, path, isScanOnly } }: ClusterRecord): void {
  if (isScanOnly) throw new AppError("not-now", { why: "scan-only", detail: id, path });
}

function getPlan({ plan }: ClusterRecord, id: string, states: readonly PlanState[]): PlanRecord {
  if (plan === null || getPlanId(plan) !== id || !states.includes(plan.state)) throw conflict("answered", id);
  return plan;
}

export function requestPlan(record: ClusterRecord): ClusterRecord {
  assertRenewable(record);
  assertIdle(record);
  return { ...record, planning: { ...record.planning, isRequested: true } };
}

/** Approves a plan, and queues its run if it may start now. A user's approval replaces an automatic one that is still waiting. */
export function approvePlan(
  record: ClusterRecord,
  { planId, start, ticket, allowed }: ApprovalRequest & { readonly planId: string },
  context: RequestContext,
): ClusterRecord {
  const { by, now } = context;
  const plan = getPlan(record, planId, record.plan?.decision?.isAutomatic ? ["approved"] : ["waiting"]);
  if (plan.summary.mustAllow && !allowed) throw conflict("not-allowed", planId);
  assertIdle(record);
  const window = listOfferedWindows(record.file.policy, now).find(({ fromAt }) => String(fromAt) === start);
  if (start !== "now" && window === undefined) throw conflict("no-such-start", start);
  const schedule = { startAt: Math.max(window?.fromAt ?? now, now), untilAt: window?.toAt ?? null };
  const decision = { by, at: now, isAutomatic: false, ticket, reason: "", ...schedule };
  return queueApply({ ...record, plan: { ...plan, state: "approved", decision, hold: null } }, context);
}

export function rejectPlan(
  record: ClusterRecord,
  { planId, reason }: { readonly planId: string; readonly reason: string },
  { by, now }: RequestContext,
): ClusterRecord {
  const plan = getPlan(record, planId, ["waiting", "approved"]);
  const untilAt = rejectionEnd(plan, now);
  const decision = { by, at: now, isAutomatic: false, ticket: "", reason, startAt: null, untilAt };
  return { ...record, plan: { ...plan, state: "rejected", decision, hold: null } };
}

/** Withdraws the rejection of a plan. */
export function reopenPlan(record: ClusterRecord, planId: string): ClusterRecord {
  return { ...record, plan: { ...getPlan(record, planId, ["rejected"]), state: "waiting", decision: null } };
}

export function stopRun(record: ClusterRecord, runId: string): ClusterRecord {
  if (findActiveRun(record)?.order.key !== runId) throw conflict("run-over", runId);
  return updateLatestRun(record, { isStopRequested: true });
}

export function rollBackRun(record: ClusterRecord, runId: string, context: RequestContext): ClusterRecord {
  const run = record.runs.find(({ order }) => order.key === runId);
  if (run === undefined || record.isRemoved || !canRollBack(record, run)) throw conflict("run-over", runId);
  assertIdle(record);
  return queueRollback(record, { ...context, of: run });
}

/** Resumes the cluster's interrupted run, which may have been started from the command line. */
export function resumeRun(record: ClusterRecord, context: RequestContext): ClusterRecord {
  assertRenewable(record);
  assertIdle(record);
  const journalId =
    findInterruptedRun(record)?.progress.journalId ?? (record.scan && findResumableRun(record.scan));
  if (journalId === null) throw conflict("nothing-open", record.file.id);
  return queueResume(record, { ...context, journalId, window: null });
}

/** Lets the automatic renewals of other clusters continue despite this cluster's failed runs. */
export function acknowledgeFailures(record: ClusterRecord): ClusterRecord {
  const blocking = listBlockingRuns(record);
  if (blocking.length === 0) throw conflict("nothing-paused", record.file.id);
  return {
    ...record,
    runs: record.runs.map((run) => (blocking.includes(run) ? { ...run, isAcknowledged: true } : run)),
  };
}
