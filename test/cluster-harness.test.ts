// The parts of the cluster harness (test/e2e/cluster) that can be tested without a cluster.
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { freshMachine, scenarioNames } from "../scripts/e2e/matrix.mjs";
import { type CaseResult, findTestedCommit, mergeResults, toCases } from "../scripts/e2e/results.mjs";
import { selectRuns } from "../scripts/e2e/selection.mjs";
import { describeCases } from "../scripts/reference/compatibility-blocks.ts";
import { recoveryTimes, type Sample } from "./e2e/cluster/timeline.ts";
import { freshFolder } from "./support/fixtures.ts";
import { needs } from "./support/prerequisites.ts";

const harness = join(import.meta.dirname, "e2e/cluster");

describe.each(["ha.sh", "tos.sh"])("%s down", (name) => {
  const script = join(harness, name);

  it("does not remove a directory that it did not create", needs("bash"), () => {
    const directory = freshFolder();
    writeFileSync(join(directory, "file"), "");
    expect(spawnSync(script, ["down"], { env: { ...process.env, HA_DIR: directory } }).status).toBe(0);
    expect(existsSync(join(directory, "file"))).toBe(true);
  });
});

describe("checks that run in parallel", needs("bash"), () => {
  it.each([
    ["check one true", 0, "ok    one\n"],
    ["check one fail reason", 1, "FALSE one: reason\n"],
    ["false; check one true", 1, ""],
  ])("give the result of a group that runs `%s`", (body, status, line) => {
    const script = `. ./ha.sh; a() { ${body}; }; b() { check two true; }; check_groups a b; exit $FAILED`;
    const env = { ...process.env, HA_DIR: freshFolder() };
    const result = spawnSync("bash", ["-c", script], { cwd: harness, env, encoding: "utf8" });
    expect(result).toMatchObject({ status, stdout: `${line}ok    two\n` });
  });
});

describe("the end-to-end matrix", () => {
  const describeRuns = (...args: string[]) =>
    selectRuns(args).runs.map(({ scenario, platform, tag }) => `${scenario} ${platform} ${tag}`);

  it("has every scenario file", () => {
    const files = readdirSync(join(harness, "..")).flatMap(
      (file) => /^(.+)\.test\.ts$/.exec(file)?.[1] ?? [],
    );
    expect(scenarioNames.filter((name) => name !== freshMachine).toSorted()).toEqual(files.toSorted());
  });

  it.each([2, 7, 12])("is covered exactly once by %i shards", (count) => {
    const shards = Array.from({ length: count }, (_, index) =>
      describeRuns("--all", `--shard=${index + 1}/${count}`),
    );
    expect(shards.flat()).toEqual(describeRuns("--all"));
  });

  it("runs all cases on a scenario's first platform, and the tagged ones elsewhere and by default", () => {
    expect(describeRuns("--all", "tkestack", "tos")).toEqual([
      "tkestack 1.34 null",
      "tkestack 1.20 platforms",
      "tos 1.20 null",
    ]);
    expect(describeRuns("rotate")).toEqual(["rotate 1.34 default"]);
  });

  it.each([
    [["--shard=3/2"], "invalid shard 3/2"],
    [["--all", "rotation"], "unknown platform or scenario: rotation"],
    [["rotate", "tos"], "no case of tos is selected: add --all"],
  ])("refuses %j", (args, message) => {
    expect(() => selectRuns(args)).toThrow(message);
  });
});

describe("the recorded results", () => {
  const result = (status: CaseResult["status"], commit: string): CaseResult => ({
    status,
    commit,
    seconds: 1,
  });

  it("keep the commit of a case that did not run, and drop a case that no longer exists", () => {
    const earlier = {
      kept: result("passed", "old"),
      rerun: result("failed", "old"),
      removed: result("passed", "old"),
    };
    const merged = mergeResults(earlier, { kept: null, rerun: result("passed", "new"), added: null });
    expect(describeCases(merged)).toBe("1/3 passed (`old`); 1/3 passed (`new`); 1/3 not run");
    expect(describeCases({ added: null })).toBe("not run");
  });

  it("name the last commit that changed the code, and none while the code has uncommitted changes", () => {
    const cwd = freshFolder();
    const settings = ["user.name=test", "user.email=test@example.invalid", "commit.gpgsign=false"];
    const git = (...args: string[]) =>
      execFileSync("git", [...settings.flatMap((one) => ["-c", one]), ...args], { cwd, encoding: "utf8" });
    git("init", "--quiet");
    for (const file of ["main.ts", "README.md"]) {
      writeFileSync(join(cwd, file), "");
      git("add", file);
      git("commit", "-m", file);
    }
    expect(findTestedCommit(cwd)).toBe(git("rev-parse", "--short=8", "HEAD~").trim());
    writeFileSync(join(cwd, "main.ts"), "changed");
    expect(findTestedCommit(cwd)).toBeNull();
  });

  it.each([
    ["no failure", ["passed", "skipped"], false, ["passed", null]],
    ["a failed case", ["passed", "failed"], true, ["passed", "failed"]],
    ["a failed hook", ["passed", "skipped"], true, ["failed", null]],
  ])("record each case of a file with %s", (_, statuses, hasFailure, expected) => {
    const tests = statuses.map((status, index) => ({ fullName: `case ${index}`, status }));
    expect(Object.values(toCases(tests, hasFailure)).map((one) => one?.status ?? null)).toEqual(expected);
  });

  it("do not hide a failure behind repetitions on the same commit", () => {
    const passed = { one: result("passed", "a") };
    const repeated = mergeResults(mergeResults({ one: result("failed", "a") }, passed), passed);
    expect(describeCases(repeated)).toBe("1/1 **flaky** (`a`)");
  });
});

describe("recoveryTimes", () => {
  const startedAt = 100_000;
  const results = (probe: Sample["probe"], pattern: string): Sample[] =>
    pattern.split("").map((mark, index) => ({ probe, at: startedAt + index * 1000, ok: mark === "+" }));
  const lease = (probe: Sample["probe"], holder: string, renewedMs: number, readMs = renewedMs): Sample => ({
    probe,
    holder,
    ok: true,
    at: startedAt + readMs,
    renewed: startedAt + renewedMs,
  });
  const api = [...results("ready", "--++++"), ...results("write", "--+-++")];
  const scheduler = [lease("kube-scheduler", "a", 3000), lease("kube-scheduler", "a", 5000)];

  it("counts from the last failure and from the last change of leader", () => {
    const controllerManager = [
      lease("kube-controller-manager", "old", -9000, 2000),
      lease("kube-controller-manager", "restarted-again", 2500),
      lease("kube-controller-manager", "new", 4500),
      lease("kube-controller-manager", "new", 6500),
    ];
    expect(recoveryTimes([...api, ...scheduler, ...controllerManager], startedAt)).toEqual({
      readyMs: 2000,
      writesMs: 4000,
      leadersMs: 4500,
    });
  });

  it.each([
    ["was last renewed before the recovery", lease("kube-controller-manager", "old", -1000, 2000)],
    ["is no longer renewed", lease("kube-controller-manager", "dead", 1000, 9000)],
  ])("does not count a lease that %s", (_, sample) => {
    expect(recoveryTimes([...api, ...scheduler, sample], startedAt)).toBeNull();
  });

  it("reports nothing while writes still fail", () => {
    const leaders = [...scheduler, lease("kube-controller-manager", "new", 4500)];
    const samples = [...results("ready", "++"), ...results("write", "+-"), ...leaders];
    expect(recoveryTimes(samples, startedAt)).toBeNull();
  });
});
