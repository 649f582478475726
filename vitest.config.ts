import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";
import { SlowTestsSequencer } from "./test/support/slow-tests-sequencer.ts";

// What a test needs determines its tier, and its file name shows the tier. See docs/development/testing.md.

/** `npm run test:integration`. `npm test` runs the other files, as the project "unit". */
const integration = "test/**/*.integration.test.ts";

/** `npm run test:quick`. The exceptions read whole clusters or run slow programs. */
const quick = [
  "test/!(cluster-harness|smoke).test.ts",
  "test/{contract,engine,report,support}/**/*.test.ts",
  "test/core/{,plan/,plan/repair/}*.test.ts",
  "test/core/!(plan)/**/*.test.ts",
];

/** `npm run test:release`. The files outside test/release run again, with more cases (test/support/release-tier.ts). */
const release = [
  "test/{crash,observations,release}/**/*.test.ts",
  "test/compatibility/operations.integration.test.ts",
  "test/lab/{faults,member-faults,one-host,rotate}.integration.test.ts",
  "test/cli/{next-step,reissue-secret}.integration.test.ts",
];

/** Checks whether the command line names a tier that runs only on request: with `--project NAME`, or a path in test/NAME. */
function isRequested(name: "e2e" | "quick" | "release"): boolean {
  const pattern = new RegExp(`(?:^|=|test/)${name}(?:/|$)`);
  return process.argv.slice(2).some((argument) => pattern.test(argument));
}

/** The settings of all projects. */
const common = {
  runner: "test/support/spawn-failures.ts",
  setupFiles: ["test/support/audit-file.ts", "test/support/each-file.ts"],
  // A process per core: descriptors, signals and native locks of one test are not another's, which they would be with threads.
  pool: "forks",
  isolate: false,
  // Tests start thousands of processes, and each start copies the page tables of the worker: its heap stays small.
  // Few functions stay hot, so inlining costs the optimizing compiler more time than it saves.
  execArgv: ["--heap-growing-percent=50", "--no-turbo-inlining"] as string[],
  // OpenSSL 3 and Node.js parse these CA bundles at every start, which is most of the time of a short command.
  env: { SSL_CERT_FILE: "/dev/null", NODE_EXTRA_CA_CERTS: "" },
  // Against hanging: what takes a second alone takes twenty where others are at work on the same cores.
  testTimeout: 600_000,
  hookTimeout: 600_000,
  // Each tier is a separate vitest process. With the cache, only the first one compiles the sources.
  fsModuleCache: true,
  expect: { poll: { timeout: 180_000, interval: 20 } },
} as const;

const firstTier = {
  ...common,
  exclude: [integration, "test/{e2e,release}/**"],
  // See test/support/tier.ts.
  env: { ...common.env, PERENNIAL_TEST_TIER: "unit" },
};

export default defineConfig({
  test: {
    globalSetup: ["test/support/temp-directory-setup.ts"],
    // The run's folder holds some ten thousand files at the end; removing them may last longer than the 10 s after which vitest gives up.
    teardownTimeout: 60_000,
    reporters: process.env["PERENNIAL_TEST_JSON"]
      ? [
          ["default", { summary: false }],
          ["json", { outputFile: process.env["PERENNIAL_TEST_JSON"] }],
        ]
      : ["default"],
    // Vitest shuffles files only with its own sequencer.
    sequence: process.argv.includes("--sequence.shuffle.files") ? {} : { sequencer: SlowTestsSequencer },
    // Many tests wait for child processes, so two workers would leave two cores idle at times.
    maxWorkers: Math.max(3, availableParallelism()),
    projects: [
      { test: { ...firstTier, name: "unit", include: ["test/**/*.test.ts"] } },
      { test: { ...firstTier, name: "quick", include: isRequested("quick") ? quick : [] } },
      { test: { ...common, name: "integration", include: [integration], sequence: { groupOrder: 1 } } },
      {
        test: {
          ...common,
          name: "release",
          include: isRequested("release") ? release : [],
          provide: { isExhaustive: true },
          testTimeout: 3_600_000,
        },
      },
      // One real cluster at a time, on an otherwise idle machine.
      {
        test: {
          ...common,
          name: "e2e",
          tags: [{ name: "default" }, { name: "platforms" }],
          include: isRequested("e2e") ? ["test/e2e/**/*.test.ts"] : [],
          maxWorkers: 1,
          testTimeout: 1_800_000,
          hookTimeout: 1_200_000,
          sequence: { groupOrder: 2 },
        },
      },
    ],
  },
});
