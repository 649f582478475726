// Stores sessions and API tokens under the hashes of their secrets.
//
// A replica caches the credentials that it has seen, so that they keep working while the database is unavailable. It compares
// the cache with the database at short intervals, which is how a logout or a revocation reaches the other replicas.
import type { Database } from "../store/database.ts";
import { jsonColumn, type Sql, type SqlRow } from "../store/sql.ts";
import { getOwnerKey, type Identity } from "./identity.ts";
import { hashSecret } from "./secrets.ts";

export interface Credential<Details> {
  readonly hash: string;
  readonly identity: Identity;
  readonly expiresAt: number;
  readonly details: Details;
}

/** The methods that take `sql` run in the caller's transaction. */
export interface CredentialStore<Details> {
  /** Returns null if the secret is unknown or has expired. @throws AppError `database-unavailable` unless it is cached */
  readonly find: (secret: string) => Promise<Credential<Details> | null>;
  /** Returns the credentials that have not expired. */
  readonly list: (sql: Sql) => Promise<readonly Credential<Details>[]>;
  readonly insert: (sql: Sql, credential: Credential<Details>) => Promise<void>;
  readonly remove: (sql: Sql, hash: string) => Promise<void>;
  /** Replaces the stored name and groups of a user. */
  readonly updateIdentity: (sql: Sql, identity: Identity) => Promise<void>;
  /** Updates the cache from the database. It keeps the cache if the database is unavailable. */
  readonly refresh: () => Promise<void>;
}

export function createCredentialStore<Details>(
  table: "sessions" | "api_tokens",
  { database, now }: { readonly database: Database; readonly now: () => number },
): CredentialStore<Details> {
  const cache = new Map<string, Credential<Details>>();
  const toCredential = (row: SqlRow): Credential<Details> => ({
    hash: String(row["hash"]),
    identity: jsonColumn<Identity>(row, "identity"),
    expiresAt: Number(row["expires_at"]),
    details: jsonColumn<Details>(row, "details"),
  });
  const list: CredentialStore<Details>["list"] = async (sql) =>
    (await sql.all(`SELECT * FROM ${table} WHERE expires_at > ?`, [now()])).map(toCredential);
  const load = (hash: string): Promise<readonly SqlRow[]> =>
    database.read(
      (sql) => sql.all(`SELECT * FROM ${table} WHERE hash = ?`, [hash]),
      ([row]) => {
        if (row) cache.set(hash, toCredential(row));
      },
    );
  const replaceCached = (stored: readonly Credential<Details>[]): void => {
    const kept = stored.filter(({ hash }) => cache.has(hash));
    cache.clear();
    for (const credential of kept) cache.set(credential.hash, credential);
  };
  return {
    find: async (secret) => {
      const hash = hashSecret(secret);
      if (!cache.has(hash)) await load(hash);
      const credential = cache.get(hash);
      return credential !== undefined && credential.expiresAt > now() ? credential : null;
    },
    list,
    insert: async (sql, { hash, identity, expiresAt, details }) => {
      await sql.all(`DELETE FROM ${table} WHERE expires_at <= ?`, [now()]);
      const values = [
        hash,
        getOwnerKey(identity),
        JSON.stringify(identity),
        expiresAt,
        JSON.stringify(details),
      ];
      await sql.all(
        `INSERT INTO ${table} (hash, owner, identity, expires_at, details) VALUES (?, ?, ?, ?, ?)`,
        values,
      );
    },
    remove: async (sql, hash) => {
      await sql.all(`DELETE FROM ${table} WHERE hash = ?`, [hash]);
      cache.delete(hash);
    },
    updateIdentity: async (sql, identity) => {
      await sql.all(`UPDATE ${table} SET identity = ? WHERE owner = ?`, [
        JSON.stringify(identity),
        getOwnerKey(identity),
      ]);
    },
    refresh: async () => {
      // The database logs its own outage.
      if (cache.size > 0) await database.read(list, replaceCached).catch(() => []);
    },
  };
}
