// `diagnose` for people: one screen, surest cause first: what, which files, why, what it harms, the next command.
import type { Diagnosis, DiagnoseResult, Evidence, Certainty, Step } from "../core/model/diagnosis.ts";
import { cliMessages } from "./cli-messages.ts";
import { type Paint, type Style, painter } from "./color.ts";
import { type DiagnoseMessages, diagnoseMessages } from "./diagnose-messages.ts";
import { locateStep } from "./diagnose-place.ts";
import { shownData } from "./details.ts";
import { flags } from "./flags.ts";
import type { Language } from "./language.ts";
import { stepCommand } from "./advice/diagnose-steps.ts";
import { shellQuote } from "./shell.ts";
import { plainTool, rootArguments, toolCommand } from "./tool-command.ts";
import { displayWidth } from "../core/model/display-width.ts";
import type { Worded } from "./details.ts";
import { wrapText } from "./wrap.ts";

export interface DiagnoseTextOptions {
  readonly lang: Language;
  readonly hasColor: boolean;
  /** Columns of the terminal, null when it is none. */
  readonly width: number | null;
  readonly again?: readonly string[];
}

interface Context {
  readonly messages: DiagnoseMessages;
  readonly at: number;
  readonly paint: Paint;
  readonly width: number;
}

const mostLines = 40;
/** A blank line, that nothing was changed, and up to three lines of what comes next. */
const closingLines = 5;
const mostFiles = 4;
const mostWhy = 3;
const mostHarms = 6;
const mostUnread = 3;
/** A log line inside evidence, on a terminal; in a pipe it is whole. */
const longestExcerpt = 160;

const styles: Readonly<Record<Certainty, readonly Style[]>> = {
  confirmed: ["bold", "red"],
  likely: ["yellow"],
  possible: ["bold"],
  rejected: ["dim"],
};

/** One screen of 40 lines, more only if the first cause alone is longer; its last line is the one command. Every string is made safe first. */
export function renderDiagnoses(result: DiagnoseResult, options: DiagnoseTextOptions): string {
  const messages = diagnoseMessages(options.lang);
  const safe = shownData(result, options.lang);
  const context: Context = {
    messages,
    at: result.at,
    paint: painter(options.hasColor),
    width: options.width ?? Number.POSITIVE_INFINITY,
  };
  const head = [
    messages.heading(safe.node, safe.sources.length, safe.lines),
    ...(safe.reach === undefined ? [] : [messages.logsThere(sshCommand(safe.reach))]),
    ...unreadLines(safe, messages),
  ];
  const room = mostLines - head.length - closingLines;
  return [
    ...head,
    ...(safe.diagnoses.length === 0 ? ["", messages.nothing] : fitted(safe.diagnoses, room, context)),
    "",
    cliMessages(options.lang).nothingChanged,
    ...nextLines(safe, options.again ?? rootArguments(result.root), context),
    "",
  ].join("\n");
}

/** What is copied from the screen at night is the last line. */
function nextLines(
  { next, diagnoses, root, node, reach, admin }: DiagnoseResult,
  again: readonly string[],
  { messages, width }: Context,
): readonly string[] {
  const tool = toolCommand(again);
  // Of text that complains of nothing nothing follows.
  if (node === null && diagnoses.length === 0) return [];
  // No node is below a root that has none: the command is for wherever it is.
  const command = stepCommand(
    next,
    node === null ? { tool: toolCommand([]), root: "/" } : { tool, root, admin },
  );
  const isCalm = diagnoses.every(({ certainty }) => certainty === "rejected");
  if (command === null) {
    const first = diagnoses.find(({ certainty }) => certainty !== "rejected");
    const fix = first === undefined ? null : fixOf(first, messages);
    return [fix === null ? messages.steps.none(noStep) : wrapText(messages.next(fix), width, "  ")];
  }
  const calm = isCalm && next.code === "verify" ? [messages.steps.none(noStep)] : [];
  const note = noteOf(next, messages);
  const runOn = locateStep(next, { node, ...(reach && { reach }) }, again);
  // The note of a step on another host names that host itself.
  const line =
    runOn.place === "node" && runOn.node === node ? messages.nextOn(note, node) : messages.next(note);
  return [...calm, wrapText(line, width, "  "), command];
}

const noStep = { code: "none" } as const;

/** What the command does; `step` must be safe already. */
export function noteOf(step: Step, { steps }: Pick<DiagnoseMessages, "steps">): string {
  const { code } = step;
  // The table's type ties code and step together; the compiler cannot follow that through the union.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const say = steps[code] as (step: Step) => string;
  return say(step);
}

/** Brings the logs here, gone to as the cluster file says: the node needs a shell and nothing of this tool. */
function sshCommand(reach: NonNullable<DiagnoseResult["reach"]>): string {
  const { host, user, port, identityFile, jump, sshConfig, sudo } = reach;
  const words = [
    "ssh",
    ...(sshConfig === null ? [] : ["-F", sshConfig]),
    ...(identityFile === null ? [] : ["-i", identityFile]),
    ...(jump === null ? [] : ["-J", jump]),
    ...(port === null ? [] : ["-p", String(port)]),
    user === null ? host : `${user}@${host}`,
    ...(sudo ? ["sudo"] : []),
    "sh",
  ];
  const there = words.map(shellQuote).join(" ");
  return [plainTool("collect --script"), there, plainTool(`diagnose ${flags.facts} -`)].join(" | ");
}

/** The first with everything there is to say; the others are remarks, as fully as the room allows while every later one keeps a line. */
function fitted(diagnoses: readonly Diagnosis[], room: number, context: Context): readonly string[] {
  const [first, ...others] = diagnoses;
  if (first === undefined) return [];
  const isWhole = first.certainty !== "rejected";
  const lines = ["", ...(isWhole ? wholeLines(first, context) : shortLines(first, context))].flatMap(
    physical,
  );
  if (others.length > 0) lines.push("", context.messages.also);
  for (const [index, diagnosis] of others.entries()) {
    const waiting = others.length - index - 1;
    const left = room - lines.length;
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

function unreadLines({ unread }: Worded<DiagnoseResult>, messages: DiagnoseMessages): readonly string[] {
  if (unread.length === 0) return [];
  const shown = unread
    .slice(0, mostUnread)
    .map(({ source, reason }) => `${source}${messages.bracket(reason)}`);
  const rest = unread.length > mostUnread ? [messages.others(unread.length - mostUnread)] : [];
  return [messages.unread([...shown, ...rest].join(messages.comma))];
}

function wholeLines(diagnosis: Diagnosis, context: Context): readonly string[] {
  const { messages, paint } = context;
  const { labels } = messages;
  const { certainty, harms, spares } = diagnosis;
  // Without a command, the remedy is the last line.
  const fix = diagnosis.step.code === "none" ? null : fixOf(diagnosis, messages);
  const list = (words: readonly string[]): string => words.join(messages.separator);
  const head = `${paint(styles[certainty], messages.certainties[certainty])} ${titleOf(diagnosis, messages)}`;
  return [
    wrapText(head, context.width, "    "),
    ...fileLines(diagnosis, context),
    ...labelled(labels.why, whyOf(diagnosis, context), context),
    ...labelled(labels.fix, fix === null ? [] : [fix], context),
    ...(harms.length > 0 ? labelled(labels.harms, [list(harmsShown(harms, messages))], context) : []),
    ...(spares.length > 0
      ? labelled(labels.spares, [list(spares.map((one) => messages.spares[one]))], context)
      : []),
  ];
}

function harmsShown(harms: Diagnosis["harms"], messages: DiagnoseMessages): readonly string[] {
  const rest = harms.length > mostHarms ? [messages.others(harms.length - mostHarms)] : [];
  return [...harms.slice(0, mostHarms).map((harm) => messages.harms[harm]), ...rest];
}

/** What it is, and the strongest reason. */
function shortLines(diagnosis: Diagnosis, context: Context): readonly string[] {
  const why = whyOf(diagnosis, context).slice(0, 1);
  return [headOf(diagnosis, context), ...labelled(context.messages.labels.why, why, context)];
}

function headOf(diagnosis: Diagnosis, { messages, paint, width }: Context): string {
  const { certainty, certificates } = diagnosis;
  const names = certificates.map(({ name }) => name);
  const files =
    names.length === 0 || certainty === "rejected" ? "" : messages.bracket(messages.shortList(names));
  const word = paint(styles[certainty], messages.certainties[certainty]);
  return wrapText(`${word} ${titleOf(diagnosis, messages)}${files}`, width, "    ");
}

export function titleOf(diagnosis: Diagnosis, messages: DiagnoseMessages): string {
  const { cause, certainty, subject, attribution, refusal = "refused", service, isPast } = diagnosis;
  const ruledOut = certainty === "rejected" && isPast !== true ? messages.ruledOut[cause] : undefined;
  if (ruledOut !== undefined) return ruledOut;
  const { explanation } = diagnosis;
  const specific =
    explanation?.isHeadline === true ? messages.explanations[explanation.code](explanation).cause : undefined;
  const title = specific ?? messages.causes[cause](subject, diagnosis);
  // These titles name the host themselves.
  const isOnWriter =
    attribution !== undefined && "role" in attribution && ["writer", "holder"].includes(attribution.role);
  const namesOwner =
    service !== undefined || cause === "copied-certificate" || (specific !== undefined && !isOnWriter);
  const reason = refusal === "refused" ? null : messages.refusals[refusal];
  const owned =
    attribution === undefined || namesOwner ? title : messages.owned(attribution, { title, reason });
  return isPast === true ? messages.past(owned) : owned;
}

/** Returns the remedy that the log line suggests, or null. `diagnosis` must be safe already. */
export function fixOf({ explanation }: Diagnosis, messages: DiagnoseMessages): string | null {
  return explanation === undefined ? null : messages.explanations[explanation.code](explanation).fix;
}

function fileLines({ certificates }: Diagnosis, context: Context): readonly string[] {
  const { messages, at } = context;
  const lines = certificates
    .slice(0, mostFiles)
    .map(
      ({ name, path, notAfter }) =>
        `${name === path ? "" : `${name}${messages.colon}`}${path}${notAfter === null ? "" : messages.bracket(messages.ended(notAfter, at))}`,
    );
  const rest = certificates.slice(mostFiles).map(({ name }) => name);
  const more =
    rest.length === 0 ? [] : [`${messages.others(rest.length)}${messages.colon}${rest.join(messages.comma)}`];
  return labelled(messages.labels.certificate, [...lines, ...more], context);
}

/** Both sides are heard: what the facts say and what the log says. The dates of files stand beside them already. */
function whyOf({ evidence, certificates }: Diagnosis, { messages, at, width }: Context): readonly string[] {
  const dated = new Set(certificates.filter(({ notAfter }) => notAfter !== null).map(({ name }) => name));
  const told = evidence.filter((one) => !(one.code === "ended" && dated.has(one.name)));
  const logs = told.filter(({ code }) => code === "log");
  const rest = told.filter(({ code }) => code !== "log").slice(0, logs.length > 0 ? mostWhy - 1 : mostWhy);
  return [...rest, ...logs].slice(0, mostWhy).map((one) => evidenceText(shortened(one, width), messages, at));
}

function shortened(evidence: Evidence, width: number): Evidence {
  if (evidence.code !== "log" || width === Number.POSITIVE_INFINITY) return evidence;
  const { text } = evidence;
  return text.length <= longestExcerpt
    ? evidence
    : { ...evidence, text: `${text.slice(0, longestExcerpt)}...` };
}

/** One sentence; `evidence` must be safe already. */
export function evidenceText<C extends Evidence["code"]>(
  evidence: Extract<Evidence, { readonly code: C }> & { readonly code: C },
  messages: DiagnoseMessages,
  at: number,
): string {
  const say: (one: Extract<Evidence, { readonly code: C }>, at: number) => string =
    messages.evidence[evidence.code];
  return say(evidence, at);
}

/** The label once, what follows in one column. */
function labelled(label: string, lines: readonly string[], { width }: Context): readonly string[] {
  const column = 9;
  const head = `  ${label}${" ".repeat(Math.max(1, column - 2 - displayWidth(label)))}`;
  const indent = " ".repeat(Math.max(column, displayWidth(head)));
  return lines.map((line, index) => wrapText(`${index === 0 ? head : indent}${line}`, width, indent));
}
