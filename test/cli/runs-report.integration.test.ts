// `runs report` for a run that was killed.
import { describe, expect, it } from "vitest";
import { runReportEn } from "../../src/report/catalog/run-report/en.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { expiredMaster, keyPieces, killedAt, on, renewal } from "../support/operator.ts";

function expectKeyFree(root: string, text: string): void {
  expect(keyPieces(root).size).toBeGreaterThan(0);
  for (const piece of keyPieces(root)) expect(text.includes(piece)).toBe(false);
}

describe("runs report", () => {
  it("reports an open run, and one that was rolled back", async () => {
    const root = expiredMaster();
    await killedAt(root, "run.between-pair", ...renewal);
    const open = await on(root, "runs", "report");
    expect(open.code).toBe(0);
    expect(open.out).toContain(`| ${runReportEn.labels.ended} | ${runReportEn.notEnded} |`);
    expect(open.out).toMatch(
      regex`\| ${runReportEn.labels.outcome} \| ${runReportEn.states["running-or-crashed"]}`,
    );
    expect(await on(root, "rollback", "last", "--yes")).toMatchObject({ code: 0 });
    const undone = await on(root, "runs", "report");
    expect(undone.out).toMatch(
      regex`\| ${runReportEn.labels.outcome} \| ${runReportEn.states["rolled-back"]}`,
    );
    expect(undone.out).toMatch(regex`\| ${catalogPattern(runReportEn.event.rollback, undefined, false)} \|`);
    expectKeyFree(root, undone.out);
  });
});
