// Collects a node's facts for a rehearsal, and compares the findings of the two.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { runCli } from "./cli.ts";
import { freshFolder } from "./fixtures.ts";

export const now = Date.parse("2026-11-30T12:00:00Z");

/** Writes a node's collected facts to a separate directory. */
export async function collected(
  root: string,
  name = "facts.txt",
  directory = freshFolder(),
): Promise<string> {
  const { code, out } = await runCli(["collect", "--root", root]);
  expect(code).toBe(0);
  writeFileSync(join(directory, name), out);
  return join(directory, name);
}

/** Omits everything that names the root, and the hashes of regenerated files. */
export async function check(words: readonly string[]): Promise<unknown> {
  const { out, err } = await runCli(["check", "-o", "json", ...words], { now });
  expect(err).toBe("");
  const [, root = "/"] = words[0] === "--root" ? words : [];
  const text = out
    .replaceAll(` --root ${root}`, "")
    .replaceAll(`"root": "${root}"`, '"root": "/"')
    // Commands for files use paths under the root.
    .replaceAll(`${root}/etc/`, "/etc/")
    .replaceAll(`${root}/root/`, "/root/")
    .replaceAll(/"sha256": "[0-9a-f]{64}"/g, '"sha256": ""')
    .replaceAll(/SHA256:[0-9a-f]+/g, "SHA256");
  return JSON.parse(text);
}
