// Runs the command line in tests, either in this process with a fake terminal or as a child process of the built bundle.
import { type ChildProcess, spawn } from "node:child_process";
import type { Io } from "../../src/cli/terminal/io.ts";
import { bundleProgram, loadBundledMain } from "./cli-bundles.ts";
import { requireIntegrationTier } from "./tier.ts";

export interface CliResult {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface CliOptions {
  readonly lang?: "en" | "zh";
  /** The current time in ms since the epoch. The default is the real time. */
  readonly now?: number;
  /** Whether `now` is the machine's clock. False by default if `now` is set, because written files get the real time. */
  readonly isMachineClock?: boolean;
  /** The response to a prompt. Without it, the session is not interactive. */
  readonly answer?: string;
  /** Called before a prompt gets its response. */
  readonly onPrompt?: () => unknown;
  /** The responses to password prompts, in order. */
  readonly secrets?: readonly string[];
  readonly input?: Uint8Array;
  /** The terminal's width in columns. By default there is none. */
  readonly width?: number;
  readonly environment?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  /** Simulates a failed write to standard output, with this system error code. */
  readonly unwritten?: string;
  /** Called with everything that is written to standard output. */
  readonly onOut?: (text: string) => unknown;
  /** Called with everything that is written to standard error. */
  readonly onErr?: (text: string) => unknown;
  /** Whether the output supports color, as on a terminal without `NO_COLOR` or `TERM=dumb`. */
  readonly hasColor?: boolean;
}

/** Runs one command line in this process. */
export async function runCli(words: readonly string[], options: CliOptions = {}): Promise<CliResult> {
  const out: string[] = [];
  const err: string[] = [];
  const secrets = [...(options.secrets ?? [])];
  const io: Io = {
    environment: options.environment ?? {},
    lang: options.lang ?? "en",
    args: words,
    out: (text) => {
      if (options.unwritten === undefined) out.push(text);
      options.onOut?.(text);
    },
    err: (text) => {
      err.push(text);
      options.onErr?.(text);
    },
    unwritten: () => options.unwritten ?? null,
    isInteractive: options.answer !== undefined,
    hasColor: options.hasColor ?? false,
    width: options.width ?? null,
    prompt: async (question) => {
      err.push(question);
      options.onPrompt?.();
      return options.answer ?? "";
    },
    askSecret: async () => secrets.shift() ?? "",
    async *input() {
      yield options.input ?? new Uint8Array();
    },
    readInput: async () => options.input ?? new Uint8Array(),
    signal: options.signal ?? new AbortController().signal,
    now: () => options.now ?? Date.now(),
    isMachineClock: options.isMachineClock ?? options.now === undefined,
  };
  const { main } = sourceUsers > 0 ? await import("../../src/cli/main.ts") : loadBundledMain();
  const code = await main(words, io);
  return { code, out: out.join(""), err: err.join("") };
}

/** Like `runCli`, for a test that spies on a module of `src`. The bundle has its own copies of those modules. */
export function runCliFromSource(words: readonly string[], options?: CliOptions): Promise<CliResult> {
  return withCliFromSource(() => runCli(words, options));
}

let sourceUsers = 0;

/** Makes `runCli` call the sources until `action` has ended. */
export async function withCliFromSource<Result>(action: () => Promise<Result>): Promise<Result> {
  sourceUsers += 1;
  try {
    return await action();
  } finally {
    sourceUsers -= 1;
  }
}

/** Returns the script that starts the command line as a process. */
export function builtCli(): string {
  requireIntegrationTier("starts Perennial as a process");
  return bundleProgram();
}

export interface ProcessResult extends CliResult {
  /** The signal that terminated the process, if any. */
  readonly signal: NodeJS.Signals | null;
}

/** Runs the bundle as a child process. */
export function spawnCli(
  words: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<ProcessResult> {
  const child = startCli(words, environment);
  return finished(child);
}

/** Starts the bundle without waiting for it. */
export function startCli(
  words: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): ChildProcess {
  return spawn(process.execPath, [builtCli(), ...words], {
    env: {
      PATH: process.env["PATH"] ?? "",
      LANG: "C",
      PERENNIAL_DEADLINES: process.env["PERENNIAL_DEADLINES"],
      ...environment,
    },
    stdio: ["ignore", "pipe", "pipe"],
  });
}

export async function finished(child: ChildProcess): Promise<ProcessResult> {
  const out: Buffer[] = [];
  const err: Buffer[] = [];
  child.stdout?.on("data", (chunk: Buffer) => out.push(chunk));
  child.stderr?.on("data", (chunk: Buffer) => err.push(chunk));
  const [code, signal] = await new Promise<[number | null, NodeJS.Signals | null]>((done) => {
    child.once("close", (exit, by) => done([exit, by]));
  });
  return { code: code ?? -1, signal, out: Buffer.concat(out).toString(), err: Buffer.concat(err).toString() };
}
