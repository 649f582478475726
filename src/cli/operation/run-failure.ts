// Prints why a run failed, and chooses its exit code. The last line of an unfinished run is the command that continues it.
import type { RunResult } from "../../app/operations/run/apply.ts";
import { type AppError, type ErrorCode, isAppError } from "../../core/model/errors.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import type { Action } from "../../report/catalog/action.ts";
import { lacksEtcdMember } from "../../report/catalog/run-failures/advice.ts";
import { cliMessages } from "../../report/cli-messages.ts";
import { safeText } from "../../report/escape.ts";
import { hintLines } from "../../report/text/action-text.ts";
import { formatError, renderEndedError, renderError } from "../../report/text/error-text.ts";
import { operationText } from "../../report/text/plans/operation-text.ts";
import { toolCommand } from "../../report/tool-command.ts";
import { exitCodeOfError, exitCodeOfSignal, exitCodes } from "../exit-codes.ts";
import { commandLine } from "../options/command-line.ts";
import type { Io } from "../terminal/io.ts";

interface FailureContext {
  readonly plan: Plan;
  readonly targetArgs: readonly string[];
  readonly io: Pick<Io, "err" | "lang">;
}

/** Prints the error and the hints of a run that did not succeed, and returns its exit code. */
export function reportFailure(result: RunResult, context: FailureContext): number {
  const { io, targetArgs } = context;
  const { error, outcome } = result;
  if (error) io.err(`error: ${renderError(error, io.lang, targetArgs).error}\n`);
  const advise = outcome === "interrupted" ? adviseOpenRun : adviseEndedRun;
  for (const hint of [...describeIncompleteRollback(result, context), ...advise(result, context)])
    io.err(`hint: ${hint}\n`);
  if (outcome === "interrupted") return exitCodes.interrupted;
  if (outcome === "rolled-back" || !error) return exitCodes.failed;
  return isAppError(error, "interrupted")
    ? exitCodeOfSignal(error.params.signal)
    : exitCodeOfError(error.code);
}

/** Formats the error of a run. An interruption gets no hints, because the run's closing lines already have them. */
function formatRunError(error: AppError, targetArgs: readonly string[], io: Io): string {
  if (error.code !== "interrupted") return formatError(error, io.lang, targetArgs);
  return `error: ${renderError(error, io.lang, targetArgs).error}\n`;
}

/** Returns the error of the automatic rollback, and the objects that it did not restore. */
function describeIncompleteRollback(
  { error, rollbackError, leftAlone }: RunResult,
  { io, targetArgs }: FailureContext,
): readonly string[] {
  const messages = cliMessages(io.lang);
  const kept = leftAlone.map((object) => messages.leftAlone(safeText(object)));
  // A `node-failed` error already lists its causes.
  if (rollbackError === undefined || error?.code === "node-failed") return kept;
  return [messages.notTakenBack(renderError(rollbackError, io.lang, targetArgs).error), ...kept];
}

function adviseEndedRun(
  { error, outcome }: RunResult,
  { plan, io: { lang }, targetArgs }: FailureContext,
): readonly string[] {
  return [
    ...(!error || error.code === "interrupted" ? [] : renderEndedError(error, lang, targetArgs).hint),
    ...operationText(plan, lang, targetArgs).failed(outcome === "rolled-back"),
  ];
}

/** The errors whose own advice ends with the command that continues or closes the run. */
const errorsWithNextCommand: ReadonlySet<ErrorCode> = new Set([
  "node-failed",
  "workers-failed",
  "stage-api-lost",
  "run-lacks-quorum",
] as const);

function hasNextCommand(error: AppError): boolean {
  return (
    errorsWithNextCommand.has(error.code) ||
    (isAppError(error, "gate-refused") && lacksEtcdMember(error.params))
  );
}

/** Advice that does not apply to an open run, which may have replaced files and blocks a new plan. */
const onlyBeforeChanges: ReadonlySet<Action["code"]> = new Set([
  "nothing-changed",
  "no-live-file-changed",
  "new-plan",
  "repeat-to-plan",
] as const);

function adviseOpenRun(
  { run, error, rollbackError }: RunResult,
  { io: { lang }, targetArgs }: FailureContext,
): readonly string[] {
  const messages = cliMessages(lang);
  const tool = toolCommand(targetArgs);
  const cause = error?.code === "interrupted" ? null : error;
  const actions = cause ? renderError(cause, lang, targetArgs).actions : [];
  if (isConcurrentChange(error) || isConcurrentChange(rollbackError))
    return [...hintLines(actions, lang), messages.closeWith(tool(`runs close ${run}`))];
  if (cause && hasNextCommand(cause)) return hintLines(actions, lang);
  const findHint = (code: "resume" | "rollback"): string | undefined =>
    hintLines(
      actions.filter((action) => action.code === code),
      lang,
    )[0];
  return [
    ...hintLines(
      actions.filter(({ code }) => code !== "resume" && code !== "rollback" && !onlyBeforeChanges.has(code)),
      lang,
    ),
    messages.failedInterrupted(run),
    findHint("rollback") ?? messages.undoWith(tool(`rollback ${run}`), false),
    findHint("resume") ?? messages.resumeWith(tool("resume")),
  ];
}

/** Checks whether another process has changed the run's files, in which case a retry would fail in the same way. */
function isConcurrentChange(error: unknown): boolean {
  return (
    isAppError(error) &&
    (["store-conflict", "store-mismatch", "rollback-refused"].includes(error.code) ||
      isConcurrentChange(error.cause))
  );
}

/** Prints why a rollback did not finish and how to continue it, and returns the exit code. */
export function reportUnfinishedRollback(
  { error }: RunResult,
  targetArgs: readonly string[],
  io: Io,
): number {
  if (error) io.err(formatRunError(error, targetArgs, io));
  io.err(`hint: ${cliMessages(io.lang).resumeWith(commandLine(["resume"], targetArgs))}\n`);
  return exitCodes.interrupted;
}
