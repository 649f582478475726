// The options, prompts and reports of `resume` and `rollback` for a key rotation.
import { continueRotation, rollBackRotation } from "../../../app/operations/rotate/rotate.ts";
import {
  hasOpenRotation,
  findOwnStage,
  readProgressOfRun,
  selectForRollback,
} from "../../../app/operations/rotate/rotation-runs.ts";
import type { RunResult } from "../../../app/operations/run/apply.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { inheritOptions } from "../../../core/plan/rotation/approval.ts";
import { wordForExpired } from "../../../report/catalog/message-parts.ts";
import { rotateKeysCommand } from "../../../report/catalog/rotation/advice.ts";
import { safeText } from "../../../report/escape.ts";
import { messagesFor } from "../../../report/messages.ts";
import { renderError } from "../../../report/text/error-text.ts";
import {
  rotationMessages,
  stageLine,
  rollbackRestartLines,
} from "../../../report/text/plans/rotation-text.ts";
import { confirm } from "../../operation/confirm.ts";
import { runResultToJson } from "../../operation/run-output.ts";
import { commandLine } from "../../options/command-line.ts";
import { nodeArguments } from "../../options/options.ts";
import type { OperationCommands } from "../runs/operations.ts";
import { formatStageOptions, parseStageOptions, type RotateCommandOptions } from "./rotate-options.ts";
import {
  print,
  reportResumedRotation,
  reportRotationRollback,
  type RotationContext,
  runStages,
  toolFor,
} from "./rotate-output.ts";

export const rotationCommands: OperationCommands = {
  /** Continues with the options of the newest run. A rollback that needs consent advises `rollback`, because `resume` does not prompt. */
  async resume(stored, call) {
    const { options, io, target } = call;
    const progress = await readProgressOfRun(target, stored);
    const { newest, isRollingBack } = progress;
    const { mark } = newest;
    const approved = inheritOptions(parseStageOptions(options), mark);
    const first = {
      interrupted: stored.isRun ? stored : undefined,
      onResumed: (result: RunResult) =>
        print(call, [], { type: "result", ...runResultToJson(result), isIntermediate: true }),
    };
    // The advice for a blocking workload depends on whether the command already restarts workloads.
    const repeated = { ...options, restartWorkloads: approved.restartsWorkloads };
    if (!isRollingBack) {
      const context = { ...call, retry: buildRetry(["resume"], repeated) };
      const stage = stored.isRun ? findOwnStage(stored.plan) : null;
      if (stage !== null) print(call, [stageLine(stage, io.lang)]);
      return runStages(
        context,
        (own) => continueRotation(target, { ...own, ...approved, ...first, approvedFor: mark.id }),
        (result) => reportResumedRotation(result, stored.isRun ? mark : undefined, context),
      );
    }
    // `rollback` has neither --accept-outage nor --no-snapshot.
    const retry = buildRetry(["rollback", newest.view.run], {
      ...repeated,
      acceptOutage: false,
      snapshot: true,
    });
    const context = { ...call, retry, forward: rotateKeysCommand(mark.keys, toolFor(call)) };
    const selection = selectForRollback(progress, parseStageOptions(options));
    const withoutConsent = { finishes: false, trustsOldKeys: false, acceptExpired: false };
    print(call, [
      rotationMessages(io.lang).continuingRollback(safeText(mark.id)),
      ...rollbackRestartLines(selection, io.lang),
    ]);
    return runStages(
      context,
      (own) =>
        rollBackRotation(target, mark, { ...own, ...selection, ...first, ...withoutConsent }).catch(
          keepExpired,
        ),
      (result) => reportRotationRollback(result, context),
    );
  },

  /** Asks for one confirmation, and for a second one if the rollback restores expired certificates. */
  async rollBack(stored, call) {
    const { options, io, target } = call;
    const progress = await readProgressOfRun(target, stored);
    const { newest, isRollingBack } = progress;
    const { mark } = newest;
    const selection = selectForRollback(progress, parseStageOptions(options));
    const forward = isRollingBack && { forward: rotateKeysCommand(mark.keys, toolFor(call)) };
    const context: RotationContext = { ...call, ...forward, retry: commandLine(io.args, []) };
    const isYes = options.yes === true;
    const confirmOptions = { isYes, command: "rollback", look: "runs list", io };
    const warning = rollbackRestartLines(selection, io.lang);
    if (isYes) print(call, warning);
    const question = rotationMessages(io.lang).ask.rollBack(safeText(mark.id), mark.keys.join(", "));
    await confirm([...warning, question].join("\n"), { ...confirmOptions, warning });
    const consent = { ...selection, finishes: false, trustsOldKeys: context.options.trustOldKeys === true };
    return runStages(
      context,
      async (own, pauseDisplay) => {
        const result = await rollBackRotation(target, mark, {
          ...own,
          ...consent,
          acceptExpired: isYes,
        }).catch(keepExpired);
        if ("outcome" in result) return result;
        await pauseDisplay(() => {
          io.err(`${renderError(result, io.lang).error}\n`);
          return confirm(messagesFor(io.lang).rollback.ask, { ...confirmOptions, word: wordForExpired });
        });
        return rollBackRotation(target, mark, { ...own, ...consent, acceptExpired: true });
      },
      (result) => reportRotationRollback(result, context),
    );
  },

  async adviseRest(stored, call) {
    if (!(await hasOpenRotation(call.target))) return [];
    const { stageOfOpen, next } = rotationMessages(call.io.lang);
    const advise = (await readProgressOfRun(call.target, stored)).isRollingBack ? next.rollBack : next.resume;
    return [stageOfOpen(stored.view.run), advise(safeText(toolFor(call)("resume")))];
  },
};

function keepExpired(error: unknown): AppError<"rollback-expired"> {
  if (isAppError(error, "rollback-expired")) return error;
  throw error;
}

function buildRetry(command: readonly string[], options: RotateCommandOptions): string {
  return commandLine([...command, ...formatStageOptions(options)], nodeArguments(options));
}
