// `npm run test:e2e [-- [--kubernetes VERSION]... [SCENARIO]...]`: runs the tests on real clusters, one cluster at a time.
// It installs the missing programs: with apt-get from Debian, and with micromamba from conda-forge into .cache/.
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { fetchCondaPackage } from "./conda.mjs";
import { installPrograms } from "./install-programs.mjs";
import { kubernetesVersion } from "./programs.mjs";
import { run } from "./run.mjs";
import { ensureDependencies } from "./setup.mjs";
import { summarize } from "./test-summary.mjs";

const root = resolve(import.meta.dirname, "..");

const releases = new Map([
  ["1.34", kubernetesVersion],
  ["1.29", "1.29.4"],
  ["1.20", "1.20.3"],
]);
const allVersions = [...releases.keys()];
const [newest] = allVersions;

/** A scenario is a test file in test/e2e. Those that are not listed here run with the newest version. */
const versionsOfScenario = {
  "readme-recovery": allVersions,
  recovery: allVersions,
  maintenance: allVersions,
  "single-node": allVersions,
  rotate: ["1.34", "1.20"],
  tkestack: ["1.34", "1.20"],
  "workload-restarts": ["1.34", "1.20"],
  tos: ["1.20"],
};

/** This scenario is `npm test` with the optional programs hidden. */
const freshMachine = "fresh-machine";
const scenarios = [
  ...readdirSync(join(root, "test/e2e")).flatMap((file) => /^(.+)\.test\.ts$/.exec(file)?.[1] ?? []),
  freshMachine,
];

function exitWithUsage(problem) {
  console.error(`error: ${problem}`);
  console.error("usage: npm run test:e2e -- [--list] [--kubernetes VERSION]... [SCENARIO]...");
  console.error(`versions: ${allVersions.join(", ")}\nscenarios: ${scenarios.join(", ")}`);
  process.exit(2);
}

function parseSelection() {
  const options = { kubernetes: { type: "string", multiple: true }, list: { type: "boolean" } };
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch (error) {
    return exitWithUsage(error.message);
  }
}

function selectRuns(versions, names) {
  const unknown = [
    ...versions.filter((version) => !allVersions.includes(version)),
    ...names.filter((name) => !scenarios.includes(name)),
  ];
  if (unknown.length > 0) exitWithUsage(`unknown version or scenario: ${unknown.join(", ")}`);
  const runs = versions.flatMap((version) =>
    names
      .filter((name) => (versionsOfScenario[name] ?? [newest]).includes(version))
      .map((name) => ({ version, name })),
  );
  if (runs.length === 0) exitWithUsage("none of these scenarios runs with these versions");
  return runs.toSorted((a, b) => Number(a.name === freshMachine) - Number(b.name === freshMachine));
}

/** Returns whether the scenario passed. A skipped test counts as failed. */
function runScenario({ version, name }) {
  if (name === freshMachine) return runNode(["scripts/fresh-machine.mjs"], {}) === 0;
  const binaries = fetchCondaPackage({ name: "kubernetes-server", version: releases.get(version) });
  const directory = mkdtempSync(join(tmpdir(), `perennial-${process.pid}-`));
  try {
    const file = join(directory, "report.json");
    const started = performance.now();
    const status = runNode(["node_modules/vitest/vitest.mjs", "run", `test/e2e/${name}.test.ts`], {
      KUBEBUILDER_ASSETS: binaries,
      PERENNIAL_TEST_JSON: file,
    });
    const report = existsSync(file) ? { ...JSON.parse(readFileSync(file, "utf8")), status } : null;
    const { lines, failed } = summarize([report], {
      root,
      isCi: true,
      elapsedMs: performance.now() - started,
    });
    if (failed > 0) console.log(lines.join("\n"));
    return failed === 0;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function runNode(args, env) {
  return spawnSync(process.execPath, args, { cwd: root, env: { ...process.env, ...env }, stdio: "inherit" })
    .status;
}

function describeRun({ version, name }) {
  return name === freshMachine ? name : `${name} (Kubernetes ${version})`;
}

const { values, positionals } = parseSelection();
const runs = selectRuns(values.kubernetes ?? allVersions, positionals.length > 0 ? positionals : scenarios);
if (values.list) {
  console.log(runs.map(describeRun).join("\n"));
  process.exit(0);
}
if (process.env["HA_DIR"] && runs.length > 1)
  exitWithUsage("HA_DIR is one cluster: select one version and one scenario");
if (process.geteuid?.() !== 0) {
  console.error("error: the end-to-end tests install packages and create namespaces\nhint: run them as root");
  process.exit(1);
}

ensureDependencies();
installPrograms({ isCi: true });
run(process.execPath, [join(root, "scripts/build.mjs")], { cwd: root });
const results = runs.map((each) => {
  console.log(`\n==> ${describeRun(each)}`);
  const started = performance.now();
  return { ...each, isPassed: runScenario(each), minutes: (performance.now() - started) / 60_000 };
});

console.log("");
for (const result of results)
  console.log(
    `${result.isPassed ? "passed" : "FAILED"} ${result.minutes.toFixed(1).padStart(6)} min  ${describeRun(result)}`,
  );
const failed = results.filter(({ isPassed }) => !isPassed).length;
console.log(`${results.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
