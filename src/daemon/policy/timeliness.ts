// Decides whether a cluster's certificates will be renewed in time without a user's action.
import { replacesCertificate } from "../model/plan-summary.ts";
import { type ClusterRecord, findOpenPlan, isRegularRenewal } from "../model/records.ts";
import type { ScannedCertificate, ScanResult } from "../model/scan-result.ts";
import { countFailures, findLatestRenewal, retryAt } from "./failures.ts";
import { listReported, sortByExpiry } from "./findings.ts";
import {
  isAllowedByPolicy,
  isRenewedAutomatically,
  listAutomaticallyDue,
  overdueAt,
  renewalAt,
} from "./renewal.ts";

/** Returns the start of the next maintenance window if a certificate expires before it, and no user approved an earlier run. */
export function findLateWindow(record: ClusterRecord, scan: ScanResult, now: number): number | null {
  const { policy } = record.file;
  const [first] = sortByExpiry(listAutomaticallyDue(scan, policy, now));
  if (first === undefined || findOpenPlan(record)?.decision?.isAutomatic === false) return null;
  const startAt = renewalAt(first, policy, now);
  return startAt !== null && startAt >= first.notAfter ? startAt : null;
}

/** Checks whether certificates that the policy renews automatically need a user after all. */
export function isAutomaticRenewalStuck(record: ClusterRecord, scan: ScanResult, now: number): boolean {
  const { policy } = record.file;
  const open = findOpenPlan(record);
  const plan = open !== null && isRegularRenewal(open) ? open : null;
  if (countFailures(record) > 0 || now < (record.rejection?.untilAt ?? 0)) return true;
  if (plan !== null && findRecentCancellation(record, now) !== null)
    return !isAllowedByPolicy(policy, plan.summary);
  if (plan === null && record.planning.lastAttempt?.failure) return true;
  if (plan !== null && (plan.state !== "approved" || plan.hold?.kind === "failure")) return true;
  // Waiting for a maintenance window is normal. Waiting for anything else becomes a problem after a while.
  if (plan !== null && plan.hold === null && (plan.decision?.startAt ?? 0) > now) return false;
  // Until the next plan exists, the previous status stands.
  if (plan === null && record.planning.lastAttempt === null)
    return (
      listAutomaticallyDue(scan, policy, now).length > 0 &&
      record.status.value === "due" &&
      record.status.isInCluster !== true
    );
  return listAutomaticallyDue(scan, policy, now).some((one) => (overdueAt(one, policy) ?? Infinity) <= now);
}

/** Returns the user who cancelled the latest renewal, during the pause that follows it. */
export function findRecentCancellation(
  record: ClusterRecord,
  now: number,
): { readonly by: string; readonly until: number } | null {
  const [run, until] = [findLatestRenewal(record), retryAt(record) ?? 0];
  return run?.state === "cancelled" && now < until ? { by: run.stoppedBy ?? "", until } : null;
}

/** Returns the slots of the certificates that `check` warns about, but that an approved plan or the policy renews in time. */
export function listScheduledSlots(
  record: ClusterRecord,
  scan: ScanResult,
  now: number,
): ReadonlySet<string | null> {
  const { policy, error } = record.file;
  const expiring = sortByExpiry([
    ...listReported(scan, "certificate-expiring", ["warning"]),
    ...listReported(scan, "authority-expiring", ["warning"]),
  ]);
  if (expiring.length === 0 || error !== null || record.scanning.failure !== null) return new Set();
  const plan = findOpenPlan(record);
  const isWorking = !isAutomaticRenewalStuck(record, scan, now);
  const isApproved = plan?.state === "approved" && (isWorking || plan.decision?.isAutomatic === false);
  const findStart = (one: ScannedCertificate): number | null => {
    if (isApproved && replacesCertificate(plan.summary, one)) return plan.decision?.startAt ?? null;
    const isAutomatic =
      isRenewedAutomatically(one, policy) || (one.management === "kubelet" && policy.leaves === "alone");
    return isWorking && isAutomatic && !isApproved && !one.externallyManaged
      ? renewalAt(one, policy, now)
      : null;
  };
  const renewed = expiring.filter((one) => (findStart(one) ?? Infinity) < one.notAfter);
  // A copy is updated with its original.
  const fingerprints = new Set(renewed.map(({ sha256 }) => sha256));
  const copies = expiring.filter(
    ({ management, sha256 }) => management === "copy" && fingerprints.has(sha256),
  );
  return new Set([...renewed, ...copies].map(({ slot }) => slot));
}
