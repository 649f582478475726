// Reads and writes the table `replicas`, in which each replica announces its cluster files.
import type { PeerFiles } from "../policy/file-sync.ts";
import { jsonColumn, type Sql, upsert } from "./sql.ts";

/** The time between two announcements. */
export const readFilesMs = 10_000;
/** A replica that is silent for this long has stopped. That leaves time for a restart. */
const maxSilenceMs = 120_000;

/** Announces this replica's files, and returns those of the other live replicas. Call it under the write lock. */
export type AnnounceFiles = (sql: Sql, own: PeerFiles, now: number) => Promise<readonly PeerFiles[]>;

export function createAnnouncer(name: string): AnnounceFiles {
  let observed = new Map<string, { readonly seenAt: number; readonly silentMs: number }>();
  let lastAt = Infinity;
  return async (sql, { site, hashes }, now) => {
    await upsert(sql, "replicas", { name, site, seen_at: now, files: JSON.stringify([...hashes]) });
    // Silence counts only while this replica observes it. After a database outage, every row is old.
    const elapsedMs = Math.min(Math.max(now - lastAt, 0), readFilesMs);
    const next: typeof observed = new Map();
    const peers: PeerFiles[] = [];
    for (const row of await sql.all("SELECT * FROM replicas WHERE name <> ?", [name])) {
      const [peer, seenAt] = [String(row["name"]), Number(row["seen_at"])];
      const before = observed.get(peer);
      const silentMs = before?.seenAt === seenAt ? before.silentMs + elapsedMs : 0;
      next.set(peer, { seenAt, silentMs });
      if (silentMs >= maxSilenceMs) await sql.all("DELETE FROM replicas WHERE name = ?", [peer]);
      else
        peers.push({
          site: String(row["site"]),
          hashes: new Map(jsonColumn<[string, string][]>(row, "files")),
        });
    }
    [observed, lastAt] = [next, now];
    return peers;
  };
}
