// Runs unit tests of the alerting rules with promtool.
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Language } from "../../src/report/language.ts";
import { renderAlertRules, type RulesForm } from "../../src/report/metrics/alert-rules.ts";
import { freshFolder } from "./fixtures.ts";

/** Constant series, as `NAME{LABELS} VALUE`. Time starts at 0. */
export type Series = readonly string[];

export function toInput(series: Series, minutes: number): object {
  const input = series.map((line) => {
    const at = line.lastIndexOf(" ");
    return { series: line.slice(0, at), values: `${line.slice(at + 1)}x${minutes}` };
  });
  return { interval: "1m", input_series: input };
}

/** Returns `passed`, or the output of promtool. */
export function runPromtool(form: RulesForm, tests: readonly object[], lang: Language = "en"): string {
  return testRules(renderAlertRules(form, lang), tests);
}

/** Returns the labels, as `NAME="VALUE"`, of each alert that fires after 70 minutes. */
export function listFiringAlerts(rules: string, series: Series): readonly (readonly string[])[] {
  // promtool prints the samples only if they differ from the expected ones.
  const query = { expr: 'ALERTS{alertstate="firing"}', eval_time: "70m", exp_samples: [] };
  const output = testRules(rules, [{ ...toInput(series, 70), promql_expr_test: [query] }]);
  const samples = /got: (.*)/.exec(output)?.[1]?.match(/\{[^}]*\}/g) ?? [];
  return samples.map((sample) =>
    (sample.match(/\w+="[^"]*"/g) ?? []).filter((label) => !label.startsWith("__")),
  );
}

function testRules(rules: string, tests: readonly object[]): string {
  const directory = freshFolder();
  writeFileSync(join(directory, "rules.yaml"), rules);
  const path = join(directory, "test.yaml");
  writeFileSync(path, JSON.stringify({ rule_files: ["rules.yaml"], evaluation_interval: "5m", tests }));
  const { stdout, stderr, status } = spawnSync("promtool", ["test", "rules", path], { encoding: "utf8" });
  return status === 0 ? "passed" : `${stdout}${stderr}`;
}
