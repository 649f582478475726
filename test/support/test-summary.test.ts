// The closing lines and the verdict of `npm test`.
import { expect, it } from "vitest";
import { type Report, summarize, type TestResult } from "../../scripts/test-summary.mjs";

const passing: TestResult = { fullName: "passes", status: "passed" };
const lacking = (...missing: string[]): TestResult => ({
  fullName: "is skipped",
  status: "skipped",
  meta: { missing },
});

function file(assertionResults: readonly TestResult[], status = "passed") {
  return {
    name: "/checkout/a.test.ts",
    status,
    message: "cannot load",
    assertionResults,
  };
}

function report(...tests: readonly TestResult[]): Report {
  return { success: true, status: 0, testResults: [file(tests)] };
}

const options = { root: "/checkout", isCi: false, elapsedMs: 0 };

it("names each missing prerequisite with the number of its tests and a remedy", () => {
  const tests = [passing, lacking("busybox"), lacking("busybox", "root"), lacking("kubernetes")];
  const { lines, failed } = summarize([report(...tests)], options);
  expect(lines.filter((line) => / tests? {2}/.test(line)).map((line) => line.trim().split(/ {2,}/))).toEqual([
    ["busybox", "2 tests", "apt-get install busybox"],
    ["kubernetes", "1 test", "let micromamba fetch kubernetes-server"],
    ["root", "1 test", "run as root"],
  ]);
  expect([lines.at(-1), failed]).toEqual(["1 passed, 0 failed, 3 skipped", 0]);
});

it("counts a skipped test as failed in CI, unless it is opt-in", () => {
  const tests = [passing, lacking("kubernetes"), lacking("root"), lacking("chronyd")];
  const { lines, failed } = summarize([report(...tests)], { ...options, isCi: true });
  expect([lines.at(-1), failed]).toEqual(["1 passed, 2 failed, 1 skipped", 2]);
});

it("counts failed tests, files that do not load and runs without a report", () => {
  const testResults = [
    file([passing, { fullName: "fails", status: "failed" }], "failed"),
    file([], "failed"),
  ];
  const { lines } = summarize([{ success: false, status: 1, testResults }, null], options);
  expect(lines).toEqual(expect.arrayContaining(["Failed: a.test.ts", "  fails", "  cannot load"]));
  expect(lines.at(-1)).toBe("1 passed, 3 failed");
});

it("prints the total CPU time and the ten largest files", () => {
  const cpuTimes = Array.from({ length: 12 }, (_, seconds) => ({
    name: `/checkout/${seconds}.test.ts`,
    seconds,
  }));
  const { lines } = summarize([{ ...report(passing), cpuTimes }], { ...options, cpuSeconds: 80.2 });
  expect(lines.slice(1, 3)).toEqual([
    "The test files used 66 CPU seconds. The largest:",
    "   11.0  11.test.ts",
  ]);
  expect(lines.slice(11, -1)).toEqual([
    "    2.0  2.test.ts",
    "",
    "This command took 0 min 0 s and 80 CPU seconds",
  ]);
});
