// Every npm script that runs a file of this project can be the first command in a fresh clone, and installs only once.
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import manifest from "../../package.json" with { type: "json" };
import { hasLockedPackages } from "../../scripts/setup.mjs";
import { freshFolder } from "../support/fixtures.ts";

const root = resolve(import.meta.dirname, "../..");

describe("without node_modules", () => {
  const entries = new Set(
    Object.values(manifest.scripts).flatMap((line) => /^node (\S+)/.exec(line)?.[1] ?? []),
  );
  let clone = "";
  beforeAll(() => {
    clone = freshFolder();
    for (const path of ["scripts", "bench", "package.json", "package-lock.json"])
      cpSync(join(root, path), join(clone, path), { recursive: true });
    // This npm fails, which ends the script.
    writeFileSync(join(clone, "npm"), "#!/bin/sh\nexit 42\n", { mode: 0o755 });
  });

  it.each([...entries])("%s imports no dependency before it calls npm", (entry) => {
    const env = { PATH: clone, TMPDIR: clone };
    const { status, stderr } = spawnSync(process.execPath, [entry], { cwd: clone, env, encoding: "utf8" });
    // The end-to-end runner stops earlier, because the copy has no scenarios. Its imports are resolved by then.
    expect(status, stderr).toBe(entry === "scripts/test-e2e.mjs" ? 2 : 42);
  });

  it("covers the scripts of the README and the installation guide", () => {
    const scripts: Readonly<Record<string, string>> = manifest.scripts;
    const text = ["README.md", "docs/install.md"]
      .map((path) => readFileSync(join(root, path), "utf8"))
      .join("");
    const names = text.match(/(?<=\bnpm run )[\w:-]+|(?<=\bnpm )(?:start|test)\b/g) ?? [];
    expect(names).toContain("image");
    for (const name of names) expect(scripts[name], name).toMatch(/^node /);
  });
});

describe("an installation", () => {
  const tool = { version: "1.0.0", integrity: "sha512-a" };
  const locked = { "": { version: "9.0.0" }, tool, native: { ...tool, optional: true } };

  it("by npm is recognized", () => {
    expect(hasLockedPackages(root)).toBe(true);
  });

  it.each([
    ["is kept without the packages of other platforms", { tool }, true],
    ["is repeated if a package is missing", { native: tool }, false],
    ["is repeated if a version differs", { tool, native: { ...tool, version: "0.9.0" } }, false],
    ["is repeated if a hash differs", { tool: { ...tool, integrity: "sha512-b" } }, false],
    ["is repeated if a package was removed from the lock file", { tool, former: tool }, false],
  ])("%s", (_, packages, expected) => {
    const directory = freshFolder();
    mkdirSync(join(directory, "node_modules"));
    writeFileSync(join(directory, "package-lock.json"), JSON.stringify({ packages: locked }));
    writeFileSync(join(directory, "node_modules/.package-lock.json"), JSON.stringify({ packages }));
    expect(hasLockedPackages(directory)).toBe(expected);
  });
});
