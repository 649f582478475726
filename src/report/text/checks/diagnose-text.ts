// Renders `diagnose` as one screen of text: the causes by certainty, their files, evidence and impact, and the next command.
import type {
  Diagnosis,
  DiagnoseResult,
  Evidence,
  Certainty,
  DiagnosisStep,
} from "../../../core/model/checks/diagnosis.ts";
import { displayWidth } from "../../../core/model/display-width.ts";
import { stepCommand } from "../../catalog/diagnose-steps/advice.ts";
import type { Worded } from "../../catalog/types.ts";
import { cliMessages } from "../../cli-messages.ts";
import { type DiagnoseMessages, diagnoseMessages } from "../../diagnose-messages.ts";
import { prepareForDisplay } from "../../display-data.ts";
import { flags } from "../../flags.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { shellQuote } from "../../shell.ts";
import { isUnderSudo } from "../../sudo.ts";
import { plainTool, rootArguments, toolCommand } from "../../tool-command.ts";
import { type Paint, type Style, painter } from "../color.ts";
import { wrapText } from "../wrap.ts";
import { locateStep } from "./diagnose-place.ts";
import { renderFindingGroups } from "./finding-text.ts";
import { nextStepLines } from "./next-step-text.ts";

export interface DiagnoseTextOptions {
  readonly lang: Language;
  readonly hasColor: boolean;
  /** The terminal width in columns, or null if the output is not a terminal. */
  readonly width: number | null;
  readonly targetArgs?: readonly string[];
}

interface Context {
  readonly messages: DiagnoseMessages;
  readonly at: number;
  readonly paint: Paint;
  readonly width: number;
}

const maxLines = 40;
/** The lines reserved at the end: a blank line, the "nothing was changed" line, and up to three lines for the next step. */
const closingLines = 5;
const maxFiles = 4;
const maxEvidence = 3;
const maxHarms = 6;
const maxUnread = 3;
/** The maximum length of a quoted log line on a terminal. Piped output is not truncated. */
const longestExcerpt = 160;

const styles: Readonly<Record<Certainty, readonly Style[]>> = {
  confirmed: ["bold", "red"],
  likely: ["yellow"],
  possible: ["bold"],
  rejected: ["dim"],
};

/**
 * Renders the diagnoses in at most 40 lines, unless the first cause alone is longer. The last line is the command to run. Every
 * string is escaped first.
 */
export function renderDiagnoses(result: DiagnoseResult, options: DiagnoseTextOptions): string {
  const safe = prepareForDisplay(result, options.lang);
  const context = createContext(result, options);
  const { messages } = context;
  const gaps = describeGaps(result, options.lang).flatMap((line) =>
    physical(wrapText(line, context.width, "  ")),
  );
  const isPartial = gaps.length + safe.unread.length > 0;
  const head = [
    messages.heading(safe.node, safe.sources.length, safe.lines),
    ...(safe.reach === undefined
      ? []
      : [
          messages.logsThere(
            safe.reach.sudo
              ? bundleCommand(safe.node ?? "", options.targetArgs ?? [])
              : sshCommand(safe.reach),
          ),
        ]),
    ...unreadLines(safe, messages),
    ...gaps,
  ];
  const hasStep = result.next.code !== "none" && result.next.code !== "verify";
  const availableLines = maxLines - head.length - closingLines;
  return [
    ...head,
    ...(safe.diagnoses.length === 0
      ? [
          "",
          isPartial
            ? messagesFor(options.lang).check.partlyChecked
            : hasStep
              ? messages.onlyFindings
              : messages.nothing,
        ]
      : fitDiagnoses(safe.diagnoses, availableLines, context)),
    "",
    cliMessages(options.lang).nothingChanged,
    ...(sharedStepLines(result, options) ??
      nextLines(safe, options.targetArgs ?? rootArguments(result.root), context)),
    "",
  ].join("\n");
}

/** Renders the closing lines for several nodes: the name of the most urgent node and its next step. */
export function renderMostUrgentStep(result: DiagnoseResult, options: DiagnoseTextOptions): string {
  const safe = prepareForDisplay(result, options.lang);
  const context = createContext(result, options);
  return [
    context.messages.mostUrgent(safe.node ?? ""),
    ...(sharedStepLines(result, options) ??
      nextLines(safe, options.targetArgs ?? rootArguments(result.root), context)),
    "",
  ].join("\n");
}

/** Returns the lines that `check` prints for its next step, or null if the diagnosis has a different step. */
function sharedStepLines(
  { next, advice, at }: DiagnoseResult,
  { lang, width, targetArgs }: DiagnoseTextOptions,
): readonly string[] | null {
  if (advice === undefined) return null;
  // Running `check` would only lead to this step.
  const leadsToStep = next.code === "check" && !["none", "diagnose"].includes(advice.next.code);
  if (next.code !== "next-step" && !leadsToStep) return null;
  return nextStepLines(
    advice.next,
    { at, ...advice, ...(targetArgs && { targetArgs }) },
    lang,
    width ?? undefined,
  );
}

function createContext({ at }: DiagnoseResult, { lang, hasColor, width }: DiagnoseTextOptions): Context {
  return {
    messages: diagnoseMessages(lang),
    at,
    paint: painter(hasColor),
    width: width ?? Number.POSITIVE_INFINITY,
  };
}

/** Returns the lines of the next step. The command comes last, because operators copy the last line. */
function nextLines(
  { next, diagnoses, root, node, reach, admin }: Worded<DiagnoseResult>,
  targetArgs: readonly string[],
  { messages, width }: Context,
): readonly string[] {
  const tool = toolCommand(targetArgs);
  // There is no next step without a node and without a diagnosis.
  if (node === null && diagnoses.length === 0) return [];
  // If the root contains no node, the command is built without this call's options.
  const command = stepCommand(
    next,
    node === null ? { tool: toolCommand([]), root: "/" } : { tool, root, admin },
  );
  const isAllRejected = diagnoses.every(({ certainty }) => certainty === "rejected");
  if (command === null) {
    const first = diagnoses.find(({ certainty }) => certainty !== "rejected");
    const fix = first === undefined ? null : suggestedFix(first, messages);
    return [fix === null ? messages.steps.none(noStep) : wrapText(messages.next(fix), width, "  ")];
  }
  const noActionLines = isAllRejected && next.code === "verify" ? [messages.steps.none(noStep)] : [];
  const note = describeNextStep(next, messages);
  const runOn = locateStep(next, { node, ...(reach && { reach }) }, targetArgs);
  // If the step runs on another host, its description already names that host.
  const line =
    runOn.place === "node" && runOn.node === node ? messages.nextOn(note, node) : messages.next(note);
  return [...noActionLines, wrapText(line, width, "  "), command];
}

const noStep = { code: "none" } as const;

/** Returns the description of a remediation step's command. The strings in `step` must already be escaped for display. */
export function describeNextStep(step: DiagnosisStep, { steps }: Pick<DiagnoseMessages, "steps">): string {
  const { code } = step;
  // The table's type ensures that the function matches the step, but the compiler cannot infer that for a union.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const describe = steps[code] as (step: DiagnosisStep) => string;
  return describe(step);
}

/** Returns commands that collect a node's logs through Perennial's own login, because sudo cannot prompt in a pipeline over SSH. */
function bundleCommand(node: string, targetArgs: readonly string[]): string {
  const bundle = "perennial-logs.tar.gz";
  const extract = `tar -xzOf ${bundle} ${shellQuote(`perennial/nodes/${node}.txt`)}`;
  return `${toolCommand(targetArgs)(`collect --bundle ${bundle}`)} && ${extract} | ${plainTool(`diagnose ${flags.facts} -`)}`;
}

/** Returns a pipeline that collects a node's logs over SSH, as configured in the cluster file. The node needs only a shell. */
function sshCommand(reach: NonNullable<DiagnoseResult["reach"]>): string {
  const { host, user, port, identityFile, jump, sshConfig } = reach;
  const words = [
    "ssh",
    ...(sshConfig === null ? [] : ["-F", sshConfig]),
    ...(identityFile === null ? [] : ["-i", identityFile]),
    ...(jump === null ? [] : ["-J", jump]),
    ...(port === null ? [] : ["-p", String(port)]),
    user === null ? host : `${user}@${host}`,
    "sh",
  ];
  const isOfRoot = isUnderSudo() && reach.asInvokingUser !== true;
  const sshPrefix = [...(isOfRoot ? ["sudo"] : []), ...words].map(shellQuote).join(" ");
  return [plainTool("collect --script"), sshPrefix, plainTool(`diagnose ${flags.facts} -`)].join(" | ");
}

/**
 * Fits the diagnoses into `availableLines` lines. The first is shown in full. The others are shortened so that each gets a line.
 */
function fitDiagnoses(
  diagnoses: readonly Diagnosis[],
  availableLines: number,
  context: Context,
): readonly string[] {
  const [first, ...others] = diagnoses;
  if (first === undefined) return [];
  const showsFirstInFull = first.certainty !== "rejected";
  const lines = ["", ...(showsFirstInFull ? wholeLines(first, context) : shortLines(first, context))].flatMap(
    physical,
  );
  if (others.length > 0) lines.push("", context.messages.also);
  for (const [index, diagnosis] of others.entries()) {
    const waiting = others.length - index - 1;
    const left = availableLines - lines.length;
    const forms = [shortLines(diagnosis, context), [headOf(diagnosis, context)]];
    const form = forms.map((one) => one.flatMap(physical)).find((one) => one.length + waiting <= left);
    if (form === undefined) return [...lines, context.messages.more(waiting + 1)];
    lines.push(...form);
  }
  return lines;
}

function physical(line: string): readonly string[] {
  return line.split("\n");
}

/** Returns what could not be checked on the node, and why. */
function describeGaps({ unchecked = [], at, root }: DiagnoseResult, lang: Language): readonly string[] {
  return renderFindingGroups(unchecked, { at, root, nodes: [] }, lang)
    .slice(0, maxUnread)
    .map(({ sentence }) => sentence);
}

function unreadLines({ unread }: Worded<DiagnoseResult>, messages: DiagnoseMessages): readonly string[] {
  if (unread.length === 0) return [];
  const shown = unread
    .slice(0, maxUnread)
    .map(({ source, reason }) => `${source}${messages.bracket(reason)}`);
  const rest = unread.length > maxUnread ? [messages.others(unread.length - maxUnread)] : [];
  return [messages.unread([...shown, ...rest].join(messages.comma))];
}

function wholeLines(diagnosis: Diagnosis, context: Context): readonly string[] {
  const { messages, paint } = context;
  const { labels } = messages;
  const { certainty, harms, spares } = diagnosis;
  // If the step has no command, the fix is printed as the last line of the output instead.
  const fix = diagnosis.step.code === "none" ? null : suggestedFix(diagnosis, messages);
  const list = (words: readonly string[]): string => words.join(messages.separator);
  const head = `${paint(styles[certainty], messages.certainties[certainty])} ${diagnosisTitle(diagnosis, messages)}`;
  return [
    wrapText(head, context.width, "    "),
    ...fileLines(diagnosis, context),
    ...labelled(labels.why, evidenceLines(diagnosis, context), context),
    ...labelled(labels.fix, fix === null ? [] : [fix], context),
    ...(harms.length > 0 ? labelled(labels.harms, [list(harmsShown(diagnosis, messages))], context) : []),
    ...(spares.length > 0
      ? labelled(labels.spares, [list(spares.map((one) => messages.spares[one]))], context)
      : []),
  ];
}

function harmsShown({ harms, evidence }: Diagnosis, messages: DiagnoseMessages): readonly string[] {
  if (harms[0] === "unknown" && !evidence.some(({ code }) => code === "log"))
    return [messages.unknownFileImpact];
  const rest = harms.length > maxHarms ? [messages.otherHarms(harms.length - maxHarms)] : [];
  return [...harms.slice(0, maxHarms).map((harm) => messages.harms[harm]), ...rest];
}

/** Returns the short form of a diagnosis: its title and its strongest evidence. */
function shortLines(diagnosis: Diagnosis, context: Context): readonly string[] {
  const why = evidenceLines(diagnosis, context).slice(0, 1);
  return [headOf(diagnosis, context), ...labelled(context.messages.labels.why, why, context)];
}

function headOf(diagnosis: Diagnosis, { messages, paint, width }: Context): string {
  const { certainty, certificates } = diagnosis;
  const names = certificates.map(({ name }) => name);
  const files =
    names.length === 0 || certainty === "rejected" ? "" : messages.bracket(messages.shortList(names));
  const word = paint(styles[certainty], messages.certainties[certainty]);
  return wrapText(`${word} ${diagnosisTitle(diagnosis, messages)}${files}`, width, "    ");
}

export function diagnosisTitle(diagnosis: Diagnosis, messages: DiagnoseMessages): string {
  const { cause, certainty, subject, attribution, refusal = "refused", service, isPast } = diagnosis;
  const ruledOut = certainty === "rejected" && isPast !== true ? messages.ruledOut[cause] : undefined;
  if (ruledOut !== undefined) return ruledOut;
  const { explanation } = diagnosis;
  const specific =
    explanation?.isHeadline === true ? messages.explanations[explanation.code](explanation).cause : undefined;
  const title = specific ?? messages.causes[cause](subject, diagnosis);
  // The titles for these roles already name the host.
  const isOnWriter =
    attribution !== undefined && "role" in attribution && ["writer", "holder"].includes(attribution.role);
  const namesOwner =
    service !== undefined || cause === "copied-certificate" || (specific !== undefined && !isOnWriter);
  const reason = refusal === "refused" ? null : messages.refusals[refusal];
  const owned =
    attribution === undefined || namesOwner ? title : messages.owned(attribution, { title, reason });
  if (diagnosis.isUnrelated === true) return messages.unrelated(owned);
  return isPast === true ? messages.past(owned) : owned;
}

/**
 * Returns the fix for the log message that a diagnosis explains, or null if no fix is known.
 * The strings in the diagnosis must already be escaped for display.
 */
export function suggestedFix({ explanation }: Diagnosis, messages: DiagnoseMessages): string | null {
  return explanation === undefined ? null : messages.explanations[explanation.code](explanation).fix;
}

function fileLines({ certificates }: Diagnosis, context: Context): readonly string[] {
  const { messages, at } = context;
  const lines = certificates
    .slice(0, maxFiles)
    .map(
      ({ name, path, notAfter }) =>
        `${name === path ? "" : `${name}${messages.colon}`}${path}${notAfter === null ? "" : messages.bracket(messages.ended(notAfter, at))}`,
    );
  const rest = certificates.slice(maxFiles).map(({ name }) => name);
  const more =
    rest.length === 0 ? [] : [`${messages.others(rest.length)}${messages.colon}${rest.join(messages.comma)}`];
  return labelled(messages.labels.certificate, [...lines, ...more], context);
}

/** Returns the evidence from both the facts and the logs. Expiry dates that the file lines already show are omitted. */
function evidenceLines(
  { evidence, certificates }: Diagnosis,
  { messages, at, width }: Context,
): readonly string[] {
  const dated = new Set(certificates.filter(({ notAfter }) => notAfter !== null).map(({ name }) => name));
  const shownEvidence = evidence.filter((one) => !(one.code === "ended" && dated.has(one.name)));
  const logs = shownEvidence.filter(({ code }) => code === "log");
  const rest = shownEvidence
    .filter(({ code }) => code !== "log")
    .slice(0, logs.length > 0 ? maxEvidence - 1 : maxEvidence);
  return [...rest, ...logs]
    .slice(0, maxEvidence)
    .map((one) => evidenceText(shortened(one, width), messages, at));
}

function shortened(evidence: Evidence, width: number): Evidence {
  if (evidence.code !== "log" || width === Number.POSITIVE_INFINITY) return evidence;
  const { text } = evidence;
  return text.length <= longestExcerpt
    ? evidence
    : { ...evidence, text: `${text.slice(0, longestExcerpt)}...` };
}

/** Returns one sentence for a piece of evidence, which must already be escaped. */
export function evidenceText<C extends Evidence["code"]>(
  evidence: Extract<Evidence, { readonly code: C }> & { readonly code: C },
  messages: DiagnoseMessages,
  at: number,
): string {
  const describe: (one: Extract<Evidence, { readonly code: C }>, at: number) => string =
    messages.evidence[evidence.code];
  return describe(evidence, at);
}

/** Prints the label once and aligns all lines in one column after it. */
function labelled(label: string, lines: readonly string[], { width }: Context): readonly string[] {
  const column = 9;
  const head = `  ${label}${" ".repeat(Math.max(1, column - 2 - displayWidth(label)))}`;
  const indent = " ".repeat(Math.max(column, displayWidth(head)));
  return lines.map((line, index) => wrapText(`${index === 0 ? head : indent}${line}`, width, indent));
}
