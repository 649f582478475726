// Renders the default form of a plan: the facts needed to approve it. `--verbose` prints plan-text.ts instead.
import type { RestartDecision } from "../../../core/model/cluster/live.ts";
import { planCapabilities } from "../../../core/model/cluster/profile-ref.ts";
import { displayWidth } from "../../../core/model/display-width.ts";
import { distinct } from "../../../core/model/distinct.ts";
import type { IssueStep } from "../../../core/model/plan/certificate-step.ts";
import type { Decision } from "../../../core/model/plan/decision.ts";
import type { Notice } from "../../../core/model/plan/notice.ts";
import type { Phase, Plan } from "../../../core/model/plan/plan.ts";
import { commandsInPlan, hasChanges } from "../../../core/plan/common/steps.ts";
import type { Messages } from "../../messages.ts";
import { phaseLine } from "../../steps.ts";
import { groupAcrossNodes, type NodeValue } from "../group-across-nodes.ts";
import { formatTable } from "../table.ts";
import { wrapText } from "../wrap.ts";
import { planNextLines } from "./plan-next.ts";
import { filterRestartSteps, planSummaryLines } from "./plan-summary.ts";
import {
  listPlanNodeNames,
  listReplacedCertificates,
  type ReplacedCertificate,
  shortSlot,
} from "./plan-table.ts";
import {
  closingLines,
  joinBlocks,
  keptLines,
  manualPart,
  newCertificateLines,
  noticePart,
  type PlanTextContext,
  planTextContext,
  type PlanTextOptions,
  processLines,
  refusalLines,
  sansText,
  summaryLabel,
  titleLine,
} from "./plan-text.ts";
import { reconstructedSlots } from "./reconstructed.ts";
import { shortStagePlanLines } from "./stage-text.ts";

// These sets list the codes that are hidden, so that a new code is shown by default.
const minorNotices: ReadonlySet<Notice["code"]> = new Set([
  "swap-window",
  "bootstrap-not-needed",
  "authority-bundle",
]);

const routineKeepReasons: ReadonlySet<Decision["reasons"][number]["code"]> = new Set([
  "not-due",
  "not-selected",
  "kubelet-rotates",
  "observed-only",
  "other-identity",
  "no-certificate",
]);

const routineRestartReasons: ReadonlySet<RestartDecision["reasons"][number]["code"]> = new Set([
  "dead",
  "unwell",
  "reads-once",
  "mounts-secret",
  "holds-expired",
  "holds-authority",
  "nothing-changes",
  "reloads",
  "reloads-likely",
  "reloads-declared",
  "shares-pod",
  "may-lose-lease",
  "not-running",
  "scaled-to-zero",
]);

const maxNamedNodes = 5;
const minReasonWidth = 20;

/** Renders the short form of a plan, with a trailing newline. */
export function renderShortPlan(original: Plan, options: PlanTextOptions): string {
  const context = planTextContext(original, options);
  const { plan, text, targetArgs, lang, paint, wrapped } = context;
  const { isAsked = false } = options;
  // The prompt that follows lists the certificates that are recreated without an old copy.
  const prompted = isAsked ? reconstructedSlots(plan) : [];
  const notices = plan.notices.filter(
    ({ code }) => !minorNotices.has(code) && !(code === "reconstructed" && prompted.length > 0),
  );
  const sanLines = ({ slot, recreates }: IssueStep): readonly string[] =>
    prompted.includes(slot)
      ? []
      : [
          `${shortSlot(slot, plan)}${text.colon}${text.madeWith(sansText(recreates?.names ?? [], text.comma))}`,
        ];
  const isRunnable = hasChanges(plan) && plan.refusals.length === 0;
  const summary = [
    titleLine(context),
    ...wrapped(planSummaryLines(plan, lang, targetArgs, orderLines(context)), summaryLabel),
  ];
  return joinBlocks([
    isAsked ? [] : summary,
    [
      ...tableLines(context),
      ...wrapped(newCertificateLines(context, sanLines)),
      ...wrapped(
        keptLines(context, ({ reasons }) => reasons.some(({ code }) => !routineKeepReasons.has(code))),
      ),
    ],
    wrapped([
      ...archiveLines(context),
      ...unusualProcessLines(context),
      ...shortStagePlanLines(original, { lang, targetArgs }),
      ...noticePart({ ...context, plan: { ...plan, notices } }),
    ]),
    manualPart(context),
    wrapped(refusalLines(context)),
    // On a small terminal, only the last lines are visible at the prompt.
    isAsked ? summary : [],
    [
      ...(isRunnable ? [text.digest(plan.digest)] : []),
      paint("dim", text.shortPlan.details),
      ...wrapped(closingLines(context)),
      ...planNextLines(original, { ...options, targetArgs }).map((line) => paint("bold", line)),
    ],
  ]);
}

/** Returns the table with one row per certificate name. A row shows the earliest expiry date among its nodes. */
function tableLines({ plan, text, paint, width }: PlanTextContext): readonly string[] {
  const replaced = listReplacedCertificates(plan, text);
  if (replaced.length === 0) return [];
  const { nodes, expires } = text.shortPlan.columns;
  const rows = distinct(replaced.map(({ value }) => value.name)).map((name) => {
    const sameName = replaced.filter(({ value }) => value.name === name);
    const dates = sameName.flatMap(({ value }) => value.notAfter ?? []);
    return [
      name,
      nodeList(
        sameName.map(({ node }) => node),
        text,
      ),
      dates.length === 0 ? "-" : text.day(Math.min(...dates)),
      reasonCell(sameName, text),
    ];
  });
  const isCluster = listPlanNodeNames(plan).length > 1;
  const cells = [[text.columns.name, nodes, expires, text.columns.reason], ...rows].map((row) =>
    isCluster ? row : row.toSpliced(1, 1),
  );
  const [header = "", ...lines] = formatTable(cells, { minWidth: 0, padding: 2 }).trimEnd().split("\n");
  const margin = displayWidth(header) - displayWidth(text.columns.reason);
  const reasonWidth = Math.max(minReasonWidth, (width ?? Number.POSITIVE_INFINITY) - margin);
  const wrapReason = (line: string, index: number): string => {
    const reason = rows[index]?.at(-1) ?? "";
    return line.slice(0, line.length - reason.length) + wrapText(reason, reasonWidth, " ".repeat(margin));
  };
  return [paint("bold", header), ...lines.map(wrapReason)];
}

/** Returns the reason for replacing a certificate. If it differs between nodes, each reason lists its nodes. */
function reasonCell(sameName: readonly NodeValue<ReplacedCertificate>[], text: Messages["plan"]): string {
  const groups = groupAcrossNodes(sameName, ({ value }) => value.reason);
  return groups
    .map(({ nodes, value }) => value.reason + (groups.length > 1 ? text.onNodes(nodeList(nodes, text)) : ""))
    .join(text.joiner);
}

/** Returns the line with the order in which a cluster's nodes or components are restarted. */
function orderLines({ plan, text }: PlanTextContext): readonly string[] {
  const restarts = (phase: Phase): readonly string[] =>
    distinct(phase.nodes.flatMap(({ steps }) => filterRestartSteps(steps).map(({ consumer }) => consumer)));
  if (plan.nodes === undefined || plan.phases.every((phase) => restarts(phase).length === 0)) return [];
  const describe = (phase: Phase): readonly string[] => {
    if (phase.id === "workers") return [text.shortPlan.workers];
    if (phase.id !== "roll") return restarts(phase);
    const nodes = phase.nodes.map(({ node }) => node);
    const members = plan.nodes?.members.filter(({ node }) => nodes.includes(node)) ?? [];
    return [text.shortPlan.rolling(nodeList(nodes, text), members.length > 1)];
  };
  // Consecutive batches of workers are shown as one entry.
  const steps = plan.phases.flatMap(describe).filter((step, index, all) => step !== all[index - 1]);
  return [text.shortPlan.order(steps.join(" > "))];
}

/** Describes the encrypted archive, because it copies private keys to another place. */
function archiveLines({ plan, messages, before }: PlanTextContext): readonly string[] {
  return plan.phases
    .filter(({ id }) => id === "archive")
    .map((phase) => phaseLine(phase, messages, { before, ...planCapabilities(plan) }));
}

/** Lists the processes that have custom commands, or an unusual reason for being restarted or left running. */
function unusualProcessLines({ plan, lang }: PlanTextContext): readonly string[] {
  const commands = commandsInPlan(plan);
  const restarts = (plan.restarts ?? []).filter(
    ({ consumer, reasons }) =>
      commands[consumer] !== undefined || reasons.some(({ code }) => !routineRestartReasons.has(code)),
  );
  return processLines({ ...plan, restarts }, lang);
}

function nodeList(nodes: readonly string[], text: Messages["plan"]): string {
  const all = distinct(nodes);
  const named = all.slice(0, maxNamedNodes).join(text.comma);
  return all.length > maxNamedNodes ? text.shortPlan.moreNodes(named, all.length - maxNamedNodes) : named;
}
