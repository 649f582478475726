// The options of `npm test`.
import { expect, it } from "vitest";
import { parseTestArguments } from "../../scripts/test-arguments.mjs";

it("passes paths and unknown options on to the first tier", () => {
  expect(parseTestArguments(["test/cli", "--all-cases", "-t", "renews"], 5)).toEqual({
    tier: "unit",
    runs: [["--project", "unit", "test/cli", "-t", "renews"]],
    hasAllCases: true,
  });
});

it.each([
  ["--shuffle", "5"],
  ["--shuffle=17", "17"],
])("shuffles only the files with %s", (option, seed) => {
  expect(parseTestArguments([option], 5)).toMatchObject({
    seed,
    runs: [["--project", "unit", "--sequence.shuffle.files", `--sequence.seed=${seed}`]],
  });
});

it("recovers the real cluster after the integration tier", () => {
  expect(parseTestArguments(["--integration", "--with-cluster", "--reports=a=b"], 5)).toMatchObject({
    runs: [["--project", "integration"], ["test/e2e/readme-recovery.test.ts"]],
    reportDirectory: "a=b",
  });
});
