// Connects to a database the way its JDBC driver would: the first writable host, with the TLS fallback of the mode.
import type { TlsMode } from "../../core/formats/jdbc-url.ts";
import { hostPort } from "../../core/model/cluster/live.ts";
import { isAppError } from "../../core/model/errors.ts";
import { type Reason, foreignText, joinReasons, makeReason, noReason } from "../../core/model/reason.ts";
import { dialFailure } from "../network/dial.ts";
import { track } from "../system/activities.ts";
import { type ConnectOptions, type Database, SqlError, textOfFirstValue } from "./database.ts";

export interface DatabaseServer extends Pick<ConnectOptions, "target" | "allowsPublicKeyRetrieval"> {
  /** The name that the server's certificate must have with `verify-full`. */
  readonly host: string;
}

export interface DatabaseRequest extends Pick<
  ConnectOptions,
  "product" | "user" | "password" | "dial" | "database"
> {
  readonly servers: readonly DatabaseServer[];
  readonly tlsMode: TlsMode;
  /** Returns PEM, or null for the public CAs. Called only for a connection that is verified. */
  readonly readCa: () => Promise<string | null>;
}

/**
 * Connects to the database. If several servers are given, skips those that fail or are read-only, because a privileged user could
 * write to a replica and break replication.
 * @throws SqlError; for a single server, also the errors of `dial`
 */
export async function connectDatabase(request: DatabaseRequest): Promise<Database> {
  const [first, second] = request.servers;
  if (first !== undefined && second === undefined) return connectTracked(request, first);
  const failures: Reason[] = [];
  for (const server of request.servers) {
    try {
      return await requireWritable(await connectTracked(request, server));
    } catch (error) {
      if (error instanceof SqlError && error.fault === "no-table") throw error;
      const { target } = server;
      failures.push(
        makeReason("with-subject", {
          subject: target.kind === "tcp" ? hostPort(target) : target.path,
          cause: describeFailure(error),
        }),
      );
    }
  }
  throw new SqlError("refused", "", joinReasons(failures));
}

/** Describes why a server could not be used. Rethrows errors that are not specific to that server. */
function describeFailure(error: unknown): Reason {
  if (error instanceof SqlError) return error.reason;
  if (isAppError(error, "endpoint-unreachable")) return dialFailure(error) ?? noReason;
  if (error instanceof Error && error.name === "TimeoutError") return foreignText("ETIMEDOUT");
  throw error;
}

async function requireWritable(database: Database): Promise<Database> {
  try {
    if (textOfFirstValue(await database.run(database.dialect.isReadOnly)) === "0") return database;
    throw new SqlError("refused", "", foreignText("read-only"));
  } catch (error) {
    database.close();
    throw error;
  }
}

/** Reports the login and each statement as an activity. Only the first keyword of a statement is shown. */
async function connectTracked(request: DatabaseRequest, server: DatabaseServer): Promise<Database> {
  const address = server.target.kind === "tcp" ? hostPort(server.target) : server.target.path;
  const call = <T>(verb: string, work: () => Promise<T>): Promise<T> =>
    track({ kind: "sql", node: request.dial.node, subject: `${verb} ${address}` }, work);
  const database = await call("connect", () => connectServer(request, server));
  return {
    dialect: database.dialect,
    run: (...parts) =>
      call(typeof parts[0] === "string" ? parts[0].trim().replace(/\W.*/s, "") : "", () =>
        database.run(...parts),
      ),
    close: () => database.close(),
  };
}

async function connectServer(
  request: DatabaseRequest,
  { host, ...server }: DatabaseServer,
): Promise<Database> {
  const { servers: _, tlsMode, readCa, ...login } = request;
  const connect = async (tls: ConnectOptions["tls"]): Promise<Database> => {
    const options = { ...login, ...server, tls };
    return login.product === "mysql"
      ? (await import("./mysql.ts")).connectMysql(options)
      : (await import("./postgresql.ts")).connectPostgresql(options);
  };
  if (tlsMode === "disable" || server.target.kind === "unix") return connect(null);
  if (tlsMode === "verify-ca" || tlsMode === "verify-full")
    return connect({ host, ca: await readCa(), verifies: tlsMode === "verify-ca" ? "chain" : "name" });
  const encrypted = { host, ca: null, verifies: "nothing" } as const;
  if (tlsMode === "require") return connect(encrypted);
  const [first, fallback] = tlsMode === "prefer" ? [encrypted, null] : [null, encrypted];
  try {
    return await connect(first);
  } catch (error) {
    if (!(error instanceof SqlError && error.fault === "transport")) throw error;
    return connect(fallback);
  }
}
