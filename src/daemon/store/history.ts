// Reads and writes the table `history`, which is the audit log.
import type { HistoryBody, StoredHistoryEvent } from "../model/events.ts";
import { fromLegacyStatus, toLegacyStatus } from "../model/legacy-status.ts";
import type { ClusterStatus, LegacyStatus } from "../views/documents.ts";
import { jsonColumn, type Sql, type SqlRow, textColumn } from "./sql.ts";

export interface HistoryQuery {
  /** Only entries with a smaller id. */
  readonly before: number | null;
  readonly cluster: string | null;
  /** Only the entries of this user, including those made with the user's API tokens. */
  readonly user?: string | undefined;
}

export async function insertHistory(
  sql: Sql,
  { id, at, cluster, status, run, body }: StoredHistoryEvent,
): Promise<void> {
  await sql.all(
    "INSERT INTO history (id, at, cluster, standing, status, run, body) VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT (id) DO NOTHING",
    [id, at, cluster, status && toLegacyStatus(status), status, run, JSON.stringify(body)],
  );
}

/** Returns up to `limit` entries of the clusters that `isVisible` accepts, newest first. */
export async function listHistory(
  sql: Sql,
  {
    before,
    cluster,
    user,
    limit,
    isVisible,
  }: HistoryQuery & { limit: number; isVisible: (cluster: string) => boolean },
): Promise<readonly StoredHistoryEvent[]> {
  const events: StoredHistoryEvent[] = [];
  const find = sql.dialect === "sqlite" ? "instr" : "strpos";
  const byUser = `AND (${find}(body, ?) > 0 OR ${find}(body, ?) > 0)`;
  let below = before ?? Number.MAX_SAFE_INTEGER;
  for (let size = limit; events.length < limit; size = Math.min(size * 4, 10_000)) {
    const rows = await sql.all(
      `SELECT * FROM history WHERE id < ? ${cluster === null ? "" : "AND cluster = ?"} ${user === undefined ? "" : byUser} ORDER BY id DESC LIMIT ?`,
      [
        below,
        ...(cluster === null ? [] : [cluster]),
        ...(user === undefined ? [] : toUserFields(user)),
        size,
      ],
    );
    events.push(...rows.filter((row) => isVisible(String(row["cluster"]))).map(toEvent));
    if (rows.length < size) break;
    below = Number(rows.at(-1)?.["id"]);
  }
  return events.slice(0, limit);
}

/** Returns the JSON of the field `by` for a user, and its start for the user's tokens. Quotes in other fields are escaped. */
function toUserFields(user: string): readonly string[] {
  return [`"by":${JSON.stringify(user)}`, `"by":${JSON.stringify(`${user} (token `).slice(0, -1)}`];
}

function toEvent(row: SqlRow): StoredHistoryEvent {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- insertHistory wrote both, and release 0.1 only `standing`.
  const { standing, status } = row as { standing: LegacyStatus | null; status: ClusterStatus | null };
  return {
    id: Number(row["id"]),
    at: Number(row["at"]),
    cluster: String(row["cluster"]),
    status: status ?? (standing && fromLegacyStatus(standing)),
    run: textColumn(row, "run"),
    body: jsonColumn<HistoryBody>(row, "body"),
  };
}
