// The rule for every change that the renewal policy does not approve: enough different users, who all have the required role,
// must have approved it (ADR 0049).
import { dayMs } from "../../core/model/duration.ts";
import { type OperationRequest, operationTraits } from "../../core/model/plan/operation-request.ts";
import type { ClusterFile } from "../model/cluster-file.ts";
import type { Approval, ClusterRecord, FollowUp, RunRecord } from "../model/records.ts";
import type { Role } from "../views/documents.ts";
import { listWindows, type TimeWindow } from "./windows.ts";

/** How long an approval to start immediately waits for the other approvals. */
export const approvalLifetimeMs = dayMs;

export function countRequiredApprovals({
  requiredApprovals = 1,
}: Pick<ClusterFile, "requiredApprovals">): number {
  return requiredApprovals;
}

/** A record without a list of approvals predates `requiredApprovals`, and had one approver. */
export function hasEnoughApprovals(file: ClusterFile, approvals: readonly Approval[] | undefined): boolean {
  const users = approvals === undefined ? 1 : new Set(approvals.map(({ account }) => account)).size;
  return users >= countRequiredApprovals(file);
}

export function getRequiredRole(request: Pick<OperationRequest, "operation"> | undefined): Role {
  return request === undefined ? "approver" : operationTraits[request.operation].role;
}

/** Returns the maintenance windows that a user can approve a plan for. */
export function listOfferedWindows({ windows }: ClusterFile["policy"], now: number): readonly TimeWindow[] {
  return listWindows(windows, now).slice(0, 3);
}

/** Returns the approvals that have not expired. One for a window counts until that has ended. */
export function listValidApprovals(
  { approvals = [] }: { readonly approvals?: readonly Approval[] },
  windows: readonly TimeWindow[],
  now: number,
): readonly Approval[] {
  return approvals.filter(({ start, at }) =>
    start === "now" ? now < at + approvalLifetimeMs : windows.some(({ fromAt }) => String(fromAt) === start),
  );
}

/** Returns the run that a request resumes, unless it was stopped on purpose, which withdraws its authorization. */
function findCrashedRun(
  { runs }: ClusterRecord,
  { what, journalId }: Pick<FollowUp, "what" | "journalId">,
): RunRecord | null {
  const run = runs.find(({ state, progress }) => state === "stopped" && progress.journalId === journalId);
  if (what !== "resume" || run === undefined) return null;
  return run.isStopRequested || run.progress.errorCodes.includes("interrupted") ? null : run;
}

/** Returns the approvals of a crashed run that still count for resuming it. */
export function listInheritedApprovals(
  record: ClusterRecord,
  request: Pick<FollowUp, "what" | "journalId">,
  now: number,
): readonly Approval[] {
  const run = findCrashedRun(record, request);
  return run === null ? [] : listValidApprovals(run, listOfferedWindows(record.file.policy, now), now);
}

/** Checks whether a run may be resumed or rolled back. The policy's approval of a crashed run lasts as long as its window. */
export function isFollowUpAuthorized(
  record: ClusterRecord,
  request: Pick<FollowUp, "what" | "journalId"> & Pick<RunRecord, "approvals">,
  now: number,
): boolean {
  // An invalid file does not show how many approvals it requires.
  if (record.file.error !== null) return false;
  const crashed = findCrashedRun(record, request);
  const isApprovedByPolicy = crashed?.isAutomatic === true && now < (crashed.order.window?.toAt ?? Infinity);
  return isApprovedByPolicy || hasEnoughApprovals(record.file, request.approvals);
}
