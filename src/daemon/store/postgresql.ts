// Connects to PostgreSQL.
import type { OpenSql } from "./sql.ts";

const connectTimeoutMs = 5_000;
/** Longer than the time for which a frozen replica can hold the write lock (see database.ts). */
const queryTimeoutMs = 15_000;
/** The codes with which Node.js reports a certificate from an unknown CA. */
const unknownCaCodes: ReadonlySet<unknown> = new Set([
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
]);

/**
 * Returns the URL with the TLS mode that is in effect. Unlike libpq, pg 8 fully verifies the server in the replaced modes.
 * It would also print a warning into the JSON log, because its next major version will stop verifying.
 */
export function toConnectionString(url: string): string {
  if (/[?&]uselibpqcompat=true(?:&|$)/.test(url)) return url;
  return url.replace(/(?<=[?&]sslmode=)(?:prefer|require|verify-ca)(?=&|$)/g, "verify-full");
}

/** `url` is `postgres://USER:PASSWORD@HOST/DATABASE`. Missing parts are taken from PGUSER, PGPASSWORD and similar variables. */
export function openPostgresql(url: string): OpenSql {
  return async () => {
    const { Client } = await import("pg");
    const client = new Client({
      connectionString: toConnectionString(url),
      connectionTimeoutMillis: connectTimeoutMs,
      query_timeout: queryTimeoutMs,
      application_name: "perennial",
    });
    // If an idle connection breaks, the next query reports it.
    client.on("error", () => {});
    await client.connect().catch((cause: unknown) => {
      if (!(cause instanceof Error && "code" in cause && unknownCaCodes.has(cause.code))) throw cause;
      throw new Error(`${cause.message} (add sslrootcert=CA_FILE to the database URL)`, { cause });
    });
    return {
      dialect: "postgresql",
      all: async (text, values = []) => {
        let number = 0;
        const numbered = text.replace(/\?/g, () => `$${(number += 1)}`);
        return (await client.query(numbered, [...values])).rows;
      },
      close: () => client.end(),
    };
  };
}
