// Runs the command line in tests, either in this process with a fake terminal or as a child process of the built bundle.
import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { buildSync } from "esbuild";
import { bundleOptions, onlyAscii } from "../../scripts/bundle-options.mjs";
import { main } from "../../src/cli/main.ts";
import type { Io } from "../../src/cli/terminal/io.ts";
import { fixture } from "./fixtures.ts";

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
  const code = await main(words, io);
  return { code, out: out.join(""), err: err.join("") };
}

/** Returns the script that starts the command line. It is bundled once for all tests, into the test run's temporary directory. */
export function builtCli(): string {
  const home = join(process.env["PERENNIAL_TEST_FOLDER"] ?? tmpdir(), "program");
  const claim = `${home}.building`;
  // The first worker builds, and the others wait for it. If it fails, the next one tries and reports the error too.
  while (!existsSync(home)) {
    if (mkdirSync(claim, { recursive: true }) === undefined) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
      continue;
    }
    try {
      if (existsSync(home)) break;
      build(claim);
      renameSync(claim, home);
    } finally {
      rmSync(claim, { recursive: true, force: true });
    }
  }
  return join(home, "start.cjs");
}

/** Bundles the command line, and runs it to fill V8's code cache. */
function build(directory: string): void {
  const outfile = join(directory, "perennial.cjs");
  const entry = resolve(import.meta.dirname, "../../src/cli/start.ts");
  buildSync({ ...bundleOptions, entryPoints: [entry], outfile });
  onlyAscii(outfile);
  const start = join(directory, "start.cjs");
  copyFileSync(join(import.meta.dirname, "cached-start.cjs"), start);
  copyFileSync(resolve(import.meta.dirname, "../../src/cli/loader.cjs"), join(directory, "loader.cjs"));
  for (const name of ["quick-keys.cjs", "primes.bin"])
    copyFileSync(join(import.meta.dirname, name), join(directory, name));
  const wasm = "node-sqlite3-wasm.wasm";
  copyFileSync(
    resolve(import.meta.dirname, "../../node_modules/node-sqlite3-wasm/dist", wasm),
    join(directory, wasm),
  );
  const env = { LANG: "C", PERENNIAL_KEEP_CACHE: "1" };
  const words = ["renew", "apiserver", "--yes", "--root", fixture("kubeadm-ecdsa-expired/m1")];
  execFileSync(process.execPath, [start, ...words], { env, stdio: ["ignore", "ignore", "pipe"] });
  // Cache the lab code, which is started most often. The command only reports that there is no lab.
  spawnSync(process.execPath, [start, "lab", "status", "--dir", directory], { env, stdio: "ignore" });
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
