// `npm test [-- PATH...]`, `npm run test:quick` and `npm run test:release`: sets up, checks formatting, lint and types, builds, and
// runs the tests of a tier (vitest.config.ts). The last line gives the counts.
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { getPriority, setPriority, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { installPrograms } from "./install-programs.mjs";
import { run, runTogether } from "./run.mjs";
import { ensureDependencies } from "./setup.mjs";
import { summarize } from "./test-summary.mjs";

const root = resolve(import.meta.dirname, "..");
const bin = (name) => join(root, "node_modules", ".bin", name);
const options = { cwd: root };

// The compiler, the linter and the bundler are short-lived Go programs, so they can collect garbage less often.
process.env["GOGC"] ??= "400";

const isCi = process.env["CI"] === "true";
const words = process.argv.slice(2);

/**
 * Returns the stages, which run one after the other. A stage has queues of vitest runs, and its queues run in parallel.
 * Clusters often wait, so they share a stage with the other tests. They have priority, because a slowed-down cluster uses more CPU.
 */
function selectStages([first, ...filters]) {
  const project = (name) => ({ args: ["--project", name, ...filters] });
  const alone = (vitestRun) => ({ queues: [[vitestRun]] });
  if (first === "--quick") return [alone(project("quick"))];
  if (first === "--release") return [alone(project("release"))];
  if (first !== undefined) return [alone({ args: words })];
  // The other tests on real clusters check time limits, and belong to `npm run test:e2e`.
  const realCluster = isCi ? [{ args: ["test/e2e/readme-recovery.test.ts"] }] : [];
  return [
    alone(project("quick")),
    { queues: [[...realCluster, project("integration")], [{ ...project("main"), nice: 10 }]] },
  ];
}

const stages = selectStages(words);

async function runTests() {
  // Named like the directories of test/support/temp-directory-setup.ts, which removes it if this process is killed.
  const folder = mkdtempSync(join(tmpdir(), `perennial-${process.pid}-`));
  const reports = [];
  const runQueue = async (queue) => {
    for (const each of queue) reports.push(await runOnce(each, join(folder, `${randomUUID()}.json`)));
  };
  for (const stage of stages) {
    await Promise.all(stage.queues.map(runQueue));
    if (stage !== stages.at(-1) && reports.some((report) => report?.status !== 0)) {
      console.error("error: tests have failed, so the remaining stages are not run");
      break;
    }
  }
  rmSync(folder, { recursive: true, force: true });
  return reports;
}

/** Runs vitest and returns its report, or null if it wrote none. */
function runOnce({ args, nice = 0 }, file) {
  const child = spawn(process.execPath, [join(root, "node_modules/vitest/vitest.mjs"), "run", ...args], {
    ...options,
    env: { ...process.env, PERENNIAL_TEST_JSON: file },
    stdio: "inherit",
  });
  // The workers and their child processes inherit the priority.
  setPriority(child.pid, Math.min(getPriority() + nice, 19));
  return new Promise((done) => {
    child.once("close", (status) => {
      const report = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : null;
      done(report && { ...report, status });
    });
  });
}

ensureDependencies();
installPrograms({ isCi });
await runTogether(
  [
    [process.execPath, join(root, "scripts/generate.mjs"), "--check"],
    [bin("oxfmt"), "--check"],
    [bin("oxlint"), "--type-aware", "--deny-warnings"],
    [bin("tsc"), "--noEmit"],
    [bin("tsc"), "--noEmit", "-p", join(root, "web")],
  ],
  options,
);
run(process.execPath, [join(root, "scripts/build.mjs")], options);
const { lines, failed } = summarize(await runTests(), { root, isCi, elapsedMs: performance.now() });
console.log(lines.join("\n"));
process.exitCode = failed === 0 ? 0 : 1;
