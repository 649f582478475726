// Selects the cases of large tables. `npm test` covers each value once. CI passes `--all-cases`, and the other tiers always run all.
import { isFirstTier } from "./tier.ts";

export const hasAllCases = !isFirstTier || process.env["PERENNIAL_TEST_ALL_CASES"] === "1";

/** Returns all pairs, or as few as contain each value of both lists. */
export function combinations<A, B>(
  first: readonly A[],
  second: readonly B[],
  isAll = hasAllCases,
): (readonly [A, B])[] {
  const shorter = Math.min(first.length, second.length);
  return first.flatMap((a, row) =>
    second.filter((_, column) => isAll || row % shorter === column % shorter).map((b) => [a, b] as const),
  );
}

/** Returns the number of seeds or random inputs to try: all, or the first tenth. */
export function sampleSize(all: number, isAll = hasAllCases): number {
  return isAll ? all : Math.ceil(all / 10);
}
