// Programs and the operator's lines on a node, through its host: arguments as they are, a deadline, the C locale.
// INPUTS: the program's own. OUTPUTS: the program's own; of a line also a log file (0600) on the node.
import { basename } from "node:path";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { plainEnvironment, runLine } from "../../core/shell/shell.gen.ts";
import type { Host, ShellOptions, ShellResult } from "../shared/ssh/host.ts";
import { assign, quote, travelling } from "../shared/ssh/quote.ts";

export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  /** The first 4 KiB. */
  readonly stderr: string;
}

/** A non-zero exit is a result; too late and too much are `command-failed`, a lost connection what the host rejects with. */
export type RunCommand = (
  program: string,
  args: readonly string[],
  options: Pick<ShellOptions, "signal" | "limitBytes"> & { readonly timeoutMs: number },
) => Promise<CommandResult>;

export function runOn(host: Host): RunCommand {
  return async (program, args, options) => {
    options.signal?.throwIfAborted();
    const command = [basename(program), ...args].join(" ").slice(0, 200);
    const script = `${travelling(plainEnvironment)}exec ${[program, ...args].map(quote).join(" ")}`;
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
    return await host.sh(script, options);
  } catch (error) {
    if (!isAppError(error, "command-failed")) throw error;
    throw new AppError("command-failed", { ...error.params, command }, { cause: error });
  }
}

export interface LineOptions {
  /** For errors: `kubelet.start`. */
  readonly name: string;
  readonly timeoutMs: number;
  /** Absolute path on the node; written anew. */
  readonly log: string;
}

/** The end of what it said stands in place of standard error. What the line leaves in the background lives on. */
export async function runLineOn(
  host: Host,
  line: string,
  { name, timeoutMs, log }: LineOptions,
): Promise<CommandResult> {
  const script = `${travelling(plainEnvironment)}${assign({ line, log })}\n${travelling(runLine)}`;
  const { code, stderr } = await named(host, script, { command: name, options: { timeoutMs } });
  return { code, stdout: "", stderr };
}

/** What a failed program said, in one line. */
export function complaintOf({ code, stderr }: CommandResult): string {
  const line = stderr
    .split("\n")
    .map((text) => text.trim())
    .findLast((text) => text !== "");
  return line ?? `exit code ${code}`;
}
