// When stdout cannot be written (`> /dev/full`, a full disk), the tool reports the lost output, finishes its
// work, and does not report a bug.
import { spawnSync } from "node:child_process";
import { closeSync, openSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { foreignText } from "../../src/core/model/reason.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { catalogPattern, multilineRegex, regex } from "../support/catalog-patterns.ts";
import { builtCli, runCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";
import { today } from "../support/hostile.ts";
import { snapshotTree } from "../support/tree.ts";

function intoFull(
  args: readonly string[],
  lang = "C",
): { readonly code: number | null; readonly err: string } {
  const stdout = openSync("/dev/full", "w");
  try {
    const { status, stderr } = spawnSync(process.execPath, [builtCli(), ...args], {
      stdio: ["ignore", stdout, "pipe"],
      env: { PATH: process.env["PATH"] ?? "", LANG: lang },
      encoding: "utf8",
    });
    return { code: status, err: stderr };
  } finally {
    closeSync(stdout);
  }
}

const root = fixture("kubeadm-ecdsa-expired/m1");

describe("stdout on a full disk", () => {
  it.each([["check", "--root", root], ["plan", "-o", "json", "--root", root], ["--help"]])(
    "read-only %s reports what was lost and why, and offers no rollback",
    (...args) => {
      const before = snapshotTree(root, []);
      const { code, err } = intoFull(args);
      expect(code).toBe(1);
      expect(err).toMatch(
        multilineRegex`^error: ${catalogPattern(en.errors["output-lost"], { cause: reasonText(foreignText("ENOSPC"), "en"), work: "looked" })}$`,
      );
      expect(err).not.toMatch(
        regex`${catalogPattern(en.errors.internal)}|${en.actions["report-bug"]}|rollback|resume`,
      );
      expect(snapshotTree(root, [])).toEqual(before);
    },
  );

  it("a renewal runs to completion and names its journal", async () => {
    const tree = fixture("kubeadm-ecdsa-expired/m1");
    const { code, err } = intoFull(["renew", "--yes", "--root", tree]);
    expect(code).toBe(1);
    expect(err).toMatch(catalogPattern(en.errors["output-lost"], { work: "done" }));
    expect(err).toContain(`perennial runs show last --root ${tree}`);
    expect(readdirSync(join(tree, "var/lib/perennial/runs"))).toHaveLength(1);
    const list = await runCli(["runs", "list", "-o", "json", "--root", tree]);
    expect(list.out).toContain('"succeeded"');
  });

  it("is reported in Chinese", () => {
    const { err } = intoFull(["check", "--root", root], "zh_CN.UTF-8");
    expect(err).toMatch(
      catalogPattern(zh.errors["output-lost"], {
        cause: reasonText(foreignText("ENOSPC"), "zh"),
        work: "looked",
      }),
    );
  });
});

describe("no prompt follows output that could not be written", () => {
  it("renew without --yes starts nothing", async () => {
    const tree = fixture("kubeadm-ecdsa-expired/m1");
    const before = snapshotTree(tree, []);
    const result = await runCli(["renew", "--root", tree], {
      now: today,
      answer: "yes",
      unwritten: "ENOSPC",
    });
    expect(result.code).toBe(1);
    expect(result.err).toMatch(catalogPattern(en.errors["output-lost"], { work: "not-begun" }));
    expect(result.err.match(/^error: /gm)).toHaveLength(1);
    expect(snapshotTree(tree, [])).toEqual(before);
  });
});

it.each([
  ["plan", "--out", "/dev/full", "ENOSPC"],
  ["plan", "--out", "/nonexistent/x", "ENOENT"],
])("%s %s %s does not mention a run", async (command, option, path, why) => {
  const result = await runCli([command, option, path, "--root", root], { now: today });
  expect(result.code).toBe(1);
  expect(result.err).toContain(
    `error: ${en.errors["out-failed"]({ path, cause: reasonText(foreignText(why), "en") })}`,
  );
  expect(result.err).not.toMatch(/resume|rollback|lsattr/);
});
