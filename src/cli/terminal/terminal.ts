// Implements `Io` for the real terminal.
import { type EventEmitter, setMaxListeners } from "node:events";
import { setSuggestedFile } from "../../report/commands/cluster-file.ts";
import { chooseLanguage, type Language } from "../../report/language.ts";
import { defaultProgramName, repeatLanguage, setProgramName } from "../../report/program-name.ts";
import { setSudoCall } from "../../report/sudo.ts";
import { listFileNames } from "../options/suggested-file.ts";
import { detectProgramName, detectSudoCall } from "./called-name.ts";
import type { Io } from "./io.ts";
import { mayBeTerminal } from "./output.ts";
import { openSession } from "./session.ts";

/**
 * Creates the `Io` of this process. It uses getters, because accessing process.stdin or process.stdout loads Node's terminal and
 * network modules, which most commands do not need.
 */
export function terminal(lang: Language, words: readonly string[], session = openSession()): Io {
  const { env } = process;
  const isDevice = mayBeTerminal(1);
  const err = (text: string): void => session.write("err", text);
  let controller: AbortController | null = null;
  setProgramName(detectProgramName(env) ?? defaultProgramName);
  if (!isReadByPrograms(words)) setSudoCall(detectSudoCall(env));
  if (lang !== chooseLanguage({ env }) && !isReadByPrograms(words)) repeatLanguage(lang);
  setSuggestedFile(listFileNames().unused);
  return {
    environment: env,
    lang,
    args: words,
    session,
    out: (text) => session.write("out", text),
    err,
    unwritten: () => session.unwritten(),
    get isInteractive() {
      return !session.isHungUp() && process.stdin.isTTY && process.stderr.isTTY;
    },
    hasColor: wantsColor(env, isDevice),
    // A serial console, or ssh -tt from a script, reports 0 columns.
    width: isDevice && process.stdout.isTTY && process.stdout.columns > 0 ? process.stdout.columns : null,
    prompt: (question) => session.ask(question, (signal) => ask(question, signal, err)),
    askSecret: (question) => session.ask(question, () => askSecret(question, err)),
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

/** Decides whether to use colour (https://no-color.org). FORCE_COLOR enables it even in a pipe, and TERM=dumb disables it. */
function wantsColor(env: NodeJS.ProcessEnv, isTerminal: boolean): boolean {
  if (env["NO_COLOR"]) return false;
  if (env["FORCE_COLOR"] && env["FORCE_COLOR"] !== "0") return true;
  return isTerminal && env["TERM"] !== "dumb";
}

/** Prompts for one line. Ctrl-D, Ctrl-C, the end of input and a lost terminal return an empty answer, which declines. */
async function ask(question: string, signal: AbortSignal, err: Io["err"]): Promise<string> {
  if (process.stdin.readableEnded) return "";
  // The promise API is unsuitable: after Ctrl-D, it never settles in Node.js 20 and rejects in Node.js 24.
  const { createInterface } = await import("node:readline");
  // A lost terminal fails every read, write and change of mode. An unhandled error would end the run.
  for (const stream of [process.stdin, process.stderr] as EventEmitter[]) stream.on("error", () => {});
  const lines = createInterface({ input: process.stdin, output: process.stderr, signal });
  const answer = await new Promise<string | null>((resolve) => {
    lines.once("close", () => resolve(null));
    lines.on("error", () => resolve(null));
    lines.question(question, resolve);
  });
  lines.close();
  if (answer === null) err("\n");
  return answer ?? "";
}

async function askSecret(question: string, err: Io["err"]): Promise<string> {
  const { askWithoutEcho, readPasswordLine } = await import("./secret-input.ts");
  if (!process.stdin.isTTY || !process.stderr.isTTY) return readPasswordLine();
  return askWithoutEcho(process.stdin, question, err);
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
