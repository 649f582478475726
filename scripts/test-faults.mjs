// @ts-check
// `npm run test:faults [-- NAME...]`: applies each fault of faults.mjs to a copy of the checkout, and runs the fault's test file.
// It fails if a fault no longer applies, if the file does not pass without the fault, or if no test fails with it.
import { execFileSync, spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { faults } from "./faults.mjs";
import { installPrograms } from "./install-programs.mjs";
import { run } from "./run.mjs";
import { ensureDependencies } from "./setup.mjs";

/** @typedef {import("./faults.mjs").Fault} Fault */
/** @typedef {import("./test-summary.mjs").FileResult} FileResult */

const root = resolve(import.meta.dirname, "..");

/** The projects of vitest.config.ts that `npm test` and `npm run test:integration` run. */
const projects = ["unit", "integration"].flatMap((name) => ["--project", name]);

/** Copies the current files, committed or not, and links the dependencies and the fetched programs. */
function copyCheckout() {
  // Named like the directories of test/support/temp-directory-setup.ts, which removes it if this process is killed.
  const directory = mkdtempSync(join(tmpdir(), `perennial-${process.pid}-`));
  process.once("exit", () => rmSync(directory, { recursive: true, force: true }));
  const list = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  for (const path of execFileSync("git", list, { cwd: root, encoding: "utf8" }).split("\0"))
    if (path !== "" && existsSync(join(root, path))) cpSync(join(root, path), join(directory, path));
  mkdirSync(join(directory, "node_modules"));
  // The hidden directories hold vitest's caches, which the copy must not fill.
  for (const name of readdirSync(join(root, "node_modules")).filter((each) => !each.startsWith(".")))
    symlinkSync(join(root, "node_modules", name), join(directory, "node_modules", name));
  cpSync(join(root, "node_modules/.package-lock.json"), join(directory, "node_modules/.package-lock.json"));
  if (existsSync(join(root, ".cache"))) symlinkSync(join(root, ".cache"), join(directory, ".cache"));
  return directory;
}

/**
 * Runs vitest in the copy, and returns the result of each file.
 * @param {readonly string[]} args
 * @returns {readonly FileResult[]}
 */
function runTests(args) {
  const report = join(copy, "report.json");
  rmSync(report, { force: true });
  spawnSync(process.execPath, ["node_modules/vitest/vitest.mjs", "run", ...projects, ...args], {
    cwd: copy,
    env: { ...process.env, PERENNIAL_TEST_JSON: report },
    stdio: "ignore",
  });
  return existsSync(report) ? JSON.parse(readFileSync(report, "utf8")).testResults : [];
}

/**
 * Returns whether a test detects the fault, with the name of that test or the reason why none does.
 * @param {Fault} fault
 * @param {FileResult | undefined} control The result of the fault's test file without the fault.
 */
function tryFault({ file, correct, faulty, test }, control) {
  const path = join(copy, file);
  const source = existsSync(path) ? readFileSync(path, "utf8") : "";
  const parts = source.split(correct);
  if (parts.length !== 2)
    return { isCaught: false, detail: `${file} does not contain the text exactly once` };
  if (control === undefined) return { isCaught: false, detail: `neither tier runs ${test}` };
  if (control.status !== "passed") return { isCaught: false, detail: `${test} fails without the fault` };
  writeFileSync(path, parts.join(faulty));
  const results = runTests(["--bail", "1", test]).flatMap(({ assertionResults }) => assertionResults);
  writeFileSync(path, source);
  // A file that does not load has no failed test, so a fault that only breaks the syntax does not count.
  const failed = results.find(({ status }) => status === "failed");
  if (failed) return { isCaught: true, detail: `${test}: ${failed.fullName}` };
  const missing = [...new Set(results.flatMap(({ meta }) => meta?.missing ?? []))].join(", ");
  return { isCaught: false, detail: `no test of ${test} fails${missing && `; some need ${missing}`}` };
}

const names = process.argv.slice(2);
const unknown = names.filter((name) => !Object.hasOwn(faults, name));
if (unknown.length > 0) {
  console.error(`error: unknown fault: ${unknown.join(", ")}\nhint: scripts/faults.mjs lists the faults`);
  process.exit(2);
}
const selected = Object.entries(faults).filter(([name]) => names.length === 0 || names.includes(name));

ensureDependencies();
installPrograms({ isCi: process.env["CI"] === "true" });
const copy = copyCheckout();
run(process.execPath, ["scripts/build.mjs"], { cwd: copy });
console.log("Running the test files without faults");
const controls = runTests(selected.map(([, { test }]) => test));
let [caught, inFirstTier] = [0, 0];
for (const [name, fault] of selected) {
  const control = controls.find((result) => result.name.endsWith(`/${fault.test}`));
  const { isCaught, detail } = tryFault(fault, control);
  console.log(`${isCaught ? "caught" : "FAILED"}  ${name}: ${fault.harm}\n        ${detail}`);
  if (isCaught) caught += 1;
  if (isCaught && !fault.test.endsWith(".integration.test.ts")) inFirstTier += 1;
}
console.log(`Detected by npm test: ${inFirstTier}`);
console.log(`${caught} passed, ${selected.length - caught} failed`);
process.exitCode = caught === selected.length ? 0 : 1;
