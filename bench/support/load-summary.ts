// The output of workers/write-load.ts, and the figures that are derived from it. Times are in ms since the epoch.

/** A failed write has no revision. */
export type Write = readonly [startedAt: number, endedAt: number, attempts: number, revision: number | null];
export type HealthSample = readonly [sentAt: number, receivedAt: number, isHealthy: 0 | 1];
export type HealthyCount = readonly [at: number, members: number];

export interface Load {
  readonly members: readonly string[];
  readonly writes: readonly Write[];
  /** One list per member. */
  readonly samples: readonly (readonly HealthSample[])[];
}

export interface LoadSummary {
  readonly writes: number;
  readonly failed: number;
  /** True if every acknowledged write has a higher revision than the previous one. */
  readonly isInOrder: boolean;
  readonly longestGapMs: number;
  readonly fewestHealthy: number;
}

/** Summarizes the writes and health samples of a period. */
export function summarizeLoad({ writes, samples }: Load, from: number, to: number): LoadSummary {
  const within = writes.filter(([startedAt, endedAt]) => endedAt >= from && startedAt <= to);
  const gaps = findWriteGaps(within);
  const healthy = countHealthy(samples).filter(([at]) => at >= from && at <= to);
  return {
    writes: within.length,
    failed: within.filter(([, , , revision]) => revision === null).length,
    isInOrder: gaps.every(({ isInOrder }) => isInOrder),
    longestGapMs: gaps.reduce((longest, { ms }) => Math.max(longest, ms), 0),
    fewestHealthy: Math.min(...healthy.map(([, count]) => count)),
  };
}

/** Returns the interval before each acknowledged write except the first. */
export function findWriteGaps(
  writes: readonly Write[],
): readonly { at: number; ms: number; isInOrder: boolean }[] {
  const acknowledged = writes.flatMap(([, at, , revision]) => (revision === null ? [] : [{ at, revision }]));
  return acknowledged.flatMap(({ at, revision }, index) => {
    const previous = acknowledged[index - 1];
    return previous ? [{ at, ms: at - previous.at, isInOrder: revision > previous.revision }] : [];
  });
}

/** Returns the number of healthy members after each sample, from the time when every member has been sampled. */
export function countHealthy(samples: Load["samples"]): readonly HealthyCount[] {
  const latest = new Map<number, number>();
  return samples
    .flatMap((list, member) => list.map(([, at, isHealthy]) => ({ at, member, isHealthy })))
    .toSorted((a, b) => a.at - b.at)
    .flatMap(({ at, member, isHealthy }): HealthyCount[] => {
      latest.set(member, isHealthy);
      return latest.size < samples.length
        ? []
        : [[at, [...latest.values()].reduce((sum, one) => sum + one, 0)]];
    });
}
