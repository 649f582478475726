// Lists the generated pages of the reference. scripts/generate.mjs writes and checks them.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Language } from "../../src/report/language.ts";
import { cliBlocks } from "./cli-blocks.ts";
import { codeBlocks } from "./code-blocks.ts";
import { fillBlocks } from "./markdown.ts";
import { profileBlocks } from "./profile-blocks.ts";

const directories: Readonly<Record<Language, string>> = { en: "docs/reference", zh: "docs/zh/reference" };
const generators = { "cli.md": cliBlocks, "codes.md": codeBlocks, "profile-schema.md": profileBlocks };

export interface Page {
  readonly path: string;
  /** Returns the page with its generated blocks up to date. The text outside them is kept. */
  readonly source: () => string;
}

/** Returns the generated pages of the repository at `root`, in every language. */
export function referencePages(root: string): readonly Page[] {
  return (Object.keys(directories) as Language[]).flatMap((lang) =>
    Object.entries(generators).map(([name, blocks]) => {
      const path = join(root, directories[lang], name);
      return { path, source: () => fillBlocks(path, readFileSync(path, "utf8"), blocks(lang)) };
    }),
  );
}
