// Keeps servers, labs and child processes of Perennial out of `npm test`. It does not import vitest, because the benchmarks and
// the fixture generators use the same helpers.

export const isFirstTier = process.env["PERENNIAL_TEST_TIER"] === "unit";

/** Throws in a file of the first tier. `what` completes the sentence "a test that ...". */
export function requireIntegrationTier(what: string): void {
  if (isFirstTier) throw new Error(`a test that ${what} belongs in a file named *.integration.test.ts`);
}
