// Renders a plan and its approval or rejection.
import { distinct } from "../../core/model/distinct.ts";
import { groupBy } from "../../core/model/group-by.ts";
import { operationTraits } from "../../core/model/plan/operation-request.ts";
import type { PhaseId } from "../../core/model/plan/plan.ts";
import { requestFromExternalCa } from "../../report/catalog/common/advice.ts";
import { toOperationArguments } from "../../report/commands/operation-arguments.ts";
import type { Language } from "../../report/language.ts";
import { messagesFor } from "../../report/messages.ts";
import { shellQuote } from "../../report/shell.ts";
import { localizeActions } from "../../report/text/action-text.ts";
import { serveMessages, statusDetailText } from "../../report/text/checks/cluster-status-text.ts";
import { toolCommand } from "../../report/tool-command.ts";
import type { ClusterFile } from "../model/cluster-file.ts";
import { getPlanId } from "../model/plan-id.ts";
import { isApiOnly, type PlanSummary } from "../model/plan-summary.ts";
import type { ProposedOperation } from "../model/proposal.ts";
import { type PlanRecord, type Approval, isRegularRenewal } from "../model/records.ts";
import type { ScanResult } from "../model/scan-result.ts";
import { findApiImpact, findFirstExpiry, listStillExpired, type PlanContext } from "../policy/api-impact.ts";
import { countRequiredApprovals } from "../policy/authorization.ts";
import { toPlanArguments } from "../policy/renewal.ts";
import type { TimeWindow } from "../policy/windows.ts";
import type { PlanRow, PlanView, StartOption, ApprovalsView } from "./documents.ts";

/** The time that a run is given to finish before the first expiry. */
const marginMs = 30 * 60_000;

/** Returns the time by which the run has to start to prevent an expiry; null if nothing expires or it is too late. */
export function findLatestStart(plan: PlanRecord, { now, scan }: PlanContext): number | null {
  const expiry = findFirstExpiry(plan, scan);
  return expiry === null || expiry <= now ? null : expiry - marginMs;
}

export interface PlanRowSource extends PlanContext {
  readonly file?: ClusterFile | undefined;
}

function describeApprovals(
  { approvals = [] }: PlanRecord,
  { file }: PlanRowSource,
): Pick<PlanRow, "approvals"> {
  const required = countRequiredApprovals(file ?? {});
  return required === 1 ? {} : { approvals: toApprovalsView(approvals, required) };
}

export function toApprovalsView(approvals: readonly Approval[], required: number): ApprovalsView {
  const given = approvals.map(({ by, at, start }) => ({ by, at, start }));
  const counts = [...groupBy(given, ({ start }) => start).values()].map(({ length }) => length);
  return { required, count: Math.max(0, ...counts), given };
}

export function toPlanRow(plan: PlanRecord, context: PlanRowSource, lang: Language): PlanRow {
  const { summary, cluster, state } = plan;
  const { operation } = summary;
  return {
    id: getPlanId(plan),
    digest: summary.digest,
    cluster,
    state,
    title: planTitle(summary, lang),
    ...(operation && { operation: operation.request.operation }),
    api: operation
      ? serveMessages(lang).operation.api
      : serveMessages(lang).plan[findApiImpact(plan, context)],
    madeAt: summary.madeAt,
    latestStart: isRegularRenewal(plan) ? findLatestStart(plan, context) : null,
    ...describeApprovals(plan, context),
  };
}

export function planTitle(summary: PlanSummary, lang: Language): string {
  const { plan: messages } = serveMessages(lang);
  const { certificates, authorities, restarts, api, operation } = summary;
  if (operation) return serveMessages(lang).operation.title(operation.request);
  if (api !== undefined && isApiOnly(summary)) return messages.update(api.objects, api.workloads);
  return certificates + authorities.length === 0
    ? messages.restart(restarts)
    : messages[summary.isEarly ? "renewEarly" : "renew"](certificates, authorities);
}

export interface PlanViewSource extends PlanRowSource {
  readonly printed: string | null;
  /** The next maintenance windows. */
  readonly windows: readonly TimeWindow[];
}

export function toPlanView(plan: PlanRecord, source: PlanViewSource, lang: Language): PlanView {
  const { printed, windows, now } = source;
  const { summary, path, run } = plan;
  const { args, facts, ...content } = summary.operation
    ? describeOperation(summary.operation, lang)
    : describeRenewal(plan, source, lang);
  return {
    ...toPlanRow(plan, source, lang),
    ...content,
    facts: [...describeSchedule(plan, now, lang), ...facts],
    steps: summary.steps.map(({ phase, text }) => ({ phase: phaseName(phase, lang), text: text[lang] })),
    stages: (summary.api?.stages ?? []).map(({ [lang]: [title = "", ...lines] }) => ({ title, lines })),
    changes: summary.changes,
    starts: [
      { id: "now", label: serveMessages(lang).plan.now },
      ...windows.map((window) => toStartOption(window, lang)),
    ],
    printed: printed ?? "",
    command: toolCommand(["-f", path])(args.map(shellQuote).join(" ")),
    ...describeDecision(plan),
    run,
  };
}

interface PlanContent extends Pick<
  PlanView,
  "staysExpired" | "lead" | "facts" | "mustAllow" | "dependants" | "needsAdmin"
> {
  /** The arguments of the equivalent command. */
  readonly args: readonly string[];
}

function describeRenewal(plan: PlanRecord, context: PlanContext, lang: Language): PlanContent {
  const { plan: messages } = serveMessages(lang);
  const { summary } = plan;
  const { mustAllow, nodes, order } = summary;
  return {
    args: ["renew", ...toPlanArguments(summary), ...(mustAllow ? ["--accept-outage"] : [])],
    staysExpired: context.scan && describeStillExpired(plan, context.scan, lang),
    lead: isApiOnly(summary) ? messages.nodesUnchanged : messages.lead(nodes, order),
    facts: [
      { label: messages.labels.api, text: messages[findApiImpact(plan, context)] },
      ...describeEffects(summary, lang),
    ],
    mustAllow: mustAllow ? messages.mayStop : null,
  };
}

function describeOperation(
  { request, by, risk, dependants }: ProposedOperation,
  lang: Language,
): PlanContent {
  const { operation: messages, plan } = serveMessages(lang);
  const { rollback, role } = operationTraits[request.operation];
  return {
    args: toOperationArguments(request),
    staysExpired: null,
    lead: messages.requestedBy(by),
    facts: [{ label: plan.labels.undo, text: messages.rollback[rollback] }],
    mustAllow: risk && messages.risks[risk],
    needsAdmin: role === "admin",
    ...(dependants.length > 0 && {
      dependants: dependants.map(({ name, text }) => ({ name, text: text[lang] })),
    }),
  };
}

function describeDecision({
  decision,
  state,
}: PlanRecord): Pick<PlanView, "answeredBy" | "answeredAt" | "isAutomatic" | "rejection"> {
  if (decision === null) return { answeredBy: null, answeredAt: null, isAutomatic: false, rejection: null };
  const { by, at, isAutomatic, reason, untilAt } = decision;
  const rejection = state === "rejected" && untilAt !== null ? { reason, until: untilAt } : null;
  return { answeredBy: by, answeredAt: at, isAutomatic, rejection };
}

/** Describes the window of an approved plan, and why it waits for other clusters. */
function describeSchedule(
  { state, decision, hold }: PlanRecord,
  now: number,
  lang: Language,
): PlanView["facts"] {
  if (state !== "approved" || decision === null) return [];
  const { startAt, untilAt } = decision;
  const texts = [
    startAt === null || untilAt === null ? "" : toStartOption({ fromAt: startAt, toAt: untilAt }, lang).label,
    hold === null ? "" : statusDetailText({ code: "held", hold }, now, lang),
  ].filter((text) => text !== "");
  return texts.length === 0
    ? []
    : [{ label: serveMessages(lang).plan.labels.start, text: texts.join(" · ") }];
}

function describeEffects(summary: PlanSummary, lang: Language): PlanView["facts"] {
  const { plan: messages } = serveMessages(lang);
  const { labels } = messages;
  const failure = summary.order === "outage" ? messages.failureAtOnce : messages.failure;
  return [
    { label: labels.pods, text: summary.api === undefined ? messages.pods : messages.podsWithStages },
    { label: labels.failure, text: isApiOnly(summary) ? messages.failureInApi : failure },
    { label: labels.undo, text: isApiOnly(summary) ? messages.undoInApi : messages.undo },
  ];
}

function phaseName(phase: PhaseId, lang: Language): string {
  return messagesFor(lang).phases[phase].name;
}

/** Formats a window in the daemon's time zone, which the dashboard displays. */
function toStartOption({ fromAt, toAt }: TimeWindow, lang: Language): StartOption {
  const locale = lang === "zh" ? "zh-CN" : "en-US";
  const time = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" } as const;
  const day = { weekday: "short", month: "short", day: "numeric" } as const;
  const from = new Intl.DateTimeFormat(locale, { ...day, ...time }).format(fromAt);
  return { id: String(fromAt), label: `${from}–${new Intl.DateTimeFormat(locale, time).format(toAt)}` };
}

function describeStillExpired(plan: PlanRecord, scan: ScanResult, lang: Language): PlanView["staysExpired"] {
  const expired = listStillExpired(plan, scan);
  if (expired.length === 0) return null;
  const { plan: messages } = serveMessages(lang);
  const tool = toolCommand(["-f", plan.path]);
  const external = expired.filter(({ kind, externallyManaged }) => kind === "leaf" && externallyManaged);
  return {
    text: messages.staysExpired(distinct(expired.map(({ name }) => name))),
    actions: [
      ...(external.length === 0 ? [] : localizeActions(requestFromExternalCa(tool), lang)),
      ...(external.length === expired.length ? [] : [{ text: messages.seeFindings, command: tool("check") }]),
    ],
  };
}
