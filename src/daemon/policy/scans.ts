// Schedules the scans of a cluster, and records their results.
import type { ScanOutcome, Journal } from "../commands/commands.ts";
import { isParsed } from "../model/cluster-file.ts";
import {
  type ClusterRecord,
  findActiveRun,
  findOpenPlan,
  type PlanRecord,
  type RunRecord,
  type RunScope,
  type ScanState,
} from "../model/records.ts";
import type { ScanResult } from "../model/scan-result.ts";
import type { TransitionContext } from "../model/settings.ts";
import { earliest, keepUnreachableNodes, listUnreachableNodes, listFindings } from "./findings.ts";
import { findFirstInClusterExpiry } from "./in-cluster.ts";
import { recordJournals } from "./journals.ts";
import { csrScanIntervalMs, requestCsrApproval } from "./kubelet-csrs.ts";
import { withdrawUnneededPlan } from "./planning.ts";
import { findOutage } from "./problems.ts";
import { assess } from "./status.ts";

const minuteMs = 60_000;
/** The interval for a cluster that is down or locked, if the configured one is longer. */
const urgentMs = 5 * minuteMs;

export interface ScanReport {
  readonly outcome: ScanOutcome;
  /** The journals from before the scan, if they were needed and could be read. */
  readonly journals?: readonly Journal[] | null;
  /** The value of `scanning.requests` when the scan started. */
  readonly requests: number;
  readonly isSlow: boolean;
  /** From 0 to 1. It spreads the scans of different clusters over time. */
  readonly random: number;
}

/** Returns when the next scan is due, or null if the cluster cannot be scanned at present. */
export function scanDueAt(record: ClusterRecord): number | null {
  const isPossible = !record.isRemoved && isParsed(record.file) && findActiveRun(record) === null;
  return isPossible ? record.scanning.dueAt : null;
}

/** Requests a scan ahead of the periodic ones. `outdatedBy` marks the stored scan as no longer valid. */
export function requestScan(
  record: ClusterRecord,
  now: number,
  outdatedBy: ScanState["outdatedBy"] = record.scanning.outdatedBy,
): ClusterRecord {
  const { scanning } = record;
  const requests = scanning.requests + 1;
  return { ...record, scanning: { ...scanning, dueAt: now, isRequested: true, requests, outdatedBy } };
}

export function recordScan(
  current: ClusterRecord,
  report: ScanReport,
  context: TransitionContext,
): ClusterRecord {
  const { outcome, isSlow, journals } = report;
  const { scanning } = current;
  const isLatest = report.requests === scanning.requests;
  // A scan that overlapped with a run or an edit of the cluster file describes neither the old state nor the new one.
  const isOutdated = !isLatest && scanning.outdatedBy !== null;
  const isOvertaken = !isLatest && !scanning.isRequested;
  if (scanDueAt(current) === null || isOutdated || isOvertaken) return current;
  const record =
    journals && "scan" in outcome
      ? recordJournals(current, journals, listUnreachableNodes(outcome.scan).length === 0)
      : current;
  const scanned: ClusterRecord =
    "failure" in outcome
      ? {
          ...record,
          scan: record.scan ?? outcome.lastKnown ?? null,
          scanning: {
            ...scanning,
            isSlow,
            totalFailures: scanning.totalFailures + 1,
            failure: {
              since: scanning.failure?.since ?? context.now,
              count: (scanning.failure?.count ?? 0) + 1,
              reason: outcome.failure,
            },
          },
        }
      : {
          ...record,
          scan: keepUnreachableNodes(outcome.scan, record.scan),
          scanning: { ...scanning, isSlow, failure: null, outdatedBy: null },
          runs: verifyLatestRun(record.runs, outcome.scan),
          plan: discardObsoletePlan(record, outcome.scan),
        };
  const isPlanChecked = "scan" in outcome && findOpenPlan(scanned) !== null;
  const checked = isPlanChecked
    ? withdrawUnneededPlan(scanned, assess(scanned, context), context.now)
    : scanned;
  const next = "scan" in outcome ? requestCsrApproval(checked, context) : checked;
  if (!isLatest) return next;
  const dueAt = Math.round(scheduleNextScan(next, report.random, context));
  return { ...next, scanning: { ...next.scanning, dueAt, isRequested: false } };
}

function scheduleNextScan(record: ClusterRecord, random: number, context: TransitionContext): number {
  const { now, settings } = context;
  const jitter = 0.85 + random * 0.3;
  const { failure } = record.scanning;
  if (failure !== null)
    return now + Math.min(settings.scanIntervalMs, minuteMs * 2 ** Math.min(failure.count - 1, 20)) * jitter;
  const { status } = assess(record, context);
  const isUrgent =
    status === "down" ||
    status === "running" ||
    (record.scan !== null && listFindings(record.scan, "run-locked").length > 0);
  const maxMs = record.file.policy.approvesKubeletCsrs ? csrScanIntervalMs : Infinity;
  const periodic = now + Math.min(settings.scanIntervalMs, isUrgent ? urgentMs : maxMs) * jitter;
  // Scan soon after an expiry, to verify its effect.
  const expiries = record.scan?.certificates.map(({ notAfter }) => notAfter) ?? [];
  const inCluster = record.scan && findFirstInClusterExpiry(record.scan, now);
  const expiry = earliest([...expiries.filter((at) => at !== null && at > now), inCluster]) ?? Infinity;
  return Math.min(periodic, Math.max(expiry + minuteMs * random, now + urgentMs));
}

/** Marks the open plan as stale if all certificates that it would renew have been replaced since the previous scan. */
function discardObsoletePlan(record: ClusterRecord, scan: ScanResult): PlanRecord | null {
  const plan = findOpenPlan(record);
  if (plan === null || record.scan === null || listUnreachableNodes(scan).length > 0) return record.plan;
  const { changes } = plan.summary;
  const isObsolete = containsAny(record.scan, changes) && !containsAny(scan, changes);
  return isObsolete ? { ...plan, state: "stale", hold: null } : plan;
}

function containsAny({ certificates }: ScanResult, old: RunScope["replaces"]): boolean {
  return old.some(({ name, was }) => certificates.some((one) => one.name === name && one.notAfter === was));
}

/** Records that the latest run has left no outage. */
function verifyLatestRun(runs: readonly RunRecord[], scan: ScanResult): readonly RunRecord[] {
  const [run, ...older] = runs;
  const isVerified = run?.state === "succeeded" && !run.isVerified && findOutage(scan) === null;
  return isVerified ? [{ ...run, isVerified }, ...older] : runs;
}
