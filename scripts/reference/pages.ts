// Lists the pages that have generated parts. scripts/generate.mjs writes and checks them.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Language } from "../../src/report/language.ts";
import { readResults } from "../e2e/results.mjs";
import { cliBlocks } from "./cli-blocks.ts";
import { codeBlocks } from "./code-blocks.ts";
import { compatibilityBlocks, resultBlocks } from "./compatibility-blocks.ts";
import { type Blocks, fillBlocks } from "./markdown.ts";
import { profileBlocks } from "./profile-blocks.ts";

const directories: Readonly<Record<Language, string>> = { en: "docs", zh: "docs/zh" };

export interface Page {
  readonly path: string;
  /** Returns the page with its generated blocks up to date. The text outside them is kept. */
  readonly source: () => string;
}

/** Returns the generated pages of the repository at `root`, in every language. */
export function referencePages(root: string): readonly Page[] {
  const generators = {
    "compatibility.md": (lang: Language) => compatibilityBlocks(lang, readResults(root)),
    "reference/cli.md": cliBlocks,
    "reference/codes.md": codeBlocks,
    "distributions/writing-a-profile.md": profileBlocks,
  };
  const translated = (Object.keys(directories) as Language[]).flatMap((lang) =>
    Object.entries(generators).map(([name, blocks]) =>
      createPage(join(root, directories[lang], name), () => blocks(lang)),
    ),
  );
  return [
    ...translated,
    createPage(join(root, "docs/development/e2e-results.md"), () => resultBlocks(readResults(root))),
  ];
}

function createPage(path: string, blocks: () => Blocks): Page {
  return { path, source: () => fillBlocks(path, readFileSync(path, "utf8"), blocks()) };
}
