// @ts-check
// `npm test`, `npm run test:quick`, `test:integration` and `test:release`: prepares a tier of vitest.config.ts, and runs its tests.
// The last line gives the counts. docs/development/testing.md describes the options.
import { spawnSync } from "node:child_process";
import { randomInt, randomUUID } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { cpuSeconds } from "./cpu-time.mjs";
import { installPrograms } from "./install-programs.mjs";
import { run, runTogether } from "./run.mjs";
import { ensureDependencies } from "./setup.mjs";
import { parseTestArguments } from "./test-arguments.mjs";
import { summarize } from "./test-summary.mjs";

/** @typedef {import("./test-summary.mjs").Report} Report */

const root = resolve(import.meta.dirname, "..");
const bin = (/** @type {string} */ name) => join(root, "node_modules", ".bin", name);
const options = { cwd: root };

// The compiler, the linter and the bundler are short-lived Go programs, so they can collect garbage less often.
process.env["GOGC"] ??= "400";

const types = [
  [bin("tsc"), "--noEmit"],
  [bin("tsc"), "--noEmit", "-p", join(root, "src")],
  [bin("tsc"), "--noEmit", "-p", join(root, "web")],
];
const style = [
  [process.execPath, join(root, "scripts/generate.mjs"), "--check"],
  [bin("oxfmt"), "--check"],
  [bin("oxlint"), "--type-aware", "--deny-warnings"],
];
const tiers = {
  quick: { checks: [...style, ...types], needsPrograms: false },
  unit: { checks: types, needsPrograms: false },
  integration: { checks: [], needsPrograms: true },
  release: { checks: [...style, ...types], needsPrograms: true },
};

/**
 * Runs vitest and returns its report, or null if it wrote none.
 * @param {readonly string[]} args
 * @returns {Report | null}
 */
function runVitest(args) {
  // Named like the directories of test/support/temp-directory-setup.ts, which removes it if this process is killed.
  const directory = mkdtempSync(join(tmpdir(), `perennial-${process.pid}-`));
  const [file, cpuFile] = [join(directory, "report.json"), join(directory, "cpu.jsonl")];
  writeFileSync(cpuFile, "");
  const { status } = spawnSync(
    process.execPath,
    [join(root, "node_modules/vitest/vitest.mjs"), "run", ...args],
    {
      ...options,
      env: { ...process.env, PERENNIAL_TEST_JSON: file, PERENNIAL_TEST_CPU: cpuFile },
      stdio: "inherit",
    },
  );
  const cpuTimes = readFileSync(cpuFile, "utf8")
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line));
  const report = existsSync(file) ? { ...JSON.parse(readFileSync(file, "utf8")), status, cpuTimes } : null;
  rmSync(directory, { recursive: true });
  return report;
}

/**
 * Adds reports to a directory, and returns them with those of earlier commands.
 * @param {readonly (Report | null)[]} reports
 * @param {string} directory
 * @returns {readonly (Report | null)[]}
 */
function collect(reports, directory) {
  mkdirSync(directory, { recursive: true });
  for (const report of reports)
    writeFileSync(join(directory, `${randomUUID()}.json`), JSON.stringify(report));
  return readdirSync(directory).map((name) => JSON.parse(readFileSync(join(directory, name), "utf8")));
}

const { tier, runs, seed, hasAllCases, reportDirectory } = parseTestArguments(
  process.argv.slice(2),
  randomInt(1, 1e6),
);
const { checks, needsPrograms } = tiers[tier];
// Only a tier that installs the prerequisites can insist on them.
const isCi = needsPrograms && process.env["CI"] === "true";
if (hasAllCases) process.env["PERENNIAL_TEST_ALL_CASES"] = "1";

ensureDependencies();
if (needsPrograms) installPrograms({ isCi });
await runTogether(checks, options);
run(process.execPath, [join(root, "scripts/build.mjs")], options);
const own = runs.map(runVitest);
const reports = reportDirectory === undefined ? own : collect(own, reportDirectory);
const { lines, failed } = summarize(reports, {
  root,
  isCi,
  elapsedMs: performance.now(),
  cpuSeconds: cpuSeconds(),
});
if (seed !== undefined) console.log(`To repeat this order of files, use --shuffle=${seed}`);
console.log(lines.join("\n"));
process.exitCode = failed === 0 ? 0 : 1;
