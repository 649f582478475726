// @ts-check
// `npm run test:e2e`: runs the tests on real clusters, one cluster at a time, and records the results. See docs/development/testing.md.
// It installs the missing programs: with apt-get from Debian, and with micromamba from conda-forge into .cache/.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { fetchCondaPackage } from "./conda.mjs";
import { freshMachine, platforms } from "./e2e/matrix.mjs";
import {
  findTestedCommit,
  mergeResults,
  readResults,
  toCase,
  toCases,
  writeResults,
} from "./e2e/results.mjs";
import { selectRuns, usage } from "./e2e/selection.mjs";
import { installPrograms } from "./install-programs.mjs";
import { kubernetesVersion } from "./programs.mjs";
import { run } from "./run.mjs";
import { ensureDependencies } from "./setup.mjs";
import { summarize } from "./test-summary.mjs";

/**
 * @typedef {import("./e2e/matrix.mjs").Run} Run
 * @typedef {import("./e2e/results.mjs").Cases} Cases
 * @typedef {{ readonly isPassed: boolean, readonly cases: Cases }} Outcome
 */

const root = resolve(import.meta.dirname, "..");

/**
 * Creates the directory for the shared cluster and the saved ones. A detached process removes it when its input closes, which also
 * happens if this process is killed.
 */
function createWorkDirectory() {
  // Not the system's temporary directory, which may be in memory.
  const directory = mkdtempSync("/tmp/perennial-e2e-");
  const script = 'read -r _; HA_DIR=$1/cluster "$0" down; rm -rf --one-file-system "$1"';
  const guard = spawn("sh", ["-c", script, join(root, "test/e2e/cluster/ha.sh"), directory], {
    stdio: ["pipe", "ignore", "inherit"],
    detached: true,
  });
  return { directory, remove: () => (guard.stdin.end(), once(guard, "exit")) };
}

/**
 * A test that is skipped for a missing prerequisite counts as failed, and so does a run without any test.
 * @param {Run} run
 * @param {string} directory
 * @returns {Outcome}
 */
function runScenario({ scenario, platform, tag }, directory) {
  const started = performance.now();
  const { kubernetes = kubernetesVersion, containerd = "1" } = platforms.get(platform) ?? {};
  const file = join(directory, "report.json");
  rmSync(file, { force: true });
  const filter = [
    ...(tag === null ? [] : [`--tags-filter=${tag}`]),
    ...(casePattern === undefined ? [] : [`--testNamePattern=${casePattern}`]),
  ];
  const status = runNode(
    ["node_modules/vitest/vitest.mjs", "run", `test/e2e/${scenario}.test.ts`, ...filter],
    {
      HA_DIR: join(directory, "cluster"),
      HA_SAVED: join(directory, "saved"),
      ...process.env,
      HA_CONTAINERD: containerd,
      KUBEBUILDER_ASSETS: fetchCondaPackage({ name: "kubernetes-server", version: kubernetes }),
      PERENNIAL_E2E_PLATFORM: platform,
      PERENNIAL_TEST_JSON: file,
    },
  );
  /** @type {import("./test-summary.mjs").Report | null} */
  const report = existsSync(file) ? { ...JSON.parse(readFileSync(file, "utf8")), status } : null;
  const { lines, failed } = summarize([report], { root, isCi: true, elapsedMs: performance.now() - started });
  if (failed > 0) console.log(lines.join("\n"));
  const tests = report?.testResults.flatMap(({ assertionResults }) => assertionResults) ?? [];
  const cases = toCases(tests, failed > 0);
  return { isPassed: failed === 0 && tests.some((test) => test.status === "passed"), cases };
}

/** @returns {Outcome} */
function runOnFreshMachine() {
  const started = performance.now();
  const isPassed = runNode(["scripts/fresh-machine.mjs"], process.env) === 0;
  return { isPassed, cases: { "npm test": toCase(isPassed, performance.now() - started) } };
}

/**
 * @param {readonly string[]} args
 * @param {NodeJS.ProcessEnv} env
 */
function runNode(args, env) {
  return spawnSync(process.execPath, args, { cwd: root, env, stdio: "inherit" }).status;
}

/**
 * Records a run at once, so that an interruption does not lose it.
 * @param {Run} run
 * @param {Cases} cases
 * @param {string} commit
 */
function record({ scenario, platform }, cases, commit) {
  const [results, key] = [readResults(root), `${scenario} ${platform}`];
  const latest = Object.fromEntries(
    Object.entries(cases).map(([name, one]) => [name, one && { ...one, commit }]),
  );
  writeResults(root, { ...results, [key]: mergeResults(results[key] ?? {}, latest) });
  run(process.execPath, [join(root, "scripts/generate.mjs")], { cwd: root });
}

/** @param {Run} run */
function describeRun({ scenario, platform, tag }) {
  const cases = tag === null ? "all cases" : `cases tagged ${tag}`;
  return `${scenario} (${platform}, ${cases}${casePattern === undefined ? "" : ` that match ${casePattern}`})`;
}

function parseArguments() {
  try {
    return selectRuns(process.argv.slice(2));
  } catch (error) {
    console.error(`error: ${error instanceof Error ? error.message : String(error)}\n${usage}`);
    return process.exit(2);
  }
}

const { runs, casePattern, isListed } = parseArguments();
if (isListed) {
  console.log(runs.map(describeRun).join("\n"));
  process.exit(0);
}
if (process.geteuid?.() !== 0) {
  console.error("error: the end-to-end tests install packages and create namespaces\nhint: run them as root");
  process.exit(1);
}

ensureDependencies();
installPrograms({ isCi: true });
run(process.execPath, [join(root, "scripts/build.mjs")], { cwd: root });
const commit = findTestedCommit(root);
const work = createWorkDirectory();
const results = runs.map((each) => {
  console.log(`\n==> ${describeRun(each)}`);
  const started = performance.now();
  const { isPassed, cases } =
    each.scenario === freshMachine ? runOnFreshMachine() : runScenario(each, work.directory);
  if (commit === null || findTestedCommit(root) !== commit)
    console.error(
      "warning: the result is not recorded, because the checkout differs from the commit that was built",
    );
  else if (Object.keys(cases).length > 0 && process.env["PERENNIAL_E2E_SITES"] === undefined)
    record(each, cases, commit);
  return { ...each, isPassed, minutes: (performance.now() - started) / 60_000 };
});
await work.remove();

console.log("");
for (const result of results)
  console.log(
    `${result.isPassed ? "passed" : "FAILED"} ${result.minutes.toFixed(1).padStart(6)} min  ${describeRun(result)}`,
  );
const failed = results.filter(({ isPassed }) => !isPassed).length;
console.log(`Total time: ${(performance.now() / 60_000).toFixed(1)} min`);
console.log(`${results.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
