// A daemon with its own directories. It is stopped by PID and leaves no mounts behind.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { findProgram } from "../../../../scripts/programs.mjs";
import { requireIntegrationTier } from "../../../support/tier.ts";

export interface Daemon {
  readonly folder: string;
  log(): string;
  /** Leaves nothing behind. */
  stop(): Promise<void>;
}

export function newFolder(): string {
  return mkdtempSync(join(tmpdir(), "perennial-process-"));
}

/** Resolves once `isUp` no longer throws. */
export async function startDaemon(
  directory: string,
  [program = "", ...args]: readonly string[],
  isUp: () => unknown,
): Promise<Daemon> {
  requireIntegrationTier("starts a container runtime");
  const logPath = join(directory, "log");
  const output = openSync(logPath, "a");
  const child = spawn(findProgram(program) ?? program, args, { stdio: ["ignore", output, output] });
  closeSync(output);
  const ended = once(child, "exit");
  const log = (): string => readFileSync(logPath, "utf8");
  const stop = async (): Promise<void> => {
    if (child.exitCode === null && child.signalCode === null) {
      child.kill("SIGTERM");
      await ended;
    }
    unmountBelow(directory);
    rmSync(directory, { recursive: true, force: true });
  };
  const until = performance.now() + 180_000;
  for (;;) {
    try {
      await isUp();
      return { folder: directory, log, stop };
    } catch (error) {
      if (performance.now() < until && child.exitCode === null) {
        await sleep(100);
        continue;
      }
      const text = log();
      await stop();
      throw new Error(`${program} did not come up: ${text.slice(-3000)}`, { cause: error });
    }
  }
}

function unmountBelow(directory: string): void {
  const mounts = readFileSync("/proc/self/mounts", "utf8")
    .split("\n")
    .map((line) => line.split(" ")[1] ?? "")
    .filter((path) => path.startsWith(`${directory}/`));
  for (const path of mounts.sort().reverse()) execFileSync("umount", ["-l", path]);
}
