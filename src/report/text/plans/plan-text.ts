// Renders a plan as text: the changes and their reasons, the order of steps, the preconditions, and the rollback command.
import type { NextStep } from "../../../core/model/checks/next-step.ts";
import type { ProcessCommands, RestartDecision } from "../../../core/model/cluster/live.ts";
import { planCapabilities } from "../../../core/model/cluster/profile-ref.ts";
import { displayWidth } from "../../../core/model/display-width.ts";
import type { IssueStep } from "../../../core/model/plan/certificate-step.ts";
import type { Decision } from "../../../core/model/plan/decision.ts";
import type { Notice } from "../../../core/model/plan/notice.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import { mergedRefusals } from "../../../core/model/plan/refusal.ts";
import { remainingManualSteps } from "../../../core/plan/common/manual.ts";
import {
  allSteps,
  isAuthorityStep,
  issueSteps,
  removeSteps,
  swapSteps,
  commandsInPlan,
  hasChanges,
} from "../../../core/plan/common/steps.ts";
import { hasDueCertificates } from "../../../core/plan/copies/stage-plan.ts";
import { findSkippedCertificates } from "../../../core/plan/renew/skipped-certificates.ts";
import { adviseNotice } from "../../catalog/notices/advice.ts";
import { adviseRefusal } from "../../catalog/refusals/advice.ts";
import { adviseStages, withoutRun } from "../../catalog/stages/advice.ts";
import type { Worded } from "../../catalog/types.ts";
import { prepareForDisplay } from "../../display-data.ts";
import { safeText, safeData } from "../../escape.ts";
import { withoutStores } from "../../file-address.ts";
import type { Language } from "../../language.ts";
import { messageForCode } from "../../message-for-code.ts";
import { messagesFor, type Messages } from "../../messages.ts";
import { phaseLine } from "../../steps.ts";
import { rootArguments, toolCommand } from "../../tool-command.ts";
import { actionLines, printedCommands } from "../action-text.ts";
import { painter, type Paint } from "../color.ts";
import { renderRefusal } from "../error-text.ts";
import { groupAcrossNodes, withoutNode } from "../group-across-nodes.ts";
import { wrapText } from "../wrap.ts";
import { manualLines } from "./manual-text.ts";
import { planNextLines } from "./plan-next.ts";
import { planSummaryLines } from "./plan-summary.ts";
import { listPlanNodeNames, planTable, shortSlot, shortAddress } from "./plan-table.ts";
import { hasReconstructedSans } from "./reconstructed.ts";
import { stagePlanLines, stageSummary } from "./stage-text.ts";

export interface PlanTextOptions {
  readonly lang: Language;
  readonly color: boolean;
  /** The directory in which runs store their backups. Defaults to `/var/lib/perennial` below the root. */
  readonly stateDirectory?: string;
  /** The directory in which the nodes of a cluster store their backups, if it differs from `stateDirectory`. */
  readonly nodeDirectory?: string;
  /** The command-line arguments that selected the nodes. Suggested commands repeat them. */
  readonly targetArgs?: readonly string[];
  /** The command that runs this plan. */
  readonly next?: string;
  /** The recommended next step. It is printed instead of `next` if it recommends something other than applying this plan. */
  readonly step?: NextStep;
  /** True if a confirmation prompt follows. The plan then ends with its summary, and the short plan omits what the prompt shows. */
  readonly isAsked?: boolean;
  /** The terminal width in columns. Without it, lines are not wrapped. */
  readonly width?: number;
}

/**
 * The input of the functions that render parts of a plan: the plan with its strings escaped for display, and the output options.
 */
export interface PlanTextContext {
  readonly plan: Plan;
  readonly text: Messages["plan"];
  readonly messages: Messages;
  readonly paint: Paint;
  /** The backup directory. */
  readonly before: string;
  readonly targetArgs: readonly string[];
  readonly width: number | undefined;
  readonly lang: Language;
  /** Wraps lines to the terminal width, without breaking commands. Continuation lines are indented past `label`. */
  readonly wrapped: (lines: readonly string[], label?: RegExp) => readonly string[];
}

/** Prepares a plan for rendering: escapes its strings for display and fills in the defaults of `options`. */
export function planTextContext(original: Plan, options: PlanTextOptions): PlanTextContext {
  const plan = safeData(original);
  const messages = messagesFor(options.lang);
  const { stateDirectory = `${plan.root.replace(/\/$/, "")}/var/lib/perennial` } = options;
  const targetArgs = options.targetArgs ?? rootArguments(original.root);
  const layout = { width: options.width, commands: commandsIn(original, targetArgs) };
  return {
    plan,
    text: messages.plan,
    messages,
    paint: painter(options.color),
    before: safeText(`${options.nodeDirectory ?? stateDirectory}/runs/RUN/before`),
    targetArgs,
    width: options.width,
    lang: options.lang,
    wrapped: (lines, label) => lines.map((line) => wrapLine(line, layout, label)),
  };
}

/** Matches the label of a summary line, such as `Restarts:  `. */
export const summaryLabel = /^\S+ +/;

/** Renders the complete plan as text, as `--verbose` prints it, with a trailing newline. */
export function renderPlan(original: Plan, options: PlanTextOptions): string {
  const context = planTextContext(original, options);
  const { plan, targetArgs, lang, wrapped } = context;
  const next = planNextLines(original, { ...options, targetArgs }).map((line) => context.paint("bold", line));
  const head = wrapped(planSummaryLines(plan, lang, targetArgs), summaryLabel);
  return joinBlocks([
    [titleLine(context)],
    [...head, ...next],
    tableLines(context),
    wrapped(keptLines(context)),
    wrapped(stepLines(context)),
    wrapped(processLines(plan, lang)),
    wrapped(noticePart(context)),
    wrapped(stagePlanLines(original, { lang, targetArgs })),
    manualPart(context),
    wrapped(refusalLines(context)),
    wrapped(conditionLines(context)),
    [...(options.isAsked === true ? head : []), ...wrapped(closingLines(context)), ...next],
  ]);
}

/** Joins blocks of lines with an empty line between them. Empty blocks are omitted. */
export function joinBlocks(blocks: readonly (readonly string[])[]): string {
  return blocks
    .filter((lines) => lines.length > 0)
    .map((lines) => `${lines.join("\n")}\n`)
    .join("\n");
}

/** Returns the first line of a plan, which names its cluster, nodes and profile. */
export function titleLine({ plan, text, messages, paint }: PlanTextContext): string {
  return paint(
    "bold",
    text.title(plan.cluster, messages.check.nodes(listPlanNodeNames(plan)), plan.profile.id),
  );
}

type ShownRestart = Worded<RestartDecision>;

interface Layout {
  readonly width: number | undefined;
  /** The commands in the text, which are never split across lines. */
  readonly commands: readonly string[];
}

/** Returns the commands that the text of the plan contains. */
function commandsIn(plan: Plan, targetArgs: readonly string[]): readonly string[] {
  const tool = toolCommand(targetArgs);
  const actions = [
    ...plan.notices.flatMap((notice) => adviseNotice(notice, plan.root, tool)),
    ...mergedRefusals(plan.refusals).flatMap((refusal) => adviseRefusal(refusal, tool, plan.refusals)),
    ...adviseStages((plan.preview ?? []).map(withoutRun), tool),
  ];
  return [tool("rollback last"), ...printedCommands(actions)];
}

/** Wraps a line, and indents the continuation lines past its bullet or label. */
function wrapLine(line: string, { width, commands }: Layout, head = /^ *(?:- |-> |\d+\. )?/): string {
  if (width === undefined) return line;
  const [margin = ""] = head.exec(line) ?? [];
  const columns = displayWidth(margin);
  return (
    margin + wrapText(line.slice(margin.length), width - columns, { indent: " ".repeat(columns), commands })
  );
}

/** Returns, as one escaped line in the language `lang`, the reasons why a plan renews or skips a certificate. */
export function renderReasons(original: Decision, lang: Language): string {
  const decision = prepareForDisplay(original, lang);
  const text = messagesFor(lang).plan;
  const sentences =
    decision.action === "keep"
      ? decision.reasons.map((reason) => messageForCode(reason, text.keepReasons))
      : decision.reasons.map((reason) => messageForCode(reason, text.renewReasons));
  return sentences.join(text.joiner);
}

/** Formats SANs as `dns:lb.example, ip:192.0.2.10`. */
export function sansText(
  sans: readonly { readonly kind: string; readonly value: string }[],
  comma: string,
): string {
  return sans.map((san) => `${san.kind}:${san.value}`).join(comma);
}

function tableLines(context: PlanTextContext): readonly string[] {
  const { plan, text, paint, width, wrapped } = context;
  const { table, hasRowOfAllNodes } = planTable(plan, text, width);
  const [header = "", ...rows] = table.trimEnd().split("\n");
  if (rows.length === 0) return [];
  const onEach = hasRowOfAllNodes ? [text.onEach(listPlanNodeNames(plan).join(text.comma))] : [];
  return [
    paint("bold", header),
    ...rows,
    ...wrapped([...onEach, ...newCertificateLines(context, (step) => nameLines(step, context))]),
  ];
}

/** Describes the new certificates: their validity, their CAs, and any names that are added or reconstructed. */
export function newCertificateLines(
  { plan, text }: PlanTextContext,
  describeSans: (recreated: IssueStep) => readonly string[],
): readonly string[] {
  const issues = allSteps(plan).filter((step): step is IssueStep => step.kind === "issue");
  const selfSigned = issues.filter(({ isSelfSigned }) => isSelfSigned);
  const signed = issues.filter((step) => !selfSigned.includes(step));
  const list = (words: readonly string[]): string => [...new Set(words)].join(text.comma);
  const authorities = list(signed.map(({ authority }) => authority));
  const spans = (steps: readonly IssueStep[]): string =>
    list(steps.map(({ validitySeconds }) => text.span(validitySeconds * 1000)));
  const installs = allSteps(plan).filter((step) => step.kind === "install");
  const externalCas = [...new Set(installs.map(({ authority }) => authority))].join(text.comma);
  const added = issues.filter(({ addSans, recreates }) => addSans.length > 0 && !recreates);
  const isCorrected =
    added.length > 0 ||
    issues.some(({ correction }) => correction !== undefined) ||
    plan.notices.some(({ code }) => code === "reconstructed");
  const named = issues.filter(({ recreates }) => recreates && recreates.names.length > 0);
  return [
    ...(signed.length === 0 ? [] : [text.newOnes(spans(signed), authorities, isCorrected)]),
    ...(selfSigned.length === 0
      ? []
      : [text.selfSigned(list(selfSigned.map(({ name }) => name)), spans(selfSigned))]),
    ...(installs.length === 0 ? [] : [text.installed(externalCas)]),
    ...added.map(
      (step) =>
        `${shortSlot(step.slot, plan)}${text.colon}${text.sansAdded(sansText(step.addSans, text.comma))}`,
    ),
    ...named.flatMap(describeSans),
  ];
}

/** Lists the SANs of a recreated certificate with their sources. SANs with the same sources share a line. */
function nameLines(
  { slot, recreates }: IssueStep,
  { plan, text }: Pick<PlanTextContext, "plan" | "text">,
): readonly string[] {
  const groups = new Map<string, string[]>();
  for (const { kind, value, sources } of recreates?.names ?? []) {
    const sourceNames = sources.map(text.nameSource).join(text.comma);
    groups.set(sourceNames, [...(groups.get(sourceNames) ?? []), `${kind}:${value}`]);
  }
  const lines = [...groups].map(([sources, names]) => text.nameFrom(names.join(text.comma), sources));
  return lines.map((line) => `${shortSlot(slot, plan)}${text.colon}${text.madeWith(line)}`);
}

/** Lists the certificates that are kept or cannot be renewed, with one line per reason. */
export function keptLines(
  { plan, text, paint, lang }: PlanTextContext,
  isShown: (decision: Decision) => boolean = () => true,
): readonly string[] {
  const missed = new Set(findSkippedCertificates(plan).map(({ decision }) => decision.slot));
  const kept = keptOf(plan).filter((decision) => missed.has(decision.slot) || isShown(decision));
  const reasons = [...new Set(kept.map((decision) => renderReasons(decision, lang)))];
  return reasons.flatMap((reason) => {
    const sameReason = kept.filter((decision) => renderReasons(decision, lang) === reason);
    const slots = sameReason.map(({ slot }) => slot);
    // If the operator selected certificates by name, count the others instead of listing them.
    if (slots.length > maxNamed && sameReason.every(isNotAskedFor))
      return [paint("dim", text.kept(text.others(slots.length), reason))];
    const named = (isMissed: boolean): string =>
      slots
        .filter((slot) => missed.has(slot) === isMissed)
        .map((slot) => shortSlot(slot, plan))
        .join(text.comma);
    return [
      ...(named(true) === "" ? [] : [paint("red", text.notRenewed(named(true), reason))]),
      ...(named(false) === "" ? [] : [paint("dim", text.kept(named(false), reason))]),
    ];
  });
}

/** Returns the decisions to keep a certificate. It omits copies of a CA, which are marked as kept but are written with the CA. */
function keptOf({ decisions, guards }: Plan): readonly Decision[] {
  const written = new Set(guards.filter(({ use }) => use === "written").map(({ address }) => address));
  return decisions.filter(
    ({ action, slot }) => action === "keep" && !written.has(`file:${slot.replace("/", ":/")}`),
  );
}

const maxNamed = 12;

function isNotAskedFor({ reasons }: Decision): boolean {
  return reasons.every(({ code }) => code === "not-selected");
}

function stepLines(context: PlanTextContext): readonly string[] {
  const { plan, text, messages, before } = context;
  const phases = plan.phases.filter((phase) => phase.nodes.some((node) => node.steps.length > 0));
  if (phases.length === 0) return [];
  const place = { before, ...planCapabilities(plan) };
  return [
    text.stepsHeading,
    ...phases.map((phase, index) => `  ${index + 1}. ${phaseLine(phase, messages, place)}`),
  ];
}

/** Renders a plan's warnings and notes. The same notice about several certificates or files is merged into one line. */
export function noticePart({ plan, text, paint, targetArgs, lang }: PlanTextContext): readonly string[] {
  const lines = mergedNotices(plan, text.comma).flatMap((notice) => [
    notice.code === "reconstructed" && !hasReconstructedSans(plan)
      ? `  - ${text.reconstructedSubject(notice.slots.join(text.comma))}`
      : `  - ${messageForCode(prepareForDisplay(withoutStores(withShortSlots(notice, plan)), lang), text.notices)}`,
    ...actionLines(adviseNotice(notice, plan.root, toolCommand(targetArgs)), lang).map(
      (line) => `    ${text.wayOn} ${line}`,
    ),
  ]);
  return lines.length === 0 ? [] : [paint("yellow", text.noticesHeading), ...lines];
}

/** Renders the steps of a plan that the operator must perform manually. Lines are not wrapped, so that commands can be copied. */
export function manualPart({ plan, text, paint }: PlanTextContext): readonly string[] {
  const manual = remainingManualSteps(plan);
  if (manual.length === 0) return [];
  const lines = manual.flatMap((step, index) => manualLines(step, index + 1, text));
  return [paint("yellow", text.beforeList(text.manual.heading)), ...lines];
}

/** Renders the reasons why a plan cannot be applied, each with its suggested actions. */
export function refusalLines({ plan, text, paint, targetArgs, lang }: PlanTextContext): readonly string[] {
  if (plan.refusals.length === 0) return [];
  const lines = mergedRefusals(plan.refusals).flatMap((refusal) => {
    const { error, hint } = renderRefusal(refusal, lang, targetArgs, plan.refusals);
    return [`  - ${error}`, ...hint.map((line) => `    ${text.wayOn} ${line}`)];
  });
  return [paint(["bold", "red"], text.refusalsHeading), ...lines];
}

/** Returns the lines about the plan's preconditions, its rollback command and its digest. */
function conditionLines({ plan, text, targetArgs }: PlanTextContext): readonly string[] {
  if (plan.refusals.length > 0 || !hasChanges(plan)) return [];
  const written = plan.guards.filter((guard) => guard.use === "written").length;
  return [
    ...(written === 0 && allSteps(plan).length === 0
      ? []
      : [text.guards(written, plan.guards.length - written)]),
    text.undo(toolCommand(targetArgs)("rollback last")),
    text.digest(plan.digest),
  ];
}

/** Returns the last lines of a plan: its totals or, if it has nothing to do, the reason for that. */
export function closingLines({ plan, text, paint, lang }: PlanTextContext): readonly string[] {
  const count = (action: Decision["action"]): number =>
    plan.decisions.filter((decision) => decision.action === action).length;
  const skipped = new Set(findSkippedCertificates(plan).map(({ decision }) => decision));
  const missed = skipped.size;
  const kept = keptOf(plan).filter((decision) => !skipped.has(decision)).length;
  // Only leaf certificates have decisions.
  const renewed = count("renew") + issueSteps(plan).filter(isAuthorityStep).length;
  const totals =
    plan.rotation && plan.decisions.length === 0
      ? text.rotationSummary(plan.rotation.stage, swapSteps(plan).length, removeSteps(plan).length)
      : text.summary(renewed, count("follow"), kept, missed);
  const summary = paint("bold", totals);
  if (plan.refusals.length > 0) return [text.refused(plan.refusals.length), summary];
  const leftOut = missed === 0 ? [] : [paint("red", text.leftOut(missed))];
  const nothing = plan.preview?.some(hasDueCertificates) === true ? text.nothingOnNodes : text.nothing;
  if (!hasChanges(plan))
    return [
      ...(missed === 0 ? [installsSignedCertificates(plan) ? text.nothingSigned : nothing] : leftOut),
      summary,
    ];
  return [...leftOut, summary, ...stageSummary(plan, lang).map((line) => paint("bold", line))];
}

/** Checks whether the plan installs externally signed certificates. Such a plan ignores other certificates that are due. */
function installsSignedCertificates({ notices }: Plan): boolean {
  return notices.some(({ code }) => code.startsWith("answer-"));
}

/** Lists whether each process is restarted, and why. */
export function processLines(plan: Plan, lang: Language): readonly string[] {
  const { plan: text, live } = messagesFor(lang);
  const restarts = prepareForDisplay(plan.restarts ?? [], lang);
  if (restarts.length === 0) return [];
  const commands = commandsInPlan(plan);
  return [
    live.heading,
    ...groupAcrossNodes(
      restarts.map((value) => ({ node: value.node ?? "", value })),
      ({ node, value }) => restartText({ ...withBareSlots(value, node), node: "" }, live, text.joiner),
    ).flatMap(({ nodes, value }) => [
      `  - ${restartText(onNodes(value, nodes, text.comma), live, text.joiner)}`,
      ...commandLines(commands[value.consumer], live).map((line) => `    ${line}`),
    ]),
  ];
}

/** Returns one restart decision for several nodes that have the same one. The node prefix is removed from its certificate IDs. */
function onNodes(decision: ShownRestart, nodes: readonly string[], comma: string): ShownRestart {
  const [first = "", ...others] = nodes;
  return { ...(others.length === 0 ? decision : withBareSlots(decision, first)), node: nodes.join(comma) };
}

function withBareSlots(decision: ShownRestart, node: string): ShownRestart {
  const bare = <R extends object>(reason: R): R =>
    "slot" in reason && typeof reason.slot === "string"
      ? { ...reason, slot: withoutNode(reason.slot, node) }
      : reason;
  return decision.action === "bounce"
    ? { ...decision, reasons: decision.reasons.map(bare) }
    : { ...decision, reasons: decision.reasons.map(bare) };
}

/** Lists the operator's custom commands for a process in full, because they are part of what is approved. */
function commandLines(commands: ProcessCommands = {}, live: Messages["live"]): readonly string[] {
  const { stop, start, status } = commands;
  return [
    ...(stop === undefined ? [] : [live.commands.stop(stop)]),
    ...(start === undefined ? [] : [live.commands.start(start)]),
    ...(status === undefined ? [] : [live.commands.status(status)]),
  ];
}

function restartText(decision: ShownRestart, live: Messages["live"], joiner: string): string {
  const { action } = decision;
  const consumer = decision.node ? `${decision.node} ${decision.consumer}` : decision.consumer;
  if (action === "bounce") {
    const why = decision.reasons.map((reason) => messageForCode(reason, live.restartReasons));
    return live.bounce(consumer, why.join(joiner));
  }
  const why = decision.reasons.map((reason) => messageForCode(reason, live.keepRunning));
  return live[action](consumer, why.join(joiner));
}

function withShortSlots(notice: Notice, plan: Plan): Notice {
  if (notice.code !== "ends-earlier") return notice;
  return { ...notice, slots: notice.slots.map((slot) => shortSlot(slot, plan)) };
}

function mergedNotices(plan: Plan, comma: string): readonly Notice[] {
  const groups = new Map<string, { readonly notice: Notice; readonly names: string[] }>();
  for (const notice of plan.notices) {
    const { name, rest } = splitNotice(notice, plan);
    const key = JSON.stringify(rest);
    const group = groups.get(key) ?? { notice, names: [] };
    group.names.push(name);
    groups.set(key, group);
  }
  return [...groups.values()].map(({ notice, names }) => withName(notice, names.join(comma)));
}

/** Splits a notice into the name of its subject and the remaining fields. */
function splitNotice(notice: Notice, plan: Plan): { readonly name: string; readonly rest: unknown } {
  if (notice.code === "validity-capped" || notice.code === "corrected")
    return { name: shortSlot(notice.slot, plan), rest: { ...notice, slot: "" } };
  if (notice.code === "mode-kept-open" || notice.code === "group-loses-key")
    return { name: shortAddress(notice.address, plan), rest: { ...notice, address: "" } };
  return { name: "", rest: notice };
}

function withName(notice: Notice, name: string): Notice {
  if (notice.code === "validity-capped" || notice.code === "corrected") return { ...notice, slot: name };
  const isOfFile = notice.code === "mode-kept-open" || notice.code === "group-loses-key";
  return isOfFile ? { ...notice, address: name } : notice;
}
