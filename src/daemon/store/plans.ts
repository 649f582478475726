// Reads and writes the tables `plans` and `approvals`.
import { AppError } from "../../core/model/errors.ts";
import { getPlanId } from "../model/plan-id.ts";
import type { PlanRecord } from "../model/records.ts";
import { jsonColumn, numberColumn, type Sql, type SqlRow, type SqlValue, textColumn, upsert } from "./sql.ts";

export async function savePlan(sql: Sql, plan: PlanRecord): Promise<void> {
  const { decision, ...body } = plan;
  const { cluster, state, summary } = plan;
  const id = getPlanId(plan);
  await upsert(sql, "plans", { id, cluster, state, created_at: summary.madeAt, body: JSON.stringify(body) });
  if (decision === null) {
    await sql.all("DELETE FROM approvals WHERE plan = ?", [id]);
    return;
  }
  await upsert(sql, "approvals", {
    plan: id,
    decided_by: decision.by,
    decided_at: decision.at,
    is_automatic: Number(decision.isAutomatic),
    ticket: decision.ticket,
    reason: decision.reason,
    start_at: decision.startAt,
    until_at: decision.untilAt,
  });
}

/** Stores the file that `perennial plan --out` wrote, so that any replica can apply the plan. */
export async function savePlanDocument(sql: Sql, id: string, document: string): Promise<void> {
  await sql.all("UPDATE plans SET document = ? WHERE id = ?", [document, id]);
}

export async function loadPlanDocument(sql: Sql, id: string): Promise<string | null> {
  const [row] = await sql.all("SELECT document FROM plans WHERE id = ?", [id]);
  return textColumn(row, "document");
}

/** Returns the plans that match an SQL condition. */
export async function selectPlans(
  sql: Sql,
  condition: string,
  values: readonly SqlValue[],
): Promise<readonly PlanRecord[]> {
  const rows = await sql.all(
    `SELECT plans.body, approvals.* FROM plans LEFT JOIN approvals ON approvals.plan = plans.id WHERE ${condition}`,
    values,
  );
  return rows.map(toPlan);
}

/**
 * Finds a plan by its id, or by its digest alone, which release 0.1 used as the id.
 * @throws AppError `not-now` if several visible clusters have a plan with that digest
 */
export async function findPlan(
  sql: Sql,
  id: string,
  isVisible: (cluster: string) => boolean,
): Promise<PlanRecord | null> {
  const found = /^[\da-f]{64}$/.test(id)
    ? await selectPlans(sql, "plans.id LIKE ?", [`${id}-%`])
    : await selectPlans(sql, "plans.id = ?", [id.replaceAll("\0", "")]);
  const plans = found.filter(({ cluster }) => isVisible(cluster));
  if (plans.length <= 1) return plans[0] ?? null;
  const clusters = plans.map(({ cluster }) => cluster).toSorted();
  throw new AppError("not-now", { why: "plan-ambiguous", detail: clusters.join(", ") });
}

function toPlan(row: SqlRow): PlanRecord {
  const at = numberColumn(row, "decided_at");
  return {
    ...jsonColumn<Omit<PlanRecord, "decision">>(row, "body"),
    decision:
      at === null
        ? null
        : {
            by: String(row["decided_by"]),
            at,
            isAutomatic: numberColumn(row, "is_automatic") === 1,
            ticket: String(row["ticket"]),
            reason: String(row["reason"]),
            startAt: numberColumn(row, "start_at"),
            untilAt: numberColumn(row, "until_at"),
          },
  };
}
