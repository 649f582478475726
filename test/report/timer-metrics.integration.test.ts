// The metrics of deploy/perennial-renew, with a script in place of Perennial, and the alerts that they raise.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { renderAlertRules } from "../../src/report/metrics/alert-rules.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { listFiringAlerts, type Series } from "../support/promtool.ts";

const script = join(import.meta.dirname, "../../deploy/perennial-renew");

function runTimer(directory: string, body: string, variables = {}) {
  writeFileSync(join(directory, "perennial"), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  const env = { PATH: `${directory}:${process.env["PATH"]}`, METRICS_DIR: directory, ...variables };
  return spawnSync("sh", ["-c", 'umask 077; exec sh "$0"', script], {
    cwd: directory,
    env,
    encoding: "utf8",
  });
}

function listAlerts(series: Series): readonly string[] {
  const labels = listFiringAlerts(renderAlertRules("check", "en"), series).flat();
  return labels.flatMap((label) => /^alertname="(.*)"/.exec(label)?.[1] ?? []);
}

it("passes shellcheck", needs("shellcheck"), () => {
  expect(spawnSync("shellcheck", [script], { encoding: "utf8" })).toMatchObject({ status: 0, stdout: "" });
});

it.each([
  ["exit 0", 0, []],
  ["exit 3", 3, ["PerennialTimerIncomplete"]],
  ["exit 4", 4, ["PerennialTimerFailed"]],
  ["kill -KILL $$", 137, ["PerennialTimerFailed"]],
  ["exec sleep 60", 124, ["PerennialTimerFailed"]],
])("exports the result of `%s`", needs("promtool"), (body, code, alerts) => {
  const directory = freshFolder();
  expect(runTimer(directory, body, code === 124 ? { RENEW_TIMEOUT: "0.1" } : {}).status).toBe(code);
  const file = join(directory, "perennial-renew.prom");
  const input = readFileSync(file, "utf8");
  expect(statSync(file).mode & 0o777).toBe(0o644);
  expect(spawnSync("promtool", ["check", "metrics"], { input }).status).toBe(0);
  expect(listAlerts(input.match(/^\w.*/gm) ?? [])).toEqual(alerts);
});

it("keeps the previous result during a renewal", () => {
  const directory = freshFolder();
  runTimer(directory, "exit 4");
  const { stdout } = runTimer(directory, "cat perennial-renew.prom");
  expect(stdout).toContain("\nperennial_timer_running 1\n");
  expect(stdout).toContain("\nperennial_timer_exit_code 4\n");
});

it("renews, but fails, if it cannot export the metrics", () => {
  const directory = freshFolder();
  expect(runTimer(directory, ": >renewed", { METRICS_DIR: join(directory, "perennial") }).status).toBe(1);
  expect(existsSync(join(directory, "renewed"))).toBe(true);
});

it.each([
  [1, 1, []],
  [3, 1, ["PerennialTimerStalled"]],
  [24, 0, []],
  [48, 0, ["PerennialTimerStalled"]],
])(
  "a start %i hours before the first scrape, with running=%i, raises %j",
  needs("promtool"),
  (hours, running, alerts) => {
    const started = `perennial_timer_started_timestamp_seconds ${-hours * 3600}`;
    expect(listAlerts([started, `perennial_timer_running ${running}`])).toEqual(alerts);
  },
);
