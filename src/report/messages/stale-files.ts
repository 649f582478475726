// Lists the files that differ from the plan, one per line. Hashes appear only in `-o json`.
import type { PlanDifference } from "../../core/model/faults.ts";

const most = 10;

interface Words {
  readonly change: (difference: PlanDifference) => string;
  readonly separator: string;
  readonly colon?: string;
  /** The prefix that is used if there is only one file. */
  readonly lead?: string;
  readonly more: (count: number) => string;
}

/** Formats the first ten files and the number of the remaining ones. A single file continues the current line. */
export function staleFiles(
  differences: readonly PlanDifference[],
  { change, separator, colon = ": ", lead = " ", more }: Words,
): string {
  const files = [...new Set(differences.map(({ address }) => address))];
  const lines = files.map((file) => {
    const own = differences.filter(({ address }) => address === file).map(change);
    return `${file === "" ? "" : `${file}${colon}`}${own.join(separator)}`;
  });
  if (lines.length === 1) return `${lead}${lines[0] ?? ""}`;
  const shown = lines.length > most ? [...lines.slice(0, most), more(lines.length - most)] : lines;
  return shown.map((line) => `\n  ${line}`).join("");
}
