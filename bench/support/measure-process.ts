// Runs a program and measures its time and memory.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { readOwnUsage } from "./process-usage.ts";

/** The CPU time and the memory exclude child processes, such as ssh clients. */
export interface Usage {
  readonly ms: number;
  readonly cpuMs: number;
  readonly peakMib: number;
}

const sampleMs = 20;

/** Returns the program's stdout and usage. Throws an error if its exit code is not in `exitCodes`. */
export async function measureProcess(
  program: string,
  args: readonly string[],
  exitCodes: readonly number[] = [0],
): Promise<{ readonly output: string; readonly usage: Usage }> {
  const started = performance.now();
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  let last = { cpuMs: 0, peakMib: 0 };
  const sampler = setInterval(() => (last = readOwnUsage(`/proc/${child.pid}`) ?? last), sampleMs);
  const [output] = await Promise.all([text(child.stdout), once(child, "close")]).finally(() =>
    clearInterval(sampler),
  );
  if (!exitCodes.includes(child.exitCode ?? -1))
    throw new Error(
      `${args.join(" ")} exited with ${child.signalCode ?? child.exitCode}\n${output.slice(-4000)}`,
    );
  return { output, usage: { ms: performance.now() - started, ...last } };
}
