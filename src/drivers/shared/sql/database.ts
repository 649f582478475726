// A database server as the store of rows needs it: statements with exact bytes in them, and how the products differ.
import type { Dial } from "../network/dial.ts";
import type { StreamTarget } from "../ssh/host.ts";
import { ReasonError, type ReasonOrText, mapReasonText } from "../../../core/model/reason.ts";

/** A piece of a statement: its text, or a value, which is never part of the text that a server's log repeats. */
export type Part = string | { readonly value: Uint8Array; readonly as: "bytes" | "text" };

export interface Answer {
  /** Of the columns asked for, as the database's bytes; texts as UTF-8. */
  readonly rows: readonly (readonly (Uint8Array | null)[])[];
  /** Rows that a statement changed. */
  readonly changed: number;
}

/** How a product writes what the store needs. A column is `isText` or holds bytes. */
export interface Dialect {
  name(identifier: string): string;
  /** The value of a column as bytes, texts in UTF-8. */
  read(column: string, isText: boolean): string;
  /** The column has exactly this text, whatever its collation says. */
  is(column: string, text: string): readonly Part[];
  readonly begin: string;
  /** The types of columns for any bytes and for any text. */
  readonly bytes: string;
  readonly text: string;
  /** Where `information_schema` has the tables that a plain name means. */
  readonly here: string;
  /** The type of a generated primary key. */
  readonly primaryKey: string;
  /** A query that returns 0 unless the server is read-only. */
  readonly isReadOnly: string;
}

/** What became of a statement that failed. */
export type SqlFault =
  /** The connection is gone, and with it the transaction; of a COMMIT only a look says what it did. */
  | "lost"
  /** Another transaction was in the way: the same again may succeed. */
  | "rival"
  /** The table, or the whole database, is not there. */
  | "no-table"
  /** TLS could not be established, or the server rejects this choice of TLS or plain text. */
  | "transport"
  | "refused";

/** `message` repeats no value: some servers quote what they refuse. */
export class SqlError extends ReasonError {
  override readonly name = "SqlError";
  readonly fault: SqlFault;
  /** The server's or the system's own code. */
  readonly code: string;

  constructor(fault: SqlFault, code: string, reason: ReasonOrText) {
    super(mapReasonText(reason, withoutValues));
    this.fault = fault;
    this.code = code;
  }
}

/** Names stay; whatever else stands in quotes may be a key. */
function withoutValues(message: string): string {
  return message.replaceAll(/'(?![\w.@`%-]{0,63}')[^]*'/g, "'...'");
}

/** One connection; statements go one after the other. */
export interface Database {
  readonly dialect: Dialect;
  /** @throws SqlError */
  run(...parts: readonly Part[]): Promise<Answer>;
  close(): void;
}

export type DatabaseProduct = "mysql" | "postgresql";

/** Where a server is and who asks it. */
export interface DatabaseAccess {
  readonly product: DatabaseProduct;
  readonly target: StreamTarget;
  readonly user: string;
  readonly password: string;
  /** null for a connection without TLS. */
  readonly tls: DatabaseTls | null;
  /** MySQL: the server's RSA key, which encrypts the password, may be requested without TLS. */
  readonly allowsPublicKeyRetrieval?: boolean;
}

export interface DatabaseTls {
  /** `name` includes the chain. */
  readonly verifies: "nothing" | "chain" | "name";
  readonly host: string;
  /** PEM; null for the public CAs. */
  readonly ca: string | null;
}

export interface ConnectOptions extends DatabaseAccess {
  readonly dial: Dial;
  readonly database: string;
}

/** ms for a statement; InnoDB waits 50 s for a lock of its own accord. */
export const statementMs = 20_000;

export function textOfFirstValue({ rows }: Answer): string {
  return Buffer.from(rows[0]?.[0] ?? []).toString();
}

/** A row as the clients give it: bytes, texts, numbers. */
export function bytesOfRow(row: readonly unknown[]): readonly (Uint8Array | null)[] {
  return row.map((value) => {
    if (value === null || value instanceof Uint8Array) return value;
    if (typeof value === "string" || typeof value === "number") return Buffer.from(`${value}`);
    throw new TypeError(`a value of type ${typeof value} was not asked for`);
  });
}
