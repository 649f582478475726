// Runs programs and operator-supplied command lines on a node, with a timeout and the C locale. Arguments are passed verbatim.
// The output of a command line goes to a log file (0600) on the node.
import { basename } from "node:path";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { type Reason, foreignText, makeReason } from "../../core/model/reason.ts";
import { plainEnvironment, runLine } from "../../core/shell/shell.gen.ts";
import type { Host, ShellOptions, ShellResult } from "../system/host.ts";
import { assign, quote, minifyShell } from "../system/quote.ts";

export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  /** The first 4 KiB of standard error. */
  readonly stderr: string;
}

/**
 * Runs a program and returns its result, even for a non-zero exit code. Rejects with `command-failed` on a timeout or too much
 * output, and with the connection error if the connection to the host is lost.
 */
export type RunCommand = (
  program: string,
  args: readonly string[],
  options: Pick<ShellOptions, "signal" | "limitBytes" | "isQuery"> & { readonly timeoutMs: number },
) => Promise<CommandResult>;

export function createCommandRunner(host: Host): RunCommand {
  return async (program, args, options) => {
    options.signal?.throwIfAborted();
    const command = [basename(program), ...args].join(" ").slice(0, 200);
    const script = `${minifyShell(plainEnvironment)}exec ${[program, ...args].map(quote).join(" ")}`;
    const { code, stdout, stderr } = await named(host, script, { command, options });
    return { code, stdout: Buffer.from(stdout).toString("utf8"), stderr };
  };
}

async function named(
  host: Host,
  script: string,
  { command, options }: { readonly command: string; readonly options: ShellOptions },
): Promise<ShellResult> {
  try {
    return await host.sh(script, { ...options, label: command });
  } catch (error) {
    if (!isAppError(error, "command-failed")) throw error;
    throw new AppError("command-failed", { ...error.params, command }, { cause: error });
  }
}

export interface LineOptions {
  /** The name used in errors, such as `kubelet.start`. */
  readonly name: string;
  readonly timeoutMs: number;
  /** The absolute path of the log file on the node. It is overwritten. */
  readonly log: string;
}

/**
 * Runs a shell command line on the host. The `stderr` field of the result holds the last part of the command's output. Background
 * processes that the command starts keep running.
 */
export async function runShellLine(
  host: Host,
  line: string,
  { name, timeoutMs, log }: LineOptions,
): Promise<CommandResult> {
  const script = `${minifyShell(plainEnvironment)}${assign({ line, log })}\n${minifyShell(runLine)}`;
  const { code, stderr } = await named(host, script, { command: name, options: { timeoutMs } });
  return { code, stdout: "", stderr };
}

/** Returns the last non-empty line of a failed program's stderr, or else its exit code. */
export function toCommandFailureReason({ code, stderr }: CommandResult): Reason {
  const line = stderr
    .split("\n")
    .map((text) => text.trim())
    .findLast((text) => text !== "");
  return line === undefined ? makeReason("exit-code", { code: String(code) }) : foreignText(line);
}
