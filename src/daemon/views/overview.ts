// Renders the overview: one row for each cluster, and a headline for all of them.
import { builtinTitle } from "../../app/target/profile-registry.ts";
import type { Language } from "../../report/language.ts";
import { messagesFor } from "../../report/messages.ts";
import { shellQuote } from "../../report/shell.ts";
import { placeText } from "../../report/text/action-text.ts";
import {
  serveMessages,
  statusDetailText,
  statusHeadline,
} from "../../report/text/checks/cluster-status-text.ts";
import { toolCommand } from "../../report/tool-command.ts";
import { toLegacyStatus } from "../model/legacy-status.ts";
import { listPlans } from "../model/records.ts";
import { countFailures } from "../policy/failures.ts";
import { findManualStep } from "../policy/findings.ts";
import type { Reconciled } from "../policy/reconcile.ts";
import { listBlockingRuns } from "../policy/waves.ts";
import { describeGaps } from "./coverage.ts";
import type { ClusterRow, ClusterStatus, ExpiryMark, Overview } from "./documents.ts";
import { hasCriticalInCluster, summarizeStatus } from "./effect.ts";
import { bypassesApprovals } from "./guarded-commands.ts";
import { describeWorstInCluster, toSuggestedOperation } from "./in-cluster.ts";
import { listPendingChanges } from "./pending-changes.ts";
import { listExpiryMarks } from "./timeline.ts";

/** All statuses, in the order of the overview. */
export const statusOrder: readonly ClusterStatus[] = [
  "down",
  "due",
  "running",
  "unreachable",
  "invalid",
  "stale",
  "unknown",
  "healthy",
];
const maxNamed = 2;

/** The marks of each assessment. Computing maintenance windows for a large fleet on every request would be slow. */
const cachedMarks = new WeakMap<Reconciled["assessment"], readonly ExpiryMark[]>();

export function toClusterRow(source: Reconciled, now: number, lang: Language): ClusterRow {
  const { record, assessment } = source;
  const { file, scan } = record;
  const { status, reason, detail, command, action } = assessment;
  const marks = cachedMarks.get(assessment) ?? listExpiryMarks(scan, file.policy, now);
  cachedMarks.set(assessment, marks);
  const manualStep =
    scan === null || status === "healthy" || status === "running" ? null : findManualStep(scan);
  const manualAction =
    command === null ? manualStep?.actions.find((one) => one.command !== undefined) : undefined;
  const place = manualAction === undefined ? "" : placeText(manualAction.runOn, messagesFor(lang));
  const inCluster = describeWorstInCluster(source, lang);
  const gaps = describeGaps(source, lang);
  const isPartlyChecked = reason.code === "partly-checked" || (status === "healthy" && gaps.length > 0);
  const details = [
    statusDetailText(detail, now, lang),
    place && serveMessages(lang).runCommand(place),
    inCluster.text,
    ...gaps,
  ];
  const ownCommand =
    command === null ? (manualAction?.command ?? null) : toolCommand(["-f", file.path])(command);
  const advised = inCluster.command ?? ownCommand;
  const operation = toSuggestedOperation(source);
  const pending = listPendingChanges(record, now, lang);
  const profile = scan?.profile ?? "";
  const failures = countFailures(record);
  return {
    id: file.id,
    kind: builtinTitle(profile) ?? profile,
    labels: file.labels,
    standing: toLegacyStatus(status),
    status,
    ...(isPartlyChecked && { isPartlyChecked }),
    ...(hasCriticalInCluster(source) && { isCritical: true }),
    ...summarizeStatus(source, now, lang),
    headline: statusHeadline(reason, now, lang),
    detail: details.filter((text) => text !== "").join(" "),
    command: bypassesApprovals(record, advised) ? null : advised,
    action,
    ...(operation && { operation }),
    ...(pending.length > 0 && { pending }),
    marks,
    readAt: scan?.at ?? null,
    // The stored status is behind while the database is unavailable.
    since: record.status.value === status ? record.status.since : (record.reviewAt ?? now),
    ...(failures > 0 && { failures }),
  };
}

export interface OverviewInput {
  readonly now: number;
  readonly clusters: readonly Reconciled[];
  readonly directory: string;
  /** False until the stored state has been loaded. */
  readonly isLoaded: boolean;
  readonly problems: readonly string[];
}

export function toOverview(
  { now, clusters, directory, isLoaded, problems }: OverviewInput,
  lang: Language,
): Overview {
  const { overview: messages } = serveMessages(lang);
  const rows = clusters.map((cluster) => toClusterRow(cluster, now, lang)).toSorted(compareRows);
  const records = clusters.map(({ record }) => record);
  const emptyLead = isLoaded ? messages.empty(directory) : "";
  return {
    at: now,
    headline: isLoaded ? summarizeFleet(rows, lang) : messages.notLoaded,
    lead: rows.length === 0 ? emptyLead : describeNextExpiry(rows, now, lang),
    clusters: rows,
    folder: directory,
    firstCommand: toolCommand([])(`init --out ${shellQuote(`${directory}/cluster.yaml`)}`),
    counts: {
      plans: records.flatMap(listPlans).filter(({ state }) => state === "waiting").length,
      runs: records.filter(({ runs }) => runs[0]?.state === "running").length,
    },
    problems,
    pausedBy: records.filter((record) => listBlockingRuns(record).length > 0).map(({ file }) => file.id),
  };
}

/** Sorts by status, with critical clusters after those that are down, and then by the next renewal or expiry. */
function compareRows(a: ClusterRow, b: ClusterRow): number {
  const next = ({ marks: [first] }: ClusterRow): number =>
    first?.renewsAt ?? first?.at ?? Number.MAX_SAFE_INTEGER;
  const rank = ({ status, isCritical }: ClusterRow): number =>
    isCritical ? 0.5 : statusOrder.indexOf(status);
  return rank(a) - rank(b) || next(a) - next(b) || (a.id < b.id ? -1 : 1);
}

function summarizeFleet(rows: readonly ClusterRow[], lang: Language): string {
  const { overview: messages } = serveMessages(lang);
  if (rows.length === 0) return messages.none;
  const list = (...statuses: readonly ClusterStatus[]): readonly string[] =>
    rows
      .filter((row) => statuses.includes(row.status) && !row.isPartlyChecked && !row.isCritical)
      .map(({ id }) => id);
  const [down, due, running] = [list("down"), list("due").length, list("running").length];
  const [unreachable, unknown] = [list("unreachable").length, list("invalid", "stale", "unknown").length];
  const partial = rows.filter(({ isPartlyChecked, isCritical }) => isPartlyChecked && !isCritical).length;
  const critical = rows.filter(({ isCritical }) => isCritical).length;
  const isAnyDown = down.length > 0;
  const parts = [
    isAnyDown && messages.down(down.slice(0, maxNamed), Math.max(0, down.length - maxNamed)),
    critical > 0 && messages.critical(critical),
    due > 0 && messages.due(due, isAnyDown || critical > 0),
    unreachable > 0 && !isAnyDown && messages.unreachable(unreachable),
    running > 0 && !isAnyDown && due === 0 && messages.running(running),
    unknown > 0 && !isAnyDown && messages.unknown(unknown),
    partial > 0 && !isAnyDown && messages.partlyChecked(partial),
  ].filter((part) => part !== false);
  return parts.length > 0 ? messages.join(parts) : messages.healthy(rows.length);
}

function describeNextExpiry(rows: readonly ClusterRow[], now: number, lang: Language): string {
  const expiries = rows.flatMap(({ id, marks }) => {
    const mark = marks.find(({ at }) => at > now);
    return mark === undefined ? [] : [{ id, at: mark.at }];
  });
  const [first] = expiries.toSorted((a, b) => a.at - b.at);
  return first === undefined ? "" : serveMessages(lang).overview.next(first.id, first.at, now);
}
