// Renders the report of a run for a change ticket: who ran it, when and why, the changes, their verification, and the equivalent
// manual commands.
import { decodeReason } from "../../../core/model/decode-reason.ts";
import type { StoredRefusal } from "../../../core/model/plan/encode-refusal.ts";
import type { Plan, Step } from "../../../core/model/plan/plan.ts";
import type { RunRecord } from "../../../core/model/run/run-record.ts";
import type {
  Actor,
  IssuedCertificateInfo,
  JournalEntry,
  RunStepSummary,
} from "../../../core/model/run/run.ts";
import { clusterStateDirectory } from "../../../core/model/run/state-paths.ts";
import { remainingManualSteps } from "../../../core/plan/common/manual.ts";
import { allSteps, installSteps, issueSteps } from "../../../core/plan/common/steps.ts";
import { runReportEn } from "../../catalog/run-report/en.ts";
import { runReportZh } from "../../catalog/run-report/zh.ts";
import { withoutStore } from "../../file-address.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { reasonText } from "../../reason-text.ts";
import { type Block, toHtml, toMarkdown } from "../../runbook/document.ts";
import { preamble } from "../../runbook/runbook-helpers.ts";
import { stepRenderers } from "../../steps.ts";
import { manualBlocks } from "../plans/manual-text.ts";
import { failureMessage } from "./runs-text.ts";

export interface RunReportOptions {
  readonly lang: Language;
  readonly format: "md" | "html";
  readonly stateDirectory: string;
}

type Words = typeof runReportEn;

interface Context extends RunRecord {
  readonly messages: Words;
  readonly stateDirectory: string;
}

/** Renders the report as Markdown or HTML, with a trailing newline. */
export function renderRunReport(
  record: RunRecord,
  { lang, format, stateDirectory }: RunReportOptions,
): string {
  const words = lang === "zh" ? runReportZh : runReportEn;
  const context = { ...record, messages: words, stateDirectory };
  const title = words.title(record.summary.run);
  const blocks: readonly Block[] = [
    { form: "heading", level: 1, text: title },
    { form: "table", columns: null, rows: headRows(context) },
    ...certificates(context),
    ...section(words.files, words.fileColumns, fileRows(context)),
    ...section(words.snapshot, words.snapshotColumns, snapshotRows(context)),
    ...section(words.archives, words.archiveColumns, archiveRows(context)),
    ...section(words.restarts, words.restartColumns, restartRows(context)),
    ...section(words.events, words.eventColumns, eventRows(context, lang)),
    ...commands(context),
    ...byHand(context, lang),
  ];
  return format === "html"
    ? toHtml(blocks, { lang: lang === "zh" ? "zh-CN" : "en", title })
    : toMarkdown(blocks);
}

function section(
  title: string,
  columns: readonly string[],
  rows: readonly (readonly string[])[],
): readonly Block[] {
  if (rows.length === 0) return [];
  return [
    { form: "heading", level: 2, text: title },
    { form: "table", columns, rows },
  ];
}

function headRows({ summary, plan, folder, messages: words }: Context): readonly (readonly string[])[] {
  const { actor, startedAt, endedAt } = summary;
  const { labels, none } = words;
  return [
    [labels.outcome, words.states[summary.state]],
    [labels.started, words.date(startedAt)],
    [labels.ended, endedAt === null ? words.notEnded : words.date(endedAt)],
    [labels.duration, endedAt === null ? none : words.seconds(endedAt - startedAt)],
    [labels.user, actor.user],
    [labels.sudo, actor.sudoUser ?? none],
    [labels.ssh, actor.sshConnection ?? none],
    [labels.host, actor.host],
    [labels.ticket, summary.ticket ?? none],
    [labels.reason, summary.reason ?? none],
    [labels.digest, summary.planDigest],
    [labels.profile, plan.profile.id],
    [labels.root, plan.root],
    [labels.tool, plan.toolVersion],
    [labels.kept, folder],
  ];
}

function certificates(context: Context): readonly Block[] {
  const { summary, plan, messages: words } = context;
  const rows = summary.issued.map((issued) => certificateRow(issued, plan, words));
  if (rows.length > 0) return section(words.certificates, words.certificateColumns, rows);
  return [
    { form: "heading", level: 2, text: words.certificates },
    { form: "paragraph", text: words.noCertificates },
  ];
}

function certificateRow(
  { slot, serialHex, notAfter }: IssuedCertificateInfo,
  plan: Plan,
  { date, none }: Words,
) {
  const certificateStep = [...issueSteps(plan), ...installSteps(plan)].find((step) => step.slot === slot);
  const old = certificateStep?.old ?? null;
  return [slot, old?.serialHex ?? none, old ? date(old.notAfter) : none, serialHex, date(notAfter)];
}

function fileRows({ summary, plan, entries, messages: words }: Context): readonly (readonly string[])[] {
  const { date, none } = words;
  return summary.objects.map(({ object, before, after }) => {
    const staged = entries.find(
      ({ body }) => body.inStage && body.type === "staged" && body.staged.object === object,
    )?.body;
    const swap =
      staged?.type === "staged"
        ? summary.steps.find(({ id }) => id === staged.step)
        : stepOf(
            summary.steps,
            plan,
            (step) => (step.kind === "swap" || step.kind === "remove") && step.object === object,
          );
    const when = (at: number | undefined): string => (at === undefined ? none : date(at));
    return [withoutStore(object), before, after ?? none, when(swap?.effectAt), when(swap?.undoneAt)];
  });
}

function stepOf(
  steps: readonly RunStepSummary[],
  plan: Plan,
  matches: (step: Step) => boolean,
): RunStepSummary | undefined {
  const id = allSteps(plan).find(matches)?.id;
  return steps.find((step) => step.id === id);
}

function snapshotRows(context: Context): readonly (readonly string[])[] {
  const { entries, messages: words, folder } = context;
  return entries.flatMap(({ body }) => {
    if (body.type !== "snapshot") return [];
    const { form, file, bytes, sha256, node } = body.snapshot;
    const place =
      (form === "cold-copy" || node !== undefined ? folderOnNode(context, body.step) : null) ?? folder;
    return [[words.snapshotForms[form], `${place}/${file}`, String(bytes), sha256]];
  });
}

/** Returns the directory on a cluster's node to which a stopped etcd member's files are copied. Null for a single-node plan. */
function folderOnNode({ plan, summary }: Context, step: string): string | null {
  if (plan.nodes === undefined) return null;
  const holders = plan.phases.flatMap(({ nodes }) => nodes);
  const { node } = holders.find(({ steps }) => steps.some(({ id }) => id === step)) ?? { node: "" };
  return `${node}:${clusterStateDirectory(plan.cluster)}/runs/${summary.run}`;
}

/** Returns one row per archive. If a resumed run wrote an archive again, the latest entry is used. */
function archiveRows({ entries }: Context): readonly (readonly string[])[] {
  const rows = new Map<string, readonly string[]>();
  for (const { body } of entries) {
    if (body.type !== "archived") continue;
    const { file, bytes, sha256 } = body.archive;
    rows.set(file, [file, String(bytes), sha256]);
  }
  return [...rows.values()];
}

/** Returns one row per restart, timed from its first attempt to its completion, even if a crash interrupted it. */
function restartRows({ entries, plan, messages: words }: Context): readonly (readonly string[])[] {
  const { date, none, seconds } = words;
  return allSteps(plan).flatMap((step) => {
    if (step.kind !== "bounce") return [];
    const at = (type: JournalEntry["body"]["type"]): JournalEntry | undefined =>
      entries.find(({ body }) => body.type === type && "step" in body && body.step === step.id);
    const [started, done] = [at("bounce-begun"), at("effect")];
    if (started === undefined) return [];
    const duration = done ? seconds(done.at - started.at) : none;
    return [[step.consumer, date(started.at), done ? date(done.at) : none, duration]];
  });
}

function eventRows({ entries, messages: words }: Context, lang: Language): readonly (readonly string[])[] {
  return entries.flatMap(({ at, body }) => {
    const text = eventText(body, words, lang);
    return text === null ? [] : [[words.date(at), text]];
  });
}

/** Describes a journal entry. Returns null for entries that the other tables already cover. */
function eventText(body: JournalEntry["body"], { event, states }: Words, lang: Language): string | null {
  switch (body.type) {
    case "run-started":
      return event.started(personOf(body.actor)) + describeAcceptedSkew(body.clock, event);
    case "all-staged":
      return event.allStaged;
    case "proof":
      return event.proof(body.step);
    case "nodes-ready":
      return event.nodesReady(body.step, body.count);
    case "failed":
      return event.failed(withoutStore(body.step), body.code, failureMessage(body, lang));
    case "resumed":
      return (
        event.resumed(personOf(body.actor)) +
        describeAcceptedSkew(body.clock, event) +
        (body.minReady === undefined ? "" : event.minReady(body.minReady))
      );
    case "adopted":
      return event.adopted(personOf(body.actor), body.from);
    case "rollback-started":
      return event.rollback(personOf(body.actor), body.cause === "failure");
    case "run-ended":
      return event.ended(states[body.outcome]);
    case "effect":
      return body.sha256 === "reloaded" ? event.reloaded(body.step) : null;
    case "stage-started":
      return event.stageStarted(body.stage);
    case "stage-ended":
      return event.stageEnded(body.stage);
    case "left":
      return event.left(body.step, reasonText(decodeReason(body.reason), lang));
    case "intent":
    case "before-image":
    case "issued":
    case "staged":
    case "snapshot":
    case "archived":
    case "bounce-begun":
    case "endpoint-left":
    case "endpoint-joined":
    case "undo-intent":
    case "undone":
      return null;
  }
}

/** Describes the evidence of clock skew that the operator overrode with `--accept-clock`. */
function describeAcceptedSkew(
  refusals: readonly StoredRefusal[] | undefined,
  { acceptedClock }: Words["event"],
): string {
  if (refusals === undefined) return "";
  return acceptedClock(refusals.map(({ address, detail }) => `${address} ${detail}`).join(", "));
}

function personOf({ user, sudoUser, host }: Actor): string {
  return `${sudoUser === null ? user : `${sudoUser} (sudo ${user})`}@${host}`;
}

/** Returns the manual steps that remain after the run. Empty unless the run succeeded. */
function byHand({ plan, summary }: Context, lang: Language): readonly Block[] {
  const manual = remainingManualSteps(plan);
  return summary.state === "succeeded" ? manualBlocks(manual, messagesFor(lang).plan) : [];
}

function commands({ plan, messages: words, stateDirectory }: Context): readonly Block[] {
  const steps = allSteps(plan);
  if (steps.length === 0 || plan.repair !== undefined) return [];
  const lines = [
    ...preamble(plan, stateDirectory),
    "take_lock",
    ...steps.flatMap((step) => [
      "",
      `# ${step.id.replaceAll("\n", " ")}`,
      ...stepRenderers(step).byHand(step, plan).run,
    ]),
    "",
    "rm -f ./*.key ./*.both; release_lock",
  ];
  return [
    { form: "heading", level: 2, text: words.commands },
    { form: "paragraph", text: words.commandsAre },
    { form: "code", text: lines.join("\n") },
  ];
}
