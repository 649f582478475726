// Child processes of the cluster harness.
import { spawn } from "node:child_process";
import { appendFileSync } from "node:fs";

export interface CommandResult {
  /** The exit code, or -1 after a signal. */
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface CommandOptions {
  readonly input?: string | Uint8Array;
  /** Keeps the input open, and types the result whenever the output grows. sudo discards what is typed before a prompt. */
  readonly answer?: (output: string) => string | undefined;
  /** Added to the environment of this process. */
  readonly env?: Readonly<Record<string, string>>;
  /** Called with every complete line of stdout. */
  readonly onLine?: (line: string) => void;
}

export interface RunningCommand {
  readonly result: Promise<CommandResult>;
  /** Sends a signal, by default SIGTERM, and waits for the result. */
  stop(signal?: NodeJS.Signals): Promise<CommandResult>;
}

/** Starts a program that the kernel kills if this process dies. */
export function startCommand(argv: readonly string[], options: CommandOptions = {}): RunningCommand {
  const child = spawn("setpriv", ["--pdeathsig", "KILL", ...argv], {
    env: { ...process.env, ...options.env },
  });
  let [out, err, lineStart] = ["", "", 0];
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    out += text;
    const typed = options.answer?.(out);
    if (typed !== undefined) child.stdin.write(typed);
    for (let end = out.indexOf("\n", lineStart); end >= 0; end = out.indexOf("\n", lineStart)) {
      options.onLine?.(out.slice(lineStart, end));
      lineStart = end + 1;
    }
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => (err += text));
  // A program may exit without reading its input; its exit code reports any problem.
  child.stdin.on("error", () => undefined);
  if (!options.answer) child.stdin.end(options.input);
  const result = new Promise<CommandResult>((resolve, reject) => {
    child.once("error", reject);
    child.once("close", (code) => {
      recordTranscript(argv, out + err);
      // Notices about long waits depend on timing.
      resolve({ code: code ?? -1, out, err: err.replaceAll(/^\[wait\] .*\n/gm, "") });
    });
  });
  return {
    result,
    stop: (signal = "SIGTERM") => {
      child.kill(signal);
      return result;
    },
  };
}

/** Appends a Perennial command and its output to the file that PERENNIAL_E2E_TRANSCRIPT names. The manual quotes such output. */
function recordTranscript(argv: readonly string[], output: string): void {
  const [file, command] = [process.env["PERENNIAL_E2E_TRANSCRIPT"], argv.join(" ")];
  if (file && /\bperennial'?(?: |$)/.test(command))
    appendFileSync(file, `${JSON.stringify({ command, output })}\n`, { mode: 0o600 });
}

/** Returns stdout, or throws with all output if the command failed. */
export function requireSuccess(description: string, { code, out, err }: CommandResult): string {
  if (code !== 0) throw new Error(`${description} exited with ${code}\n${out}${err}`);
  return out;
}
