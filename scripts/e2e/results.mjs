// @ts-check
// The recorded results of the end-to-end tests, from which docs/compatibility.md is generated.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * @typedef {object} CaseResult
 * @property {"passed" | "failed" | "flaky"} status `flaky` means that the case has both passed and failed on this commit.
 * @property {string} commit
 * @property {number} seconds
 *
 * @typedef {Readonly<Record<string, CaseResult | null>>} CaseResults By the case's name; null if it has never run.
 * @typedef {Readonly<Record<string, Omit<CaseResult, "commit"> | null>>} Cases The outcome of one run, before it is recorded.
 * @typedef {Readonly<Record<string, CaseResults | undefined>>} Results By `SCENARIO PLATFORM`.
 */

const resultsFile = "docs/development/e2e-results.json";

/**
 * Returns the last commit that changed more than the documentation, or null if the checkout differs from it in other files.
 * Committing the results of one shard therefore does not change the commit of the next.
 * @param {string} root
 */
export function findTestedCommit(root) {
  if (!existsSync(join(root, ".git"))) return null;
  const git = (/** @type {string[]} */ ...args) =>
    execFileSync("git", [...args, "--", ".", ":!docs", ":!*.md"], { cwd: root, encoding: "utf8" }).trim();
  return git("status", "--porcelain") === "" ? git("log", "-1", "--abbrev=8", "--format=%h") : null;
}

/**
 * @param {string} root
 * @returns {Results}
 */
export function readResults(root) {
  return JSON.parse(readFileSync(join(root, resultsFile), "utf8"));
}

/**
 * @param {string} root
 * @param {Results} results
 */
export function writeResults(root, results) {
  const sorted = Object.entries(results).toSorted(([a], [b]) => a.localeCompare(b, "en"));
  writeFileSync(join(root, resultsFile), `${JSON.stringify(Object.fromEntries(sorted), null, 2)}\n`);
}

/**
 * Converts the tests of one file. A failure that belongs to no case, such as one in a hook, counts against all that ran.
 * @param {readonly import("../test-summary.mjs").TestResult[]} tests
 * @param {boolean} hasFailure Whether anything in the file has failed.
 * @returns {Cases}
 */
export function toCases(tests, hasFailure) {
  const isFileFailed = hasFailure && !tests.some(({ status }) => status === "failed");
  return Object.fromEntries(
    tests.map(({ fullName, status, duration = 0 }) => [
      fullName,
      status === "passed" || status === "failed"
        ? toCase(status === "passed" && !isFileFailed, duration)
        : null,
    ]),
  );
}

/**
 * @param {boolean} isPassed
 * @param {number} ms
 */
export function toCase(isPassed, ms) {
  return /** @type {const} */ ({ status: isPassed ? "passed" : "failed", seconds: Math.round(ms / 1000) });
}

/**
 * Returns the results of the cases that exist now. A case that did not run keeps its earlier result, with that result's commit.
 * Repeating a failed case on the same commit does not hide the failure.
 * @param {CaseResults} earlier
 * @param {CaseResults} latest
 * @returns {CaseResults}
 */
export function mergeResults(earlier, latest) {
  return Object.fromEntries(
    Object.entries(latest).map(([name, result]) => {
      const before = earlier[name] ?? null;
      const isFlaky = result !== null && before?.commit === result.commit && before.status !== result.status;
      return [name, isFlaky ? { ...result, status: "flaky" } : (result ?? before)];
    }),
  );
}
