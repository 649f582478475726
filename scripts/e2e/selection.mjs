// @ts-check
// Turns the arguments of `npm run test:e2e` into a list of runs.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { defaultPlatform, listAllRuns, platformNames, scenarioNames, selectShard } from "./matrix.mjs";

/** @typedef {import("./matrix.mjs").Run} Run */

export const usage = [
  "usage: npm run test:e2e -- [--list] [--all] [--shard I/N] [--platform NAME]... [--case REGEX] [SCENARIO]...",
  `platforms: ${platformNames.join(", ")}`,
  `scenarios: ${scenarioNames.join(", ")}`,
].join("\n");

/**
 * Without `--all`, selects the cases that have the tag `default`. The other arguments narrow the selection.
 * @param {string[]} args
 * @returns {{ readonly runs: readonly Run[], readonly casePattern: string | undefined, readonly isListed: boolean }}
 * @throws Error if an argument is invalid, or nothing is selected
 */
export function selectRuns(args) {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      all: { type: "boolean" },
      case: { type: "string" },
      list: { type: "boolean" },
      platform: { type: "string", multiple: true },
      shard: { type: "string" },
    },
  });
  const { all = false, list = false, platform: named = [], shard = "1/1" } = values;
  const unknown = [
    ...named.filter((name) => !platformNames.includes(name)),
    ...positionals.filter((name) => !scenarioNames.some((known) => known === name)),
  ];
  if (unknown.length > 0) throw new Error(`unknown platform or scenario: ${unknown.join(", ")}`);
  const [index = 0, count = 0] = /^\d+\/\d+$/.test(shard) ? shard.split("/").map(Number) : [];
  if (index < 1 || index > count) throw new Error(`invalid shard ${shard}: expected I/N, with I from 1 to N`);

  const matching = (all ? listAllRuns() : listDefaultRuns()).filter(
    ({ scenario, platform }) =>
      (named.length === 0 || named.includes(platform)) &&
      (positionals.length === 0 || positionals.includes(scenario)),
  );
  const missing = positionals.filter((name) => !matching.some(({ scenario }) => scenario === name));
  const runs = selectShard(matching, index, count);
  if (missing.length > 0 || runs.length === 0)
    throw new Error(
      `no case of ${missing.join(", ") || "any scenario"} is selected${all ? "" : ": add --all"}`,
    );
  return { runs, casePattern: values.case, isListed: list };
}

/** @returns {readonly Run[]} */
function listDefaultRuns() {
  return listAllRuns()
    .filter(({ scenario, platform }) => platform === defaultPlatform && hasDefaultCase(scenario))
    .map((run) => ({ ...run, tag: "default" }));
}

/** @param {string} scenario */
function hasDefaultCase(scenario) {
  const file = join(import.meta.dirname, `../../test/e2e/${scenario}.test.ts`);
  return existsSync(file) && /\bbyDefault\w*/.test(readFileSync(file, "utf8"));
}
