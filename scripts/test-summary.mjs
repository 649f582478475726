// @ts-check
// Turns vitest's JSON reports into the closing lines of `npm test`: failures, CPU times, missing prerequisites and the counts.
import { relative } from "node:path";
import { programs } from "./programs.mjs";

/**
 * @typedef {object} TestResult
 * @property {string} fullName
 * @property {string} status
 * @property {number} [duration] In milliseconds.
 * @property {{ readonly missing?: readonly string[] }} [meta] Set by `needs` (test/support/prerequisites.ts).
 *
 * @typedef {object} FileResult
 * @property {string} name
 * @property {string} status
 * @property {string} message
 * @property {readonly TestResult[]} assertionResults
 *
 * @typedef {object} Report
 * @property {boolean} success
 * @property {number | null} status The exit code of vitest.
 * @property {readonly FileResult[]} testResults
 * @property {readonly { readonly name: string, readonly seconds: number }[]} [cpuTimes] Of each file, with its child processes.
 */

/** @type {Readonly<Record<string, import("./programs.mjs").Program | undefined>>} */
const table = programs;

/**
 * Prerequisites that a developer has to opt in to, with how to do that. They are the only ones that CI may lack.
 * @type {Readonly<Record<string, string | undefined>>}
 */
const optIn = {
  chronyd: "unpack Debian's chrony and add it to the PATH",
};

/**
 * Returns the lines to print and the number of failures. With `isCi`, a test that lacks a prerequisite counts as failed.
 * @param {readonly (Report | null)[]} reports null for a run that wrote no report
 * @param {{ readonly root: string, readonly isCi: boolean, readonly elapsedMs: number, readonly cpuSeconds?: number }} options
 */
export function summarize(reports, { root, isCi, elapsedMs, cpuSeconds }) {
  const files = reports
    .flatMap((report) => report?.testResults ?? [])
    .map((file) => ({ ...file, name: relative(root, file.name) }));
  const tests = files.flatMap((file) => file.assertionResults);
  const passed = tests.filter(({ status }) => status === "passed").length;
  const notRun = tests.filter(({ status }) => status !== "passed" && status !== "failed");
  const required = isCi ? notRun.filter(isRequiredInCi).length : 0;
  const skipped = notRun.length - required;
  const failed = reports.reduce((total, report) => total + countFailures(report), required);
  const lines = [
    ...listCpuTimes(reports, root),
    ...listMissing(notRun),
    ...files.flatMap(listFailures),
    ...(required > 0 ? ["", `error: ${countTests(required)} must not be skipped with CI=true`] : []),
    "",
    `This command took ${formatDuration(elapsedMs)}${cpuSeconds === undefined ? "" : ` and ${Math.round(cpuSeconds)} CPU seconds`}`,
    `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`,
  ];
  return { lines, failed };
}

/** @param {TestResult} test */
function isRequiredInCi({ meta }) {
  const missing = meta?.missing ?? [];
  return missing.length > 0 && missing.every((name) => optIn[name] === undefined);
}

/**
 * A file that fails to load, or fails in a hook, has no failed test and counts once. So does a run that crashes.
 * @param {Report | null} report
 */
function countFailures(report) {
  const failures = (report?.testResults ?? [])
    .filter(({ status }) => status === "failed")
    .reduce((total, file) => total + Math.max(failedTests(file).length, 1), 0);
  return Math.max(failures, report?.success === true && report.status === 0 ? 0 : 1);
}

/** @param {FileResult} file */
function failedTests(file) {
  return file.assertionResults.filter(({ status }) => status === "failed");
}

/**
 * Failures are repeated at the end because later output may have pushed them off the screen.
 * @param {FileResult} file
 */
function listFailures(file) {
  if (file.status !== "failed") return [];
  const names = failedTests(file).map(({ fullName }) => fullName);
  return [
    "",
    `Failed: ${file.name}`,
    ...(names.length > 0 ? names : [file.message]).map((line) => `  ${line}`),
  ];
}

/**
 * @param {readonly (Report | null)[]} reports
 * @param {string} root
 */
function listCpuTimes(reports, root) {
  const files = reports.flatMap((report) => report?.cpuTimes ?? []);
  if (files.length === 0) return [];
  const total = files.reduce((sum, { seconds }) => sum + seconds, 0);
  const rows = files
    .toSorted((a, b) => b.seconds - a.seconds)
    .slice(0, 10)
    .map(({ name, seconds }) => `${seconds.toFixed(1).padStart(7)}  ${relative(root, name)}`);
  return ["", `The test files used ${Math.round(total)} CPU seconds. The largest:`, ...rows];
}

/** @param {readonly TestResult[]} notRun */
function listMissing(notRun) {
  const missing = notRun.flatMap(({ meta }) => meta?.missing ?? []);
  if (missing.length === 0) return [];
  const rows = [...new Set(missing)].toSorted().map((name) => {
    const count = countTests(missing.filter((each) => each === name).length);
    return `  ${name.padEnd(20)}${count.padStart(10)}  ${describeRemedy(name)}`;
  });
  return ["", "Skipped for missing prerequisites (a test may lack several):", ...rows];
}

/** @param {string} name */
function describeRemedy(name) {
  if (name === "root") return "run as root";
  if (name === "micromamba") return "install micromamba";
  const { debian, conda, unpacked } = table[name] ?? {};
  const sources = [
    ...(debian === undefined ? [] : [`apt-get install ${debian}`]),
    ...(unpacked === undefined ? [] : [`let CI=true unpack ${unpacked.name} from Debian ${unpacked.suite}`]),
    ...(conda === undefined ? [] : [`let micromamba fetch ${conda.name}`]),
  ];
  return optIn[name] ?? (sources.join(", or ") || "not permitted or not supported on this machine");
}

/** @param {number} count */
function countTests(count) {
  return count === 1 ? "1 test" : `${count} tests`;
}

/** @param {number} ms */
function formatDuration(ms) {
  const seconds = Math.round(ms / 1000);
  return `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}
