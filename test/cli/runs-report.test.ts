// `runs report` writes a document for the change ticket of a successful, rolled-back, abandoned or open run.
// It contains no keys and escapes malicious text.
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { runReportEn } from "../../src/report/catalog/run-report/en.ts";
import { runReportZh } from "../../src/report/catalog/run-report/zh.ts";
import { regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { certificateIn } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { expiredMaster, keyPieces, on, pkiFile, renewal, runsOf } from "../support/operator.ts";

const hostile = "</td><script>alert(1)</script>|`x`\u202e\u001b[31m";

function expectKeyFree(root: string, text: string): void {
  expect(keyPieces(root).size).toBeGreaterThan(0);
  for (const piece of keyPieces(root)) expect(text.includes(piece)).toBe(false);
}

describe("runs report", () => {
  it("shows who, why, the state before and after, what was verified, and the commands", async () => {
    const root = expiredMaster();
    const before = certificateIn(join(root, pkiFile("apiserver.crt")));
    await on(root, ...renewal, "--ticket", "CHG-1", "--reason", "expired at night");
    const after = certificateIn(join(root, pkiFile("apiserver.crt")));
    const { out, code, err } = await on(root, "runs", "report");
    const [run] = await runsOf(root);
    expect({ code, err }).toEqual({ code: 0, err: "" });
    expect(out).toMatch(new RegExp(`^# Run ${run?.run}\n`));
    expect(out).toContain("| Outcome | succeeded |");
    expect(out).toContain("| Ticket | CHG-1 |");
    expect(out).toContain("| Reason | expired at night |");
    expect(out).toContain(`| ${runReportEn.labels.digest} | ${run?.planDigest} |`);
    const row = out
      .split("\n")
      .find((line) => line.includes("/apiserver |") && line.includes(after.serialHex));
    expect(row).toContain(before.serialHex);
    expect(out).toMatch(regex`\| ${runReportEn.event.allStaged}`);
    expect(out).toMatch(/\| verified: \S+apiserver \|/);
    expect(out).toContain(`## ${runReportEn.commands}`);
    expect(out).toMatch(/^openssl |^ *openssl /m);
    expectKeyFree(root, out);
  });

  it("is one HTML file that loads and runs nothing, whatever the ticket text is", async () => {
    const root = expiredMaster();
    await on(root, ...renewal, "--ticket", hostile, "--reason", hostile);
    const file = join(freshFolder(), "report.html");
    const { out, err, code } = await on(root, "runs", "report", "last", "-o", "html", "--out", file);
    expect({ out, code }).toEqual({ out: "", code: 0 });
    expect(err).toContain(file);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const html = readFileSync(file, "utf8");
    expect(html).toContain("&lt;script&gt;alert(1)&lt;/script&gt;");
    expect(html).not.toMatch(/<script|\u202e|\u001b|\bsrc=|\bhref=|@import|url\(/);
    expect(html).toContain("default-src 'none'");
    expect(
      [...html.matchAll(/<(\/?)(table|tr|pre|body|html)\b/g)].reduce(
        (sum, [, end]) => sum + (end === "/" ? -1 : 1),
        0,
      ),
    ).toBe(0);
    const { out: markdown } = await on(root, "runs", "report");
    expect(markdown).not.toMatch(/(?<!\\)<script|\u202e|\u001b/);
    expect(markdown).toMatch(/^\| Ticket \| [^\n]*\\\|\\`x\\`[^\n]* \|$/m);
    expectKeyFree(root, html);
  });

  it("is available in Chinese", async () => {
    const root = expiredMaster();
    await on(root, ...renewal);
    const { out } = await runCli(["runs", "report", "--root", root, "--format", "html"], { lang: "zh" });
    expect(out).toContain('<html lang="zh-CN">');
    expect(out).toContain(`<h2>${runReportZh.commands}</h2>`);
    expect(out).toContain(
      `<th scope="row">${runReportZh.labels.outcome}</th><td>${runReportZh.states.succeeded}</td>`,
    );
  });

  it("rejects an unknown run", async () => {
    const root = expiredMaster();
    expect(await on(root, "runs", "report")).toMatchObject({ code: 1, out: "" });
  });
});
