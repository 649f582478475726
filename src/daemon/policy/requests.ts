// The changes that users request. Each function throws AppError `not-now` if the state of the cluster does not allow it.
import { AppError } from "../../core/model/errors.ts";
import type { RequestConflict } from "../../core/model/faults.ts";
import {
  type OperationName,
  type OperationRequest,
  operationTraits,
} from "../../core/model/plan/operation-request.ts";
import { getPlanId } from "../model/plan-id.ts";
import {
  type ClusterRecord,
  findActiveRun,
  findInterruptedRun,
  type PlanRecord,
  updateLatestRun,
  listPlans,
  updatePlan,
} from "../model/records.ts";
import { findTraits } from "../model/run.ts";
import type { ApprovalRequest, PlanState, Role } from "../views/documents.ts";
import {
  listOfferedWindows,
  rejectionEnd,
  countRequiredApprovals,
  listValidApprovals,
  undecided,
} from "./approval.ts";
import { findResumableRun, findUnfinishedRun, listFindings } from "./findings.ts";
import { findPendingOperation } from "./operations.ts";
import { canRollBack, type NewRun, queueApply, queueResume, queueRollback } from "./runs.ts";
import { listBlockingRuns } from "./waves.ts";

export interface RequestContext extends NewRun {
  /** The name of the user. */
  readonly by: string;
  readonly account: string;
  /** The user's role for this cluster. */
  readonly role: Role;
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

/** @throws AppError `request-refused` */
function assertRole(operation: OperationName | undefined, { role }: RequestContext): void {
  if (operation !== undefined && operationTraits[operation].role === "admin" && role !== "admin")
    throw new AppError("request-refused", { fault: "role", detail: "admin" });
}

function getPlan(record: ClusterRecord, id: string, states: readonly PlanState[]): PlanRecord {
  const plan = listPlans(record).find((one) => getPlanId(one) === id);
  if (plan === undefined || !states.includes(plan.state)) throw conflict("answered", id);
  return plan;
}

export function requestOperation(
  record: ClusterRecord,
  request: OperationRequest,
  context: RequestContext,
): ClusterRecord {
  const { by, now } = context;
  assertRole(request.operation, context);
  assertIdle(record);
  const pending = findPendingOperation(record, now);
  // The daemon repeats its own request after a later scan.
  if (pending !== null && !pending.request.isUnattended) throw conflict("plan-pending", record.file.id);
  return { ...record, operationPlanning: { request, by, at: now, result: null } };
}

export function requestPlan(record: ClusterRecord): ClusterRecord {
  assertRenewable(record);
  assertIdle(record);
  return { ...record, planning: { ...record.planning, isRequested: true } };
}

/**
 * Adds a user's approval. If enough users have approved the same start, that replaces an automatic approval, and the run is queued
 * if it may start now.
 */
export function approvePlan(
  record: ClusterRecord,
  { planId, start, ticket, allowed }: ApprovalRequest & { readonly planId: string },
  context: RequestContext,
): ClusterRecord {
  const { by, account, now } = context;
  const plan = getPlan(record, planId, ["waiting", "approved"]);
  const { operation, mustAllow, digest } = plan.summary;
  if (plan.decision?.isAutomatic === false) throw conflict("answered", planId);
  assertRole(operation?.request.operation, context);
  if (mustAllow && !allowed) throw conflict(operation ? "risk-not-accepted" : "not-allowed", planId);
  assertIdle(record);
  const windows = listOfferedWindows(record.file.policy, now);
  const window = windows.find(({ fromAt }) => String(fromAt) === start);
  if (start !== "now" && window === undefined) throw conflict("no-such-start", start);
  const earlier = listValidApprovals(plan, windows, now);
  const all = [...earlier.filter((one) => one.account !== account), { by, account, at: now, start, ticket }];
  const approvals = all.filter((one) => one.start === start);
  if (approvals.length < countRequiredApprovals(record.file)) {
    if (earlier.some((one) => one.account === account && one.start === start))
      throw conflict("already-approved", by);
    return updatePlan(record, plan, { approvals: all });
  }
  const decision = {
    by,
    at: now,
    isAutomatic: false,
    ticket: approvals.findLast((one) => one.ticket !== "")?.ticket ?? "",
    reason: "",
    startAt: Math.max(window?.fromAt ?? now, now),
    untilAt: window?.toAt ?? null,
  };
  return queueApply(
    updatePlan(record, plan, { state: "approved", decision, approvals, hold: null }),
    digest,
    context,
  );
}

export function rejectPlan(
  record: ClusterRecord,
  { planId, reason }: { readonly planId: string; readonly reason: string },
  { by, now }: RequestContext,
): ClusterRecord {
  const plan = getPlan(record, planId, ["waiting", "approved"]);
  const untilAt = rejectionEnd(plan, now);
  const decision = { by, at: now, isAutomatic: false, ticket: "", reason, startAt: null, untilAt };
  const rejected = updatePlan(record, plan, { ...undecided, state: "rejected", decision });
  return plan === record.plan ? { ...rejected, rejection: decision } : rejected;
}

/** Withdraws the rejection of a plan. */
export function reopenPlan(record: ClusterRecord, planId: string, context: RequestContext): ClusterRecord {
  const plan = getPlan(record, planId, ["rejected"]);
  assertRole(plan.summary.operation?.request.operation, context);
  const reopened = updatePlan(record, plan, undecided);
  return plan === record.plan ? { ...reopened, rejection: null } : reopened;
}

export function stopRun(record: ClusterRecord, runId: string): ClusterRecord {
  if (findActiveRun(record)?.order.key !== runId) throw conflict("run-over", runId);
  return updateLatestRun(record, { isStopRequested: true });
}

export function rollBackRun(
  record: ClusterRecord,
  { runId, allowed }: { readonly runId: string; readonly allowed: boolean },
  context: RequestContext,
): ClusterRecord {
  const run = record.runs.find(({ order }) => order.key === runId);
  if (run === undefined || record.isRemoved || !canRollBack(record, run)) throw conflict("run-over", runId);
  assertIdle(record);
  if (findTraits(run.order)?.rollback === "trusts-old-keys" && !allowed)
    throw conflict("risk-not-accepted", runId);
  return queueRollback(record, { ...context, of: run });
}

/** Resumes the cluster's interrupted run, which may have been started from the command line. */
export function resumeRun(record: ClusterRecord, context: RequestContext): ClusterRecord {
  assertIdle(record);
  const { scan, runs } = record;
  // After a refused attempt, the interrupted run is no longer the latest one.
  const open = scan && findUnfinishedRun(scan)?.run;
  const own =
    findInterruptedRun(record) ??
    runs.find(({ state, progress }) => state === "stopped" && progress.journalId === open);
  const journalId = own?.progress.journalId ?? (scan && findResumableRun(scan));
  if (journalId === null) throw conflict("nothing-open", record.file.id);
  const mayBeStage = own === undefined && scan !== null && listFindings(scan, "rotation-open").length > 0;
  assertRole(mayBeStage ? "rotate" : own?.order.request?.operation, context);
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
