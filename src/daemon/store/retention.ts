// Deletes old history entries, notifications and plans.
import { dayMs } from "../../core/model/duration.ts";
import type { Sql } from "./sql.ts";

export async function deleteOldRows(sql: Sql, now: number): Promise<void> {
  await sql.all("DELETE FROM history WHERE at < ?", [now - 730 * dayMs]);
  await sql.all("DELETE FROM notifications WHERE at < ?", [now - 90 * dayMs]);
  await sql.all(
    `DELETE FROM plans WHERE created_at < ?
     AND NOT EXISTS (SELECT 1 FROM clusters WHERE clusters.plan = plans.id)
     AND NOT EXISTS (SELECT 1 FROM runs WHERE runs.plan = plans.id)`,
    [now - 90 * dayMs],
  );
  await sql.all(
    "DELETE FROM approvals WHERE NOT EXISTS (SELECT 1 FROM plans WHERE plans.id = approvals.plan)",
  );
}
