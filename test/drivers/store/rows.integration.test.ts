// The store for database values against real servers: the store contract, and database-specific failures.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  addressAt,
  formatRowPath,
  resolveAddress,
  type RowAddress,
  type StoredAddress,
} from "../../../src/core/model/address.ts";
import type { Database, DatabaseProduct } from "../../../src/drivers/sql/database.ts";
import { openRowStore, type RowStore } from "../../../src/drivers/sql/store.ts";
import { bytesOf, describeStore, failure, run, sha256, staging } from "../../contract/store-contract.ts";
import { type DatabaseServer, startDatabase } from "../../support/databases.ts";
import { needs } from "../../support/prerequisites.ts";

const fence = async (): Promise<void> => {};
const columnTypes: Readonly<Record<DatabaseProduct, string>> = { mysql: "LONGBLOB", postgresql: "BYTEA" };

for (const product of ["mysql", "postgresql"] as const)
  describe(product, needs(product === "mysql" ? "mariadbd" : "postgres"), () => {
    let server: DatabaseServer;
    let admin: Database;
    beforeAll(async () => {
      server = await startDatabase(product);
      admin = await server.connect("shop");
    });
    afterAll(async () => {
      admin.close();
      await server.stop();
    });

    const open = (): RowStore =>
      openRowStore({ node: "db", connect: (database) => server.connect(database) });
    const at = (table: string, key: string): StoredAddress =>
      addressAt(
        { node: "db" },
        `/db.properties!${formatRowPath({ database: "shop", table, keyColumn: "key", key, column: "value" })}`,
      );
    const name = (identifier: string): string => admin.dialect.name(identifier);
    const text = (value: string) => ({ value: bytesOf(value), as: "text" }) as const;

    async function fresh(table: string, columns: string): Promise<void> {
      await admin.run(`DROP TABLE IF EXISTS ${name(table)}`);
      await admin.run(`CREATE TABLE ${name(table)} (${columns})`);
    }

    async function put(table: string, key: string, value: Uint8Array, as: "text" | "bytes"): Promise<void> {
      await admin.run(`DELETE FROM ${name(table)} WHERE `, ...admin.dialect.is("key", key));
      await admin.run(`INSERT INTO ${name(table)} VALUES (`, text(key), ", ", { value, as }, ")");
    }

    async function rowsOf(table: string, isText: boolean): Promise<ReadonlyMap<string, string | null>> {
      const { rows } = await admin.run(
        `SELECT ${admin.dialect.read("key", true)}, ${admin.dialect.read("value", isText)} FROM ${name(table)}`,
      );
      const textOf = (value: Uint8Array | null | undefined): string | null =>
        value == null ? null : Buffer.from(value).toString("latin1");
      return new Map(rows.map(([key, value]) => [textOf(key) ?? "", textOf(value)]));
    }

    /** Run state stored outside the tables. */
    async function runTables(): Promise<readonly string[]> {
      const { rows } = await admin.run(
        `SELECT table_name FROM information_schema.tables WHERE ${admin.dialect.currentSchemaCondition}`,
      );
      return rows
        .map(([table]) => Buffer.from(table!).toString())
        .filter((table) => table.startsWith("perennial_"));
    }

    async function waiting(): Promise<readonly string[]> {
      const found = (await runTables()).map(async (table) => {
        const { rows } = await admin.run(`SELECT token FROM ${name(table)} WHERE token > 0`);
        return rows.map(([token]) => Buffer.from(token!).toString());
      });
      return (await Promise.all(found)).flat();
    }

    describeStore(
      `values of ${product}`,
      async () => {
        for (const table of await runTables()) await admin.run(`DROP TABLE ${name(table)}`);
        await fresh("objects", `${name("key")} VARCHAR(200), ${name("value")} ${columnTypes[product]}`);
        const store = open();
        const keyOf = (address: StoredAddress): string => (resolveAddress(address) as RowAddress).row!.key;
        return {
          store,
          address: (key) => at("objects", key),
          seed: (address, bytes) => put("objects", keyOf(address), bytes, "bytes"),
          peek: async (address) => {
            const value = (await rowsOf("objects", false)).get(keyOf(address));
            return value == null ? null : Uint8Array.from(Buffer.from(value, "latin1"));
          },
          neighbours: async (address) => {
            const others = [...(await rowsOf("objects", false))].filter(([key]) => key !== keyOf(address));
            return { others: new Map(others), waiting: await waiting() };
          },
          spoil: async (address) => {
            for (const _ of [1, 2])
              await admin.run(`INSERT INTO ${name("objects")} VALUES (`, text(keyOf(address)), ", NULL)");
          },
          startReader: async (address) => {
            const other = await server.connect("shop");
            const seen = new Map<string, Uint8Array>();
            const state = { isOver: false };
            const reading = (async () => {
              while (!state.isOver) {
                const { rows } = await other.run(
                  `SELECT ${name("value")} FROM ${name("objects")} WHERE `,
                  ...other.dialect.is("key", keyOf(address)),
                );
                const value = rows[0]?.[0];
                if (value) seen.set(sha256(value), value);
              }
            })();
            return {
              stop: async () => {
                state.isOver = true;
                await reading;
                other.close();
                return [...seen.values()];
              },
            };
          },
          close: async () => store.close(),
        };
      },
      { rivals: 20, commits: 40, hasOnlyBytes: true },
    );

    /** The table has no unique key, so two rows may differ only in case or whitespace. */
    const settings = async (): Promise<void> => {
      for (const table of await runTables()) await admin.run(`DROP TABLE ${name(table)}`);
      await fresh("settings", `${name("key")} VARCHAR(200), ${name("value")} VARCHAR(40)`);
      for (const key of ["ca", "CA ", "key", "a\"b`c'd%/="])
        await put("settings", key, bytesOf(`old ${key}`), "text");
    };

    it("writes exact values to the intended rows, and keeps backups under the run's name until they are restored", async () => {
      await settings();
      const before = await rowsOf("settings", true);
      const store = open();
      const keys = ["ca", "a\"b`c'd%/="];
      const change = async (from: string, to: string, token: number): Promise<void> => {
        const staged = await Promise.all(
          keys.map((key) =>
            store.stage(
              at("settings", key),
              bytesOf(`${to} ${key}`),
              staging(sha256(`${from} ${key}`), { token }),
            ),
          ),
        );
        expect(await store.commitAll?.([staged], { fence })).toMatchObject({
          committed: staged,
          failure: null,
        });
      };
      await change("old", "new 证书\\n", 7);
      const after = new Map(before);
      for (const key of keys) after.set(key, Buffer.from(`new 证书\\n ${key}`).toString("latin1"));
      expect(await rowsOf("settings", true)).toEqual(after);
      const [table = ""] = await runTables();
      expect(table).toBe(`perennial_${run.replace("-", "_")}`);
      const kept = await admin.run(`SELECT value FROM ${name(table)} ORDER BY value`);
      expect(kept.rows.map(([value]) => Buffer.from(value!).toString())).toEqual(
        keys.map((key) => `old ${key}`).toSorted(),
      );
      await change("new 证书\\n", "old", 8);
      expect(await rowsOf("settings", true)).toEqual(before);
      expect(await runTables()).toEqual([]);
      store.close();
    });

    it("changes none of a commit's values if another writer has changed one", async () => {
      await settings();
      const store = open();
      const staged = await Promise.all(
        ["ca", "key"].map((key) =>
          store.stage(at("settings", key), bytesOf("new"), staging(sha256(`old ${key}`))),
        ),
      );
      const interfere = (): Promise<void> => put("settings", "key", bytesOf("theirs"), "text");
      const report = await store.commitAll?.([staged], { fence: interfere });
      expect(report).toMatchObject({ committed: [], failure: { error: { code: "store-conflict" } } });
      expect([...(await rowsOf("settings", true))]).toEqual(
        expect.arrayContaining([
          ["ca", "old ca"],
          ["key", "theirs"],
        ]),
      );
      store.close();
    });

    it("rejects a value that the column would truncate before the first write", async () => {
      await settings();
      const store = open();
      const staged = store.stage(at("settings", "ca"), bytesOf("x".repeat(41)), staging(sha256("old ca")));
      expect(await failure(staged)).toMatchObject({
        code: "store-write-failed",
        params: { cause: "the column value takes 40 characters, and these are 41" },
      });
      expect(await store.preflight(at("settings", "ca"), { bytes: 41 })).toMatchObject({
        code: "store-write-failed",
      });
      expect(await runTables()).toEqual([]);
      store.close();
    });

    it("treats a missing table or database as absent, and a NULL value as unreadable", async () => {
      await settings();
      await admin.run(`INSERT INTO ${name("settings")} VALUES (`, text("none"), ", NULL)");
      const store = open();
      expect((await store.read(at("elsewhere", "ca"))).state).toBe("absent");
      const other = addressAt({ node: "db" }, "/db.properties!/nowhere/settings/key=ca/value");
      expect((await store.read(other)).state).toBe("absent");
      expect(await failure(store.read(at("settings", "none")))).toMatchObject({
        code: "store-unreadable",
        params: { reason: "the value is NULL" },
      });
      store.close();
    });

    it("determines the outcome of a COMMIT whose response was lost", async () => {
      await settings();
      for (const isDone of [true, false]) {
        let isCut = false;
        const store = openRowStore({
          node: "db",
          connect: async (database) => {
            const real = await server.connect(database);
            return {
              ...real,
              run: async (...parts) => {
                if (parts[0] !== "COMMIT" || isCut || !(await hasWritten(real))) return real.run(...parts);
                isCut = true;
                if (isDone) await real.run("COMMIT");
                real.close();
                return real.run("SELECT 1");
              },
            };
          },
        });
        const [from, to] = isDone ? ["old ca", "new"] : ["new", "newer"];
        const staged = await store.stage(at("settings", "ca"), bytesOf(to), staging(sha256(from)));
        expect(await store.commit(staged, { fence })).toBe("written");
        expect(isCut).toBe(true);
        expect((await rowsOf("settings", true)).get("ca")).toBe(to);
        store.close();
      }
    });

    /** Detects the transaction that changes the setting, as opposed to the ones before and after it. */
    async function hasWritten(database: Database): Promise<boolean> {
      const { rows } = await database.run(
        `SELECT ${database.dialect.read("value", true)} FROM ${name("settings")} WHERE `,
        ...database.dialect.is("key", "ca"),
      );
      return Buffer.from(rows[0]?.[0] ?? "").toString() !== (await rowsOf("settings", true)).get("ca");
    }
  });
