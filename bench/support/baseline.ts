// Compares this checkout with a baseline in three rounds, of which the worst counts.
import { buildRelease } from "../../test/support/build-release.ts";
import { perennial } from "./paths.ts";
import { roundsFor } from "./timing.ts";

/** The commit to which the targets for the daemon refer. */
const baselineCommit = "6ed9d155";
export const baselineName = "Perennial 0.2.0";

export interface PairedRound {
  readonly perennialMs: number;
  readonly baselineMs: number;
}

/** Returns the programs of this checkout and of the baseline commit. */
export function listPrograms(): readonly [current: string, baseline: string] {
  return [perennial, buildRelease(baselineCommit)];
}

/** Measures the two subjects alternately. `measure` returns milliseconds. */
export async function measurePairs<T>(
  [current, baseline]: readonly [T, T],
  measure: (subject: T) => Promise<number>,
): Promise<readonly PairedRound[]> {
  const rounds: PairedRound[] = [];
  while (rounds.length < roundsFor("BASELINE", 3))
    rounds.push({ perennialMs: await measure(current), baselineMs: await measure(baseline) });
  return rounds;
}
