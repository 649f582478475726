// Generates two tables from the recorded end-to-end results: by feature for operators, and by scenario for contributors.
import type { Language } from "../../src/report/language.ts";
import { platformNames, type Scenario, scenarioNames, scenarios } from "../e2e/matrix.mjs";
import type { CaseResult, CaseResults, Results } from "../e2e/results.mjs";
import { coverage, type Feature, features } from "./features.ts";
import { type Blocks, code, table } from "./markdown.ts";

const words = {
  en: {
    feature: "Feature",
    works: "Works",
    partly: "Partly tested",
    failing: "**Failing**",
    untested: "Not tested",
  },
  zh: { feature: "功能", works: "可用", partly: "部分测试", failing: "**未通过**", untested: "未测试" },
} as const;

const statusLabels = { passed: "passed", failed: "**failed**", flaky: "**flaky**" } as const;
const notRun = "not run";

export function compatibilityBlocks(lang: Language, results: Results): Blocks {
  const rows = (Object.keys(features) as Feature[]).map((feature) => [
    `[${features[feature][lang]}](${features[feature].page})`,
    ...platformNames.map((platform) => describeSupport(selectCases(results, feature, platform), lang)),
  ]);
  return { features: table([words[lang].feature, ...platformNames], rows) };
}

export function resultBlocks(results: Results): Blocks {
  const rows = scenarioNames.map((scenario) => [
    code(scenario),
    ...platformNames.map((platform) =>
      runsOn(scenario, platform) ? describeCases(results[`${scenario} ${platform}`] ?? {}) : "",
    ),
  ]);
  return { results: table(["Scenario", ...platformNames], rows) };
}

function runsOn(scenario: Scenario, platform: string): boolean {
  return scenarios[scenario].some((name) => name === platform);
}

/**
 * Returns the results of a feature's cases on a platform, with null for each case that has not run there. The cases include
 * those of each scenario's first platform, so that a selection of cases is not mistaken for all of them.
 */
function selectCases(results: Results, feature: Feature, platform: string): readonly (CaseResult | null)[] {
  return scenarioNames.flatMap((scenario) => {
    const covered = coverage[scenario];
    if (covered === null) return [];
    const [main, ...others] = covered;
    const cases = results[`${scenario} ${platform}`] ?? {};
    // Each site has its own Kubernetes version.
    const complete = scenario === "sites" ? platform : scenarios[scenario][0];
    const names = Object.keys({ ...results[`${scenario} ${complete}`], ...cases });
    if (names.length === 0)
      return main === feature || others.some(([, one]) => one === feature) ? [null] : [];
    return names
      .filter((name) => (others.find(([pattern]) => pattern.test(name))?.[1] ?? main) === feature)
      .map((name) => cases[name] ?? null);
  });
}

function describeSupport(cases: readonly (CaseResult | null)[], lang: Language): string {
  const ran = cases.filter((one) => one !== null);
  const passed = ran.filter(({ status }) => status === "passed").length;
  if (ran.length === 0) return words[lang].untested;
  if (passed === cases.length) return words[lang].works;
  const [label, count] =
    passed < ran.length ? [words[lang].failing, ran.length - passed] : [words[lang].partly, passed];
  return `${label} (${count}/${cases.length})`;
}

/** Counts the cases by status and commit, as in "2/5 passed (`6ed9d155`)". */
export function describeCases(cases: CaseResults): string {
  const all = Object.values(cases);
  const labels = all.map((one) =>
    one === null ? notRun : `${statusLabels[one.status]} (${code(one.commit)})`,
  );
  const counts = [...new Set(labels)]
    .toSorted((a, b) => Number(a === notRun) - Number(b === notRun))
    .map((label) => `${labels.filter((each) => each === label).length}/${all.length} ${label}`);
  return all.some((one) => one !== null) ? counts.join("; ") : notRun;
}
