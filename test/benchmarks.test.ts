// The arithmetic of the benchmarks, and the page that is generated from their results.
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { renderPage, renderSections } from "../bench/report/page.ts";
import { readResults } from "../bench/results.ts";
import { compare } from "../bench/support/comparison.ts";
import { type Load, summarizeLoad } from "../bench/support/load-summary.ts";
import { pagePath } from "../bench/support/paths.ts";

describe("the benchmarks", () => {
  it("have an up-to-date page (run npm run bench -- --page)", () => {
    expect(readFileSync(pagePath, "utf8")).toBe(renderPage(readResults()));
  });

  it("take the median of the ratios of each round, and invert it for a speedup", () => {
    const labels = { operation: "", baseline: "" };
    const times = [
      [10, 20, 90],
      [40, 10, 180],
    ];
    expect(compare({ ...labels, target: null }, times)).toMatchObject({
      perennialMs: 20,
      baselineMs: 40,
      ratio: 0.5,
    });
    expect(compare({ ...labels, target: { minSpeedup: 1 } }, times).ratio).toBe(2);
  });

  it("compare the worst round with the target", () => {
    const rounds = [30, 150, 20].map((perennialMs) => ({ perennialMs, baselineMs: 100 }));
    const lines = renderSections({ check: { on: "", data: { kubeadm: "", runs: 1, rounds } } });
    expect(lines.join("\n")).toContain("| **1.50x** | <= 1x: **missed** |");
  });

  it.each([
    [10_000, 499, "| met | met |"],
    [10_001, 499, "| met | **missed** |"],
    [10_000, 500, "| **missed** | met |"],
  ])("evaluate %i ms and %i MiB for ten times as many nodes", (cpuMs, peakMib, verdicts) => {
    const data = [
      { count: 20, ms: 1000, cpuMs: 1000, peakMib: 100 },
      { count: 200, ms: 1000, cpuMs, peakMib },
    ];
    expect(renderSections({ "rotate-hosts": { on: "", data } }).join("\n")).toContain(verdicts);
  });

  const toDistant = (...series: readonly (readonly [latencyMs: number, ...perennialMs: number[]])[]) => ({
    on: "",
    data: {
      version: "",
      databaseBytes: 0,
      series: series.map(([latencyMs, ...times]) => ({
        latencyMs,
        rounds: times.map((perennialMs) => ({ perennialMs, baselineMs: 1000 })),
      })),
    },
  });

  it.each([
    [14_000, "| **20.0** | <= 20: met |"],
    [14_400, "| **21.0** | <= 20: **missed** |"],
  ])("derive the round trips from the median of %i ms", (ms, cells) => {
    const measured = toDistant([200, 9000, 6000, 5000], [600, 30_000, 13_000, ms]);
    expect(renderSections({ "distant-plan": measured }).join("\n")).toContain(cells);
  });

  it("compare the median over a slow link with the target of each job", () => {
    const measured = toDistant([100, 500, 9000, 700]);
    expect(renderSections({ "distant-snapshot": measured }).join("\n")).toContain("**0.70x** | <= 1.5x: met");
    expect(renderSections({ "distant-recover": measured }).join("\n")).toContain(
      "**0.70x** | <= 0.6x: **missed**",
    );
  });

  it.each([
    [3000, "met"],
    [3001, "**missed**"],
  ])("judge an endpoint by the worse writer of the median round, with a gap of %i ms", (ms, result) => {
    const rounds = [500, 9000, ms].map((worse) =>
      [100, worse].map((longestGapMs) => ({ name: "", writes: 10, failed: 1, retried: 0, longestGapMs })),
    );
    const data = { version: "", jobs: [{ command: "renew", rounds }] };
    const text = renderSections({ "behind-nginx": { on: "", data } }).join("\n");
    expect(text).toContain("| 6 of 60 |");
    expect(text).toContain(`<= 3 s: ${result}`);
  });

  it("count failed writes, gaps and unhealthy members within a period", () => {
    const load: Load = {
      members: ["m1", "m2"],
      writes: [
        [0, 10, 1, 1],
        [10, 20, 1, 2],
        [20, 300, 6, null],
        [300, 320, 1, 3],
        [320, 330, 1, 3],
      ],
      samples: [
        [
          [0, 5, 1],
          [100, 105, 0],
        ],
        [[0, 6, 1]],
      ],
    };
    expect(summarizeLoad(load, 0, 15)).toEqual({
      writes: 2,
      failed: 0,
      isInOrder: true,
      longestGapMs: 10,
      fewestHealthy: 2,
    });
    expect(summarizeLoad(load, 0, 400)).toEqual({
      writes: 5,
      failed: 1,
      isInOrder: false,
      longestGapMs: 300,
      fewestHealthy: 1,
    });
  });
});
