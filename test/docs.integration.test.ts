// Runs the terminal sessions of the documentation.
import { spawnSync } from "node:child_process";
import { join, resolve } from "node:path";
import { describe, expect, it } from "vitest";
import { builtCli } from "./support/cli.ts";
import { needs } from "./support/prerequisites.ts";

const root = resolve(import.meta.dirname, "..");

describe("the documents", () => {
  it("show sessions whose commands still exit as they say", { ...needs("openssl"), timeout: 900_000 }, () => {
    const result = spawnSync(process.execPath, [join(root, "scripts/sessions.mjs"), "--check", builtCli()], {
      encoding: "utf8",
      timeout: 900_000,
    });
    expect(result.stderr).toBe("");
    expect(result.stdout).toMatch(/^\d+ sessions hold\n$/);
    expect(result.status).toBe(0);
  });
});
