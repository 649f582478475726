// Compares Perennial's times with those of a baseline.

export type Target =
  /** Perennial's time divided by the baseline's. */
  | { readonly maxRatio: number }
  /** The baseline's time divided by Perennial's. */
  | { readonly minSpeedup: number }
  | { readonly maxMs: number };

export type PairedRound = Pick<Comparison, "perennialMs" | "baselineMs">;

/** A row of a result table. */
export interface Comparison {
  readonly operation: string;
  readonly baseline: string;
  readonly perennialMs: number;
  readonly baselineMs: number;
  /** The speedup if the target is a `minSpeedup`. Otherwise, Perennial's time divided by the baseline's. */
  readonly ratio: number;
  readonly target: Target | null;
  /** False if the run missed the target for another reason than its time. */
  readonly isMet?: boolean;
  readonly note?: string;
}

/**
 * Summarizes paired rounds. The ratio is the median of the ratios of each round, because the speed of a machine drifts more
 * than the ratio of two consecutive runs does.
 */
export function compare(
  labels: Pick<Comparison, "operation" | "baseline" | "target">,
  [perennial = [], baseline = []]: readonly (readonly number[] | undefined)[],
): Comparison {
  const isSpeedup = labels.target !== null && "minSpeedup" in labels.target;
  const [dividends, divisors] = isSpeedup ? [baseline, perennial] : [perennial, baseline];
  const ratio = median(dividends.map((ms, round) => ms / (divisors[round] ?? Number.NaN)));
  return { ...labels, perennialMs: median(perennial), baselineMs: median(baseline), ratio };
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)] ?? Number.NaN) + (sorted[Math.ceil(middle)] ?? Number.NaN)) / 2;
}
