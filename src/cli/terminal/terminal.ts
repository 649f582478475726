// Implements `Io` for the real terminal.
import { setMaxListeners } from "node:events";
import { fstatSync, writeSync } from "node:fs";
import { setSuggestedFile } from "../../report/commands/cluster-file.ts";
import { chooseLanguage, type Language } from "../../report/language.ts";
import { defaultProgramName, repeatLanguage, setProgramName } from "../../report/program-name.ts";
import { setSudoCall } from "../../report/sudo.ts";
import { listFileNames } from "../options/suggested-file.ts";
import { detectProgramName, detectSudoCall } from "./called-name.ts";
import type { Io } from "./io.ts";

/**
 * Creates the `Io` of this process. It uses getters, because accessing process.stdin or process.stdout loads Node's terminal and
 * network modules, which most commands do not need.
 */
export function terminal(lang: Language, words: readonly string[]): Io {
  const { env } = process;
  const mayBeTerminal = isCharacterDevice(1);
  let controller: AbortController | null = null;
  let unwritten: string | null = null;
  setProgramName(detectProgramName(env) ?? defaultProgramName);
  if (!isReadByPrograms(words)) setSudoCall(detectSudoCall(env));
  if (lang !== chooseLanguage({ env }) && !isReadByPrograms(words)) repeatLanguage(lang);
  setSuggestedFile(listFileNames().unused);
  return {
    environment: env,
    lang,
    args: words,
    out(text) {
      unwritten ??= writeAll(1, text);
    },
    // There is nowhere to report a failure to write to stderr.
    err: (text) => void writeAll(2, text),
    unwritten: () => unwritten,
    get isInteractive() {
      return process.stdin.isTTY && process.stderr.isTTY;
    },
    hasColor: wantsColor(env, mayBeTerminal),
    // A serial console, or ssh -tt from a script, reports 0 columns.
    width:
      mayBeTerminal && process.stdout.isTTY && process.stdout.columns > 0 ? process.stdout.columns : null,
    prompt: ask,
    askSecret,
    readInput,
    input() {
      controller ??= abortOnSignals();
      return inputUntil(controller.signal);
    },
    get signal() {
      controller ??= abortOnSignals();
      return controller.signal;
    },
    now: () => Date.now(),
    isMachineClock: true,
  };
}

function abortOnSignals(): AbortController {
  const controller = new AbortController();
  // All concurrent probes and process queries listen to this one signal.
  setMaxListeners(0, controller.signal);
  for (const name of ["SIGINT", "SIGTERM"] as const) process.once(name, () => controller.abort(name));
  return controller;
}

/** Checks whether a descriptor may be a terminal, without loading modules. False for pipes, files and /dev/null (major 1). */
function isCharacterDevice(descriptor: number): boolean {
  try {
    const stats = fstatSync(descriptor);
    return stats.isCharacterDevice() && stats.rdev >> 8 !== 1;
  } catch {
    return false;
  }
}

/** Decides whether to use colour (https://no-color.org). FORCE_COLOR enables it even in a pipe, and TERM=dumb disables it. */
function wantsColor(env: NodeJS.ProcessEnv, isTerminal: boolean): boolean {
  if (env["NO_COLOR"]) return false;
  if (env["FORCE_COLOR"] && env["FORCE_COLOR"] !== "0") return true;
  return isTerminal && env["TERM"] !== "dumb";
}

/**
 * Writes synchronously, so that nothing is lost when the process exits. Returns the error code if the write fails, as on a full
 * disk, otherwise null. A closed pipe (`| head`) is not an error.
 */
function writeAll(descriptor: number, text: string): string | null {
  let rest = Buffer.from(text);
  while (rest.length > 0) {
    try {
      rest = rest.subarray(writeSync(descriptor, rest));
    } catch (error) {
      const code = error instanceof Error && "code" in error ? error.code : "";
      if (code === "EPIPE") return null;
      if (code !== "EAGAIN") return typeof code === "string" ? code : "unknown";
    }
  }
  return null;
}

/** Prompts for one line. Ctrl-D, Ctrl-C and the end of input return an empty answer, which declines. */
async function ask(question: string): Promise<string> {
  if (process.stdin.readableEnded) return "";
  // The promise API is unsuitable: after Ctrl-D, it never settles in Node.js 20 and rejects in Node.js 24.
  const { createInterface } = await import("node:readline");
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await new Promise<string | null>((resolve) => {
    lines.once("close", () => resolve(null));
    lines.question(question, resolve);
  });
  lines.close();
  if (answer === null) writeAll(2, "\n");
  return answer ?? "";
}

async function askSecret(question: string): Promise<string> {
  const { askWithoutEcho, readPasswordLine } = await import("./secret-input.ts");
  if (!process.stdin.isTTY || !process.stderr.isTTY) return readPasswordLine();
  return askWithoutEcho(process.stdin, question, (text) => void writeAll(2, text));
}

async function readInput(): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  for await (const chunk of process.stdin) chunks.push(Buffer.from(chunk as Uint8Array));
  return Buffer.concat(chunks);
}

/** Streams stdin until it ends or `signal` is aborted, so that Ctrl-C interrupts an endless pipe. */
async function* inputUntil(signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const { stdin } = process;
  const stop = (): void => void stdin.destroy();
  signal.addEventListener("abort", stop, { once: true });
  try {
    for await (const chunk of stdin) yield Buffer.from(chunk as Uint8Array);
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  } finally {
    signal.removeEventListener("abort", stop);
  }
}

/** Checks whether the suggested commands end up in JSON, YAML or the daemon's API, which must not depend on `--lang` or sudo. */
function isReadByPrograms(words: readonly string[]): boolean {
  return (
    words.includes("serve") || /(?:^| )(?:-o|--output|--format)[ =]?(?:json|yaml)\b/.test(words.join(" "))
  );
}
