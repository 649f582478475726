// @ts-check
// Parses the arguments of test.mjs. Paths and unknown options are passed on to vitest.

const ownOption = /^--(?:quick|integration|release|all-cases|with-cluster|shuffle(?:=\d+)?|reports=.+)$/;

/**
 * Returns the settings, and the arguments of each vitest run.
 * @param {readonly string[]} args
 * @param {number} randomSeed Used if `--shuffle` has no value.
 */
export function parseTestArguments(args, randomSeed) {
  const own = args.filter((each) => ownOption.test(each));
  const others = args.filter((each) => !ownOption.test(each));
  const valueOf = (/** @type {string} */ prefix) =>
    own.find((each) => each.startsWith(prefix))?.slice(prefix.length);
  const named = /** @type {const} */ (["quick", "integration", "release"]).find((name) =>
    own.includes(`--${name}`),
  );
  const tier = named ?? /** @type {const} */ ("unit");
  const seed = own.includes("--shuffle") ? String(randomSeed) : valueOf("--shuffle=");
  const order = seed === undefined ? [] : ["--sequence.shuffle.files", `--sequence.seed=${seed}`];
  // The other tests on real clusters check time limits, and belong to `npm run test:e2e`.
  const recovery = own.includes("--with-cluster") ? [["test/e2e/readme-recovery.test.ts"]] : [];
  return {
    tier,
    runs: [["--project", tier, ...order, ...others], ...recovery],
    seed,
    hasAllCases: own.includes("--all-cases"),
    reportDirectory: valueOf("--reports="),
  };
}
