// Runs the command line as a child process with a deadline, an output limit and a low CPU priority.
import { type ChildProcess, spawn } from "node:child_process";
import { constants, setPriority } from "node:os";
import { unattendedVariable } from "../../app/target/kube-session.ts";

/** The program and the first arguments that start Perennial. */
export interface Tool {
  readonly program: string;
  readonly args: readonly string[];
}

export interface ProcessResult {
  /** Null if the process was stopped or killed. */
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
  readonly stoppedBy: "timeout" | "output-limit" | "aborted" | null;
}

export interface RunToolOptions {
  readonly signal: AbortSignal;
  readonly deadlineMs: number;
  readonly maxBytes: number;
}

const graceMs = 5_000;

/**
 * Returns the environment of a command that the daemon starts. The language is set here and not by `--lang`,
 * which the command would repeat in its advice.
 */
export function toolEnvironment(): NodeJS.ProcessEnv {
  const unset = new Set([
    "NODE_OPTIONS",
    "NODE_EXTRA_CA_CERTS",
    "PERENNIAL_CALLED",
    "PERENNIAL_ERROR_FORMAT",
    "SUDO_COMMAND",
  ]);
  const inherited = Object.entries(process.env).filter(([name]) => !unset.has(name));
  return { ...Object.fromEntries(inherited), PERENNIAL_LANG: "en", [unattendedVariable]: "1" };
}

/** Sends a signal to a process and to the children in its group. */
export function signalGroup(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

export function lowerPriority({ pid }: ChildProcess): void {
  if (pid === undefined) return;
  try {
    setPriority(pid, constants.priority.PRIORITY_LOW);
  } catch {
    // The process has already exited, or its priority cannot be changed.
  }
}

export interface Supervisor {
  readonly stoppedBy: () => ProcessResult["stoppedBy"];
  /** Returns a listener that appends output to `chunks`. All such listeners share the output limit. */
  readonly collectInto: (chunks: Buffer[]) => (chunk: Buffer) => void;
  /** Ends the supervision. */
  readonly release: () => void;
}

/** Stops a process after the deadline, on too much output or on abort: first with SIGTERM, then with SIGKILL. */
export function superviseProcess(
  { pid }: ChildProcess,
  { signal, deadlineMs, maxBytes }: RunToolOptions,
): Supervisor {
  let stoppedBy: ProcessResult["stoppedBy"] = null;
  let killer: NodeJS.Timeout | undefined;
  let bytes = 0;
  const stop = (reason: NonNullable<ProcessResult["stoppedBy"]>): void => {
    if (stoppedBy !== null || pid === undefined) return;
    stoppedBy = reason;
    signalGroup(pid, "SIGTERM");
    killer = setTimeout(() => signalGroup(pid, "SIGKILL"), graceMs);
  };
  const onAbort = (): void => stop("aborted");
  const deadline = setTimeout(() => stop("timeout"), deadlineMs);
  signal.addEventListener("abort", onAbort, { once: true });
  if (signal.aborted) onAbort();
  return {
    stoppedBy: () => stoppedBy,
    collectInto: (chunks) => (chunk) => {
      bytes += chunk.length;
      if (bytes > maxBytes) stop("output-limit");
      else chunks.push(chunk);
    },
    release: () => {
      clearTimeout(deadline);
      clearTimeout(killer);
      signal.removeEventListener("abort", onAbort);
    },
  };
}

/** Runs a command in a new process. The command reports an error as a JSON line on stderr. */
export function runTool(
  tool: Tool,
  args: readonly string[],
  options: RunToolOptions,
): Promise<ProcessResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(tool.program, [...tool.args, ...args], {
      env: { ...toolEnvironment(), PERENNIAL_ERROR_FORMAT: "json" },
      stdio: ["ignore", "pipe", "pipe"],
      detached: true,
    });
    lowerPriority(child);
    const supervisor = superviseProcess(child, options);
    const [out, err]: [Buffer[], Buffer[]] = [[], []];
    child.stdout.on("data", supervisor.collectInto(out));
    child.stderr.on("data", supervisor.collectInto(err));
    child.once("error", (error) => {
      supervisor.release();
      reject(error);
    });
    child.once("close", (code) => {
      supervisor.release();
      const stoppedBy = supervisor.stoppedBy();
      resolve({
        code: stoppedBy === null ? code : null,
        out: Buffer.concat(out).toString("utf8"),
        err: Buffer.concat(err).toString("utf8"),
        stoppedBy,
      });
    });
  });
}
