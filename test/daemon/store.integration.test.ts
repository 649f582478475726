// The contract of the store on a real PostgreSQL, and replicas that share it.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import type { FleetStore } from "../../src/daemon/store/fleet-store.ts";
import { openPostgresql } from "../../src/daemon/store/postgresql.ts";
import type { OpenSql } from "../../src/daemon/store/sql.ts";
import { type DatabaseServer, startDatabase } from "../support/databases.ts";
import { needs } from "../support/prerequisites.ts";
import { start } from "./simulated.ts";
import { openStore, addRequest, addCluster, listUsers, describeContract } from "./store-contract.ts";

const listIds = (store: FleetStore) =>
  store
    .list()
    .map(({ file }) => file.id)
    .toSorted();

describe("PostgreSQL", needs("postgres"), () => {
  let server: DatabaseServer;
  let count = 0;
  beforeAll(async () => {
    server = await startDatabase("postgresql", { hasTls: false });
  });
  afterAll(() => server.stop());

  const connectTo = (name: string): OpenSql =>
    openPostgresql(`postgres://postgres@127.0.0.1:${server.port}/${name}`);
  const administer = async (...statements: readonly string[]): Promise<void> => {
    const connection = await connectTo("postgres")();
    for (const statement of statements) await connection.all(statement);
    await connection.close();
  };
  const createDatabase = async (name = `store${++count}`): Promise<OpenSql> => {
    await administer(`CREATE DATABASE ${name}`);
    return connectTo(name);
  };
  describeContract(createDatabase);

  it("lets replicas migrate and write at the same time", async () => {
    const open = await createDatabase();
    const stores = [openStore(open), openStore(open), openStore(open)] as const;
    const names = Array.from({ length: 30 }, (_, index) => `n${index}`).toSorted();
    await Promise.all(names.map((name, index) => addRequest(stores[index % 3]!, name)));
    await Promise.all(names.map((name, index) => addCluster(stores[index % 3]!, name)));
    for (const store of stores) await store.refresh();
    expect(stores.map(listIds)).toEqual([names, names, names]);
    expect((await listUsers(stores[0])).toSorted()).toEqual(names);
  });

  it("postpones an upgrade during a run of an older replica, and then shuts that replica out", async () => {
    const open = await createDatabase();
    await openStore(open).refresh();
    const old = await open();
    onTestFinished(old.close);
    await old.all(
      "DROP TABLE replicas; ALTER TABLE revision_4 RENAME TO revision; DELETE FROM migration WHERE number >= 3",
    );
    const run = { order: { key: "r" }, state: "running", heartbeatAt: start - 5000 };
    await old.all("INSERT INTO runs VALUES ('r', 'prod', 1, NULL, ?)", [JSON.stringify(run)]);
    await expect(openStore(open).refresh()).rejects.toMatchObject({ code: "database-unavailable" });
    expect(await old.all("SELECT * FROM revision")).toHaveLength(1);
    await old.all("UPDATE runs SET body = ?", [JSON.stringify({ ...run, state: "succeeded" })]);
    await openStore(open).refresh();
    await expect(old.all("SELECT * FROM revision")).rejects.toMatchObject({ code: "42P01" });
  });

  it("follows a restored backup, even if another replica has written to it first", async () => {
    const open = await createDatabase("restored");
    const store = openStore(open);
    await addCluster(store, "kept");
    await store.database.close();
    await administer("CREATE DATABASE backup TEMPLATE restored");
    await addCluster(store, "lost");
    await administer("DROP DATABASE restored WITH (FORCE)", "ALTER DATABASE backup RENAME TO restored");
    const other = openStore(open);
    for (const id of ["new1", "new2"]) await addCluster(other, id);
    await expect(store.refresh()).rejects.toMatchObject({ code: "database-unavailable" });
    await store.refresh();
    expect(listIds(store)).toEqual(["kept", "new1", "new2"]);
  });
});
