// A node's store, extended to the rows of the databases whose connection settings are in its files.
import { parseDatabaseLogin } from "../../core/formats/database-access.ts";
import { fileAddress, resolveAddress, type StoredAddress } from "../../core/model/address.ts";
import { AppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import { foreignText, makeReason } from "../../core/model/reason.ts";
import type { StagedFile } from "../../core/model/run/run.ts";
import type { Dial } from "../../drivers/network/dial.ts";
import type { RowStore } from "../../drivers/sql/store.ts";
import type { CommitReport } from "../../engine/ports/store.ts";
import { commitGroups } from "../../engine/steps/files/commit-groups.ts";
import type { PlaceStore } from "./place.ts";

export interface DatabaseStoreOptions {
  readonly node: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Opens connections to the node's listeners. If undefined, they are opened directly from this machine. */
  readonly dial: Dial | undefined;
  /** False in files-only mode, in which no database is contacted. */
  readonly canConnect: boolean;
  /** False for a single node, whose objects the engine commits one by one. */
  readonly isOneOfMany: boolean;
}

/** Returns the settings file of the database that contains a row. Returns null if the address is an ordinary file. */
function settingsFileFor(stored: StoredAddress): string | null {
  const address = resolveAddress(stored);
  return address.kind === "row" ? address.file : null;
}

/** Wraps a store so that it also handles database rows. The database driver is loaded and connected on first use. */
export function withDatabases(files: PlaceStore, options: DatabaseStoreOptions): PlaceStore {
  const { isOneOfMany } = options;
  const opened = new Map<string, Promise<RowStore | null>>();
  /** Opens the database of a settings file once. Returns null if that file does not exist. */
  const rowsOf = (settingsFile: string): Promise<RowStore | null> => {
    const known = opened.get(settingsFile);
    if (known) return known;
    const rows = openRows(files, settingsFile, options);
    opened.set(settingsFile, rows);
    rows.catch(() => opened.delete(settingsFile));
    return rows;
  };
  const storeOf = async (address: StoredAddress): Promise<PlaceStore | RowStore> => {
    const settingsFile = settingsFileFor(address);
    if (settingsFile === null) return files;
    const rows = await rowsOf(settingsFile);
    if (rows !== null) return rows;
    throw new AppError("store-write-failed", {
      address: settingsFile,
      operation: "open-database",
      cause: foreignText("ENOENT"),
    });
  };
  const of = ({ object }: Pick<StagedFile, "object">): Promise<PlaceStore | RowStore> =>
    storeOf(parseAddress(object));
  // Commit the node's files first, then each database's rows in one transaction.
  const commitAll: NonNullable<PlaceStore["commitAll"]> = async (groups, wanted) => {
    const settingsFiles = new Set(groups.flat().map(({ object }) => settingsFileFor(parseAddress(object))));
    const committed: StagedFile[] = [];
    for (const settingsFile of [...settingsFiles].toSorted((one, other) =>
      (one ?? "").localeCompare(other ?? ""),
    )) {
      const own = groups
        .map((group) => group.filter(({ object }) => settingsFileFor(parseAddress(object)) === settingsFile))
        .filter((group) => group.length > 0);
      const report = await commitTo(
        () => (settingsFile === null ? Promise.resolve(files) : rowsOf(settingsFile)),
        own,
        wanted,
      );
      committed.push(...report.committed);
      if (report.failure !== null) return { committed, failure: report.failure };
    }
    return { committed, failure: null };
  };
  return {
    ...files,
    read: async (address, wanted) => {
      const settingsFile = settingsFileFor(address);
      if (settingsFile === null) return files.read(address, wanted);
      const rows = await rowsOf(settingsFile);
      return rows === null ? { state: "absent", address, danglingLink: null } : rows.read(address, wanted);
    },
    list: async (directory) => (settingsFileFor(directory) === null ? files.list(directory) : null),
    stage: async (address, ...more) => (await storeOf(address)).stage(address, ...more),
    commit: async (staged, wanted) => (await of(staged)).commit(staged, wanted),
    ...(isOneOfMany || files.commitAll !== undefined ? { commitAll } : {}),
    adopt: async (staged, token) => (await of(staged)).adopt(staged, token),
    discard: async (staged) => (await of(staged)).discard(staged),
    remove: async (address, wanted) => (await storeOf(address)).remove(address, wanted),
    sweep: async (addresses, token) => {
      const swept = [
        await files.sweep(
          addresses.filter((address) => settingsFileFor(address) === null),
          token,
        ),
      ];
      for (const settingsFile of new Set(addresses.flatMap((address) => settingsFileFor(address) ?? []))) {
        const own = addresses.filter((address) => settingsFileFor(address) === settingsFile);
        swept.push((await (await rowsOf(settingsFile))?.sweep(own, token)) ?? []);
      }
      return swept.flat();
    },
    preflight: async (address, wanted) => (await storeOf(address)).preflight(address, wanted),
    close: () => {
      for (const rows of opened.values())
        rows.then(
          (store) => store?.close(),
          () => {},
        );
      files.close();
    },
  };
}

async function commitTo(
  open: () => Promise<PlaceStore | RowStore | null>,
  groups: readonly (readonly StagedFile[])[],
  wanted: Parameters<NonNullable<PlaceStore["commitAll"]>>[1],
): Promise<CommitReport> {
  try {
    const store = await open();
    if (store !== null) return await commitGroups(store, groups, wanted);
    throw new TypeError("values were staged in a database that does not exist");
  } catch (error) {
    return { committed: [], failure: { error } };
  }
}

async function openRows(
  files: PlaceStore,
  settingsFile: string,
  options: DatabaseStoreOptions,
): Promise<RowStore | null> {
  const { node, canConnect, environment } = options;
  const address = fileAddress(node, settingsFile);
  const found = await files.read(address);
  if (found.state === "absent") return null;
  if (!canConnect) {
    const reason = makeReason("database-not-probed");
    throw new AppError("store-unreadable", {
      address: `${settingsFile}!`,
      reason,
      cause: reason,
    });
  }
  const login = parseDatabaseLogin(found.bytes, settingsFile);
  found.bytes.fill(0);
  const { buildDatabaseRequest } = await import("./database-request.ts");
  const request = await buildDatabaseRequest(login, { files, node, path: settingsFile, environment });
  const { connectDatabase } = await import("../../drivers/sql/connect.ts");
  const { openRowStore } = await import("../../drivers/sql/store.ts");
  const { dialThrough } = await import("../../drivers/network/dial.ts");
  const dial =
    options.dial ??
    dialThrough((await import("../../drivers/ssh/local-host.ts")).openLocalHost({ name: node }));
  return openRowStore({
    node,
    connect: (database) => connectDatabase({ ...request, dial, database }),
  });
}
