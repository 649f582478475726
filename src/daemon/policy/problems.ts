// Ranks the findings of a scan, and returns the one that decides the cluster's status.
import type { AnyFinding, FindingCode } from "../../core/model/checks/finding.ts";
import { distinct } from "../../core/model/distinct.ts";
import { dayMs } from "../../core/model/duration.ts";
import { findRemedies } from "../../core/plan/copies/remedies.ts";
import type {
  ClusterStatusDetail,
  ClusterStatusReason,
  ExpiringCertificates,
} from "../../report/catalog/serve/cluster-status.ts";
import { replacesCertificate } from "../model/plan-summary.ts";
import { type ClusterRecord, findOpenPlan } from "../model/records.ts";
import type { ScannedCertificate, ScanResult } from "../model/scan-result.ts";
import {
  type DatedCertificate,
  isReadableAuthority,
  isRenewable,
  listFindings,
  listReported,
  sortByExpiry,
  listUnrotated,
} from "./findings.ts";
import { isAboutNodeAgent, mayBeNeeded, servesExpired } from "./outage.ts";
import { isDue } from "./renewal.ts";

export interface Problem {
  readonly reason: ClusterStatusReason;
  readonly detail: ClusterStatusDetail | null;
  /** True if no plan of the daemon would resolve the problem. */
  readonly isManual?: boolean;
}

/** Returns the reason why the control plane fails, or null if it works. `scan` has been advanced to the current time. */
export function findOutage(scan: ScanResult): Problem | null {
  const detail = { code: "pods-go-on" } as const;
  const isCurrent = ({ readAt }: ScannedCertificate): boolean => readAt === undefined;
  const [authority] = sortByExpiry(listReported(scan, "authority-expired", ["critical"]).filter(isCurrent));
  if (authority !== undefined)
    return { reason: { code: "authority-ended", name: authority.name, at: authority.notAfter }, detail };
  const expired = listExpiredLeaves(scan);
  if (expired.some((leaf) => isCurrent(leaf) && mayBeNeeded(leaf, scan)))
    return { reason: { code: "ended", ...describeDates(expired) }, detail, isManual: !canRenewAny(scan) };
  const served = scan.findings.find(servesExpired);
  if (served !== undefined) {
    const { consumer: subject, notAfter: at } = served.params;
    return {
      reason: { code: "served-ended", subject, node: served.node, at },
      detail: { code: "restart-only" },
    };
  }
  const critical = (code: FindingCode): readonly AnyFinding[] =>
    scan.findings.filter((one) => one.code === code && one.severity === "critical");
  if (critical("etcd-cluster-unwell").length + critical("etcd-unwell").length > 0)
    return { reason: { code: "etcd-unwell" }, detail: null };
  const stopped = critical("process-down").filter((one) => !isAboutNodeAgent(one));
  if (stopped.length > 0)
    return { reason: { code: "process-down", names: nameProcesses(stopped) }, detail: null };
  return critical("api-not-writable").length > 0 ? { reason: { code: "api-unwell" }, detail: null } : null;
}

/** Returns the problem of certificates that have expired although the control plane is not known to fail. */
export function findExpired(scan: ScanResult): Problem | null {
  const [authority] = sortByExpiry(listReported(scan, "authority-expired", ["critical"]));
  if (authority !== undefined)
    return {
      reason: { code: "authority-ended", name: authority.name, at: authority.notAfter },
      detail: null,
    };
  const expired = listExpiredLeaves(scan);
  if (expired.length === 0) return null;
  const lastKnown = expired.find(({ readAt }) => readAt !== undefined);
  return {
    reason: { code: "ended", ...describeDates(expired) },
    detail:
      lastKnown?.readAt === undefined
        ? { code: "not-in-use" }
        : { code: "last-known", node: lastKnown.node, at: lastKnown.readAt },
    isManual: !canRenewAny(scan),
  };
}

/**
 * Returns the problem of certificates that are due for renewal and need a user.
 * If `isAutomaticWorking`, those that the policy renews automatically do not count.
 */
export function findExpiring(
  scan: ScanResult,
  { file: { policy }, plan, planning }: ClusterRecord,
  { now, isAutomaticWorking }: { now: number; isAutomaticWorking: boolean },
): Problem | null {
  const due = sortByExpiry(scan.certificates.filter((one) => isDue(one, policy, now)));
  const leaves = due.filter(isRenewable);
  const isAutomatic = isAutomaticWorking && policy.leaves === "alone";
  if (leaves.length > 0 && !isAutomatic)
    return {
      reason: { code: "ends", ...describeDates(sortByExpiry([...leaves, ...listUnrotated(scan)])) },
      detail: null,
    };
  const authority = due.find(
    (one) => isReadableAuthority(one) && !(isAutomaticWorking && policy.authorities.includes(one.name)),
  );
  if (authority !== undefined)
    return { reason: { code: "authority-ends", name: authority.name, at: authority.notAfter }, detail: null };
  const open = findOpenPlan({ plan });
  const isPlanned = (one: ScannedCertificate): boolean =>
    isAutomatic && (open === null ? planning.lastAttempt === null : replacesCertificate(open.summary, one));
  // The policy does not apply to certificates that another program renews, so the warning of `check` decides.
  const others = sortByExpiry(listReported(scan, "certificate-expiring", ["warning"])).filter(
    (one) => one.management === "observe" || (one.management === "kubelet" && !isPlanned(one)),
  );
  if (others.length === 0) return null;
  const isManual = others.every(({ management }) => management === "observe");
  return { reason: { code: "ends", ...describeDates(others) }, detail: null, isManual };
}

/** Returns any other problem. Every critical finding is a problem, except an unreachable node, which has its own status. */
export function findOtherProblem(scan: ScanResult): Problem | null {
  const stopped = listFindings(scan, "process-down").filter(({ severity }) => severity === "critical");
  if (stopped.length > 0)
    return { reason: { code: "process-down", names: nameProcesses(stopped) }, detail: null, isManual: true };
  const outdated = [
    ...listFindings(scan, "process-holds-old"),
    ...listFindings(scan, "served-differs"),
  ].filter(({ severity, params }) => severity !== "info" && params.reloads !== true);
  if (outdated.length > 0)
    return {
      reason: { code: "not-restarted", names: nameProcesses(outdated) },
      detail: { code: "restart-only" },
    };
  const copies = listFindings(scan, "replica-differs").length;
  if (copies > 0) return { reason: { code: "copies-differ", count: copies }, detail: null };
  const inApi = scan.findings.filter((one) => findRemedies(one).length > 0);
  const others = scan.findings.filter(
    (one) => one.severity === "critical" && one.code !== "node-unreachable" && !inApi.includes(one),
  );
  const [first] = others;
  if (first !== undefined)
    return { reason: { code: "broken", count: others.length, name: first.name }, detail: null };
  if (inApi.some((one) => findRemedies(one).includes("renew")))
    return { reason: { code: "api-outdated" }, detail: null };
  if (!inApi.some(({ severity }) => severity === "critical")) return null;
  return { reason: { code: "api-outdated" }, detail: { code: "not-selected" }, isManual: true };
}

/** Returns the expired leaf certificates, earliest first. An unused copy is only a warning, and is left out. */
export function listExpiredLeaves(scan: ScanResult): readonly DatedCertificate[] {
  const renewable = listReported(scan, "certificate-expired", ["warning"]).filter(isRenewable);
  return sortByExpiry(distinct([...listReported(scan, "certificate-expired", ["critical"]), ...renewable]));
}

function canRenewAny({ certificates }: ScanResult): boolean {
  return certificates.some(({ management }) => management === "renew");
}

/** Counts copies separately, as a plan does. */
function describeDates(sorted: readonly DatedCertificate[]): ExpiringCertificates {
  const [at, lastAt] = [sorted[0]?.notAfter ?? 0, sorted.at(-1)?.notAfter ?? 0];
  const count = sorted.filter(({ management }) => management !== "copy").length || sorted.length;
  return {
    count,
    ...(count < sorted.length && { copies: sorted.length - count }),
    at,
    ...(lastAt - at >= dayMs && { hasLater: true }),
  };
}

/** Returns names such as `m1 etcd`, without duplicates. */
function nameProcesses(findings: readonly AnyFinding[]): readonly string[] {
  return distinct(
    findings.map(({ node, params }) => `${node} ${"consumer" in params ? params.consumer : ""}`.trim()),
  );
}
