// The driver for MariaDB and MySQL. Values are sent as hexadecimal literals, which mean the same in every SQL mode.
import type { Connection } from "mysql2";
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

const name = (identifier: string): string => `\`${identifier.replaceAll("`", "``")}\``;
const read = (column: string, isText: boolean): string =>
  isText ? `CAST(CONVERT(${name(column)} USING utf8mb4) AS BINARY)` : name(column);

const dialect: Dialect = {
  name,
  read,
  // The first comparison uses the index. The second is sensitive to case and trailing spaces.
  is: (column, text) => {
    const value = Buffer.from(text);
    return [
      `${name(column)} = `,
      { value, as: "text" },
      ` AND ${read(column, true)} = `,
      { value, as: "bytes" },
    ];
  },
  begin: "START TRANSACTION",
  bytes: "LONGBLOB",
  text: "TEXT CHARACTER SET utf8mb4",
  currentSchemaCondition: "table_schema = DATABASE()",
  primaryKey: "BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY",
  isReadOnly: "SELECT @@global.read_only + 0",
};

/** Faults by error number, from MySQL's error reference. MariaDB uses the same numbers. */
const faults: Readonly<Record<number, SqlFault>> = {
  1049: "no-table",
  1146: "no-table",
  1205: "rival",
  1213: "rival",
  1053: "lost",
  1927: "lost",
};

export async function connectMysql(options: ConnectOptions): Promise<Database> {
  const { dial, target, user, password, database, tls, allowsPublicKeyRetrieval = false } = options;
  const stream = await dial(target, timeoutSignal(getDeadlineMs("sql")));
  try {
    const { createConnection } = await import("mysql2");
    const connection = createConnection({
      // For an IP address mysql2 passes no name to Node.js, which then verifies `_host` of the stream, or else "localhost".
      stream: tls === null ? stream : Object.assign(stream, { _host: tls.host }),
      user,
      password,
      database,
      charset: "utf8mb4",
      // The first login with caching_sha2_password sends the password, which needs a socket, TLS or the server's RSA key.
      ...(target.kind === "unix" ? { socketPath: target.path } : {}),
      allowPublicKeyRetrieval: allowsPublicKeyRetrieval,
      ...(tls && {
        host: tls.host,
        ssl: {
          rejectUnauthorized: tls.verifies !== "nothing",
          verifyIdentity: tls.verifies === "name",
          ...(tls.ca === null ? {} : { ca: tls.ca }),
        },
      }),
    });
    await new Promise<void>((done, fail) => {
      connection.once("connect", done);
      // Later errors are reported by the statement that they affect.
      connection.on("error", fail);
    });
    const own: Database = {
      dialect,
      run: (...parts) => execute(connection, parts),
      close: () => connection.destroy(),
    };
    // Reject values that are too long instead of truncating them.
    await own.run("SET SESSION sql_mode = CONCAT(@@SESSION.sql_mode, ',STRICT_ALL_TABLES')");
    await own.run("SET SESSION innodb_lock_wait_timeout = 10");
    return own;
  } catch (error) {
    stream.destroy();
    throw error instanceof SqlError ? error : sqlError(error);
  }
}

function execute(connection: Connection, parts: readonly StatementPart[]): Promise<SqlResult> {
  const sql = parts
    .map((part) => {
      if (typeof part === "string") return part;
      const literal = `X'${Buffer.from(part.value).toString("hex")}'`;
      return part.as === "text" ? `_utf8mb4 ${literal}` : literal;
    })
    .join("");
  return new Promise((done, fail) => {
    connection.query({ sql, rowsAsArray: true, timeout: getDeadlineMs("sql") }, (error, result) => {
      if (error) fail(sqlError(error));
      else if (Array.isArray(result)) done({ rows: result.map(bytesOfRow), changed: 0 });
      else done({ rows: [], changed: (result as { readonly affectedRows: number }).affectedRows });
    });
  });
}

/** Converts a client error to a SqlError. Errors without a server error number concern the connection. */
function sqlError(error: unknown): SqlError {
  const {
    code = "",
    errno = 0,
    message = "",
  } = error as { readonly code?: string; readonly errno?: number; readonly message?: string };
  if (code === "HANDSHAKE_NO_SSL_SUPPORT" || code === "HANDSHAKE_SSL_ERROR")
    return new SqlError(
      "transport",
      code,
      makeReason("database-tls-failed", { cause: foreignText(message) }),
    );
  if (code === "PUBLIC_KEY_RETRIEVAL_NOT_ALLOWED")
    return new SqlError("refused", code, makeReason("mysql-needs-tls"));
  return new SqlError(errno >= 1000 ? (faults[errno] ?? "refused") : "lost", code, foreignText(message));
}
