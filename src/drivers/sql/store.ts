// Stores values in database rows. Staging checks that the live value is as expected and that the column is large enough, and
// saves the new value in the table `perennial_RUN` under the lock's token. Committing checks again, calls the fence and then, in
// one transaction per database, locks, compares, backs up, writes and verifies each value. `perennial_RUN` is in the same
// database and also holds the backups. It is dropped once a rollback has restored them.
import {
  formatAddress,
  formatRowPath,
  resolveAddress,
  type RowName,
  type StoredAddress,
} from "../../core/model/address.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import { type Reason, foreignText, makeReason, noReason } from "../../core/model/reason.ts";
import type { StagedFile } from "../../core/model/run/run.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";
import type {
  CommitAllOptions,
  Observation,
  PreflightStore,
  ReadOptions,
  StageOptions,
  WritableStore,
} from "../../engine/ports/store.ts";
import { dialFailure } from "../network/dial.ts";
import { type Committed, createCommitMethods } from "../system/commits.ts";
import {
  type Columns,
  readTableColumns,
  type Connection,
  type Connections,
  openConnections,
  decodeSqlText,
  transaction,
} from "./connections.ts";
import { type Database, type StatementPart, SqlError } from "./database.ts";

export interface RowStoreOptions {
  /** The value of `node` in the addresses of this store. */
  readonly node: string;
  /** Opens a new connection to the named database. @throws AppError, SqlError */
  readonly connect: (database: string) => Promise<Database>;
}

export type RowStore = WritableStore & PreflightStore & { close(): void };

export function openRowStore({ node, connect }: RowStoreOptions): RowStore {
  const own: RowStoreContext = { node, ...openConnections(connect) };
  return {
    id: `rows:${node}`,
    read: (address, wanted) => read(own, address, wanted),
    stage: (address, bytes, wanted) => stage(own, address, bytes, wanted),
    ...createCommitMethods((all, wanted) => commit(own, all, wanted)),
    adopt: (staged, token) => adopt(own, staged, token),
    discard: (staged) => discard(own, staged),
    remove: (address, wanted) => remove(own, address, wanted),
    sweep: (addresses, token) => sweep(own, addresses, token),
    preflight: (address, { bytes = 0 } = {}) => preflight(own, address, bytes),
    close: () => own.close(),
  };
}

interface RowStoreContext extends Connections {
  readonly node: string;
}

async function read(
  own: RowStoreContext,
  address: StoredAddress,
  { signal, limitBytes = 2 ** 20 }: ReadOptions = {},
): Promise<Observation> {
  signal?.throwIfAborted();
  const row = rowOf(address);
  const bytes =
    row === null
      ? null
      : await guardRead(address, () => own.on(row.database, (to) => valueOf(to, row, address)));
  if (bytes === null) return { state: "absent", address, danglingLink: null };
  if (bytes.length > limitBytes) {
    const at = formatAddress(address);
    throw new AppError("store-too-large", { address: at, bytes: bytes.length, limitBytes });
  }
  return {
    state: "present",
    address,
    bytes: Uint8Array.from(bytes),
    sha256: sha256Hex(bytes),
    link: null,
    linkLeavesTree: false,
  };
}

/**
 * Reads a value, or returns null if its row or table does not exist. Throws for a duplicate key or a NULL, which cannot be
 * replaced.
 */
async function valueOf(
  connection: Connection,
  row: RowName,
  address: StoredAddress,
  lock = "",
): Promise<Uint8Array | null> {
  const { database } = connection;
  const { dialect } = database;
  const columns = await readTableColumns(connection, row.table);
  if (columns.size === 0) return null;
  const column = columns.get(row.column);
  if (column === undefined || !columns.has(row.keyColumn))
    throw unreadable(
      address,
      makeReason("column-missing", { column: column === undefined ? row.column : row.keyColumn }),
    );
  const { rows } = await database.run(
    `SELECT ${dialect.read(row.column, column.isText)} FROM ${dialect.name(row.table)} WHERE `,
    ...dialect.is(row.keyColumn, row.key),
    lock,
  );
  if (rows.length > 1) throw unreadable(address, makeReason("row-key-ambiguous", { count: rows.length }));
  const [first] = rows;
  if (first === undefined) return null;
  const [value] = first;
  if (value == null) throw unreadable(address, makeReason("value-null"));
  return value;
}

function rowOf(stored: StoredAddress): RowName | null {
  const address = resolveAddress(stored);
  return address.kind === "row" ? address.row : null;
}

/** Returns the row that an address refers to. @throws TypeError if it is not the address of a row */
function rowToWrite(address: StoredAddress): RowName {
  const row = rowOf(address);
  if (row === null) throw new TypeError(`no value of a table: ${address.path}`);
  return row;
}

function unreadable(address: StoredAddress, reason: Reason): AppError<"store-unreadable"> {
  return new AppError("store-unreadable", { address: formatAddress(address), reason, cause: reason });
}

/** Runs a read. Returns null if the database or table does not exist, and converts other server errors to `store-unreadable`. */
async function guardRead<T>(address: StoredAddress, action: () => Promise<T>): Promise<T | null> {
  try {
    return await action();
  } catch (error) {
    if (error instanceof SqlError && error.fault === "no-table") return null;
    throw unreadable(address, faultOfServer(error));
  }
}

/** Runs a write and converts server errors to `store-write-failed`. */
async function guardWrite<T>(address: StoredAddress, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    throw unwritten(address, faultOfServer(error));
  }
}

/** Describes an SQL or connection error, which is reported for the value rather than for its node. Rethrows any other error. */
function faultOfServer(error: unknown): Reason {
  if (error instanceof SqlError) return error.reason;
  if (isAppError(error, "endpoint-unreachable"))
    return makeReason("with-subject", {
      subject: error.params.endpoint,
      cause: dialFailure(error) ?? noReason,
    });
  throw error;
}

function unwritten(
  address: StoredAddress,
  cause: Reason,
  operation = "write",
): AppError<"store-write-failed"> {
  return new AppError("store-write-failed", { address: formatAddress(address), operation, cause });
}

function conflict(address: StoredAddress, expected: string, found: string): AppError<"store-conflict"> {
  return new AppError("store-conflict", { address: formatAddress(address), expected, found });
}

function revisionOf(bytes: Uint8Array | null): string {
  return bytes === null ? "absent" : sha256Hex(bytes);
}

/** The location of a staged value: `/DATABASE/perennial_RUN/token=TOKEN/PATH`. */
interface StagedLocation {
  readonly database: string;
  readonly table: string;
  readonly token: number;
  readonly path: string;
}

const waitingPattern = /^\/([^/]+)\/([^/]+)\/token=(\d+)(\/.+)$/s;

function stagedLocation({ temporary }: Pick<StagedFile, "temporary">): StagedLocation {
  const [, database, table, token, path] = waitingPattern.exec(temporary) ?? [];
  if (database === undefined || table === undefined || path === undefined)
    throw new TypeError(`no value waits at ${temporary}`);
  return { database: decodeURIComponent(database), table, token: Number(token), path };
}

function formatStagedPath({ database, table, token, path }: StagedLocation): string {
  return `/${encodeURIComponent(database)}/${table}/token=${token}${path}`;
}

const tablePrefix = "perennial_";
/** The token under which a run's table stores the original values. */
const saved = 0;

const isAt = (
  { dialect }: Database,
  { token, path }: Pick<StagedLocation, "path" | "token">,
): readonly StatementPart[] => [`token = ${token} AND `, ...dialect.is("path", path)];

async function stage(
  own: RowStoreContext,
  address: StoredAddress,
  bytes: Uint8Array,
  { signal, expect, run, token }: StageOptions,
): Promise<StagedFile> {
  signal?.throwIfAborted();
  const row = rowToWrite(address);
  const waiting: StagedLocation = {
    database: row.database,
    table: `${tablePrefix}${run.replaceAll(/[^\w]/g, "_")}`,
    token,
    path: formatRowPath(row),
  };
  const sha256 = sha256Hex(bytes);
  const object = formatAddress(address);
  return guardWrite(address, () =>
    own.on(row.database, async (connection) => {
      const live = revisionOf(await valueOf(connection, row, address));
      if (live !== expect) throw conflict(address, expect, live);
      const staged: StagedFile = {
        object,
        temporary: formatStagedPath(waiting),
        expect,
        sha256,
        unchanged: live === sha256,
      };
      if (staged.unchanged) return staged;
      const short = tooShort(await readTableColumns(connection, row.table), row, bytes);
      if (short !== null) throw unwritten(address, short);
      const { database } = connection;
      const { dialect } = database;
      const table = dialect.name(waiting.table);
      // Servers with sql_require_primary_key, and several kinds of replication, reject a table without a primary key.
      await database.run(
        `CREATE TABLE IF NOT EXISTS ${table} (id ${dialect.primaryKey}, token BIGINT NOT NULL, path ${dialect.text} NOT NULL, value ${dialect.bytes} NOT NULL)`,
      );
      await transaction(connection, async () => {
        await database.run(`DELETE FROM ${table} WHERE `, ...isAt(database, waiting));
        await database.run(
          `INSERT INTO ${table} (token, path, value) VALUES (${token}, `,
          { value: Buffer.from(waiting.path), as: "text" },
          ", ",
          { value: bytes, as: "bytes" },
          ")",
        );
      });
      return staged;
    }),
  );
}

/** Returns why the value does not fit in its column, or null if it fits. */
function tooShort(columns: Columns, row: RowName, bytes: Uint8Array): Reason | null {
  const column = columns.get(row.column);
  if (column === undefined || column.maxLength === null) return null;
  const length = column.isText ? countCharacters(bytes) : bytes.length;
  return length <= column.maxLength
    ? null
    : makeReason("column-too-short", { column: row.column, limit: column.maxLength, length });
}

/** Counts the characters in UTF-8 text by skipping continuation bytes (RFC 3629). */
function countCharacters(utf8: Uint8Array): number {
  return utf8.reduce((letters, byte) => ((byte & 0xc0) === 0x80 ? letters : letters + 1), 0);
}

/** Commits the values with one transaction per database, and stops at the first failure. */
async function commit(
  own: RowStoreContext,
  all: readonly StagedFile[],
  { signal, fence }: CommitAllOptions,
): Promise<Committed> {
  const committed = all.filter(({ unchanged }) => unchanged);
  const written: StagedFile[] = [];
  try {
    signal?.throwIfAborted();
    const open = all.filter(({ unchanged }) => !unchanged);
    for (const database of new Set(open.map((staged) => stagedLocation(staged).database))) {
      const batch = open.filter((staged) => stagedLocation(staged).database === database);
      const before = await own.on(database, (to) => compareAll(to, batch));
      if (before.length > 0) {
        await fence(own.node);
        signal?.throwIfAborted();
        await own.on(database, (to) => transaction(to, () => writeAll(to, batch)));
      }
      written.push(...before);
      committed.push(...batch);
      for (const staged of batch) await discard(own, staged);
    }
    return { committed: all.filter((staged) => committed.includes(staged)), written, failure: null };
  } catch (error) {
    const first = all.find((staged) => !committed.includes(staged));
    const known =
      error instanceof SqlError && first ? unwritten(parseAddress(first.object), error.reason) : error;
    return { committed, written, failure: { error: known } };
  }
}

/** Returns the staged values that still need to be written. @throws AppError `store-conflict`, `store-write-failed` */
async function compareAll(
  connection: Connection,
  batch: readonly StagedFile[],
): Promise<readonly StagedFile[]> {
  const open: StagedFile[] = [];
  for (const staged of batch) {
    const address = parseAddress(staged.object);
    const live = revisionOf(await valueOf(connection, rowToWrite(address), address));
    if (live === staged.sha256) continue;
    if (live !== staged.expect) throw conflict(address, staged.expect, live);
    await readStagedBytes(connection, staged);
    open.push(staged);
  }
  return open;
}

async function writeAll(connection: Connection, batch: readonly StagedFile[]): Promise<void> {
  for (const staged of batch) {
    const address = parseAddress(staged.object);
    const row = rowToWrite(address);
    const before = await valueOf(connection, row, address, " FOR UPDATE");
    const live = revisionOf(before);
    // An earlier transaction succeeded although its COMMIT got no response.
    if (live === staged.sha256) continue;
    if (live !== staged.expect) throw conflict(address, staged.expect, live);
    const bytes = await readStagedBytes(connection, staged);
    await save(connection, stagedLocation(staged), before, staged);
    await write(connection, row, { bytes, isNew: before === null });
    const after = revisionOf(await valueOf(connection, row, address));
    if (after !== staged.sha256)
      throw new AppError("store-mismatch", {
        address: staged.object,
        expected: foreignText(staged.sha256),
        found: after,
      });
  }
}

/** Inserts or updates a row, or deletes it if `bytes` is null. @throws SqlError unless exactly one row changes */
async function write(
  connection: Connection,
  row: RowName,
  { bytes, isNew }: { readonly bytes: Uint8Array | null; readonly isNew: boolean },
): Promise<void> {
  const { database } = connection;
  const { dialect } = database;
  const columns = await readTableColumns(connection, row.table);
  const table = dialect.name(row.table);
  const where = dialect.is(row.keyColumn, row.key);
  const as = columns.get(row.column)?.isText === true ? "text" : "bytes";
  const column = dialect.name(row.column);
  const { changed } =
    bytes === null
      ? await database.run(`DELETE FROM ${table} WHERE `, ...where)
      : isNew
        ? await database.run(
            `INSERT INTO ${table} (${dialect.name(row.keyColumn)}, ${column}) VALUES (`,
            { value: Buffer.from(row.key), as: "text" },
            ", ",
            { value: bytes, as },
            ")",
          )
        : await database.run(`UPDATE ${table} SET ${column} = `, { value: bytes, as }, " WHERE ", ...where);
  if (changed !== 1)
    throw new SqlError("refused", "", makeReason("row-count-unexpected", { count: changed }));
}

/** Backs up the value from before the run. Deletes the backup when that value is being restored. */
async function save(
  { database }: Connection,
  { table, path }: StagedLocation,
  before: Uint8Array | null,
  { sha256 }: StagedFile,
): Promise<void> {
  const { dialect } = database;
  const at = isAt(database, { path, token: saved });
  const name = dialect.name(table);
  const { rows } = await database.run(`SELECT value FROM ${name} WHERE `, ...at);
  const [kept] = rows;
  if (kept?.[0] != null) {
    if (sha256Hex(kept[0]) === sha256) await database.run(`DELETE FROM ${name} WHERE `, ...at);
  } else if (before !== null)
    await database.run(
      `INSERT INTO ${name} (token, path, value) VALUES (${saved}, `,
      { value: Buffer.from(path), as: "text" },
      ", ",
      { value: before, as: "bytes" },
      ")",
    );
}

/** Reads a staged value. @throws AppError `store-write-failed` if it is missing or has changed */
async function readStagedBytes({ database }: Connection, staged: StagedFile): Promise<Uint8Array> {
  const waiting = stagedLocation(staged);
  const name = database.dialect.name(waiting.table);
  const found = await orNone(
    database.run(`SELECT value FROM ${name} WHERE `, ...isAt(database, waiting)).then(({ rows }) => rows),
  );
  const bytes = found[0]?.[0];
  if (bytes != null && sha256Hex(bytes) === staged.sha256) return bytes;
  throw unwritten(
    parseAddress(staged.object),
    makeReason(bytes == null ? "staged-value-missing" : "staged-value-changed"),
    "verify-temporary",
  );
}

/** Returns the rows of a query, or none if the table does not exist. */
async function orNone<T>(query: Promise<readonly T[]>): Promise<readonly T[]> {
  try {
    return await query;
  } catch (error) {
    if (error instanceof SqlError && error.fault === "no-table") return [];
    throw error;
  }
}

async function adopt(own: RowStoreContext, staged: StagedFile, token: number): Promise<StagedFile> {
  const waiting = stagedLocation(staged);
  const address = parseAddress(staged.object);
  const adopted = { ...staged, temporary: formatStagedPath({ ...waiting, token }) };
  await guardWrite(address, () =>
    own.on(waiting.database, async (connection) => {
      const { database } = connection;
      const name = database.dialect.name(waiting.table);
      const found = await orNone(
        database
          .run(
            `SELECT token, value FROM ${name} WHERE token >= ${waiting.token} AND token <= ${token} AND `,
            ...database.dialect.is("path", waiting.path),
            " ORDER BY token DESC",
          )
          .then(({ rows }) => rows),
      );
      const from = found.find(([, value]) => value != null && sha256Hex(value) === staged.sha256)?.[0];
      if (from == null) throw unwritten(address, makeReason("staged-value-missing"), "verify-temporary");
      if (Number(decodeSqlText(from)) !== token)
        await database.run(
          `UPDATE ${name} SET token = ${token} WHERE `,
          ...isAt(database, { ...waiting, token: Number(decodeSqlText(from)) }),
        );
    }),
  );
  return adopted;
}

async function discard(own: RowStoreContext, staged: StagedFile): Promise<void> {
  const waiting = stagedLocation(staged);
  await guardWrite(parseAddress(staged.object), () =>
    own.on(waiting.database, (connection) => forget(connection, waiting)),
  );
}

/** Deletes a staged value and drops its table if that is now empty. */
async function forget({ database }: Connection, waiting: StagedLocation): Promise<void> {
  const name = database.dialect.name(waiting.table);
  const left = await orNone(
    database
      .run(`DELETE FROM ${name} WHERE `, ...isAt(database, waiting))
      .then(() => database.run(`SELECT COUNT(*) FROM ${name}`))
      .then(({ rows }) => rows),
  );
  const [count] = left[0] ?? [];
  if (decodeSqlText(count) === "0") await database.run(`DROP TABLE ${name}`);
}

async function remove(
  own: RowStoreContext,
  address: StoredAddress,
  { expect, fence, signal }: Parameters<WritableStore["remove"]>[1],
): Promise<void> {
  signal?.throwIfAborted();
  const row = rowToWrite(address);
  /** Checks whether the row exists. Throws if its value is not the expected one. */
  const exists = async (connection: Connection, lock = ""): Promise<boolean> => {
    const live = revisionOf(await valueOf(connection, row, address, lock));
    if (live !== "absent" && live !== expect) throw conflict(address, expect, live);
    return live !== "absent";
  };
  await guardWrite(address, async () => {
    if (!(await own.on(row.database, (to) => exists(to)))) return;
    await fence();
    signal?.throwIfAborted();
    await own.on(row.database, (to) =>
      transaction(to, async () => {
        if (await exists(to, " FOR UPDATE")) await write(to, row, { bytes: null, isNew: false });
      }),
    );
  });
}

async function sweep(
  own: RowStoreContext,
  addresses: readonly StoredAddress[],
  token: number,
): Promise<readonly string[]> {
  const rows = addresses.flatMap((address) => rowOf(address) ?? []);
  const swept: string[] = [];
  for (const name of new Set(rows.map(({ database }) => database))) {
    const paths = new Set(rows.filter(({ database }) => database === name).map(formatRowPath));
    const older = await own.on(name, (connection) => olderThan(connection, { name, paths, token }));
    for (const waiting of older) {
      await own.on(name, (connection) => forget(connection, waiting));
      swept.push(formatStagedPath(waiting));
    }
  }
  return swept.toSorted();
}

interface SweepScope {
  readonly name: string;
  readonly paths: ReadonlySet<string>;
  readonly token: number;
}

async function olderThan(
  { database }: Connection,
  { name, paths, token }: SweepScope,
): Promise<readonly StagedLocation[]> {
  const { dialect } = database;
  const tables = await database.run(
    `SELECT table_name FROM information_schema.tables WHERE ${dialect.currentSchemaCondition}`,
  );
  const own = tables.rows
    .map(([table]) => decodeSqlText(table))
    .filter((table) => table.startsWith(tablePrefix));
  const found = own.map(async (table) => {
    const { rows } = await database.run(
      `SELECT token, ${dialect.read("path", true)} FROM ${dialect.name(table)} WHERE token <> ${saved} AND token < ${token}`,
    );
    return rows.map(([at, path]) => ({
      database: name,
      table,
      token: Number(decodeSqlText(at)),
      path: decodeSqlText(path),
    }));
  });
  return (await Promise.all(found)).flat().filter(({ path }) => paths.has(path));
}

async function preflight(
  own: RowStoreContext,
  address: StoredAddress,
  bytes: number,
): Promise<AppError | null> {
  const row = rowToWrite(address);
  const columns = await guardWrite(address, () =>
    own.on(row.database, (connection) => readTableColumns(connection, row.table)),
  );
  const short = tooShort(columns, row, new Uint8Array(bytes));
  return short === null ? null : unwritten(address, short);
}
