// Formats Markdown tables of results.
import type { Comparison, PairedRound } from "../support/comparison.ts";

export function table(
  header: readonly string[],
  rows: readonly (readonly (string | number)[])[],
): readonly string[] {
  return [header, header.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`);
}

export function comparisonTable(
  unit: "s" | "ms",
  digits: number,
  rows: readonly Comparison[],
): readonly string[] {
  const format = (ms: number): string => (unit === "s" ? ms / 1000 : ms).toFixed(digits);
  const hasNotes = rows.some(({ note }) => note !== undefined);
  return table(
    [
      "Operation",
      "Baseline",
      `Perennial (${unit})`,
      `Baseline (${unit})`,
      "Ratio",
      "Target",
      ...(hasNotes ? ["Notes"] : []),
    ],
    rows.map((row) => [
      row.operation,
      row.baseline,
      format(row.perennialMs),
      format(row.baselineMs),
      `**${row.ratio.toFixed(2)}x**`,
      describeTarget(row),
      ...(hasNotes ? [row.note ?? ""] : []),
    ]),
  );
}

/** Lists the times of all rounds, and compares the worst ratio with the target. */
export function worstRoundTable(
  baseline: string,
  rounds: readonly PairedRound[],
  maxRatio: number,
): readonly string[] {
  const list = (side: keyof PairedRound): string => rounds.map((round) => round[side].toFixed(0)).join(", ");
  const worst = Math.max(...rounds.map(({ perennialMs, baselineMs }) => perennialMs / baselineMs));
  return table(
    ["Baseline", "Perennial, by round (ms)", "Baseline, by round (ms)", "Worst ratio", "Target"],
    [
      [
        baseline,
        list("perennialMs"),
        list("baselineMs"),
        `**${worst.toFixed(2)}x**`,
        `<= ${maxRatio}x: ${verdict(worst <= maxRatio)}`,
      ],
    ],
  );
}

export function verdict(isMet: boolean): string {
  return isMet ? "met" : "**missed**";
}

export function formatSeconds(times: readonly number[]): string {
  return times.map((ms) => (ms / 1000).toFixed(1)).join(", ");
}

export function formatCount(count: number): string {
  return count.toLocaleString("en-US");
}

function describeTarget({ ratio, target, perennialMs, isMet = true }: Comparison): string {
  if (target === null) return "";
  if ("maxMs" in target) return `<= ${target.maxMs} ms: ${verdict(isMet && perennialMs <= target.maxMs)}`;
  if ("maxRatio" in target) return `<= ${target.maxRatio}x: ${verdict(isMet && ratio <= target.maxRatio)}`;
  return `>= ${target.minSpeedup}x: ${verdict(isMet && ratio >= target.minSpeedup)}`;
}

/** A section of the page: a title and lines of Markdown. */
export interface Section {
  readonly title: string;
  readonly lines: readonly string[];
}
