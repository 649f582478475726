// Renders the text output of `runs list`, `runs show` and `runs prune`.
import { decodeReasons } from "../../../core/model/decode-reason.ts";
import { AppError, type ErrorCode } from "../../../core/model/errors.ts";
import type {
  Actor,
  RunFailure,
  RunLiveness,
  RunStepSummary,
  RunSummary,
} from "../../../core/model/run/run.ts";
import type { ErrorMessages } from "../../catalog/types.ts";
import { safeData, safeText } from "../../escape.ts";
import { withoutStore } from "../../file-address.ts";
import type { Language } from "../../language.ts";
import { messagesFor, type Messages } from "../../messages.ts";
import { toolCommand } from "../../tool-command.ts";
import { renderError, renderClosedError, renderEndedError } from "../error-text.ts";
import { formatTable } from "../table.ts";

/** Renders a table with one row per run, in the given order, with a trailing newline. */
export function renderRuns(list: readonly RunSummary[], { lang, liveness }: RunTextOptions): string {
  const text = messagesFor(lang).runs;
  if (list.length === 0) return `${text.none}\n`;
  const rows = safeData(list).map((run) => [
    run.run,
    text.date(run.startedAt),
    formatState(run, liveness, text),
    personOf(run.actor),
    countOf(run, text),
    run.ticket ?? "-",
  ]);
  return formatTable([text.columns, ...rows]);
}

/** Renders the table of runs that `runs prune` would delete, in the given order, with a trailing newline. */
export function renderPrunable(
  list: readonly Pick<RunSummary, "run" | "startedAt" | "state" | "actor">[],
  { lang }: { readonly lang: Language },
): string {
  const text = messagesFor(lang).runs;
  const rows = safeData(list).map((run) => [
    run.run,
    text.date(run.startedAt),
    text.states[run.state],
    personOf(run.actor),
  ]);
  return formatTable([text.columns.slice(0, 4), ...rows]);
}

export interface RunTextOptions {
  readonly lang: Language;
  /** The command-line arguments that selected the nodes. Suggested commands repeat them. */
  readonly targetArgs?: readonly string[];
  readonly liveness?: RunLiveness;
}

/** Renders the details of one run, with a trailing newline. */
export function renderRun(original: RunSummary, { lang, targetArgs = [], liveness }: RunTextOptions): string {
  const tool = toolCommand(targetArgs);
  const text = messagesFor(lang).runs;
  const run = safeData(original);
  const { labels } = text;
  const isOpen = run.state === "running-or-crashed" || run.state === "rolling-back";
  const head = [
    [labels.run, run.run],
    [labels.state, formatState(run, liveness, text)],
    ...failureRows(original, { lang, targetArgs }, isOpen),
    [labels.started, text.date(run.startedAt)],
    [labels.ended, run.endedAt === null ? text.notEnded : text.date(run.endedAt)],
    [
      labels.by,
      `${personOf(run.actor)}@${run.actor.host}${run.actor.sshConnection === null ? "" : ` (ssh ${run.actor.sshConnection})`}`,
    ],
    [labels.plan, run.planDigest],
    [labels.ticket, run.ticket ?? "-"],
    [labels.reason, run.reason ?? "-"],
  ];
  return [
    formatTable(head),
    section(
      labels.issued,
      run.issued.map((one) => [`  ${one.slot}`, one.serialHex, text.date(one.notAfter)]),
    ),
    section(
      labels.objects,
      run.objects.map((one) => [
        `  ${withoutStore(one.object)}`,
        short(one.before),
        "->",
        one.after === null ? text.notWritten : short(one.after),
      ]),
    ),
    section(`${labels.steps} ${countOf(run, text)}`, stepRows(run, text)),
    isOpen && liveness?.get(run.run) !== "running"
      ? `${text.openHint(tool("resume"), tool(`rollback ${run.run}`))}\n`
      : "",
  ]
    .filter((part) => part !== "")
    .join("\n");
}

function formatState(
  { run, state }: RunSummary,
  liveness: RunLiveness | undefined,
  text: Messages["runs"],
): string {
  const life = liveness?.get(run);
  if (state === "rolling-back" && life === "interrupted") return text.liveness.rollbackInterrupted;
  return state === "running-or-crashed" && life !== undefined ? text.liveness[life] : text.states[state];
}

function section(title: string, rows: readonly (readonly string[])[]): string {
  return rows.length === 0 ? "" : `${title}\n${formatTable(rows, { minWidth: 0 })}`;
}

function personOf(actor: Actor): string {
  return actor.sudoUser === null ? actor.user : `${actor.sudoUser} (sudo ${actor.user})`;
}

/** Returns the rows with the error of a failed run and the advice for it. */
function failureRows(
  { failure }: RunSummary,
  { lang, targetArgs = [] }: RunTextOptions,
  isOpen: boolean,
): string[][] {
  if (failure === undefined) return [];
  const { runs, errors } = messagesFor(lang);
  const { step, at } = safeData(failure);
  const known = errorOf(failure, errors);
  // Do not suggest `rollback last` for a run that has ended, because `last` may now refer to another run.
  const render = isOpen ? renderError : renderEndedError;
  const errorText = known ? render(known, lang, targetArgs) : { error: safeText(failure.detail), hint: [] };
  const where = step === "" ? "" : ` ${runs.atStep(step.replace(/\/$/, ""))}`;
  return [
    [runs.labels.failed, `${runs.date(at)}${where}: ${errorText.error.replaceAll("\n", " ")}`],
    ...errorText.hint

      .map((line) => ["", `-> ${line}`]),
  ];
}

/** Returns the message of a failure in a journal on one line, or the recorded text if the error cannot be reconstructed. */
export function failureMessage(failure: Pick<RunFailure, "code" | "detail">, lang: Language): string {
  const known = errorOf(failure, messagesFor(lang).errors);
  return known ? renderClosedError(known, lang, []).error.replaceAll("\n", " ") : failure.detail;
}

/** Reconstructs the error of a failed run. Returns null if this version does not know its code or cannot parse it. */
function errorOf(
  { code, detail }: Pick<RunFailure, "code" | "detail">,
  messages: ErrorMessages,
): AppError | null {
  if (!Object.hasOwn(messages, code)) return null;
  try {
    // Only the engine writes the journal, which has a checksum, so the parameters match the code.
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    return new AppError(
      code as ErrorCode,
      decodeReasons(JSON.parse(detail.slice(code.length + 1)), code) as never,
    );
  } catch {
    return null;
  }
}

/** Returns one row per step. Steps that were not started share one row. */
function stepRows(run: RunSummary, text: Messages["runs"]): readonly (readonly string[])[] {
  const isOpenStep = (step: RunStepSummary): boolean =>
    run.state !== "succeeded" && progressOf(step, text) === text.progress.open;
  const open = run.steps.filter(isOpenStep);
  const rows = run.steps
    .filter((step) => !isOpenStep(step))
    .map((step) => [`  ${step.id}`, stepStatus(run, step, text)]);
  const [first] = open;
  if (first === undefined) return rows;
  return [
    ...rows,
    [`  ${open.length === 1 ? first.id : text.notBegun(open.length, first.id)}`, text.progress.open],
  ];
}

/** Returns a step's status. In a successful run, steps without a journal entry had nothing to change and count as done. */
function stepStatus(run: RunSummary, step: RunStepSummary, text: Messages["runs"]): string {
  const progress = progressOf(step, text);
  return run.state === "succeeded" && progress === text.progress.open ? text.progress.done : progress;
}

function countOf({ steps, state }: RunSummary, text: Messages["runs"]): string {
  const done = state === "succeeded" ? steps.length : steps.filter(isDone).length;
  const undone = steps.filter(({ undoneAt }) => undoneAt !== undefined).length;
  return `${done}/${steps.length}${undone === 0 ? "" : text.undone(undone)}`;
}

function isDone(step: RunStepSummary): boolean {
  return (step.effectAt ?? step.proofAt) !== undefined && step.undoneAt === undefined;
}

function progressOf(step: RunStepSummary, { progress, date }: Messages["runs"]): string {
  if (step.undoneAt !== undefined) return `${progress.undone} ${date(step.undoneAt)}`;
  if (step.proofAt !== undefined) return `${progress.proved} ${date(step.proofAt)}`;
  if (step.effectAt !== undefined) return `${progress.done} ${date(step.effectAt)}`;
  return step.intentAt === undefined ? progress.open : `${progress.begun} ${date(step.intentAt)}`;
}

/** Shortens a hash to 12 hex digits. Other values, such as `absent`, are returned unchanged. */
function short(hash: string): string {
  return /^[0-9a-f]{64}$/.test(hash) ? hash.slice(0, 12) : hash;
}
