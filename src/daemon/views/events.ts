// Compares a cluster's record before and after a change, and returns the history entries and notifications for the change.
import type { AnyFinding } from "../../core/model/checks/finding.ts";
import { distinct } from "../../core/model/distinct.ts";
import type { Language } from "../../report/language.ts";
import { serveMessages, statusHeadline } from "../../report/text/checks/cluster-status-text.ts";
import { renderFindingGroups } from "../../report/text/checks/finding-text.ts";
import { inLocalTime } from "../../report/time.ts";
import { toolCommand } from "../../report/tool-command.ts";
import type { HistoryBody, HistoryEvent, Notification, RunFailure } from "../model/events.ts";
import { type LocalizedText, localize, type Localized } from "../model/localized-text.ts";
import {
  type ClusterRecord,
  type PlanRecord,
  type RunRecord,
  listPlans,
  isOpenPlan,
} from "../model/records.ts";
import type { ScanResult } from "../model/scan-result.ts";
import { groupFindingsByCode } from "../policy/findings.ts";
import { needsJournals } from "../policy/journals.ts";
import { findExpired, findExpiring, findOtherProblem, findOutage } from "../policy/problems.ts";
import type { Reconciled } from "../policy/reconcile.ts";
import type { PendingChange } from "./documents.ts";
import { bypassesApprovals } from "./guarded-commands.ts";
import { toClusterRow } from "./overview.ts";
import { listPendingChanges } from "./pending-changes.ts";
import { planTitle } from "./plan.ts";
import { toRunRow } from "./run-row.ts";

export interface RecordChange extends Reconciled {
  readonly before: ClusterRecord;
  readonly now: number;
}

export function listHistoryEvents(change: RecordChange): readonly HistoryEvent[] {
  const { before, record, assessment } = change;
  const event = (body: HistoryBody): HistoryEvent => ({
    cluster: record.file.id,
    status: null,
    run: null,
    body,
  });
  const run = findEndedRun(change);
  const own = run === null ? [] : [{ ...event(describeRun(record, run)), run: run.order.key }];
  if (record.isRemoved) return before.isRemoved ? own : [...own, event({ kind: "removed" })];
  const { status, reason } = assessment;
  const isOwnRun = status === "running" && reason.code !== "held";
  const isFirstAndHealthy = before.status.value === "unknown" && status === "healthy";
  const isNews = status !== before.status.value && status !== "unknown" && !isOwnRun && !isFirstAndHealthy;
  const revoked = record.revokedApprovers === before.revokedApprovers ? [] : (record.revokedApprovers ?? []);
  // A revocation and a cancellation have their own entries.
  const isLapseExplained =
    revoked.length > 0 || (before.runs[0]?.isStopRequested === true && before.runs[0].state === "running");
  return [
    ...revoked.map((by) => event({ kind: "revoked", by })),
    ...listPlans(record)
      .flatMap((plan) => describeDecision(before, plan))
      .filter(({ kind }) => kind !== "lapsed" || !isLapseExplained)
      .map(event),
    ...own,
    ...(isNews ? [{ ...event({ kind: "standing", reason }), status }] : []),
    ...compareScans(before, record).map(event),
  ];
}

export function listNotifications(change: RecordChange): readonly Notification[] {
  const { before, record, assessment, now } = change;
  const common = () => ({
    cluster: record.file.id,
    labels: record.file.labels,
    at: now,
    row: localize((lang) => ({ ...toClusterRow({ record, assessment }, now, lang), marks: [] })),
  });
  const notifications: Notification[] = [];
  const run = findEndedRun(change);
  if (run !== null && run.state !== "cancelled") {
    const isExpected = run.state === (run.order.what === "rollback" ? "rolled-back" : "succeeded");
    const severity = isExpected && !run.progress.isIncomplete ? "info" : "warning";
    if (severity === "warning" || run.isAutomatic)
      notifications.push({
        ...common(),
        kind: "run",
        severity,
        run: localize((lang) => toRunRow(record, run, lang)),
        ...(severity === "warning" && { failure: describeRunFailure(run, change, now) }),
      });
  }
  for (const pending of listPendingOnlyIn(before, record, now))
    notifications.push({
      ...common(),
      kind: "approval",
      severity: "warning",
      change: pending,
      isResolved: true,
    });
  for (const pending of listPendingOnlyIn(record, before, now))
    notifications.push({ ...common(), kind: "approval", severity: "warning", change: pending });
  const [previous, { status, severity }] = [before.notified, record.notified];
  if (status !== previous.status || severity !== previous.severity)
    notifications.push({ ...common(), kind: record.isRemoved ? "removed" : "status", severity, previous });
  return notifications;
}

/** Returns the pending changes of `record` that `other` lacks, or has with other approvals. */
function listPendingOnlyIn(
  record: ClusterRecord,
  other: ClusterRecord,
  now: number,
): readonly Localized<PendingChange>[] {
  const known = new Set(listPendingChanges(other, now, "en").map((one) => JSON.stringify(one)));
  const { en, zh } = localize((lang) => listPendingChanges(record, now, lang));
  return en.flatMap((one, index) =>
    known.has(JSON.stringify(one)) ? [] : { en: one, zh: zh[index] ?? one },
  );
}

/** Returns the run that ended with this change. A run that was considered lost ends again when its output arrives. */
export function findEndedRun({ before, record }: Pick<RecordChange, "before" | "record">): RunRecord | null {
  const [[old], [run]] = [before.runs, record.runs];
  if (old === undefined || old.order.key !== run?.order.key) return null;
  return run.state !== "running" && run.state !== old.state ? run : null;
}

function describeRun(record: ClusterRecord, run: RunRecord): HistoryBody {
  const rows = localize((lang) => toRunRow(record, run, lang));
  const { by, approvers, stoppedBy, state, isIncomplete, isPaused } = rows.en;
  const title = localize((lang) => rows[lang].title);
  return {
    kind: "run",
    by,
    ...(approvers && { approvers: approvers.map((name) => ({ by: name })) }),
    ...(stoppedBy !== undefined && { stoppedBy }),
    title,
    state,
    ...(isIncomplete && { isIncomplete }),
    ...(run.order.request && state === "succeeded" && { outcome: isPaused ? "paused" : "completed" }),
  };
}

/** Describes a user's approval or rejection, and an approval that is no longer valid. */
function describeDecision(earlier: ClusterRecord, plan: PlanRecord): readonly HistoryBody[] {
  const { summary, decision, approvals = [] } = plan;
  const before = listPlans(earlier).find((one) => one.summary.digest === summary.digest);
  // A plan that is created again with the same digest has no new decision.
  if (before === undefined || before === plan || !(isOpenPlan(before) || before.state === "running"))
    return [];
  const title = localize((lang) => planTitle(summary, lang));
  const added = approvals.find((one) => !before.approvals?.includes(one));
  if (added !== undefined) return [{ kind: "approved", by: added.by, title, note: added.ticket }];
  const old = before.decision;
  if (old === decision) return [];
  if (decision?.startAt === null)
    return decision === earlier.rejection
      ? []
      : [{ kind: "rejected", by: decision.by, title, note: decision.reason }];
  const hasLapsed = old?.isAutomatic === false && old.startAt !== null;
  return hasLapsed ? [{ kind: "lapsed", by: old.by, title, note: old.ticket }] : [];
}

function compareScans(before: ClusterRecord, { scan }: ClusterRecord): readonly HistoryBody[] {
  if (before.scan === null || scan === null || before.scan === scan) return [];
  const mayBeOwnChange =
    before.scanning.outdatedBy === "run" || (before.runs[0]?.isLost && needsJournals(before));
  const appeared = describeFindingsOnlyIn(scan, before.scan);
  const resolved = describeFindingsOnlyIn(before.scan, scan);
  return [
    ...(mayBeOwnChange ? [] : describeReplaced(before.scan, scan)),
    ...(appeared.length === 0 ? [] : [{ kind: "appeared", told: appeared } as const]),
    ...(resolved.length === 0 ? [] : [{ kind: "ended", told: resolved } as const]),
  ];
}

function describeReplaced(before: ScanResult, after: ScanResult): readonly HistoryBody[] {
  const old = new Map(before.certificates.map(({ slot, sha256 }) => [slot, sha256]));
  const replaced = after.certificates.filter(({ slot, sha256 }) => old.has(slot) && old.get(slot) !== sha256);
  if (replaced.length === 0) return [];
  const [names, nodes] = [replaced.map(({ name }) => name), replaced.map(({ node }) => node)];
  return [{ kind: "changed", names: distinct(names), nodes: distinct(nodes) }];
}

/** Returns one sentence for each finding code that is a warning or critical in `scan`, but not in `other`. */
function describeFindingsOnlyIn(scan: ScanResult, other: ScanResult): readonly LocalizedText[] {
  const problems = ({ findings, inCluster }: ScanResult): readonly AnyFinding[] =>
    [...findings, ...(inCluster?.findings ?? [])].filter(({ severity }) => severity !== "info");
  const codes = new Set(problems(other).map(({ code }) => code));
  const added = problems(scan).filter(({ code }) => !codes.has(code));
  return groupFindingsByCode(scan, added).map((findings) =>
    localize((lang) => summarize(findings, scan, lang)),
  );
}

function summarize(findings: readonly AnyFinding[], { at, nodes }: ScanResult, lang: Language): string {
  const [first, ...others] = inLocalTime(() => renderFindingGroups(findings, { at, nodes, root: "/" }, lang));
  if (first === undefined) return "";
  return others.length > 0 ? serveMessages(lang).history.alike(first.summary, others.length) : first.summary;
}

/** Describes an unsuccessful run for its notification. */
function describeRunFailure(
  run: RunRecord,
  { record, assessment: { scan } }: Reconciled,
  now: number,
): RunFailure {
  const { state, order, process, progress, isLost } = run;
  // A run that succeeded on the nodes has resolved the problem of the last scan.
  const problem =
    scan === null || state === "succeeded"
      ? null
      : (findOutage(scan) ??
        findExpired(scan) ??
        findExpiring(scan, record, { now, isAutomaticWorking: false }) ??
        findOtherProblem(scan));
  const lost = isLost ? localize((lang) => serveMessages(lang).run.lost(process?.host ?? "")) : null;
  const tool = toolCommand(["-f", order.path]);
  const { journalId, cause = lost } = progress;
  const mayResume = state === "stopped" && !bypassesApprovals(record, tool("resume"));
  return {
    cause,
    problem: problem && localize((lang) => statusHeadline(problem.reason, now, lang)),
    command: journalId === null ? null : tool(mayResume ? "resume" : `runs show ${journalId}`),
  };
}
