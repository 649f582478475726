// Runs the command line in this process, and injects a failure while it runs.
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, vi } from "vitest";
import { systemTimer } from "../../src/drivers/system/system-timer.ts";
import { type CliResult, runCliFromSource } from "./cli.ts";
import { freshFolder } from "./fixtures.ts";

/** Returns a call that runs `happen` while the command waits at the failpoint. Timeouts then expire `haste` times as fast. */
export function withInjectedFailure(
  words: readonly string[],
  point: string,
  happen: () => unknown,
  haste = 1,
) {
  return async (): Promise<CliResult> => {
    const hold = join(freshFolder(), "hold");
    const ended = runCliFromSource(words, { environment: { PERENNIAL_FAILPOINT: `${point}:hold=${hold}` } });
    const early: CliResult[] = [];
    void ended.then((result) => early.push(result));
    await expect.poll(() => existsSync(hold) || early.length > 0).toBe(true);
    expect(early, `it ended before ${point}`).toEqual([]);
    await happen();
    const timer = vi.spyOn(systemTimer, "elapsedMs").mockImplementation(() => performance.now() * haste);
    rmSync(hold);
    return ended.finally(() => timer.mockRestore());
  };
}
