// A release cannot ship an unsupported Node.js. No test here depends on today's date.
import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { resolve } from "node:path";
import { expect, it } from "vitest";
import { checkNodeSupport, imageNode, packageNode } from "../../scripts/bundled-node.mjs";
import { freshFolder } from "../support/fixtures.ts";

const release = { version: "20.20.2", endOfLife: "2026-04-30" };
const sourceTime = Date.parse("2025-06-01");

it("warns from six months before the end of support, and still rebuilds older sources", () => {
  expect(checkNodeSupport({ sourceTime, now: sourceTime }, release)).toBeNull();
  for (const today of ["2025-12-01", "2030-01-01"])
    expect(checkNodeSupport({ sourceTime, now: Date.parse(today) }, release)).toContain("2026-04-30");
});

it.each([
  ["package.mjs", ["--platform", "linux-x64"], packageNode],
  ["image.mjs", [], imageNode],
])("%s refuses sources from after the end of support", (script, args, node) => {
  const out = freshFolder();
  // Without PATH, npm cannot be started: nothing is downloaded even if the check is broken.
  const env = { PATH: out, SOURCE_DATE_EPOCH: String(Date.parse(node.endOfLife) / 1000) };
  const command = [resolve(import.meta.dirname, "../../scripts", script), "--out", out, ...args];
  const { status, stderr } = spawnSync(process.execPath, command, { env, encoding: "utf8" });
  expect(stderr).toContain(`support for Node.js ${node.version} ends on ${node.endOfLife}`);
  expect(status).toBe(1);
  expect(readdirSync(out)).toEqual([]);
});
