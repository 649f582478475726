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

/** Returns all cases, or those that have a value that no earlier case has. For tables that are not a product of two lists. */
export function covering<Case>(
  cases: readonly Case[],
  valuesOf: (each: Case) => readonly unknown[],
  isAll = hasAllCases,
): Case[] {
  const seen = new Set<unknown>();
  return cases.filter((each) => {
    const { size } = seen;
    for (const value of valuesOf(each)) seen.add(value);
    return isAll || seen.size > size;
  });
}

/** Returns the number of seeds or random inputs to try: all, or the first tenth. */
export function sampleSize(all: number, isAll = hasAllCases): number {
  return isAll ? all : Math.ceil(all / 10);
}
