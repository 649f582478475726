// Generates the tables of docs/reference/codes.md.
import type { Language } from "../../src/report/language.ts";
import { errorMeanings } from "./error-meanings.ts";
import { findingMeanings } from "./finding-meanings.ts";
import { type Blocks, code, type Descriptions, table } from "./markdown.ts";
import { refusalMeanings } from "./refusal-meanings.ts";

const header = { en: ["Code", "Meaning"], zh: ["代码", "含义"] };

export function codeBlocks(lang: Language): Blocks {
  const sortedTable = (meanings: Descriptions<string>): string =>
    table(
      header[lang],
      Object.entries(meanings)
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([name, meaning]) => [code(name), meaning[lang]]),
    );
  return {
    findings: sortedTable(findingMeanings),
    errors: sortedTable(errorMeanings),
    refusals: sortedTable(refusalMeanings),
  };
}
