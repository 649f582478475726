// Database values addressed through a configuration file on the node: reading, transactional writes and restoring.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { withDatabases } from "../../src/app/target/with-databases.ts";
import { addressAt, fileAddress } from "../../src/core/model/address.ts";
import { openFileStore } from "../../src/drivers/files/store.ts";
import type { Database } from "../../src/drivers/sql/database.ts";
import { bytesOf, failure, sha256, staging } from "../contract/store-contract.ts";
import { type DatabaseServer, startDatabase } from "../support/databases.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";

const fence = async (): Promise<void> => {};
const at = (key: string) => addressAt({ node: "manager" }, `/etc/db.properties!/shop/info/key=${key}/value`);

it("fails to read a value if the database is down, without reporting the node as failed", async () => {
  const root = freshFolder();
  mkdirSync(join(root, "etc"));
  writeFileSync(
    join(root, "etc/db.properties"),
    "db.url=jdbc:mysql://localhost/shop\ndb.user=a\ndb.password=b\n",
  );
  writeFileSync(join(root, "etc/my.cnf"), `[client]\nsocket=${root}/none\n`);
  const options = { node: "manager", environment: {}, dial: undefined, canConnect: true, isOneOfMany: true };
  const store = withDatabases(openFileStore({ root, node: "manager" }), options);
  expect((await failure(store.read(at("a")))).code).toBe("store-unreadable");
  expect((await failure(store.stage(at("a"), bytesOf("new"), staging("absent")))).code).toBe(
    "store-write-failed",
  );
  store.close();
});

describe("a node with a database", needs("mariadbd"), () => {
  let server: DatabaseServer;
  let admin: Database;
  const root = freshFolder();
  const open = (more: Partial<Parameters<typeof withDatabases>[1]> = {}) =>
    withDatabases(openFileStore({ root, node: "manager" }), {
      node: "manager",
      environment: {},
      dial: undefined,
      canConnect: true,
      isOneOfMany: true,
      ...more,
    });

  beforeAll(async () => {
    server = await startDatabase("mysql");
    admin = await server.connect("shop");
    await admin.run("CREATE TABLE info (`key` VARCHAR(99) PRIMARY KEY, value MEDIUMTEXT)");
    await admin.run("INSERT INTO info VALUES ('a', 'old a'), ('b', 'old b')");
    await admin.run("CREATE USER manager@localhost IDENTIFIED BY 'tos#1'");
    await admin.run("GRANT ALL ON shop.* TO manager@localhost");
    mkdirSync(join(root, "etc"));
    const url = "jdbc:mysql://localhost:3308/shop";
    writeFileSync(join(root, "etc/db.properties"), `db.url=${url}\ndb.user=manager\ndb.password=tos#1\n`);
    writeFileSync(join(root, "etc/my.cnf"), `[client]\nsocket=${server.socket}\n`);
  });
  afterAll(async () => {
    admin.close();
    await server.stop();
  });

  it("commits files and database values together", async () => {
    const store = open();
    const file = fileAddress("manager", "/etc/a");
    const staged = [
      await store.stage(file, bytesOf("new"), staging("absent")),
      await store.stage(at("a"), bytesOf("new a"), staging(sha256("old a"))),
      await store.stage(at("b"), bytesOf("new b"), staging(sha256("old b"))),
    ];
    expect(await store.commitAll?.([staged], { fence })).toEqual({ committed: staged, failure: null });
    const { rows } = await admin.run("SELECT value FROM info ORDER BY `key`");
    expect(rows.map(([value]) => Buffer.from(value!).toString())).toEqual(["new a", "new b"]);
    expect((await store.read(file)).state).toBe("present");
    store.close();
  });

  it("reports values as absent if the file is missing, and as unreadable if connections are disabled", async () => {
    const store = open({ canConnect: false });
    const other = addressAt({ node: "manager" }, "/etc/none!/shop/info/key=a/value");
    expect((await store.read(other)).state).toBe("absent");
    expect(await failure(store.read(at("a")))).toMatchObject({ code: "store-unreadable" });
    store.close();
  });

  it("prefers credentials from the environment, and never includes a password in errors", async () => {
    const store = open({ environment: { PERENNIAL_DATABASE_PASSWORD: "not-this-one" } });
    const { code, params } = await failure(store.read(at("a")));
    expect(code).toBe("store-unreadable");
    expect(JSON.stringify(params)).not.toMatch(/not-this-one|tos#1/);
    store.close();
  });
});
