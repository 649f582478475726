// Checks the systemd unit in deploy/, and the rules that the program prints.
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { parseAllDocuments } from "yaml";
import { builtCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";

const directory = join(import.meta.dirname, "../../deploy");
const read = (name: string): string => readFileSync(join(directory, name), "utf8");

it("systemd-analyze accepts the unit", needs("systemd-analyze"), () => {
  const path = join(freshFolder(), "perennial.service");
  // Enables the settings that the comments suggest.
  const unit = read("perennial.service").replace(/^# (?=\w+=)/gm, "");
  writeFileSync(path, unit.replaceAll("/usr/local/bin/perennial", process.execPath));
  const { status, stderr } = spawnSync("systemd-analyze", ["verify", path], { encoding: "utf8" });
  expect(stderr).not.toContain("perennial.service");
  expect(status).toBe(0);
});

it("printed rules do not depend on how the program was called", () => {
  const args = [builtCli(), "serve", "/etc/my clusters", "--print-rules", "kubernetes"];
  const env = { PERENNIAL_CALLED: "bin/perennial" };
  const { stdout } = spawnSync(process.execPath, args, { env, encoding: "utf8" });
  expect(parseAllDocuments(stdout)[0]?.toJS()).toMatchObject({ metadata: { name: "perennial" } });
  expect(stdout).toContain("journalctl -u perennial ");
});
