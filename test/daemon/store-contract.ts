// The contract of the store, which SQLite and PostgreSQL both fulfill.
import { expect, it, onTestFinished } from "vitest";
import type { HistoryEvent } from "../../src/daemon/model/events.ts";
import { defaultSettings } from "../../src/daemon/model/settings.ts";
import { openDatabase } from "../../src/daemon/store/database.ts";
import { createFleetStore, type FleetStore } from "../../src/daemon/store/fleet-store.ts";
import { listHistory } from "../../src/daemon/store/history.ts";
import { deleteOldRows } from "../../src/daemon/store/retention.ts";
import type { OpenSql } from "../../src/daemon/store/sql.ts";
import { createFile, dayMs, recordWith, simulated, start } from "./simulated.ts";

const clock = { now: () => start, after: () => () => {} };
const user = { user: "wei", role: "approver" } as const;

export function openStore(open: OpenSql): FleetStore {
  const database = openDatabase({ open, clock, log: () => {} });
  onTestFinished(database.close);
  return createFleetStore(database, { clock, settings: defaultSettings });
}

function requestBy(by: string): HistoryEvent {
  return { cluster: "prod", status: null, run: null, body: { kind: "asked", what: "look", by } };
}

export const addRequest = (store: FleetStore, by: string) =>
  store.write(({ addHistory }) => addHistory(requestBy(by)));
export const addCluster = (store: FleetStore, id: string) =>
  store.write(({ put }) => put(recordWith({ file: createFile({ id }) })));

export async function listUsers({ database }: FleetStore, name?: string): Promise<readonly string[]> {
  const query = { before: null, cluster: "prod", user: name, limit: 100, isVisible: () => true };
  const events = await database.read((sql) => listHistory(sql, query));
  return events.map(({ body }) => (body.kind === "asked" ? body.by : body.kind));
}

export function describeContract(createDatabase: () => Promise<OpenSql>): void {
  it("keeps records, and history entries with equal timestamps, after a restart", async () => {
    const open = await createDatabase();
    const first = openStore(open);
    const record = await addCluster(first, `it's "上海" ? $1`);
    await Promise.all(["a", "b"].map((by) => addRequest(first, by)));
    await first.database.close();
    const second = openStore(open);
    await addRequest(second, "c");
    expect(await listUsers(second)).toEqual(["c", "b", "a"]);
    expect(second.list()).toEqual([record]);
  });

  it("selects the history of one user and of that user's tokens", async () => {
    const store = openStore(await createDatabase());
    for (const by of ["wei", "Wei", "weiming", "wei (token ci)", 'x","by":"wei']) await addRequest(store, by);
    expect(await listUsers(store, "wei")).toEqual(["wei (token ci)", "wei"]);
    expect(await listUsers(store, "%")).toEqual([]);
  });

  it("stores nothing of a failed transaction, and reports no outage for rejected values", async () => {
    const store = openStore(await createDatabase());
    const failed = store.write(async ({ put, addHistory, sql }) => {
      await put(recordWith());
      await addHistory(requestBy("a"));
      await sql.all("INSERT INTO migration (number) VALUES (1)");
    });
    await expect(failed).rejects.toThrow(/unique/i);
    expect(store.database.outage()).toBeNull();
    await store.refresh();
    expect([store.list(), await listUsers(store)]).toEqual([[], []]);
  });

  it("opens the history of release 0.1", async () => {
    const open = await createDatabase();
    const old = await open();
    await old.all("CREATE TABLE migration (number BIGINT PRIMARY KEY)");
    await old.all("INSERT INTO migration (number) VALUES (1)");
    await old.all(
      "CREATE TABLE history (id BIGINT PRIMARY KEY, at BIGINT NOT NULL, cluster TEXT NOT NULL, standing TEXT, run TEXT, body TEXT NOT NULL)",
    );
    const row = [start * 1000, start, JSON.stringify(requestBy("old").body)];
    await old.all("INSERT INTO history VALUES (?, ?, 'prod', NULL, NULL, ?)", row);
    await old.close();
    const store = openStore(open);
    await addRequest(store, "new");
    expect(await listUsers(store)).toEqual(["new", "old"]);
  });

  it("refuses the schema of a later release", async () => {
    const open = await createDatabase();
    const { database } = openStore(open);
    await database.write((sql) => sql.all("INSERT INTO migration (number) VALUES (1000)"));
    await database.close();
    await expect(openStore(open).refresh()).rejects.toMatchObject({ code: "database-too-new" });
  });

  it("makes a replica unready while the schema belongs to a later release", async () => {
    const openSql = await createDatabase();
    const { database } = openStore(openSql);
    await database.write((sql) => sql.all("INSERT INTO migration (number) VALUES (1000)"));
    await database.close();
    const { service, close } = await simulated(1, () => ({ openSql }));
    expect(service.listUnreadyReasons("en")).toEqual([expect.stringContaining("schema")]);
    await close();
  });

  it("deletes history entries after two years", async () => {
    const store = openStore(await createDatabase());
    await addRequest(store, "a");
    await store.database.write((sql) => deleteOldRows(sql, start + 729 * dayMs));
    expect(await listUsers(store)).toEqual(["a"]);
    await store.database.write((sql) => deleteOldRows(sql, start + 731 * dayMs));
    expect(await listUsers(store)).toEqual([]);
  });

  it("accepts any characters in ids, reasons, tickets and user names", async () => {
    const openSql = await createDatabase();
    const { service, logs, clock: manual, close } = await simulated(12, () => ({ openSql }));
    onTestFinished(close);
    await expect.poll(() => manual.pass(100).then(() => service.plans("en").length)).toBeGreaterThan(1);
    const odd = "a\0b\ud800'?$1%\\😀";
    const [rejected, approved] = ["edge-hz", "pay-prod"].map((cluster) => async () => {
      const find = () => service.plans("en").find((plan) => plan.cluster === cluster)?.id;
      await expect.poll(() => manual.pass(100).then(find)).toBeDefined();
      return find()!;
    });
    const id = await rejected!();
    await service.reject(id, odd, { ...user, user: odd });
    await service.approve(await approved!(), { start: "now", ticket: odd, allowed: false }, user);
    expect((await service.plan(id, "en"))?.answeredBy).toBe("a\uFFFDb\uFFFD'?$1%\\😀");
    expect(await service.plan(odd, "en")).toBeNull();
    expect(await service.run(odd, "en")).toBeNull();
    expect((await service.history({ before: 1e16, cluster: odd }, "en")).entries).toEqual([]);
    expect(logs.filter(({ level }) => level === "error")).toEqual([]);
  });
}
