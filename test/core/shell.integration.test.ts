// Runs shellcheck on the shell functions of core/shell. Their behaviour is tested with the code that uses
// them.
import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, it } from "vitest";
import { needs } from "../support/prerequisites.ts";

const directory = resolve(import.meta.dirname, "../../src/core/shell");
const files = readdirSync(directory).filter((name) => name.endsWith(".sh"));

it("passes shellcheck in every file", needs("shellcheck"), () => {
  expect(files.length).toBeGreaterThan(10);
  const { stdout, stderr } = spawnSync(
    "shellcheck",
    ["--format", "gcc", ...files.map((name) => join(directory, name))],
    {
      encoding: "utf8",
    },
  );
  expect([stdout, stderr]).toEqual(["", ""]);
});
