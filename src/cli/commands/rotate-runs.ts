// The parts of `resume` and `rollback` that handle a key rotation, which consists of several runs.
import type { RotateOptions, RotationResult } from "../../app/operations/rotate/request.ts";
import { rollBackRotation } from "../../app/operations/rotate/roll-back.ts";
import { continueRotation } from "../../app/operations/rotate/rotate.ts";
import {
  hasOpenRotation,
  readRotationProgress,
  type RotationRun,
} from "../../app/operations/rotate/rotation-runs.ts";
import type { Resumed } from "../../app/run/runs.ts";
import { formatObjectName } from "../../core/model/api-object.ts";
import { encodeError } from "../../core/model/encode-records.ts";
import { type AppError, isAppError } from "../../core/model/errors.ts";
import type { RotationMark, WorkloadSelection } from "../../core/model/key-rotation.ts";
import { inheritOptions, inheritWorkloads } from "../../core/plan/rotation/approval.ts";
import { rotateKeysCommand } from "../../report/advice/rotation.ts";
import { cliMessages } from "../../report/cli-messages.ts";
import { renderError } from "../../report/error-text.ts";
import { safeText } from "../../report/escape.ts";
import { outlookMessages } from "../../report/messages/outlook.ts";
import { wordForExpired } from "../../report/rollback-preview-text.ts";
import { backupLines, rotationMessages } from "../../report/rotation-text.ts";
import { commandLine } from "../command-line.ts";
import { confirm } from "../confirm.ts";
import { exitCodeOfError, exitCodes } from "../exit-codes.ts";
import type { PrintNext } from "../next-step-last.ts";
import { nodeArguments } from "../options.ts";
import { formatStageOptions, parseStageOptions } from "../rotate-options.ts";
import {
  type PauseDisplay,
  print,
  reportRotation,
  type RotationContext,
  runStages,
  toolFor,
} from "../rotate-output.ts";
import { runResultToJson } from "../run-output.ts";
import { formatRunError } from "../run-failure.ts";

type Call = Omit<RotationContext, "retry">;

/**
 * Continues the open rotation, or its rollback, after `resume` has ended the run of one of its stages or has found no unfinished
 * run.
 */
export async function resumeRotation(resumed: Resumed | null, call: Call): Promise<number> {
  const { io, session } = call;
  const words = rotationMessages(io.lang);
  const context = { ...call, retry: buildRetry(["resume"], call.options) };
  const mark = resumed?.plan.rotation;
  const isUndone = resumed?.result.outcome === "rolled-back" && resumed.result.error === null;
  if (resumed !== null) {
    const { result, plan } = resumed;
    const canContinue =
      result.outcome === "succeeded" || (result.outcome === "abandoned" && !io.signal.aborted);
    if (!isUndone && !canContinue) return reportRotation({ outcome: "stopped", plan, result }, context);
    print(context, isUndone ? [words.runRolledBack(result.run)] : [], {
      type: "result",
      ...runResultToJson(result),
    });
    if (result.outcome === "succeeded" && mark?.stage === "close" && mark.record !== undefined)
      return reportRotation({ outcome: "finished", record: mark.record }, context);
  }
  const progress = await readRotationProgress(session, mark?.id);
  if (progress?.isRollingBack === true) return continueRollback(progress.newest, call);
  // The run had failed. The operator decides whether to repeat its stage.
  if (isUndone && (await hasOpenRotation(session))) {
    print(context, [words.next.resume(safeText(context.retry))]);
    return exitCodes.ok;
  }
  const newest = progress?.newest.mark ?? mark;
  return newest === undefined || isUndone
    ? reportNoneOpen(mark, context)
    : continueStages(newest, mark, call);
}

/** Runs the remaining stages with the options of the `newest` run. `resumed` marks the run that `resume` has ended. */
function continueStages(
  newest: RotationMark,
  resumed: RotationMark | undefined,
  call: Call,
): Promise<number> {
  const approved = inheritOptions(parseStageOptions(call.options), newest);
  // The advice for a blocking workload depends on whether the command already restarts workloads.
  const retry = buildRetry(["resume"], { ...call.options, restartWorkloads: approved.restartsWorkloads });
  const context = { ...call, retry };
  return runStages(
    context,
    (options) => continueRotation(call.session, { ...options, ...approved, approvedFor: newest.id }),
    async (result) => (result === null ? reportNoneOpen(resumed, context) : reportRotation(result, context)),
  );
}

function reportNoneOpen(resumed: RotationMark | undefined, context: RotationContext): number {
  const { lang } = context.io;
  const words = rotationMessages(lang);
  if (resumed === undefined) print(context, [cliMessages(lang).nothingToResume]);
  else if (resumed.stage === "close")
    print(context, [words.finished(resumed.keys.join(", ")), ...backupLines(resumed.record, lang)]);
  else print(context, [words.notStarted(rotateKeysCommand(resumed.keys, toolFor(context)))]);
  return exitCodes.ok;
}

/** Continues an interrupted rollback. If that needs consent, it advises `rollback`, because `resume` does not prompt. */
async function continueRollback({ mark, view }: RotationRun, call: Call): Promise<number> {
  const { options, io, session } = call;
  const words = rotationMessages(io.lang);
  const selection = inheritWorkloads(parseStageOptions(options), mark);
  // `rollback` has neither --accept-outage nor --no-snapshot.
  const repeated = {
    ...options,
    restartWorkloads: selection.restartsWorkloads,
    acceptOutage: false,
    snapshot: true,
  };
  const retry = buildRetry(["rollback", view.run], repeated);
  const context = { ...call, retry, forward: rotateKeysCommand(mark.keys, toolFor(call)) };
  const withoutConsent = { finishes: false, trustsOldKeys: false, acceptExpired: false };
  print(context, [words.continuingRollback(safeText(mark.id)), ...describeRestarts(selection, call)]);
  const undo = (
    stageOptions: Omit<RotateOptions, "finishes">,
  ): Promise<RotationResult | AppError<"rollback-expired">> =>
    rollBackRotation(session, mark, { ...stageOptions, ...selection, ...withoutConsent }).catch(
      (error: unknown) => {
        if (isAppError(error, "rollback-expired")) return error;
        throw error;
      },
    );
  return runStages(context, undo, async (result) => {
    if ("outcome" in result) return reportRollback(result, context);
    print(context, [], { type: "error", ...encodeError(result) });
    io.err(`error: ${renderError(result, io.lang).error}\nhint: ${words.next.rollBack(safeText(retry))}\n`);
    return exitCodeOfError(result.code);
  });
}

/** Reports that a rotation is still open after `renew --resume` has ended the run of one of its stages. */
export async function reportOpenRotation(
  { plan, result }: Resumed,
  call: Call,
  printNext: PrintNext,
): Promise<void> {
  const { options, io, session } = call;
  // The hints of an unfinished run already name `resume` and `rollback`.
  if (result.outcome === "interrupted" || !(await hasOpenRotation(session))) return;
  const { stageOfOpen, next } = rotationMessages(io.lang);
  const progress = await readRotationProgress(session, plan.rotation?.id);
  const advise = progress?.isRollingBack === true ? next.rollBack : next.resume;
  const lines = [stageOfOpen(result.run), advise(safeText(toolFor(call)("resume")))];
  if (options.output === "json") io.err(lines.map((line) => `hint: ${line}\n`).join(""));
  else printNext(lines.map((line) => `${line}\n`).join(""));
}

function buildRetry(command: readonly string[], options: Call["options"]): string {
  return commandLine([...command, ...formatStageOptions(options)], nodeArguments(options));
}

/** Returns the lines that announce the restarts of the selected workloads during a rollback. */
function describeRestarts(
  { restartsWorkloads, namedWorkloads }: WorkloadSelection,
  { io }: Call,
): readonly string[] {
  const { all, named } = rotationMessages(io.lang).rollbackRestarts;
  const names = safeText(namedWorkloads.map(formatObjectName).join(", "));
  return [...(restartsWorkloads ? [all] : []), ...(names === "" ? [] : [named(names)])];
}

/** Rolls back all runs of a rotation after one confirmation, and a second one if that restores expired certificates. */
export async function undoRotation(mark: RotationMark, call: Call): Promise<number> {
  const { options, io, session } = call;
  const words = rotationMessages(io.lang);
  const progress = await readRotationProgress(session, mark.id);
  const selection = inheritWorkloads(parseStageOptions(options), progress?.newest.mark ?? mark);
  const context = {
    ...call,
    retry: commandLine(io.args, []),
    ...(progress?.isRollingBack === true && { forward: rotateKeysCommand(mark.keys, toolFor(call)) }),
  };
  const isYes = options.yes === true;
  const trustsOldKeys = options.trustOldKeys === true;
  const confirmOptions = { isYes, command: "rollback", look: "runs list", io };
  const warning = describeRestarts(selection, call);
  if (isYes) print(context, warning);
  const question = [...warning, words.ask.rollBack(safeText(mark.id), mark.keys.join(", "))].join("\n");
  await confirm(question, { ...confirmOptions, warning });
  const undo = async (
    stageOptions: Omit<RotateOptions, "finishes">,
    pauseDisplay: PauseDisplay,
  ): Promise<RotationResult> => {
    const attempt = (acceptExpired: boolean): Promise<RotationResult> =>
      rollBackRotation(session, mark, {
        ...stageOptions,
        ...selection,
        finishes: false,
        trustsOldKeys,
        acceptExpired,
      });
    try {
      return await attempt(isYes);
    } catch (error) {
      if (isYes || !isAppError(error, "rollback-expired")) throw error;
      await pauseDisplay(() => {
        io.err(`${renderError(error, io.lang).error}\n`);
        return confirm(outlookMessages[io.lang].ask, { ...confirmOptions, word: wordForExpired });
      });
      return attempt(true);
    }
  };
  return runStages(context, undo, (outcome) => reportRollback(outcome, context));
}

async function reportRollback(outcome: RotationResult, context: RotationContext): Promise<number> {
  if (outcome.outcome !== "stopped") return reportRotation(outcome, context);
  const { options, io } = context;
  const { result } = outcome;
  print(context, [], { type: "result", ...runResultToJson(result) });
  if (result.error) io.err(formatRunError(result.error, nodeArguments(options), io));
  io.err(`hint: ${cliMessages(io.lang).resumeWith(toolFor(context)("resume"))}\n`);
  return exitCodes.interrupted;
}
