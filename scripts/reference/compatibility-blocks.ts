// Generates the table of docs/compatibility.md from the recorded results of the end-to-end tests.
import type { Language } from "../../src/report/language.ts";
import { platformNames, scenarioNames, scenarios } from "../e2e/matrix.mjs";
import type { CaseResults, Results } from "../e2e/results.mjs";
import { type Blocks, code, table } from "./markdown.ts";

const words = {
  en: {
    scenario: "Scenario",
    passed: "passed",
    failed: "**failed**",
    flaky: "**flaky**",
    notRun: "not run",
    and: "; ",
  },
  zh: {
    scenario: "场景",
    passed: "通过",
    failed: "**失败**",
    flaky: "**不稳定**",
    notRun: "未运行",
    and: "；",
  },
} as const;

export function compatibilityBlocks(lang: Language, results: Results): Blocks {
  const rows = scenarioNames.map((scenario) => [
    code(scenario),
    ...platformNames.map((platform) =>
      scenarios[scenario].some((name) => name === platform)
        ? describeCases(results[`${scenario} ${platform}`] ?? {}, lang)
        : "",
    ),
  ]);
  return { results: table([words[lang].scenario, ...platformNames], rows) };
}

/** Counts the cases by status and commit, as in "2/5 passed (`6ed9d155`)". */
export function describeCases(cases: CaseResults, lang: Language): string {
  const all = Object.values(cases);
  const labels = all.map((one) =>
    one === null ? words[lang].notRun : `${words[lang][one.status]} (${code(one.commit)})`,
  );
  const counts = [...new Set(labels)]
    .toSorted((a, b) => Number(a === words[lang].notRun) - Number(b === words[lang].notRun))
    .map((label) => `${labels.filter((each) => each === label).length}/${all.length} ${label}`);
  return all.some((one) => one !== null) ? counts.join(words[lang].and) : words[lang].notRun;
}
