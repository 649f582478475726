// Decides whether a plan is approved. An approval is always checked against the current cluster file and scan.
import type { RenewalPolicy } from "../../core/model/cluster/renewal-policy.ts";
import { dayMs } from "../../core/model/duration.ts";
import { kubeletWaitMs } from "../../core/model/pki/kubelet-csr.ts";
import {
  type ClusterRecord,
  type Decision,
  type PlanRecord,
  isOpenPlan,
  isUnattendedPlan,
  mapPlans,
  isRegularRenewal,
} from "../model/records.ts";
import { hasEnoughApprovals, listOfferedWindows, listValidApprovals } from "./authorization.ts";
import { countFailures, maxFailures, retryAt } from "./failures.ts";
import { hasVerifiedOutage } from "./outage.ts";
import { needsPlan } from "./planning.ts";
import { findNextWindow, isAllowedByPolicy } from "./renewal.ts";
import type { Assessment } from "./status.ts";
import { listWindows } from "./windows.ts";

/** The user name under which the daemon acts. */
export const daemonUser = "perennial";
/** How long an approval to start immediately stays valid if the run cannot start. */
export const startNowMs = 15 * 60_000;

const maxRejectionMs = 7 * dayMs;
/** Unlike a regular renewal plan, the plan of an operation or an early renewal is not created again when the cluster changes. */
const maxOperationPlanMs = 30 * dayMs;

/** Returns the end of a rejection: after a week, or halfway to the expiry if that is earlier. After the expiry it lasts a day. */
export function rejectionEnd({ summary: { endsAt } }: Pick<PlanRecord, "summary">, at: number): number {
  if (endsAt !== null && endsAt <= at) return at + dayMs;
  return at + Math.min(maxRejectionMs, Math.floor(((endsAt ?? Infinity) - at) / 2));
}

/** Returns the time at which a decision stops being valid. */
export function decisionEnd({ at, untilAt, isAutomatic }: Decision): number | null {
  return untilAt ?? (isAutomatic ? null : at + startNowMs);
}

/** Checks whether a scan has verified an outage that a renewal repairs, which overrides windows and waves. */
export function isInVerifiedOutage({ scan, file, scanning }: ClusterRecord): boolean {
  if (scan === null || scanning.failure !== null || scanning.outdatedBy !== null) return false;
  return hasVerifiedOutage(scan, file.isLive);
}

/** The fields of a plan that has neither an approval nor a rejection. */
export const undecided = { state: "waiting", decision: null, approvals: [], hold: null } as const;

/** Approves, reschedules, reopens or discards the cluster's open plans, so that they agree with the file, the scan and the time. */
export function reviewPlans(current: ClusterRecord, assessment: Assessment, now: number): ClusterRecord {
  const rejection = now < (current.rejection?.untilAt ?? 0) ? current.rejection : null;
  const record = { ...current, rejection };
  // A file that is being edited can be invalid for a moment. No run starts meanwhile.
  if (record.file.error !== null && !record.isRemoved) return record;
  return mapPlans(record, (plan) =>
    isOpenPlan(plan)
      ? reviewPlan(withoutExpiredApprovals(plan, record, now), record, { assessment, now })
      : plan,
  );
}

function withoutExpiredApprovals(plan: PlanRecord, { file }: ClusterRecord, now: number): PlanRecord {
  // Complete approvals last as long as their decision.
  if (!plan.approvals?.length || plan.decision?.isAutomatic === false) return plan;
  const approvals = listValidApprovals(plan, listOfferedWindows(file.policy, now), now);
  return approvals.length === plan.approvals.length ? plan : { ...plan, approvals };
}

function reviewPlan(
  plan: PlanRecord,
  record: ClusterRecord,
  { assessment, now }: { readonly assessment: Assessment; readonly now: number },
): PlanRecord {
  const { file, rejection } = record;
  const { decision, summary } = plan;
  const isRenewal = isRegularRenewal(plan);
  const isOld = !isRenewal && now >= summary.madeAt + maxOperationPlanMs;
  if (record.isRemoved || plan.target !== file.target || isOld)
    return { ...plan, state: "stale", hold: null };
  if (isRenewal && rejection !== null)
    return plan.state === "rejected"
      ? plan
      : { ...plan, ...undecided, state: "rejected", decision: rejection };
  if (decision !== null && !decision.isAutomatic) {
    const hasApprovers = plan.state === "rejected" || hasEnoughApprovals(file, plan.approvals);
    if (hasApprovers && isStillValid(decision, file.policy, now)) return plan;
    return reviewPlan({ ...plan, ...undecided }, record, { assessment, now });
  }
  if (isUnattendedPlan(plan)) return reviewUnattendedPlan(plan, file.policy, now);
  const next = isRenewal ? approveByPolicy(record, assessment, now) : null;
  if (next === null) return decision === null ? plan : { ...plan, ...undecided };
  if (decision !== null && hasSameSchedule(decision, next, now)) return plan;
  return { ...plan, state: "approved", decision: next };
}

/** Approves the daemon's own CSR plan regardless of windows: it restarts nothing, and is useless once the kubelets stop waiting. */
function reviewUnattendedPlan(plan: PlanRecord, policy: RenewalPolicy, now: number): PlanRecord {
  if (!policy.approvesKubeletCsrs || now >= plan.summary.madeAt + kubeletWaitMs)
    return { ...plan, state: "stale" };
  if (plan.decision !== null) return plan;
  return { ...plan, state: "approved", decision: approveNow(now) };
}

function approveNow(now: number): Decision {
  return { by: daemonUser, at: now, isAutomatic: true, ticket: "", reason: "", startAt: now, untilAt: null };
}

/** Returns the approval that the renewal policy gives the cluster's plan now, or null. */
export function approveByPolicy(record: ClusterRecord, assessment: Assessment, now: number): Decision | null {
  const { plan, file } = record;
  if (plan === null || assessment.status === "running" || !needsPlan(record, assessment, now)) return null;
  if (!isAllowedByPolicy(file.policy, plan.summary)) return null;
  if (isAutomaticRenewalPaused(record, now)) return null;
  const approval = approveNow(now);
  if (file.policy.windows.length === 0 || isInVerifiedOutage(record)) return approval;
  const window = findNextWindow(file.policy, now);
  return window && { ...approval, startAt: Math.max(window.fromAt, now), untilAt: window.toAt };
}

export function isAutomaticRenewalPaused(record: ClusterRecord, now: number): boolean {
  return (
    countFailures(record) >= maxFailures ||
    now < Math.max(retryAt(record) ?? 0, record.rejection?.untilAt ?? 0)
  );
}

function hasSameSchedule(one: Decision, other: Decision, now: number): boolean {
  const start = ({ startAt }: Decision): number => Math.max(startAt ?? now, now);
  return start(one) === start(other) && one.untilAt === other.untilAt;
}

/** Checks whether a user's decision has not expired, and an approved window is still one of the policy's. */
function isStillValid(decision: Decision, { windows }: RenewalPolicy, now: number): boolean {
  const { startAt, untilAt } = decision;
  if ((decisionEnd(decision) ?? 0) <= now) return false;
  if (startAt === null || untilAt === null || windows.length === 0) return true;
  return listWindows(windows, startAt).some(({ fromAt, toAt }) => fromAt <= startAt && toAt >= untilAt);
}
