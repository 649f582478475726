// The database interface that the row store needs: statements with exact byte values, and the differences between SQL dialects.
import { ReasonError, type Reason, mapReasonText } from "../../core/model/reason.ts";
import type { Dial } from "../network/dial.ts";
import type { StreamTarget } from "../system/host.ts";

/** A part of a statement: SQL text, or a value that the driver encodes or binds. */
export type StatementPart = string | { readonly value: Uint8Array; readonly as: "bytes" | "text" };

export interface SqlResult {
  /** The selected rows, with each value as bytes. Text is UTF-8. */
  readonly rows: readonly (readonly (Uint8Array | null)[])[];
  /** The number of rows that the statement changed. */
  readonly changed: number;
}

/**
 * The SQL syntax that differs between database products. Where a method takes `isText`, it is true for a text column and false for
 * a binary column.
 */
export interface Dialect {
  name(identifier: string): string;
  /** Returns an expression that reads a column as bytes, with text in UTF-8. */
  read(column: string, isText: boolean): string;
  /** Returns a condition that the column equals `text` exactly, whatever its collation. */
  is(column: string, text: string): readonly StatementPart[];
  readonly begin: string;
  /** The column type for arbitrary bytes. `text` is the column type for arbitrary text. */
  readonly bytes: string;
  readonly text: string;
  /** A condition on `information_schema` that selects the tables which an unqualified name refers to. */
  readonly currentSchemaCondition: string;
  /** The type of a generated primary key. */
  readonly primaryKey: string;
  /** A query that returns 0 unless the server is read-only. */
  readonly isReadOnly: string;
}

/** The category of a failed statement. */
export type SqlFault =
  /** The connection and its transaction were lost. After a COMMIT, only a read shows whether it took effect. */
  | "lost"
  /** A conflict with another transaction. A retry may succeed. */
  | "rival"
  /** The table or the database does not exist. */
  | "no-table"
  /** TLS could not be established, or the server rejects this choice of TLS or plain text. */
  | "transport"
  | "refused";

/** A database error. Values are removed from `message`, because some servers quote the data that they reject. */
export class SqlError extends ReasonError {
  override readonly name = "SqlError";
  readonly fault: SqlFault;
  /** The server's or the system's error code. */
  readonly code: string;

  constructor(fault: SqlFault, code: string, reason: Reason) {
    super(mapReasonText(reason, withoutValues));
    this.fault = fault;
    this.code = code;
  }
}

/** Redacts quoted text other than short identifiers, because it may be a private key. */
function withoutValues(message: string): string {
  return message.replaceAll(/'(?![\w.@`%-]{0,63}')[^]*'/g, "'...'");
}

/** One database connection. Statements run sequentially. */
export interface Database {
  readonly dialect: Dialect;
  /** Executes the statement that consists of `parts`. @throws SqlError */
  run(...parts: readonly StatementPart[]): Promise<SqlResult>;
  close(): void;
}

export type DatabaseProduct = "mysql" | "postgresql";

/** The address, credentials and TLS settings of a database server. */
export interface DatabaseAccess {
  readonly product: DatabaseProduct;
  readonly target: StreamTarget;
  readonly user: string;
  readonly password: string;
  /** The TLS settings; null for an unencrypted connection. */
  readonly tls: DatabaseTls | null;
  /** MySQL: the server's RSA key, which encrypts the password, may be requested without TLS. */
  readonly allowsPublicKeyRetrieval?: boolean;
}

export interface DatabaseTls {
  /** What is verified of the server's certificate. `name` includes the chain. */
  readonly verifies: "nothing" | "chain" | "name";
  readonly host: string;
  /** The trusted CAs as PEM; null for the public CAs. */
  readonly ca: string | null;
}

export interface ConnectOptions extends DatabaseAccess {
  readonly dial: Dial;
  readonly database: string;
}

export function textOfFirstValue({ rows }: SqlResult): string {
  return Buffer.from(rows[0]?.[0] ?? []).toString();
}

/** Converts the values of a row from a client library (bytes, strings, numbers) to bytes. */
export function bytesOfRow(row: readonly unknown[]): readonly (Uint8Array | null)[] {
  return row.map((value) => {
    if (value === null || value instanceof Uint8Array) return value;
    if (typeof value === "string" || typeof value === "number") return Buffer.from(`${value}`);
    throw new TypeError(`a value of type ${typeof value} was not asked for`);
  });
}
