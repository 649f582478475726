// Markdown helpers and the types that the parts of the reference generator share.
import type { Language } from "../../src/report/language.ts";

/** A Markdown text in every language for each key. */
export type Descriptions<Key extends string> = Readonly<Record<Key, Readonly<Record<Language, string>>>>;

/** The generated Markdown of one page, by the name of the block that it fills. */
export type Blocks = Readonly<Record<string, string>>;

export function code(text: string): string {
  return `\`${text}\``;
}

/** Returns the names as a list of code spans, with the language's separator. */
export function codeList(names: readonly string[], lang: Language): string {
  return names.map(code).join(lang === "zh" ? "、" : ", ");
}

export function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  return [header, header.map(() => "---"), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`)
    .join("\n");
}

/**
 * Replaces the text between each `<!-- generated: NAME -->` and `<!-- /generated -->` with the block of that name. Throws unless
 * the page has exactly one pair of markers for each block.
 */
export function fillBlocks(path: string, page: string, blocks: Blocks): string {
  const pattern = /^<!-- generated: (\S+) -->\n[^]*?^<!-- \/generated -->$/gm;
  const found = [...page.matchAll(pattern)]
    .map(([, name = ""]) => name)
    .sort()
    .join(", ");
  const expected = Object.keys(blocks).sort().join(", ");
  if (found !== expected)
    throw new Error(`${path} must have the generated blocks [${expected}], but has [${found}]`);
  return page.replace(
    pattern,
    (_, name: string) => `<!-- generated: ${name} -->\n\n${blocks[name]}\n\n<!-- /generated -->`,
  );
}
