// The database schema, as a list of migrations. A released migration is never edited.
import { AppError } from "../../core/model/errors.ts";
import type { RunRecord } from "../model/records.ts";
import { type Sql, jsonColumn } from "./sql.ts";

const migrations: readonly (readonly string[])[] = [
  [
    `CREATE TABLE history (
      id BIGINT PRIMARY KEY,
      at BIGINT NOT NULL,
      cluster TEXT NOT NULL,
      standing TEXT,
      run TEXT,
      body TEXT NOT NULL
    )`,
    "CREATE INDEX history_of_cluster ON history (cluster, id)",
  ],
  [
    "ALTER TABLE history ADD COLUMN status TEXT",
    // One row. Every change of a cluster increments it first, which makes the replicas take turns.
    "CREATE TABLE revision (number BIGINT NOT NULL, history_id BIGINT NOT NULL, notification_id BIGINT NOT NULL)",
    "INSERT INTO revision (number, history_id, notification_id) SELECT 0, COALESCE(MAX(id), 0), 0 FROM history",
    "CREATE TABLE clusters (id TEXT PRIMARY KEY, revision BIGINT NOT NULL, plan TEXT, body TEXT NOT NULL)",
    "CREATE INDEX clusters_by_revision ON clusters (revision)",
    ...["sessions", "api_tokens"].map(
      (table) => `CREATE TABLE ${table} (
        hash TEXT PRIMARY KEY,
        owner TEXT NOT NULL,
        identity TEXT NOT NULL,
        expires_at BIGINT NOT NULL,
        details TEXT NOT NULL
      )`,
    ),
    "CREATE TABLE scans (cluster TEXT PRIMARY KEY, revision BIGINT NOT NULL, body TEXT NOT NULL)",
    `CREATE TABLE plans (
      id TEXT PRIMARY KEY,
      cluster TEXT NOT NULL,
      state TEXT NOT NULL,
      created_at BIGINT NOT NULL,
      body TEXT NOT NULL,
      document TEXT
    )`,
    // A row without start_at is a rejection.
    `CREATE TABLE approvals (
      plan TEXT PRIMARY KEY,
      decided_by TEXT NOT NULL,
      decided_at BIGINT NOT NULL,
      is_automatic INTEGER NOT NULL,
      ticket TEXT NOT NULL,
      reason TEXT NOT NULL,
      start_at BIGINT,
      until_at BIGINT
    )`,
    `CREATE TABLE runs (
      id TEXT PRIMARY KEY,
      cluster TEXT NOT NULL,
      sequence BIGINT NOT NULL,
      plan TEXT,
      body TEXT NOT NULL
    )`,
    "CREATE INDEX runs_of_cluster ON runs (cluster, sequence)",
    "CREATE TABLE run_lines (run TEXT NOT NULL, number BIGINT NOT NULL, body TEXT NOT NULL, PRIMARY KEY (run, number))",
    "CREATE TABLE receivers (name TEXT PRIMARY KEY, seen_at BIGINT NOT NULL, body TEXT NOT NULL)",
    "CREATE TABLE open_alerts (receiver TEXT NOT NULL, cluster TEXT NOT NULL, body TEXT NOT NULL, PRIMARY KEY (receiver, cluster))",
    "CREATE TABLE imported_alerts (cluster TEXT PRIMARY KEY, site TEXT NOT NULL, body TEXT NOT NULL)",
    `CREATE TABLE outbox (
      receiver TEXT NOT NULL,
      id BIGINT NOT NULL,
      cluster TEXT NOT NULL,
      created_at BIGINT NOT NULL,
      priority INTEGER NOT NULL,
      rejections INTEGER NOT NULL,
      retry_at BIGINT NOT NULL,
      body TEXT NOT NULL,
      PRIMARY KEY (receiver, id)
    )`,
    "CREATE INDEX outbox_by_priority ON outbox (receiver, priority, id)",
    "CREATE INDEX outbox_of_cluster ON outbox (receiver, cluster)",
    "CREATE TABLE notifications (id BIGINT PRIMARY KEY, at BIGINT NOT NULL, cluster TEXT NOT NULL, body TEXT NOT NULL)",
  ],
  [
    "CREATE TABLE replicas (name TEXT PRIMARY KEY, site TEXT NOT NULL, seen_at BIGINT NOT NULL, files TEXT NOT NULL)",
    // Replicas check the schema only when they connect, and read this table every second. A new name disconnects the old ones.
    "ALTER TABLE revision RENAME TO revision_3",
  ],
  // Older replicas would resume and roll back runs without the required approvals.
  ["ALTER TABLE revision_3 RENAME TO revision_4"],
];

/** Every migration must rename this table. */
export const revisionTable = `revision_${migrations.length}`;
/** A run whose heartbeat is older has lost its replica. */
const maxHeartbeatAgeMs = 60_000;

/** An arbitrary key for PostgreSQL's advisory lock. */
const migrationLock = 9793;

class MigrationPostponed extends Error {}

/** Checks whether an outage affects only the replicas of this release, because the database has the schema of another. */
export function isSchemaMismatch({ code, cause }: AppError): boolean {
  return code === "database-too-new" || cause instanceof MigrationPostponed;
}

/** Applies the missing migrations. Call it in a transaction. @throws AppError `database-too-new` */
export async function migrate(sql: Sql, now: number): Promise<void> {
  if (sql.dialect === "postgresql") await sql.all(`SELECT pg_advisory_xact_lock(${migrationLock})`);
  await sql.all("CREATE TABLE IF NOT EXISTS migration (number BIGINT PRIMARY KEY)");
  const found = (await sql.all("SELECT number FROM migration")).length;
  if (found > migrations.length)
    throw new AppError("database-too-new", { found, supported: migrations.length });
  if (sql.dialect === "postgresql" && found >= 2 && found < migrations.length)
    await assertNoActiveRun(sql, found, now);
  for (const [index, statements] of migrations.entries()) {
    if (index < found) continue;
    for (const statement of statements) await sql.all(statement);
    await sql.all("INSERT INTO migration (number) VALUES (?)", [index + 1]);
  }
}

/** Postpones an upgrade during a run, because its replica could no longer store the result. */
async function assertNoActiveRun(sql: Sql, version: number, now: number): Promise<void> {
  // No run can start while the table is locked.
  await sql.all(`LOCK TABLE ${version === 2 ? "revision" : `revision_${version}`}`);
  const rows = await sql.all(`SELECT body FROM runs WHERE body LIKE '%"state":"running"%'`);
  const active = rows
    .map((row) => jsonColumn<RunRecord>(row, "body"))
    .find(({ heartbeatAt }) => heartbeatAt !== null && now - heartbeatAt < maxHeartbeatAgeMs);
  if (active !== undefined)
    throw new MigrationPostponed(`the schema upgrade waits for run ${active.order.key} of an older replica`);
}
