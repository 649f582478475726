// Reads and writes the tables `runs` and `run_lines`.
import { decodeRunLine } from "../model/decode-records.ts";
import { planId } from "../model/plan-id.ts";
import type { RunRecord } from "../model/records.ts";
import type { RunLine } from "../model/run.ts";
import { jsonColumn, type Sql } from "./sql.ts";

/** Stores the differences between two lists of a cluster's runs, which are sorted newest first. */
export async function saveRuns(
  sql: Sql,
  before: readonly RunRecord[],
  runs: readonly RunRecord[],
): Promise<void> {
  for (const { order } of before) {
    if (runs.some((run) => run.order.key === order.key)) continue;
    await sql.all("DELETE FROM runs WHERE id = ?", [order.key]);
    await sql.all("DELETE FROM run_lines WHERE run = ?", [order.key]);
  }
  for (const run of runs.toReversed()) {
    if (before.includes(run)) continue;
    const { key, cluster, plan: digest } = run.order;
    // The sequence number orders the runs, because the clocks of replicas can differ.
    await sql.all(
      `INSERT INTO runs (id, cluster, sequence, plan, body)
       VALUES (?, ?, (SELECT COALESCE(MAX(sequence), 0) + 1 FROM runs WHERE cluster = ?), ?, ?)
       ON CONFLICT (id) DO UPDATE SET body = excluded.body`,
      [key, cluster, cluster, digest === null ? null : planId({ cluster, digest }), JSON.stringify(run)],
    );
  }
}

/** Stores the lines of a run from index `from` on. */
export async function appendRunLines(
  sql: Sql,
  run: string,
  { lines, from }: { lines: readonly RunLine[]; from: number },
): Promise<void> {
  for (const [index, line] of lines.slice(from).entries())
    await sql.all("INSERT INTO run_lines (run, number, body) VALUES (?, ?, ?) ON CONFLICT DO NOTHING", [
      run,
      from + index,
      JSON.stringify(line),
    ]);
}

export async function loadRunLines(sql: Sql, run: string): Promise<readonly RunLine[]> {
  const rows = await sql.all("SELECT body FROM run_lines WHERE run = ? ORDER BY number", [run]);
  return rows.map((row) => decodeRunLine(jsonColumn<RunLine>(row, "body")));
}
