// Renders findings as escaped text in one language, individually or grouped by code.
import { isPermissionFinding } from "../../../core/checks/unreadable.ts";
import type { CheckResult } from "../../../core/model/checks/check.ts";
import type { AnyFinding, FindingCode, Severity } from "../../../core/model/checks/finding.ts";
import { awaitsRun } from "../../../core/model/checks/next-step.ts";
import { groupBy } from "../../../core/model/group-by.ts";
import { groupByProblem, type ProblemGroup } from "../../../core/model/shared-problem.ts";
import type { Action } from "../../catalog/action.ts";
import { adviseFinding, adviseGroup, isRenewable, type Scope } from "../../catalog/findings/advice.ts";
import { saidError } from "../../catalog/message-parts.ts";
import type { FindingView, ManyMessage } from "../../catalog/types.ts";
import { prepareForDisplay } from "../../display-data.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { rootArguments, type Tool, toolCommand } from "../../tool-command.ts";
import { actionLines } from "../action-text.ts";
import { qualifiedFindingName, namesOnNodes } from "../names-on-nodes.ts";

export interface FindingText {
  readonly sentence: string;
  readonly actions: readonly Action[];
  /** One line for each action. */
  readonly next: readonly string[];
}

/** The nodes and options of a check. They determine how suggested commands name a certificate and which options they include. */
export type FindingContext = Pick<CheckResult, "at" | "nodes" | "root" | "runsWorkloads" | "next"> & {
  /** The command-line arguments that selected the nodes. Defaults to those for `root`. */
  readonly targetArgs?: readonly string[];
};

/** One line of text about one finding or several, including the names of the certificates. */
export interface FindingGroup extends FindingText {
  readonly severity: Severity;
  readonly count: number;
  /** The same text as `sentence`, without the list of certificate names. */
  readonly summary: string;
  /** The names of the grouped findings. It is empty for a single finding. */
  readonly names: string;
}

const worstFirst: readonly Severity[] = ["critical", "warning", "info"];

export function renderFinding(finding: AnyFinding, context: FindingContext, lang: Language): FindingText {
  const actions = adviseFinding(finding, toAdviceScope(context));
  return {
    sentence: describe(finding.code, viewOf(finding, context, lang), lang),
    actions,
    next: actionLines(actions, lang),
  };
}

/**
 * Renders findings as groups, the most severe first.
 * Findings with the same code and severity form one group if their advice can be combined.
 */
export function renderFindingGroups(
  findings: readonly AnyFinding[],
  context: FindingContext,
  lang: Language,
): readonly FindingGroup[] {
  const shared = groupByProblem(
    findings.filter((finding) => finding.code === "node-unreachable"),
    ({ params }) => params.error,
  ).filter(({ items }) => items.length > 1);
  const sharing = new Set<AnyFinding>(shared.flatMap(({ items }) => items));
  const sharedGroups = shared.map((group) => renderSharedProblem(group, context, lang));
  return worstFirst.flatMap((severity) => {
    const ofSeverity = findings.filter((finding) => finding.severity === severity && !sharing.has(finding));
    const own = ofSeverity.filter(({ isInCluster }) => isInCluster !== true);
    const codes = [...new Set(own.map(({ code }) => code))];
    const onNodes = codes.toSorted(unreadFirst).flatMap((code) => {
      const all = own.filter((finding) => finding.code === code);
      const ofCode = all.filter((finding) => !hasOwnEffect(finding));
      return [
        ofCode.filter(isRenewable),
        ofCode.filter((one) => !isRenewable(one)),
        ...all.filter(hasOwnEffect).map((one) => [one]),
      ]
        .flatMap((group) => [...groupBy(group, sharedCause).values()])
        .flatMap((group) => groupsOf(group, context, lang));
    });
    // Grouping these by code would undo their ranking by effect.
    const inCluster = ofSeverity.filter(({ isInCluster }) => isInCluster);
    return [
      ...sharedGroups.filter((group) => group.severity === severity),
      ...onNodes,
      ...inCluster.flatMap((finding) => groupsOf([finding], context, lang)),
    ];
  });
}

/** Renders the nodes that cannot be reached for the same cause as one group, with the highest of their severities. */
function renderSharedProblem(
  { items, error }: ProblemGroup<Extract<AnyFinding, { code: "node-unreachable" }>>,
  context: FindingContext,
  lang: Language,
): FindingGroup {
  const worst = items.find(({ severity }) => severity === "critical") ?? items[0];
  const text = renderFinding({ ...worst, params: { ...worst.params, error } }, context, lang);
  const { check, errors } = messagesFor(lang);
  const sentence = check.sharedProblem(saidError(prepareForDisplay(error, lang), errors));
  return { ...text, severity: worst.severity, count: items.length, sentence, summary: sentence, names: "" };
}

/** Returns the cause that the sentence of a group states for all of its findings. */
function sharedCause({ code, params }: AnyFinding): string {
  return code === "health-unknown" || code === "process-unseen" ? String(params.reason) : "";
}

/** Checks whether a finding states an effect that the sentence of a group would omit. */
function hasOwnEffect({ code, params }: AnyFinding): boolean {
  return code === "certificate-expired" && params.isWithheld === true;
}

/** Sorts unreadable files first, because they can hide other problems. */
function unreadFirst(a: FindingCode, b: FindingCode): number {
  return Number(b === "object-unreadable") - Number(a === "object-unreadable");
}

export function toolForContext({ root, targetArgs }: FindingContext): Tool {
  return toolCommand(targetArgs ?? rootArguments(root));
}

export function toAdviceScope(context: FindingContext): Scope {
  const { next } = context;
  return {
    nodes: context.nodes,
    root: context.root,
    runsWorkloads: context.runsWorkloads === true,
    tool: toolForContext(context),
    ...(next?.code === "renew" && next.peers !== undefined && { clusterRenewal: next }),
    ...(next?.code === "request-signing" && next.blocksRenewal && { blocksRenewal: true }),
    ...(next !== undefined && awaitsRun(next) && { hasOpenRun: true }),
    ...(next?.code === "confirm-clock" && next.isWorker && { isWorkerClockInDoubt: true }),
    ...(next?.code === "repair-files" && { repairs: next.repairs }),
  };
}

function groupsOf(
  findings: readonly AnyFinding[],
  context: FindingContext,
  lang: Language,
): readonly FindingGroup[] {
  const { check } = messagesFor(lang);
  const [first, ...others] = findings;
  if (first === undefined) return [];
  const { severity, code } = first;
  const actions = others.length > 0 ? adviseGroup([first, ...others], toAdviceScope(context)) : null;
  if (actions === null)
    return findings.map((finding) => {
      const text = renderFinding(finding, context, lang);
      const sentence = `${qualifiedFindingName(finding, context.nodes)}${check.colon}${text.sentence}`;
      return { ...text, severity, count: 1, sentence, summary: sentence, names: "" };
    });
  const view = (finding: AnyFinding): FindingView<FindingCode> => viewOf(finding, context, lang);
  const summary = describeGroup(code, [view(first), ...others.map(view)], lang);
  const names = namesOnNodes(findings, context.nodes, { list: check.comma, on: check.onNodes });
  const sentence = `${summary}${check.colon}${names}`;
  return [
    { severity, count: findings.length, sentence, summary, names, actions, next: actionLines(actions, lang) },
  ];
}

function describe<C extends FindingCode>(code: C, view: FindingView<C>, lang: Language): string {
  return messagesFor(lang).findings[code](view);
}

/**
 * Returns the sentence for a group. Without a group message, the first finding's applies to all, as for one CA on several nodes.
 */
function describeGroup<C extends FindingCode>(
  code: C,
  views: Parameters<ManyMessage<C>>[0],
  lang: Language,
): string {
  const message: ManyMessage<C> | undefined = messagesFor(lang).findingsMany[code];
  return message?.(views) ?? describe(code, views[0], lang);
}

function viewOf(finding: AnyFinding, { at }: FindingContext, lang: Language): FindingView<FindingCode> {
  const { address, name, node, params } = prepareForDisplay(finding, lang);
  const { path, entry = "" } = address;
  return { params, name, node, path, entry, at, needsRoot: isPermissionFinding(finding) };
}
