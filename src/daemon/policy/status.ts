// Derives a cluster's status from its record. The dashboard, the metrics and the notifications all use this one result.
import { type CoverageGap, isCoverageGap } from "../../core/checks/coverage-gaps.ts";
import type { ClusterStatusDetail, ClusterStatusReason } from "../../report/catalog/serve/cluster-status.ts";
import { shellQuote } from "../../report/shell.ts";
import { getPlanId } from "../model/plan-id.ts";
import {
  type ClusterRecord,
  findActiveRun,
  findInterruptedRun,
  findOpenPlan,
  type Urgency,
  type RunRecord,
} from "../model/records.ts";
import type { ScanResult } from "../model/scan-result.ts";
import type { DaemonSettings, TransitionContext } from "../model/settings.ts";
import type { ClusterAction, ClusterStatus } from "../views/documents.ts";
import { findApiImpact } from "./api-impact.ts";
import { countFailures, maxFailures, findLatestRenewal, retryAt } from "./failures.ts";
import {
  advanceScan,
  earliest,
  findManualStep,
  findResumableRun,
  findUnfinishedRun,
  isReadableAuthority,
  isRenewable,
  listFindings,
  listScanGaps,
  listUnreachableNodes,
  sortByExpiry,
  hashScan,
  isScheduledExpiry,
} from "./findings.ts";
import { countInClusterProblems, findFirstInClusterExpiry, findFailingRequests } from "./in-cluster.ts";
import { findExpired, findExpiring, findOtherProblem, findOutage, type Problem } from "./problems.ts";
import {
  buildPlanRequest,
  dueAt,
  isRenewedAutomatically,
  listAutomaticallyDue,
  overdueAt,
  renewalAt,
  toPlanArguments,
  hasAutomaticRenewal,
} from "./renewal.ts";
import {
  findLateWindow,
  findRecentCancellation,
  isAutomaticRenewalStuck,
  listScheduledSlots,
} from "./timeliness.ts";

export interface Assessment {
  readonly status: ClusterStatus;
  /** Null if the cluster needs no attention. */
  readonly severity: Urgency | null;
  readonly reason: ClusterStatusReason;
  readonly detail: ClusterStatusDetail | null;
  /** The arguments of the command that does the same as `action`, without `-f`. */
  readonly command: string | null;
  readonly action: ClusterAction | null;
  /** Set if no plan is offered because the last one was empty. Planning is still repeated, as certificates become due over time. */
  readonly wasPlanEmpty?: true;
  /** The last scan, with the findings as of the time of this assessment. */
  readonly scan: ScanResult | null;
  /** The slots of the expiring certificates that will be renewed in time. */
  readonly scheduledSlots: ReadonlySet<string | null>;
  /** The first time at which the assessment may change without an event; null if there is none. */
  readonly changesAt: number | null;
}

type Verdict = Omit<Assessment, "scan" | "scheduledSlots" | "changesAt">;
type NextStep = Pick<Verdict, "command" | "action" | "wasPlanEmpty">;

const scanAgain: NextStep = { command: "verify", action: { kind: "look" } };
/** How long a cluster counts as running after its run, while the scan that verifies the result is pending. */
const verificationMs = 10 * 60_000;

/** Returns the time after which a scan is too old to show a cluster as healthy. */
export function staleAt({ at }: Pick<ScanResult, "at">, { scanIntervalMs }: DaemonSettings): number {
  return at + Math.max(3 * scanIntervalMs, 5 * 60_000);
}

export function assess(record: ClusterRecord, context: TransitionContext): Assessment {
  const scan = record.scan && advanceScan(record.scan, context.now);
  const verdict = decide(record, scan, context);
  // The control plane decides the status and the action, but must not hide a webhook that rejects requests.
  const isRaised = verdict.severity !== null && countInClusterProblems(scan, ["critical"]) > 0;
  const severity = isRaised ? "critical" : verdict.severity;
  const isScanCurrent = scan !== null && context.now < staleAt(scan, context.settings);
  const scheduledSlots = isScanCurrent ? listScheduledSlots(record, scan, context.now) : new Set<string>();
  const detail =
    verdict.detail ?? (scan && verdict.status === "healthy" ? describeWarnings(scan, scheduledSlots) : null);
  return { ...verdict, severity, detail, scan, scheduledSlots, changesAt: findNextChange(record, context) };
}

function decide(record: ClusterRecord, scan: ScanResult | null, context: TransitionContext): Verdict {
  const running = describeOwnRun(record, context.now);
  if (running !== null) return running;
  const { file, scanning } = record;
  // A cluster that cannot be scanned is critical if certificates in its last scan have expired.
  const severity = scan !== null && (findOutage(scan) ?? findExpired(scan)) !== null ? "critical" : "warning";
  if (file.error !== null)
    return {
      status: "invalid",
      severity,
      reason: { code: "file-broken", path: file.path },
      detail: { code: "said", text: file.error },
      ...scanAgain,
      command: "check",
    };
  if (scanning.failure !== null) {
    const { since, reason: text } = scanning.failure;
    const reason = { code: "no-answer", since } as const;
    return { status: "unreachable", severity, reason, detail: { code: "said", text }, ...scanAgain };
  }
  if (scan === null)
    return {
      status: "unknown",
      severity: null,
      reason: { code: "not-read-yet" },
      detail: null,
      ...scanAgain,
    };
  return (
    (context.now < staleAt(scan, context.settings) ? describeForeignRun(record, scan) : null) ??
    describeProblem(record, scan, context.now) ??
    describeIncompleteScan(record, scan, context) ??
    describeRequiredGap(scan, "nodes") ??
    // A failing webhook can be the cause of a failed API request.
    (countInClusterProblems(scan, ["critical"]) > 0 ? null : describeRequiredGap(scan, "api")) ??
    describeInCluster(record, scan) ??
    describeHealthy(record, scan, context.now)
  );
}

function describeOwnRun(record: ClusterRecord, now: number): Verdict | null {
  const [run] = record.runs;
  if (run === undefined) return null;
  const { outdatedBy, failure } = record.scanning;
  const isVerifying =
    outdatedBy === "run" &&
    failure === null &&
    run.state !== "stopped" &&
    now < (run.endedAt ?? 0) + verificationMs;
  if (findActiveRun(record) === null && !isVerifying) return null;
  return {
    status: "running",
    severity: null,
    reason: run.state === "running" ? describeProgress(run) : { code: "verifying" },
    detail: null,
    command: run.progress.journalId === null ? null : `runs show ${run.progress.journalId}`,
    action: { kind: "watch", run: run.order.key },
  };
}

function describeProgress({ order: { what, request }, progress, scope }: RunRecord): ClusterStatusReason {
  if (what === "rollback") return { code: "undoing" };
  return request
    ? { code: "operating", request }
    : { code: "renewing", done: progress.nodesDone, nodes: scope?.nodes ?? 0 };
}

/** Describes a run that was started from the command line. A lock that the daemon's interrupted run left does not count. */
function describeForeignRun(record: ClusterRecord, scan: ScanResult): Verdict | null {
  const own = findInterruptedRun(record)?.process;
  const lock = listFindings(scan, "run-locked").find(
    ({ params: { life, host, pid } }) => life !== "silent" && !(own?.host === host && own.pid === pid),
  )?.params;
  if (lock === undefined) return null;
  return {
    status: "running",
    severity: null,
    reason: { code: "held", by: `${lock.holder}@${lock.host}`, since: lock.sinceAt },
    detail: null,
    command: "runs show last",
    action: { kind: "look" },
  };
}

function describeProblem(record: ClusterRecord, scan: ScanResult, now: number): Verdict | null {
  const unfinished = findUnfinishedRun(scan)?.run ?? findInterruptedRun(record)?.progress.journalId ?? null;
  const toVerdict = (status: "down" | "due", { reason, detail, isManual }: Problem): Verdict => ({
    status,
    severity: status === "down" ? "critical" : "warning",
    reason,
    detail: isManual === true ? detail : (describePlanning(record, now) ?? detail),
    ...chooseNextStep(record, scan, { now, isManual: isManual === true }),
  });
  const outage = findOutage(scan);
  if (outage !== null) {
    const verdict = toVerdict("down", outage);
    return unfinished === null ? verdict : { ...verdict, detail: { code: "run-first", run: unfinished } };
  }
  if (unfinished !== null) {
    const verdict = toVerdict("due", { reason: { code: "run-open", run: unfinished }, detail: null });
    return { ...verdict, detail: { code: "resume-or-undo" } };
  }
  const expired = findExpired(scan);
  if (expired !== null) return toVerdict("due", expired);
  const lateWindow = findLateWindow(record, scan, now);
  const isAutomaticWorking = lateWindow === null && !isAutomaticRenewalStuck(record, scan, now);
  const expiring = findExpiring(scan, record, { now, isAutomaticWorking });
  if (expiring !== null && lateWindow !== null)
    return { ...toVerdict("due", expiring), detail: { code: "window-too-late", at: lateWindow } };
  if (expiring !== null)
    return toVerdict("due", { ...expiring, detail: describeApiImpact(record, scan, now) });
  const problem = findOtherProblem(scan);
  return problem && toVerdict("due", problem);
}

function describeApiImpact(record: ClusterRecord, scan: ScanResult, now: number): ClusterStatusDetail | null {
  const plan = findOpenPlan(record);
  return plan && { code: findApiImpact(plan, { now, scan }) === "apiStays" ? "rolling" : "outage" };
}

function describeCancellation(record: ClusterRecord, now: number): ClusterStatusDetail | null {
  const cancellation = findRecentCancellation(record, now);
  if (cancellation === null) return null;
  const { scan, file } = record;
  const isRetried = scan !== null && listAutomaticallyDue(scan, file.policy, now).length > 0;
  return { code: "cancelled", by: cancellation.by, retryAt: isRetried ? cancellation.until : null };
}

/** Describes the state of the plan that would resolve a problem. */
function describePlanning(record: ClusterRecord, now: number): ClusterStatusDetail | null {
  const plan = findOpenPlan(record);
  if (plan?.hold) return { code: "held", hold: plan.hold };
  const { startAt = null, untilAt = null, by = "" } = plan?.decision ?? record.rejection ?? {};
  if (startAt !== null) return { code: "starts", at: startAt };
  if (untilAt !== null) return { code: "rejected", by, until: untilAt };
  const failure = record.planning.lastAttempt?.failure;
  if (plan === null && failure) return { code: "no-plan", text: failure.reason };
  const failures = countFailures(record);
  if (failures === 0 && findRecentCancellation(record, now) !== null)
    return describeCancellation(record, now);
  if (!hasAutomaticRenewal(record.file.policy))
    return failures === 0 ? null : { code: "run-failed", failures };
  const [latest, until] = [findLatestRenewal(record)?.order, retryAt(record) ?? 0];
  if (latest?.what === "rollback" && now < until && failures < maxFailures)
    return { code: "after-rollback", by: latest.by, until };
  if (failures === 0) return null;
  return failures < maxFailures ? { code: "once-more" } : { code: "paused", failures };
}

function chooseNextStep(
  record: ClusterRecord,
  scan: ScanResult,
  { now, isManual }: { readonly now: number; readonly isManual: boolean },
): NextStep {
  const interrupted = findInterruptedRun(record);
  if (interrupted !== null || findResumableRun(scan) !== null)
    return { command: "resume", action: { kind: "resume", run: interrupted?.order.key ?? null } };
  if (findUnfinishedRun(scan)?.isRepair) return { ...scanAgain, command: "resume" };
  // The finding explains on which node the run has to be finished.
  if (findUnfinishedRun(scan) !== null) return scanAgain;
  // Without a command, the row shows the command of the manual step.
  const hasManualStep = findManualStep(scan) !== null;
  if (isManual) return hasManualStep ? { ...scanAgain, command: null } : scanAgain;
  if (hasManualStep && hasNothingToPlan(record)) return { ...scanAgain, command: null, wasPlanEmpty: true };
  const plan = findOpenPlan(record);
  const action = { kind: "plan", plan: plan && getPlanId(plan) } as const;
  // `renew` would bypass the maintenance window of an approved plan.
  const startAt = plan?.decision?.startAt ?? 0;
  const isScheduled = now < startAt && startAt < (plan?.summary.endsAt ?? 0);
  if (hasManualStep || (isScheduled && findOutage(scan) === null)) return { command: null, action };
  const args = ["renew", ...toPlanArguments(buildPlanRequest(scan, record.file.policy, now))];
  return { command: args.map(shellQuote).join(" "), action };
}

/** Checks whether the plan for the current scan was empty. */
function hasNothingToPlan(record: ClusterRecord): boolean {
  const {
    scan,
    planning: { lastAttempt },
  } = record;
  return (
    scan !== null &&
    findOpenPlan(record) === null &&
    lastAttempt?.failure === null &&
    lastAttempt.basis === hashScan(scan)
  );
}

function describeIncompleteScan(
  { scanning }: ClusterRecord,
  scan: ScanResult,
  { now, settings }: TransitionContext,
): Verdict | null {
  const base = { severity: "warning", detail: null, ...scanAgain } as const;
  const nodes = listUnreachableNodes(scan);
  if (nodes.length > 0) return { ...base, status: "unreachable", reason: { code: "node-silent", nodes } };
  if (scanning.outdatedBy === null && now < staleAt(scan, settings)) return null;
  return { ...base, status: "stale", reason: { code: "scan-outdated", at: scan.at } };
}

function describeRequiredGap(scan: ScanResult, area: CoverageGap["area"]): Verdict | null {
  if (!listScanGaps(scan).some((gap) => gap.isRequired && gap.area === area)) return null;
  const reason = { code: "partly-checked", area } as const;
  return { status: "unreachable", severity: "warning", reason, detail: null, ...scanAgain };
}

/** Describes problems inside the cluster. The action is never a renewal plan: the row offers an operation instead. */
function describeInCluster(record: ClusterRecord, scan: ScanResult): Verdict | null {
  const count = countInClusterProblems(scan, ["critical", "warning"]);
  if (count === 0) return null;
  const hold = findOpenPlan(record)?.hold;
  const effect = findFailingRequests(scan);
  return {
    status: "due",
    severity: "warning",
    reason: { code: "in-cluster", count, ...(effect && { effect }) },
    detail: hold ? { code: "held", hold } : null,
    ...scanAgain,
  };
}

function describeWarnings(
  scan: ScanResult,
  scheduledSlots: Assessment["scheduledSlots"],
): ClusterStatusDetail | null {
  if (listFindings(scan, "rotation-open").length > 0) return { code: "rotation-open" };
  const count = scan.findings.filter(
    (one) => one.severity === "warning" && !isCoverageGap(one) && !isScheduledExpiry(one, scheduledSlots),
  ).length;
  return count > 0 ? { code: "warnings", count } : null;
}

function describeHealthy(record: ClusterRecord, scan: ScanResult, now: number): Verdict {
  const { policy } = record.file;
  const hold = findOpenPlan(record)?.hold;
  const detail: ClusterStatusDetail | null = hold
    ? { code: "held", hold }
    : describeCancellation(record, now);
  const base = { status: "healthy", severity: null, detail, command: null, action: null } as const;
  const coverage = listScanGaps(scan).length > 0 && ({ isPartial: true } as const);
  const leaves = scan.certificates.filter(isRenewable);
  if (leaves.length === 0) {
    const first = sortByExpiry(scan.certificates).find(({ notAfter }) => notAfter > now);
    const at = first?.notAfter ?? findFirstInClusterExpiry(scan, now);
    return {
      ...base,
      reason: at === null ? { code: "no-certificates" } : { code: "valid-until", at, ...coverage },
    };
  }
  const [first] = sortByExpiry([...leaves, ...scan.certificates.filter(isReadableAuthority)]);
  if (first === undefined) return { ...base, reason: { code: "no-certificates" } };
  const isAutomatic = isRenewedAutomatically(first, policy);
  const at = (isAutomatic ? renewalAt(first, policy, now) : dueAt(first, policy)) ?? now;
  return {
    ...base,
    reason: { code: isAutomatic ? "renews-itself" : "asks-later", at, endsAt: first.notAfter, ...coverage },
  };
}

function findNextChange(record: ClusterRecord, { now, settings }: TransitionContext): number | null {
  const { scan, file, runs } = record;
  if (scan === null) return null;
  const endedAt = runs[0]?.endedAt ?? null;
  const times = [
    staleAt(scan, settings),
    endedAt === null ? null : endedAt + verificationMs,
    findOpenPlan(record)?.decision?.startAt ?? null,
    retryAt(record),
    ...scan.certificates.flatMap((one) => [
      one.notAfter,
      dueAt(one, file.policy),
      overdueAt(one, file.policy),
    ]),
  ];
  return earliest(times.filter((at) => at !== null && at > now));
}
