// Runs the command line in this process, and injects a failure while it runs.
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, vi } from "vitest";
import type { Timer } from "../../src/engine/ports/live.ts";
import * as runContext from "../../src/engine/run/run-context.ts";
import { type CliResult, runCliFromSource } from "./cli.ts";
import { freshFolder } from "./fixtures.ts";

/**
 * Returns a call that runs `happen` while the command waits at the failpoint. The timeouts of the steps then expire `haste` times as
 * fast. The drivers keep the real time, because they wait for work that succeeds, however long it takes on a busy machine.
 */
export function withInjectedFailure(
  words: readonly string[],
  point: string,
  happen: () => unknown,
  haste = 1,
) {
  return async (): Promise<CliResult> => {
    const hold = join(freshFolder(), "hold");
    let speed = 1;
    const spy = replaceStepTimer(() => performance.now() * speed);
    const environment = { PERENNIAL_FAILPOINT: `${point}:hold=${hold}` };
    const ended = runCliFromSource(words, { environment }).finally(() => spy.mockRestore());
    const early: CliResult[] = [];
    void ended.then((result) => early.push(result));
    await expect.poll(() => existsSync(hold) || early.length > 0).toBe(true);
    expect(early, `it ended before ${point}`).toEqual([]);
    await happen();
    speed = haste;
    rmSync(hold);
    return ended;
  };
}

const { livePortsForStep } = runContext;

function replaceStepTimer(elapsedMs: Timer["elapsedMs"]) {
  return vi.spyOn(runContext, "livePortsForStep").mockImplementation((context, step) => {
    const live = livePortsForStep(context, step);
    return { ...live, timer: { ...live.timer, elapsedMs } };
  });
}
