// `needs` is the only way to skip a test, so that `npm test` can name everything that did not run.
import { readFileSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { describe, expect, it } from "vitest";

describe("other ways to skip a test", () => {
  const otherSkips = [
    /\.(?:skipIf|runIf)\b/,
    /\b(?:it|test|describe|suite)(?:\s*\.\w+)*\s*\.(?:skip|todo|only)\b/,
    /\bskip\(/,
    /\b(?:it|test|describe|suite)\b.*["`],\s*\{[^}]*\b(?:skip|todo|only):/,
    /^\s*\{[^}]*\b(?:skip|todo):[^}]*\},\n\s*(?:async )?\(/m,
    // A test that returns early passes without having run.
    /\bif \(.*\b(?:findProgram|locateProgram|needs|gete?uid)\b.*\)\s+(?:return|continue);/,
  ];
  const isSkipping = (source: string): boolean => otherSkips.some((pattern) => pattern.test(source));

  it.each([
    'it.skipIf(!hasEtcd)("title", body)',
    'describe\n  .runIf(isRoot)("title", body)',
    'describe.concurrent.skip("title", body)',
    'it.todo("title")',
    'it.only("title", body)',
    "context.skip()",
    'it("title", { skip: !isRoot }, body)',
    'it(\n  "title",\n  { skip: !isRoot },\n  async () => {',
    'if (findProgram("zsh") === null) return;',
  ])("include %j", (source) => {
    expect(isSkipping(source)).toBe(true);
  });

  it("are used by no test", () => {
    const directory = resolve(import.meta.dirname, "..");
    const offenders = readdirSync(directory, { recursive: true, encoding: "utf8" })
      .filter((name) => name.endsWith(".ts") && join(directory, name) !== import.meta.filename)
      .filter((name) => isSkipping(readFileSync(join(directory, name), "utf8")));
    expect(offenders, "declare the prerequisites with needs() instead").toEqual([]);
  });
});
