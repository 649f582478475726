// `perennial runs follow`, and the notices with which other commands point to it.
import { stripVTControlCharacters } from "node:util";
import { findCommandLog, followCommandLog } from "../../../app/target/command-logs.ts";
import type { Target } from "../../../app/target/target.ts";
import { dayMs } from "../../../core/model/duration.ts";
import { isAppError, orError } from "../../../core/model/errors.ts";
import type { OutputStream } from "../../../core/model/run/command-log.ts";
import { safeText } from "../../../report/escape.ts";
import { messagesFor } from "../../../report/messages.ts";
import { describeCommand } from "../../../report/text/runs/command-log-text.ts";
import { toolCommand } from "../../../report/tool-command.ts";
import { exitCodeOfSignal, exitCodes } from "../../exit-codes.ts";
import { type NodeOptions, nodeArguments } from "../../options/options.ts";
import { withRunTarget } from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";

/** Prints the output of the running or latest command until it ends, and returns that command's exit code. */
export async function runRunsFollow(options: NodeOptions, io: Io): Promise<number> {
  const { follow: words } = messagesFor(io.lang).runs;
  const tool = toolCommand(nodeArguments(options));
  const local = { ...options, isQuery: true, askPass: false, askBecomePass: false };
  const found = await withRunTarget(local, io, findCommandLog);
  if (found === null) {
    io.err(`error: ${words.none}\nhint: ${words.list(tool("runs list"))}\n`);
    return exitCodes.failed;
  }
  const { directory, targetArgs } = found.start;
  io.err(`${describeCommand(found, io.lang)}\n`);
  if (directory !== process.cwd()) io.err(`hint: ${words.directory(safeText(directory))}\n`);
  const print = (stream: OutputStream, text: string): void =>
    io[stream](io.hasColor ? text : stripVTControlCharacters(text));
  try {
    const log = await followCommandLog(found, print, io.signal);
    if (log?.end) return log.end.exitCode;
  } catch (error) {
    if (error !== io.signal.reason) throw error;
    io.err(`hint: ${words.continues(tool("runs follow"))}\n`);
    return exitCodeOfSignal(String(error));
  }
  io.err(`error: ${words.killed}\nhint: ${words.resume(safeText(toolCommand(targetArgs)("resume")))}\n`);
  return exitCodes.interrupted;
}

export interface FollowNotice {
  readonly isRunning: boolean;
  readonly text: string;
}

/** Returns a notice about a command that is still running, or that has ended without its terminal within the last day. */
export async function findFollowNotice(
  target: Target,
  targetArgs: readonly string[],
  io: Io,
): Promise<FollowNotice | null> {
  // The caller reports an unreadable state directory.
  const log = await orError(findCommandLog(target));
  if (log === null || isAppError(log)) return null;
  const { isRunning, end } = log;
  if (!isRunning && !(end?.isUnseen === true && io.now() - end.at < dayMs)) return null;
  const { runs, nextStep } = messagesFor(io.lang);
  const command = toolCommand(targetArgs)("runs follow");
  const advice = isRunning ? nextStep.here(command) : runs.follow.missed(command);
  return { isRunning, text: `${describeCommand(log, io.lang)}\n${advice}\n` };
}
