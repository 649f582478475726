// The driver for PostgreSQL. Values are sent as parameters, because the server logs the text of a failed statement.
import type { Duplex } from "node:stream";
import type { Client } from "pg";
import { foreignText, makeReason } from "../../core/model/reason.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import { timeoutSignal } from "../system/timeout-signal.ts";
import {
  type SqlResult,
  bytesOfRow,
  type ConnectOptions,
  type Database,
  type Dialect,
  type StatementPart,
  SqlError,
  type SqlFault,
} from "./database.ts";

const name = (identifier: string): string => `"${identifier.replaceAll('"', '""')}"`;

const dialect: Dialect = {
  name,
  read: (column, isText) => (isText ? `convert_to(CAST(${name(column)} AS text), 'UTF8')` : name(column)),
  is: (column, text) => [`CAST(${name(column)} AS text) = `, { value: Buffer.from(text), as: "text" }],
  begin: "BEGIN ISOLATION LEVEL SERIALIZABLE",
  bytes: "BYTEA",
  text: "TEXT",
  currentSchemaCondition: "table_schema = ANY (current_schemas(false))",
  primaryKey: "BIGSERIAL PRIMARY KEY",
  isReadOnly: "SELECT CAST(current_setting('transaction_read_only') = 'on' AS integer)",
};

/** Faults by SQLSTATE (appendix A of PostgreSQL's manual). */
const faults: Readonly<Record<string, SqlFault>> = {
  // pg_hba.conf has no entry for this connection: `hostssl` or `hostnossl` may accept the other kind.
  "28000": "transport",
  "3D000": "no-table",
  "42P01": "no-table",
  "40001": "rival",
  "40P01": "rival",
  "55P03": "rival",
  "57P01": "lost",
  "57P02": "lost",
};

export async function connectPostgresql(options: ConnectOptions): Promise<Database> {
  const { dial, target, user, password, database, tls } = options;
  const stream = connected(await dial(target, timeoutSignal(getDeadlineMs("sql"))));
  try {
    const { Client: PgClient } = await import("pg");
    const client = new PgClient({
      stream,
      host: tls?.host ?? "localhost",
      user,
      password,
      database,
      ssl: tls !== null && {
        rejectUnauthorized: tls.verifies !== "nothing",
        ...(tls.verifies === "name" ? {} : { checkServerIdentity: () => undefined }),
        ...(tls.ca === null ? {} : { ca: tls.ca }),
      },
      connectionTimeoutMillis: getDeadlineMs("sql"),
      query_timeout: getDeadlineMs("sql"),
    });
    // Errors are reported by the statement that they affect.
    client.on("error", () => {});
    await client.connect().catch((error: unknown) => {
      const failure = sqlError(error);
      if (tls === null || failure.fault !== "lost") throw failure;
      // pg has no codes for a server without TLS or a failed handshake.
      throw new SqlError(
        "transport",
        failure.code,
        makeReason("database-tls-failed", { cause: foreignText(failure.message) }),
      );
    });
    const own: Database = {
      dialect,
      run: (...parts) => execute(client, parts),
      close: () => void stream.destroy(),
    };
    await own.run("SET lock_timeout = '10s'");
    return own;
  } catch (error) {
    stream.destroy();
    throw error instanceof SqlError ? error : sqlError(error);
  }
}

/** Makes a connected stream look like an unconnected socket, because pg calls `connect` itself. */
function connected(stream: Duplex): Duplex {
  return Object.assign(stream, {
    connect: () => setImmediate(() => stream.emit("connect")),
    setNoDelay: () => stream,
    setKeepAlive: () => stream,
    ref: () => stream,
    unref: () => stream,
  });
}

async function execute(client: Client, parts: readonly StatementPart[]): Promise<SqlResult> {
  const values: Uint8Array[] = [];
  const text = parts
    .map((part) => {
      if (typeof part === "string") return part;
      const parameter = `$${values.push(part.value)}::bytea`;
      return part.as === "text" ? `convert_from(${parameter}, 'UTF8')` : parameter;
    })
    .join("");
  try {
    const { rows, rowCount } = await client.query({ text, values, rowMode: "array" });
    return { rows: rows.map(bytesOfRow), changed: rowCount ?? 0 };
  } catch (error) {
    throw sqlError(error);
  }
}

/** Converts a client error to a SqlError. Errors without a SQLSTATE concern the connection. */
function sqlError(error: unknown): SqlError {
  const { code = "", message = "" } = error as { readonly code?: string; readonly message?: string };
  const isOfServer = /^[0-9A-Z]{5}$/.test(code) && !code.startsWith("08");
  return new SqlError(isOfServer ? (faults[code] ?? "refused") : "lost", code, foreignText(message));
}
