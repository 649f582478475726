// Runs transactions on one connection, one at a time. It migrates the schema, reconnects, and tracks outages.
import { AppError, errorMessage } from "../../core/model/errors.ts";
import type { Clock } from "../clock.ts";
import type { Log } from "../log.ts";
import { migrate } from "./migrations.ts";
import { type OpenSql, type Sql, type SqlConnection, type SqlValue, toStorableText } from "./sql.ts";

export interface Database {
  /**
   * Runs `action` in a transaction that may write. It is rolled back if `action` throws.
   * `action` must not start another transaction, and should wait for nothing but its statements.
   * `onCommit` is called before any later transaction starts.
   * @throws AppError `database-unavailable`
   */
  readonly write: <T>(action: (sql: Sql) => Promise<T>, onCommit?: (result: T) => void) => Promise<T>;
  /** Like `write`, but all statements see the same snapshot, and success does not end an outage of writes. */
  readonly read: <T>(action: (sql: Sql) => Promise<T>, onCommit?: (result: T) => void) => Promise<T>;
  /** Returns the error of the current outage, or null if the database works. */
  readonly outage: () => AppError | null;
  /** Returns how many connections have been opened. The database may have been replaced between two of them. */
  readonly countConnections: () => number;
  readonly close: () => Promise<void>;
}

/** After a failed attempt to connect, transactions fail immediately for this long, so that requests do not pile up. */
export const reconnectMs = 1_000;
/** PostgreSQL ends a transaction that is idle for this long, so that a frozen replica cannot block the others. */
const idleTimeoutMs = 8_000;

export function openDatabase({ open, clock, log }: { open: OpenSql; clock: Clock; log: Log }): Database {
  let connection: SqlConnection | null = null;
  let outage: AppError | null = null;
  let [connectAt, connections] = [0, 0];
  let queue: Promise<unknown> = Promise.resolve();

  const fail = (cause: unknown): AppError => {
    const error =
      cause instanceof AppError
        ? cause
        : new AppError("database-unavailable", { cause: describe(cause) }, { cause });
    if (outage === null) log("error", "database-unavailable", { error: describe(cause) });
    outage = error;
    return error;
  };

  const connect = async (): Promise<SqlConnection> => {
    if (connection !== null) return connection;
    const wait = connectAt - clock.now();
    if (outage !== null && wait > 0 && wait <= reconnectMs) throw outage;
    let opened: SqlConnection | undefined;
    try {
      opened = await open();
      await opened.all("BEGIN");
      await migrate(opened, clock.now());
      await opened.all("COMMIT");
      connection = opened;
      connections += 1;
      return opened;
    } catch (error) {
      void opened?.close().catch(() => {});
      connectAt = clock.now() + reconnectMs;
      throw fail(error);
    }
  };

  const transact = async <T>(mode: "read" | "write", action: (sql: Sql) => Promise<T>): Promise<T> => {
    const current = await connect();
    const { dialect } = current;
    let hasFailed = false;
    const all: Sql["all"] = (text, values = []) =>
      current.all(text, values.map(toStorable)).catch((error: unknown) => {
        if (isRejectedData(error)) throw error;
        hasFailed = true;
        throw fail(error);
      });
    try {
      const isPostgresql = dialect === "postgresql";
      await all(
        isPostgresql && mode === "read" ? "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY" : "BEGIN",
      );
      if (isPostgresql) await all(`SET LOCAL idle_in_transaction_session_timeout = ${idleTimeoutMs}`);
      const result = await action({ dialect, all });
      await all("COMMIT");
      if (mode === "write" && outage !== null) {
        outage = null;
        log("info", "database-available");
      }
      return result;
    } catch (error) {
      if (hasFailed && dialect === "postgresql") {
        // Closing rolls back, and does not wait for a server that may not respond.
        connection = null;
        void current.close().catch(() => {});
      } else await current.all("ROLLBACK").catch(() => []);
      throw error;
    }
  };

  const enqueue =
    (mode: "read" | "write"): Database["write"] =>
    (action, onCommit) => {
      const result = queue.then(async () => {
        const value = await transact(mode, action);
        onCommit?.(value);
        return value;
      });
      queue = result.catch(() => {});
      return result;
    };

  return {
    write: enqueue("write"),
    read: enqueue("read"),
    outage: () => outage,
    countConnections: () => connections,
    close: async () => {
      await queue;
      await connection?.close().catch(() => {});
      connection = null;
    },
  };
}

function toStorable(value: SqlValue): SqlValue {
  return typeof value === "string" ? toStorableText(value) : value;
}

/** Checks whether a working database has rejected a statement's values: SQLSTATE classes 22, 23 and 54, or SQLite's equivalent. */
function isRejectedData(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const code = "code" in error ? String(error.code) : "";
  return /^(?:22|23|54)\w{3}$/.test(code) || error.message.includes("constraint failed");
}

/** Returns the message of a driver's error. A failed connection to several addresses has only a code. */
function describe(error: unknown): string {
  return (
    errorMessage(error) || (error instanceof Error && "code" in error ? String(error.code) : "unknown error")
  );
}
