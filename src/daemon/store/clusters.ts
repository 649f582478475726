// Maps cluster records to the tables `clusters`, `scans`, `plans`, `approvals` and `runs`.
import { groupBy } from "../../core/model/group-by.ts";
import { decodeScan } from "../model/decode-records.ts";
import { getPlanId } from "../model/plan-id.ts";
import {
  type ClusterRecord,
  type RunRecord,
  findPlanRejection,
  isOpenPlan,
  listPlans,
  type PlanRecord,
} from "../model/records.ts";
import { internScan, type ScanResult } from "../model/scan-result.ts";
import { savePlan, selectPlans } from "./plans.ts";
import { saveRuns } from "./runs.ts";
import { jsonColumn, type Sql, upsert } from "./sql.ts";

/** Release 0.2 stored neither of the optional fields. */
interface ClusterBody extends Omit<ClusterRecord, "scan" | "plan" | "runs" | "operationPlans" | "rejection"> {
  readonly operationPlans?: readonly string[];
  readonly rejection?: ClusterRecord["rejection"];
}

/** The number of clusters that are loaded with one query. It limits the memory that a large fleet needs at start-up. */
const pageSize = 100;

/** Stores the parts of `record` that differ from `before`. */
export async function saveCluster(
  sql: Sql,
  {
    before,
    record,
    revision,
  }: { before: ClusterRecord | undefined; record: ClusterRecord; revision: number },
): Promise<void> {
  const { scan, plan, runs, ...rest } = record;
  const body: ClusterBody = { ...rest, operationPlans: record.operationPlans.map(getPlanId) };
  const { id } = record.file;
  await upsert(sql, "clusters", { id, revision, plan: plan && getPlanId(plan), body: JSON.stringify(body) });
  if (scan !== before?.scan)
    await upsert(sql, "scans", { cluster: id, revision, body: JSON.stringify(scan) });
  const [oldPlans, plans] = [before === undefined ? [] : listPlans(before), listPlans(record)];
  for (const old of oldPlans.filter(isOpenPlan))
    if (!plans.some(({ summary }) => summary.digest === old.summary.digest))
      await savePlan(sql, { ...old, state: "stale", hold: null });
  for (const one of plans) if (!oldPlans.includes(one)) await savePlan(sql, one);
  if (runs !== before?.runs) await saveRuns(sql, before?.runs ?? [], runs);
}

/** Loads the clusters that have changed after `revision`. A scan that has not changed is taken from `known`. */
export async function loadChangedClusters(
  sql: Sql,
  revision: number,
  known: ReadonlyMap<string, ClusterRecord>,
): Promise<readonly ClusterRecord[]> {
  const ids = (await sql.all("SELECT id FROM clusters WHERE revision > ?", [revision])).map(({ id }) =>
    String(id),
  );
  const records: ClusterRecord[] = [];
  for (let start = 0; start < ids.length; start += pageSize) {
    const page = ids.slice(start, start + pageSize);
    const list = `(?${", ?".repeat(page.length - 1)})`;
    const rows = await sql.all(`SELECT id, body FROM clusters WHERE id IN ${list}`, page);
    const scanRows = await sql.all(
      `SELECT cluster, body FROM scans WHERE revision > ? AND cluster IN ${list}`,
      [revision, ...page],
    );
    const scans = new Map(
      scanRows.map((row) => {
        const scan = jsonColumn<ScanResult | null>(row, "body");
        return [String(row["cluster"]), scan && decodeScan(scan)];
      }),
    );
    const plans = await selectPlans(sql, `plans.id IN (SELECT plan FROM clusters WHERE id IN ${list})`, page);
    const runRows = await sql.all(
      `SELECT body FROM runs WHERE cluster IN ${list} ORDER BY sequence DESC`,
      page,
    );
    const runs = groupBy(
      runRows.map((row) => jsonColumn<RunRecord>(row, "body")),
      ({ order }) => order.cluster,
    );
    for (const row of rows) {
      const id = String(row["id"]);
      const scan = scans.get(id);
      const body = jsonColumn<ClusterBody>(row, "body");
      const plan = plans.find(({ cluster }) => cluster === id) ?? null;
      const operationPlans: PlanRecord[] = [];
      for (const planId of body.operationPlans ?? [])
        operationPlans.push(...(await selectPlans(sql, "plans.id = ?", [planId])));
      records.push({
        rejection: findPlanRejection(plan),
        ...body,
        operationPlans,
        scan: scan === undefined ? (known.get(id)?.scan ?? null) : scan && internScan(scan),
        plan,
        runs: runs.get(id) ?? [],
      });
    }
  }
  return records;
}
