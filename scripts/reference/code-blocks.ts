// Generates the tables of docs/reference/codes.md.
import { topics as english } from "../../src/report/catalog/actions/en.ts";
import { topics as chinese } from "../../src/report/catalog/actions/zh.ts";
import { collectField } from "../../src/report/catalog/topic.ts";
import type { Language } from "../../src/report/language.ts";
import { type Blocks, codeList, table } from "./markdown.ts";

const header = { en: ["Code", "Meaning"], zh: ["代码", "含义"] };

export function codeBlocks(lang: Language): Blocks {
  /** Codes that have the same meaning share a row. */
  const sortedTable = (kind: "findings" | "errors" | "refusals"): string => {
    const meanings: Readonly<Record<string, string>> = collectField<object, typeof kind, "meaning">(
      lang === "zh" ? chinese : english,
      kind,
      "meaning",
    );
    const codes = new Map<string, string[]>();
    for (const [name, meaning] of Object.entries(meanings).sort(([a], [b]) => (a < b ? -1 : 1)))
      codes.set(meaning, [...(codes.get(meaning) ?? []), name]);
    return table(
      header[lang],
      [...codes].map(([meaning, names]) => [codeList(names, lang), meaning]),
    );
  };
  return {
    findings: sortedTable("findings"),
    errors: sortedTable("errors"),
    refusals: sortedTable("refusals"),
  };
}
