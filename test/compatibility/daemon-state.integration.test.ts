// The daemon opens the state of each release: the files of 4b34227, which it imports, and the SQLite and PostgreSQL databases.
import { spawn } from "node:child_process";
import { appendFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { machineClock } from "../../src/daemon/clock.ts";
import { readStartTime } from "../../src/daemon/commands/process-identity.ts";
import { openSqlite } from "../../src/daemon/store/sqlite.ts";
import type {
  ClusterView,
  HistoryEntry,
  HistoryPage,
  Overview,
  PlanView,
  RunRow,
  RunView,
} from "../../src/daemon/views/documents.ts";
import { listNotifications } from "../daemon/fake-fleet.ts";
import { certificateIn, pki } from "../support/control-plane.ts";
import { connectToDaemon, type DaemonClient, startNow } from "../support/daemon-client.ts";
import { type DatabaseServer, startDatabase } from "../support/databases.ts";
import { needs } from "../support/prerequisites.ts";
import { startServe } from "../support/serve.ts";
import { restorePostgresql } from "./postgresql.ts";
import { type ReleaseName, releasesSince, unpackRelease } from "./unpack-released.ts";

interface Expected {
  /** When the daemon of the release was stopped. */
  readonly now: number;
  /** The ids that it gave the plans, by cluster. */
  readonly plans: Readonly<Record<"waiting" | "scheduled" | "rejected" | "renewed", string>>;
  readonly run: string;
  readonly history: readonly HistoryEntry[];
}

/** Unpacks the release's state, and sets the clock to the time of the upgrade, because plans and history expire. */
function unpackState(release: ReleaseName = "4b34227", postgresql?: DatabaseServer) {
  const base = postgresql === undefined ? "daemon" : "daemon-postgresql";
  const directory = join(unpackRelease(release, base), base);
  const urlFile = join(directory, "database.url");
  if (postgresql !== undefined) {
    const url = restorePostgresql(postgresql, readFileSync(join(directory, "database.sql"), "utf8"));
    writeFileSync(urlFile, url, { mode: 0o600 });
  }
  const args = postgresql === undefined ? [] : ["--database", urlFile];
  const expected = JSON.parse(readFileSync(join(directory, "expected.json"), "utf8")) as Expected;
  const [cwd, offset] = [process.cwd(), expected.now - Date.now()];
  const clock = vi.spyOn(machineClock, "now").mockImplementation(() => Date.now() + offset);
  // The state names the cluster files below /proc/self/cwd.
  process.chdir(directory);
  onTestFinished(() => {
    process.chdir(cwd);
    clock.mockRestore();
  });
  const state = join(directory, "state");
  return {
    directory,
    state,
    expected,
    runFile: (name: string): string => join(state, "runs", expected.run, name),
    isValid: (cluster: string): boolean =>
      certificateIn(pki(join(directory, "nodes", cluster), "apiserver.crt")).notAfter > expected.now,
    start: async () => {
      // A later planner may find better plans, which would replace the stored ones.
      const options = { state, journals: join(directory, "journals"), canPlan: false, args };
      const { address, stop } = await startServe("/proc/self/cwd/clusters", options);
      return { api: await connectToDaemon(`http://${address}`), stop };
    },
  };
}

/** Removes the last lines of a file, and returns them. */
function removeLastLines(path: string, count: number): string {
  const lines = readFileSync(path, "utf8").split(/(?<=\n)/);
  writeFileSync(path, lines.slice(0, -count).join(""));
  return lines.slice(-count).join("");
}

function waitForScans(api: DaemonClient): Promise<Overview> {
  return api.waitUntil<Overview>("/api/overview", ({ clusters }) =>
    clusters.every(({ readAt }) => readAt !== null),
  );
}

const stores = [
  ...releasesSince("4b34227").map((release) => ({ release, store: "its state directory" })),
  ...releasesSince("6ed9d155").map((release) => ({ release, store: "PostgreSQL" })),
];

// Plans and journals name root as the owner of every file.
for (const { release, store } of stores)
  describe(
    `the daemon of ${release} with ${store}`,
    store === "PostgreSQL" ? needs("root", "postgres") : needs("root"),
    () => {
      let postgresql: DatabaseServer | undefined;
      beforeAll(async () => {
        if (store === "PostgreSQL") postgresql = await startDatabase("postgresql");
      });
      afterAll(() => postgresql?.stop());

      it("keeps its plans, approvals, runs and history under their old ids, runs a stored plan and rolls back a stored run", async () => {
        const { start, expected, isValid } = unpackState(release, postgresql);
        const { api } = await start();
        await waitForScans(api);
        const plan = (id: string): Promise<PlanView> => api.get(`/api/plans/${id}`);
        const { waiting, scheduled, rejected, renewed } = expected.plans;
        expect(await Promise.all([waiting, scheduled, rejected, renewed].map(plan))).toMatchObject([
          {
            cluster: "waiting",
            state: "waiting",
            printed: expect.stringContaining(waiting.replace(/-.*/, "")),
          },
          { cluster: "scheduled", state: "approved", answeredBy: "root" },
          { cluster: "rejected", state: "rejected", answeredBy: "root" },
          { cluster: "renewed", state: "done", run: expected.run },
        ]);
        expect(await api.get(`/api/runs/${expected.run}`)).toMatchObject({
          cluster: "renewed",
          state: "succeeded",
          plan: (await plan(renewed)).id,
        });
        // The wording may improve. What happened, and the notes that users typed, may not change.
        const { entries } = await api.get<HistoryPage>("/api/history");
        expect(entries.filter(({ at }) => at <= expected.now)).toMatchObject(
          expected.history.map(({ id, at, cluster, standing, run, text }) => ({
            id,
            at,
            cluster,
            standing,
            run,
            text: expect.stringContaining(/CHG-\d|not this week/.exec(text)?.[0] ?? " "),
          })),
        );

        const clusters = ["waiting", "scheduled", "rejected", "renewed"];
        expect(clusters.map(isValid)).toEqual([false, false, false, true]);
        const waitForRun = (name: string): Promise<RunRow> =>
          api.waitForItem<RunRow>(
            "/api/runs",
            ({ id, cluster, state }) => id !== expected.run && cluster === name && state !== "running",
          );
        expect((await api.post(`/api/plans/${waiting}/approve`, startNow)).status).toBe(204);
        expect(await waitForRun("waiting")).toMatchObject({ state: "succeeded" });
        expect((await api.post(`/api/runs/${expected.run}/undo`)).status).toBe(202);
        expect(await waitForRun("renewed")).toMatchObject({ state: "rolled-back" });
        expect(clusters.map(isValid)).toEqual([true, false, false, false]);
      });
    },
  );

describe("the files of the daemon of 4b34227", needs("root"), () => {
  it("keeps a rejection until it is withdrawn, and imports nothing again at the second start", async () => {
    const { state, expected, start } = unpackState();
    const { rejected, waiting } = expected.plans;
    // The release kept entries in this file while its database was unavailable.
    const body = { kind: "asked", what: "look", by: "during-outage" };
    const entry = {
      id: expected.now * 1000,
      at: expected.now,
      cluster: "waiting",
      standing: "well",
      run: null,
      body,
    };
    writeFileSync(join(state, "history.waiting.json"), JSON.stringify([entry]));
    const first = await start();
    expect((await first.api.post(`/api/plans/${rejected}/approve`, startNow)).status).toBe(409);
    expect((await first.api.post(`/api/plans/${rejected}/reopen`)).ok).toBe(true);
    expect((await first.api.post(`/api/plans/${waiting}/reject`, { reason: "" })).ok).toBe(true);
    await first.stop();

    const { api } = await start();
    expect(await api.get(`/api/plans/${rejected}`)).toMatchObject({ state: "waiting", answeredBy: null });
    expect(await api.get(`/api/plans/${waiting}`)).toMatchObject({ state: "rejected" });
    expect(await api.get("/api/runs")).toHaveLength(1);
    const { entries } = await api.get<HistoryPage>("/api/history");
    expect(entries.filter(({ at }) => at <= expected.now)).toMatchObject([
      { id: entry.id, standing: "well", status: "healthy", text: expect.stringContaining("during-outage") },
      ...expected.history.map(({ id }) => ({ id })),
    ]);
  });

  it("repeats no notification that the release sent, and resolves those that no longer apply", async () => {
    const { state, start } = unpackState();
    writeFileSync(
      join(state, "notified.json"),
      JSON.stringify({ waiting: "down", scheduled: "down 1 open", renewed: "due" }),
    );
    const { api, stop } = await start();
    await waitForScans(api);
    await stop();
    const database = await openSqlite(join(state, "state.db"))();
    onTestFinished(database.close);
    const notifications = await listNotifications({ query: database.all });
    expect(notifications.map(({ cluster, severity }) => `${cluster} ${severity}`).toSorted()).toEqual([
      "rejected critical",
      "renewed null",
    ]);
  });

  it("follows a run that is still in progress to its end", async () => {
    const { expected, runFile, start } = unpackState();
    // This process stands for the run, and the test writes the rest of its output.
    const child = spawn("sleep", ["600"], { stdio: "ignore" });
    onTestFinished(() => void child.kill());
    writeFileSync(
      runFile("process.json"),
      JSON.stringify({ pid: child.pid, start: readStartTime(child.pid!) }),
    );
    rmSync(runFile("settled"));
    const rest = removeLastLines(runFile("events.jsonl"), 3);
    const { api } = await start();
    const path = `/api/runs/${expected.run}`;
    expect(await api.waitUntil<RunView>(path, ({ log }) => log.length > 0)).toMatchObject({
      state: "running",
    });
    appendFileSync(runFile("events.jsonl"), rest);
    child.kill();
    expect(await api.waitUntil<RunView>(path, ({ state }) => state !== "running")).toMatchObject({
      state: "succeeded",
    });
    await api.waitUntil<ClusterView>("/api/clusters/renewed", ({ row }) => row.status === "healthy");
  });

  it.each(["noticed", "not noticed"])("resumes an interrupted run that the release had %s", async (how) => {
    const { directory, expected, runFile, start } = unpackState();
    if (how === "not noticed") rmSync(runFile("settled"));
    removeLastLines(runFile("events.jsonl"), 3);
    for (const name of readdirSync(directory, { recursive: true, encoding: "utf8" }))
      if (name.endsWith("/journal.jsonl")) removeLastLines(join(directory, name), 1);
    const { api } = await start();
    const { row } = await api.waitUntil<ClusterView>(
      "/api/clusters/renewed",
      (view) => view.row.readAt !== null,
    );
    expect(row).toMatchObject({ status: "due", action: { kind: "resume", run: expected.run } });
    expect((await api.post("/api/clusters/renewed/resume")).ok).toBe(true);
    const run = await api.waitForItem<RunRow>(
      "/api/runs",
      ({ id, state }) => id !== expected.run && state !== "running",
    );
    expect(run.state).toBe("succeeded");
  });
});
