// Runs the programs that the benchmarks prepare or measure.
import { execFileSync, spawnSync } from "node:child_process";
import { dirname, join } from "node:path";
import { perennial } from "./paths.ts";

const labTimeoutMs = 15 * 60_000;

interface CommandOptions {
  /** The exit codes that count as success. The default is 0 only. */
  readonly exitCodes?: readonly number[];
  readonly env?: NodeJS.ProcessEnv;
  readonly timeout?: number;
}

/** Runs a command and discards its output. Throws an error with its stderr if it fails. */
export function runCommand(
  program: string,
  args: readonly string[],
  { exitCodes = [0], ...options }: CommandOptions = {},
): void {
  const { status, signal, stderr, error } = spawnSync(program, args, {
    ...options,
    stdio: ["ignore", "ignore", "pipe"],
  });
  if (error === undefined && status !== null && exitCodes.includes(status)) return;
  const cause = error?.message ?? `${signal ?? `exit code ${status}`}\n${stderr.toString()}`;
  throw new Error(`${[program, ...args].join(" ")} failed: ${cause}`);
}

/** Runs Perennial for a lab. The lab always simulates the Kubernetes components, so results do not depend on what is installed. */
export function runInLab(args: readonly string[]): void {
  runCommand(perennial, args, { env: { ...process.env, KUBEBUILDER_ASSETS: "" }, timeout: labTimeoutMs });
}

/** Returns the path of a compiled program of bench/workers. run.mjs writes them next to the main program. */
export function workerPath(name: string): string {
  return join(dirname(process.argv[1] ?? ""), `${name}.cjs`);
}

/** Runs a program of bench/workers and returns the JSON that it prints. `wrapper` is a command prefix such as `unshare -m`. */
export function runWorker(name: string, args: readonly string[], wrapper: readonly string[] = []): unknown {
  const [program = "", ...rest] = [...wrapper, process.execPath, workerPath(name), ...args];
  return JSON.parse(execFileSync(program, rest, { encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] }));
}
