// The parts of `resume` and `rollback` that handle a key rotation, which consists of several runs.
import type { RotateOptions, RotationResult } from "../../app/rotate/request.ts";
import { rollBackRotation } from "../../app/rotate/roll-back.ts";
import { continueRotation } from "../../app/rotate/rotate.ts";
import { readRotationStatus } from "../../app/rotate/status.ts";
import type { Resumed } from "../../app/run/runs.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { RotationMark } from "../../core/model/key-rotation.ts";
import { cliMessages } from "../../report/cli-messages.ts";
import { renderError } from "../../report/error-text.ts";
import { safeText } from "../../report/escape.ts";
import { outlookMessages } from "../../report/messages/outlook.ts";
import { wordForExpired } from "../../report/rollback-preview-text.ts";
import { rotationMessages } from "../../report/rotation-text.ts";
import { commandLine } from "../command-line.ts";
import { confirm } from "../confirm.ts";
import { exitCodes } from "../exit-codes.ts";
import { nodeArguments } from "../options.ts";
import {
  type PauseDisplay,
  print,
  reportRotation,
  type RotationContext,
  runStages,
  toolFor,
} from "../rotate-output.ts";
import { formatRunError, runResultToJson } from "../run-output.ts";

type Call = Omit<RotationContext, "retry">;

/** Continues the open rotation after `resume` has ended the run of one of its stages, or has found no unfinished run. */
export async function resumeRotation(resumed: Resumed | null, call: Call): Promise<number> {
  const { io, session } = call;
  const words = rotationMessages(io.lang);
  const tool = toolFor(call);
  const isFinishing = await isPastPause(resumed, call);
  const context = { ...call, retry: tool(isFinishing ? "rotate finish" : "resume") };
  if (resumed !== null) {
    const { result, plan } = resumed;
    const isRollback = result.outcome === "rolled-back" && result.error === null;
    const canContinue =
      result.outcome === "succeeded" || (result.outcome === "abandoned" && !io.signal.aborted);
    if (!isRollback && !canContinue) return reportRotation({ outcome: "stopped", plan, result }, context);
    const lines = isRollback ? [words.rollbackContinues(result.run, tool("rollback"))] : [];
    print(context, lines, { type: "result", ...runResultToJson(result) });
    if (isRollback) return exitCodes.ok;
  }
  return runStages(
    context,
    (options) => continueRotation(session, { ...options, finishes: isFinishing }),
    async (result) => {
      if (result !== null) return reportRotation(result, context);
      const mark = resumed?.plan.rotation;
      if (mark?.stage === "close")
        print(context, [words.finished(mark.keys.join(", ")), words.backups, words.verify(tool("verify"))]);
      else if (mark === undefined) print(context, [cliMessages(io.lang).nothingToResume]);
      else print(context, [words.notStarted(tool(`rotate ${mark.keys.join(" ")}`))]);
      return exitCodes.ok;
    },
  );
}

/** Checks whether the operator had already approved the stages after the pause. With `--revoke-now`, `distrust` precedes it. */
async function isPastPause(resumed: Resumed | null, { session, io }: Call): Promise<boolean> {
  const stage = resumed?.plan.rotation?.stage;
  if (stage !== "distrust") return stage === "close";
  const outcome = resumed?.result.outcome;
  if (io.signal.aborted || (outcome !== "succeeded" && outcome !== "abandoned")) return false;
  const status = await readRotationStatus(session);
  return status !== null && status.record.revokesNow !== true;
}

/** Rolls back all runs of a rotation after one confirmation, and a second one if that restores expired certificates. */
export async function undoRotation(mark: RotationMark, call: Call): Promise<number> {
  const { options, io, session } = call;
  const words = rotationMessages(io.lang);
  const context = { ...call, retry: commandLine(io.args, []) };
  const isYes = options.yes === true;
  const trustsOldKeys = options.trustOldKeys === true;
  const confirmOptions = { isYes, command: "rollback", look: "runs list", io };
  await confirm(words.ask.rollBack(safeText(mark.id), mark.keys.join(", ")), confirmOptions);
  const undo = async (
    stageOptions: Omit<RotateOptions, "finishes">,
    pauseDisplay: PauseDisplay,
  ): Promise<RotationResult> => {
    const attempt = (acceptExpired: boolean): Promise<RotationResult> =>
      rollBackRotation(session, mark, { ...stageOptions, finishes: false, trustsOldKeys, acceptExpired });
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
  return runStages(context, undo, async (outcome) => {
    if (outcome.outcome !== "stopped") return reportRotation(outcome, context);
    const { result } = outcome;
    print(context, [], { type: "result", ...runResultToJson(result) });
    if (result.error) io.err(formatRunError(result.error, nodeArguments(options), io));
    io.err(`hint: ${cliMessages(io.lang).resumeWith(toolFor(call)("resume"))}\n`);
    return exitCodes.interrupted;
  });
}
