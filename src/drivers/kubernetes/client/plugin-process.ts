// Runs the process of a credential plugin, and connects it to the operator's terminal if there is one.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import type { Socket } from "node:net";
import { type Reason, foreignText, isEmptyReason, makeReason, noReason } from "../../../core/model/reason.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import type { Environment } from "./kube-source.ts";
import type { Operator } from "./session.ts";

export interface PluginProcess {
  readonly program: string;
  readonly args: readonly string[];
  readonly env: Environment;
  /** Passes standard input on to the plugin. */
  readonly readsInput: boolean;
  readonly operator: Operator | null;
}

/** `failure` is an error code, such as `ENOENT`, or the last line of standard error. */
export type PluginResult = { readonly output: Buffer } | { readonly failure: Reason };

const maxOutputBytes = 2 ** 20;
const maxErrorLength = 4096;
const drainMs = 1000;

/** Runs the plugin and returns its standard output. Unlike in kubectl, it has a deadline on a terminal too. */
export async function runPluginProcess({
  program,
  args,
  env,
  readsInput,
  operator,
}: PluginProcess): Promise<PluginResult> {
  const hasTerminal = operator?.isInteractive() === true;
  const timeoutMs = getDeadlineMs(operator ? "credentialPlugin" : "unattendedCredentialPlugin");
  const returnTerminal = hasTerminal ? operator.lendTerminal(program, timeoutMs) : null;
  try {
    const child = spawn(program, args, {
      env,
      stdio: [readsInput ? "inherit" : "ignore", "pipe", hasTerminal ? "inherit" : "pipe"],
    });
    await once(child, "spawn");
    return await supervise(child, operator, timeoutMs);
  } catch (error) {
    // The message of an invalid argument quotes it, and it may be a secret.
    if (error instanceof Error && "code" in error) return { failure: foreignText(String(error.code)) };
    throw error;
  } finally {
    returnTerminal?.();
  }
}

async function supervise(
  child: ChildProcess,
  operator: Operator | null,
  timeoutMs: number,
): Promise<PluginResult> {
  const { stdout, stderr } = child;
  const chunks: Buffer[] = [];
  const seen = { bytes: 0, errors: "", stoppedBy: noReason };
  const stop = (reason: Reason): void => {
    if (isEmptyReason(seen.stoppedBy)) seen.stoppedBy = reason;
    child.kill("SIGKILL");
    // The plugin's own children may keep the pipes open.
    stdout?.destroy();
    stderr?.destroy();
  };
  stdout?.on("data", (chunk: Buffer) => {
    seen.bytes += chunk.length;
    if (seen.bytes > maxOutputBytes) stop(foreignText("ENOBUFS"));
    else chunks.push(chunk);
  });
  stderr?.setEncoding("utf8").on("data", (text: string) => {
    seen.errors = (seen.errors + text).slice(-maxErrorLength);
    operator?.relay(text);
  });
  const signal = operator?.signal();
  const interrupt = (): void => stop(foreignText("EINTR"));
  signal?.addEventListener("abort", interrupt);
  const timer = setTimeout(stop, timeoutMs, makeReason("timed-out"));
  try {
    // A browser that the plugin has started keeps standard error open, so the end of that stream is not awaited.
    await Promise.all([once(child, "exit"), stdout && once(stdout, "close")]);
    if (!isEmptyReason(seen.stoppedBy)) return { failure: seen.stoppedBy };
    if (child.exitCode === 0) return { output: Buffer.concat(chunks) };
    if (stderr?.closed === false)
      await once(stderr, "close", { signal: AbortSignal.timeout(drainMs) }).catch(() => {});
    const line = seen.errors.split("\n").findLast((text) => text.trim() !== "");
    const message = line?.trim().slice(0, 300) ?? child.signalCode;
    return {
      failure:
        message === null ? makeReason("exit-code", { code: String(child.exitCode) }) : foreignText(message),
    };
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", interrupt);
    (stderr as Socket | null)?.unref();
  }
}
