// The changes that users request. Each function throws AppError `not-now` if the state of the cluster does not allow it.
import { AppError } from "../../core/model/errors.ts";
import type { RequestConflict } from "../../core/model/faults.ts";
import type { OperationRequest } from "../../core/model/plan/operation-request.ts";
import { getPlanId } from "../model/plan-id.ts";
import {
  type ClusterRecord,
  findActiveRun,
  type PlanRecord,
  listPlans,
  updatePlan,
  type Approval,
  type FollowUp,
  isRegularRenewal,
  type RunRecord,
} from "../model/records.ts";
import type { ApprovalRequest, PlanState, Role } from "../views/documents.ts";
import { rejectionEnd, undecided } from "./approval.ts";
import {
  countRequiredApprovals,
  getRequiredRole,
  hasEnoughApprovals,
  isFollowUpAuthorized,
  listInheritedApprovals,
  listOfferedWindows,
  listValidApprovals,
} from "./authorization.ts";
import { listFindings } from "./findings.ts";
import { findRollbackRisk, findRunToResume, reviewFollowUp } from "./follow-ups.ts";
import { findPendingOperation } from "./operations.ts";
import {
  canRollBack,
  type NewRun,
  queueApply,
  queueResume,
  queueRollback,
  findJournalToUndo,
} from "./runs.ts";
import { listBlockingRuns } from "./waves.ts";

export interface RequestContext extends NewRun {
  /** The name of the user. */
  readonly by: string;
  readonly account: string;
  readonly groups?: readonly string[] | undefined;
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
function assertRole(required: Role, { role }: RequestContext): void {
  if (role !== "admin" && role !== required)
    throw new AppError("request-refused", { fault: "role", detail: required });
}

/** Adds the user's approval to `earlier`, in place of the one that the user may have given before. */
function addApproval(
  earlier: readonly Approval[],
  terms: Required<Pick<Approval, "start" | "ticket" | "role">>,
  { by, account, groups, now }: RequestContext,
): readonly Approval[] {
  const approval = { ...terms, by, account, at: now, ...(groups && { groups }) };
  return [...earlier.filter((one) => one.account !== account), approval];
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
  assertRole(getRequiredRole(request), context);
  assertIdle(record);
  const pending = findPendingOperation(record, now);
  // The daemon repeats its own request after a later scan.
  if (pending !== null && !pending.request.isUnattended) throw conflict("plan-pending", record.file.id);
  return { ...record, operationPlanning: { request, by, at: now, result: null } };
}

export function requestPlan(record: ClusterRecord, isEarly = false): ClusterRecord {
  assertRenewable(record);
  assertIdle(record);
  return { ...record, planning: { ...record.planning, isRequested: true, isEarly } };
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
  const role = getRequiredRole(operation?.request);
  assertRole(role, context);
  if (mustAllow && !allowed) throw conflict(operation ? "risk-not-accepted" : "not-allowed", planId);
  assertIdle(record);
  const windows = listOfferedWindows(record.file.policy, now);
  const window = windows.find(({ fromAt }) => String(fromAt) === start);
  if (start !== "now" && window === undefined) throw conflict("no-such-start", start);
  const earlier = listValidApprovals(plan, windows, now);
  const all = addApproval(earlier, { start, ticket, role }, context);
  const approvals = all.filter((one) => one.start === start);
  if (!hasEnoughApprovals(record.file, approvals)) {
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
  return isRegularRenewal(plan) ? { ...rejected, rejection: decision } : rejected;
}

/** Withdraws the rejection of a plan. */
export function reopenPlan(record: ClusterRecord, planId: string, context: RequestContext): ClusterRecord {
  const plan = getPlan(record, planId, ["rejected"]);
  assertRole(getRequiredRole(plan.summary.operation?.request), context);
  const reopened = updatePlan(record, plan, undecided);
  return isRegularRenewal(plan) ? { ...reopened, rejection: null } : reopened;
}

export function stopRun(record: ClusterRecord, runId: string, { by }: RequestContext): ClusterRecord {
  const active = findActiveRun(record);
  if (active?.order.key !== runId) throw conflict("run-over", runId);
  // The run may end before it opens the journal. The crashed run that it continues then has to count as stopped.
  const isStopped = (run: RunRecord): boolean =>
    run === active || (run.state === "stopped" && run.progress.journalId === active.order.run);
  const stop = { isStopRequested: true, stoppedBy: by };
  return { ...record, runs: record.runs.map((run) => (isStopped(run) ? { ...run, ...stop } : run)) };
}

export function rollBackRun(
  record: ClusterRecord,
  { runId, allowed }: { readonly runId: string; readonly allowed: boolean },
  context: RequestContext,
): ClusterRecord {
  const run = record.runs.find(({ order }) => order.key === runId);
  if (run === undefined || record.isRemoved || !canRollBack(record, run)) throw conflict("run-over", runId);
  assertIdle(record);
  const risk = findRollbackRisk(record, run, context.now);
  // With one approver, released clients send `allowed` only for a finished rotation.
  const mustAllow =
    countRequiredApprovals(record.file) > 1 ? risk !== null : risk?.code === "trusts-old-keys";
  if (mustAllow && !allowed) throw conflict("risk-not-accepted", runId);
  const request = { what: "rollback", journalId: findJournalToUndo(run) ?? "", run: runId } as const;
  return approveFollowUp(record, { request, role: "admin", context }, (approvals) =>
    queueRollback(record, { ...context, of: run, approvals }),
  );
}

/** Resumes the cluster's interrupted run, which may have been started from the command line. */
export function resumeRun(record: ClusterRecord, context: RequestContext): ClusterRecord {
  assertIdle(record);
  const found = findRunToResume(record);
  if (found === null) throw conflict("nothing-open", record.file.id);
  const [{ journalId, run }, { scan }] = [found, record];
  const mayBeStage = run === undefined && scan !== null && listFindings(scan, "rotation-open").length > 0;
  const role = getRequiredRole(mayBeStage ? { operation: "rotate" } : run?.order.request);
  const request = { what: "resume", journalId, run: run?.order.key ?? null } as const;
  return approveFollowUp(record, { request, role, context }, (approvals) =>
    queueResume(record, { ...context, journalId, window: null, approvals }),
  );
}

/** Adds a user's approval to a request, which replaces a different pending one. Calls `queue` if that authorizes it. */
function approveFollowUp(
  record: ClusterRecord,
  {
    request,
    role,
    context,
  }: { readonly request: Omit<FollowUp, "approvals">; readonly role: Role; readonly context: RequestContext },
  queue: (approvals: readonly Approval[]) => ClusterRecord,
): ClusterRecord {
  const [{ by, account, now }, { id, path, error }] = [context, record.file];
  assertRole(role, context);
  if (error !== null) throw new AppError("not-now", { why: "file-invalid", detail: id, path });
  const pending = reviewFollowUp(record, now);
  const isPending = pending?.what === request.what && pending.journalId === request.journalId;
  const earlier = isPending ? pending.approvals : listInheritedApprovals(record, request, now);
  const approvals = addApproval(earlier, { start: "now", ticket: "", role }, context);
  const followUp = { ...request, approvals };
  if (isFollowUpAuthorized(record, followUp, now)) return queue(approvals);
  if (isPending && earlier.some((one) => one.account === account)) throw conflict("already-approved", by);
  return { ...record, followUp };
}

/** Discards the pending request to resume or roll back a run, with its approvals. */
export function rejectFollowUp(record: ClusterRecord): ClusterRecord {
  if (!record.followUp) throw conflict("nothing-pending", record.file.id);
  return { ...record, followUp: null };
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
