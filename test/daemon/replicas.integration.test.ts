// Real `perennial serve` processes that share a PostgreSQL database. Takeovers are in test/e2e/replicas.test.ts.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { HistoryPage, Overview, PlanView, RunRow } from "../../src/daemon/views/documents.ts";
import { startNow } from "../support/daemon-client.ts";
import { type DatabaseServer, startDatabase } from "../support/databases.ts";
import { freshFolder } from "../support/fixtures.ts";
import { wholeTree } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import {
  createReplicaSet,
  createSharedDatabase,
  databasePassword,
  listRuns,
  type Replica,
  startPausedRun,
  waitFor,
  waitForPlan,
  waitForRun,
  writeDueCluster,
} from "../support/replicas.ts";

const fetchPath = ({ api }: Replica, path: string): Promise<Response> => fetch(`${api.url}${path}`);
const readMetrics = async (replica: Replica): Promise<string> =>
  (await fetchPath(replica, "/metrics")).text();
const readHistory = async ({ api }: Replica, cluster: string): Promise<readonly string[]> =>
  (await api.get<HistoryPage>(`/api/history?cluster=${cluster}`)).entries.map(({ text }) => text);

describe("three replicas", needs("postgres"), () => {
  const { start, killAll } = createReplicaSet();
  const directory = freshFolder();
  let server: DatabaseServer;
  let database: readonly string[];
  let [first, second, third]: [Replica, Replica, Replica] = [null!, null!, null!];

  beforeAll(async () => {
    server = await startDatabase("postgresql", { hasTls: false });
    database = await createSharedDatabase(server, "fleet");
    for (const name of ["approved", "rejected", "restart", "outage"]) await writeDueCluster(directory, name);
    const options = { directory, args: [...database, "--selector", "site!=remote"] };
    [first, second, third] = await Promise.all([start(options), start(options), start(options)]);
  });
  afterAll(async () => {
    await killAll();
    await server.stop();
  });

  it("start one run for simultaneous approvals", async () => {
    const all = [first, second, third];
    const [plan] = await Promise.all(all.map((replica) => waitForPlan(replica, "approved")));
    const responses = await Promise.all(
      all.map(({ api }) => api.post(`/api/plans/${plan?.id}/approve`, startNow)),
    );
    expect(responses.map(({ status }) => status).toSorted((a, b) => a - b)).toEqual([204, 409, 409]);
    for (const replica of all) {
      await waitForRun(replica, "approved", "succeeded");
      expect(await listRuns(replica, "approved")).toHaveLength(1);
    }
    const history = await readHistory(third, "approved");
    const events = history.filter((text) => !text.includes("tried to approve a plan"));
    expect(history.length - events.length, "refused approvals").toBe(2);
    expect(events).toEqual([...new Set(events)]);
  });

  it("all refuse a plan that one has rejected", async () => {
    const { id } = await waitForPlan(first, "rejected");
    expect((await first.api.post(`/api/plans/${id}/reject`, { reason: "not this week" })).status).toBe(204);
    for (const { api } of [second, third]) {
      expect((await api.post(`/api/plans/${id}/approve`, startNow)).status).toBe(409);
      expect((await api.get<PlanView>(`/api/plans/${id}`)).state).toBe("rejected");
    }
  });

  it("keep a run whose replica restarts", async () => {
    const run = await startPausedRun(first, "restart");
    const restart = async (replica: Replica): Promise<Replica> => {
      if (replica.pid !== run.replicaPid) return replica;
      await replica.stop("SIGKILL");
      return start(replica.options);
    };
    [first, second, third] = await Promise.all([restart(first), restart(second), restart(third)]);
    await run.finish();
    await waitForRun(first, "restart", "succeeded");
    expect(await listRuns(first, "restart")).toHaveLength(1);
  });

  it("take the result of a run from its journal if its replica stays down", async () => {
    await writeDueCluster(directory, "orphan");
    const run = await startPausedRun(first, "orphan");
    const all = [first, second, third];
    const victim = all.find(({ pid }) => pid === run.replicaPid)!;
    [first, second] = all.filter((replica) => replica !== victim) as [Replica, Replica];
    await victim.stop("SIGKILL");
    await run.finish();
    const ended = await first.api.waitForItem<RunRow>(
      "/api/runs",
      ({ cluster, state }) => cluster === "orphan" && state !== "running",
    );
    expect(ended.state).toBe("succeeded");
    third = await start(victim.options);
  });

  it("show and approve the clusters of another site, but leave their runs to it", async () => {
    const remoteFiles = freshFolder();
    const root = await writeDueCluster(remoteFiles, "remote", "labels: {site: remote}");
    const before = wholeTree(root);
    const remote = await start({ directory: remoteFiles, args: [...database, "--selector", "site=remote"] });
    const { id } = await waitForPlan(first, "remote");
    expect(await remote.stop("SIGTERM")).toBe(0);
    expect((await first.api.post(`/api/plans/${id}/approve`, startNow)).status).toBe(204);
    // A later job of their own site shows that the other replicas have had their turn.
    await writeDueCluster(directory, "later");
    await waitForPlan(second, "later");
    expect(wholeTree(root)).toEqual(before);
    const restarted = await start(remote.options);
    await waitForRun(first, "remote", "succeeded");
    expect(wholeTree(root)).not.toEqual(before);
    await restarted.stop();
  });

  it("report a database outage, and lose nothing in it", async () => {
    const run = await startPausedRun(first, "outage");
    const [killed, observer] = first.pid === run.replicaPid ? [second, third] : [first, second];
    const before = await readHistory(killed, "rejected");
    expect((await killed.api.post("/api/clusters/rejected/scan")).status).toBe(202);
    await Promise.all([killed.stop("SIGKILL"), server.stop()]);

    await waitFor(async () => (await readMetrics(observer)).includes("perennial_database_up 0"));
    expect((await fetchPath(observer, "/readyz")).status).toBe(200);
    const overview = JSON.stringify(await observer.api.get<Overview>("/api/overview"));
    expect(overview).toContain("database is unavailable");
    expect(overview).toContain('"rejected"');
    expect(observer.log()).toContain('"event":"database-unavailable"');
    expect((await fetchPath(observer, "/api/history")).status).toBe(503);
    expect((await observer.api.post("/api/clusters/rejected/scan")).status).toBe(503);
    await run.finish();
    const restarted = await start(killed.options);
    expect((await fetchPath(restarted, "/readyz")).status).toBe(200);

    await server.restart();
    for (const replica of [observer, restarted]) {
      await waitForRun(replica, "outage", "succeeded");
      await waitFor(async () => (await readMetrics(replica)).includes("perennial_database_up 1"));
      expect(await listRuns(replica, "outage")).toHaveLength(1);
      expect((await readHistory(replica, "rejected")).slice(1)).toEqual(before);
      expect(replica.log()).toContain('"event":"database-available"');
    }
    const { id } = await waitForPlan(restarted, "later");
    expect((await restarted.api.post(`/api/plans/${id}/approve`, startNow)).status).toBe(204);
    await waitForRun(observer, "later", "succeeded");
    for (const { log } of [first, second, third, restarted]) expect(log()).not.toContain(databasePassword);
  });
});

it("keeps an accepted request in SQLite through kill -9", async ({ onTestFinished }) => {
  const { start, killAll } = createReplicaSet();
  onTestFinished(async () => {
    await killAll();
  });
  const directory = freshFolder();
  await writeDueCluster(directory, "prod");
  const daemon = await start({ directory, args: [] });
  const { id } = await waitForPlan(daemon, "prod");
  expect((await daemon.api.post(`/api/plans/${id}/reject`, { reason: "not this week" })).status).toBe(204);
  await daemon.stop("SIGKILL");
  const restarted = await start(daemon.options);
  expect((await restarted.api.get<PlanView>(`/api/plans/${id}`)).state).toBe("rejected");
  expect(await readHistory(restarted, "prod")).toContainEqual(expect.stringContaining("not this week"));
});
