// The daemon keeps working if scans hang, processes cannot start or the database fails, and reports the problem.
import { expect, it } from "vitest";
import { defaultRenewalPolicy } from "../../src/core/model/cluster/renewal-policy.ts";
import { AppError } from "../../src/core/model/errors.ts";
import type { LocalizedText } from "../../src/daemon/model/localized-text.ts";
import { startNow } from "../support/daemon-client.ts";
import { minuteMs, onlyClusters, simulated } from "./simulated.ts";

const wei = { user: "wei", role: "approver" } as const;

it("scans the other clusters if one scan cannot start", async () => {
  const { service } = await simulated(12, ({ commands }) => ({
    commands: {
      ...commands,
      scan: (cluster, signal) =>
        cluster.id === "pay-prod"
          ? Promise.reject(new Error("spawn EAGAIN"))
          : commands.scan(cluster, signal),
    },
  }));
  const { clusters } = service.overview("en");
  expect(clusters.find(({ id }) => id === "pay-prod")).toMatchObject({
    status: "unreachable",
    detail: expect.stringContaining("spawn EAGAIN"),
  });
  expect(clusters.find(({ id }) => id === "tos-sh")?.status).toBe("down");
});

it("scans the other clusters however many hang, with a limited number of processes", async () => {
  const hanging = new Set<string>();
  const active = new Set<AbortSignal>();
  let maxActive = 0;
  const { service, clock } = await simulated(20, ({ commands, clock: { after } }) => ({
    commands: {
      ...commands,
      scan: (cluster, signal) => {
        if (hanging.size < 16) hanging.add(cluster.id);
        if (!hanging.has(cluster.id)) return commands.scan(cluster, signal);
        maxActive = Math.max(maxActive, active.add(signal).size);
        return new Promise((resolve) => {
          const end = (): void => {
            active.delete(signal);
            resolve({ failure: { en: "no answer", zh: "" } });
          };
          after(5 * minuteMs, end);
          signal.addEventListener("abort", end);
        });
      },
    },
  }));
  const rows = () => service.overview("en").clusters;
  await clock.pass(2 * minuteMs + 10_000);
  expect(new Set(rows().flatMap(({ id, readAt }) => (readAt === null ? [id] : [])))).toEqual(hanging);
  await clock.pass(25 * minuteMs);
  expect(rows().filter(({ id, status }) => hanging.has(id) && status !== "unreachable")).toEqual([]);
  const healthy = rows().find(({ status }) => status === "healthy")?.id ?? "";
  await service.scan(healthy, wei);
  const requestedAt = clock.now();
  await clock.pass(10);
  expect(service.cluster(healthy, "en")?.row.readAt).toBeGreaterThanOrEqual(requestedAt);
  expect(maxActive).toBe(8);
});

it("plans the other clusters while one plan hangs", async () => {
  let requests = 0;
  const { service, clock } = await simulated(12, ({ commands }) => ({
    commands: {
      ...commands,
      plan: (file, request, signal) =>
        (requests += 1) > 1
          ? commands.plan(file, request, signal)
          : new Promise((resolve) => signal.addEventListener("abort", () => resolve({ nothing: true }))),
    },
  }));
  await clock.pass(15_000);
  expect(service.plans("en")).toHaveLength(5);
});

it("reports a cluster with a repaired file as healthy only after a scan, and keeps a scan request made meanwhile", async () => {
  let error: LocalizedText | null = null;
  let scans = 0;
  const { service, clock } = await simulated(12, ({ source, commands, clock: { after } }) => ({
    source: {
      ...source,
      list: async () =>
        (await source.list()).map((file) => (error === null ? file : { ...file, error, target: null })),
    },
    commands: {
      ...commands,
      scan: async (file, signal) => {
        if (file.id === "mesh-bj" && (scans += 1) === 2)
          await new Promise<void>((resolve) => void after(5000, resolve));
        return commands.scan(file, signal);
      },
    },
  }));
  error = { en: "line 1", zh: "" };
  await clock.pass(10_000);
  error = null;
  await clock.pass(10_000);
  expect(service.cluster("mesh-bj", "en")?.row.status).toBe("stale");
  await service.scan("mesh-bj", wei);
  await clock.pass(5000);
  expect(service.cluster("mesh-bj", "en")?.row.status).toBe("healthy");
  expect(scans).toBe(3);
});

it("renews only the first of two clusters that have the same name", async () => {
  const { service, clock } = await simulated(12, ({ commands }) => ({
    commands: {
      ...commands,
      scan: async (file, signal) => {
        const outcome = await commands.scan(file, signal);
        const isRenamed = file.id === "pay-prod" || file.id === "tos-sh";
        return isRenamed && "scan" in outcome
          ? { scan: { ...outcome.scan, cluster: "kubernetes" } }
          : outcome;
      },
    },
  }));
  const planned = service.plans("en").map(({ cluster }) => cluster);
  expect(planned).toContain("pay-prod");
  expect(planned).not.toContain("tos-sh");
  const error = { code: "name-shared", params: { name: "kubernetes", other: "clusters/pay-prod.yaml" } };
  await Promise.all([
    expect(service.createPlan("tos-sh", wei)).rejects.toMatchObject(error),
    clock.pass(1000),
  ]);
});

it("refuses an approval that it cannot store, and recovers with the database", async () => {
  const { service, clock, setDatabaseDown } = await simulated();
  const id = service.plans("en").find(({ cluster }) => cluster === "pay-prod")?.id ?? "";
  setDatabaseDown(true);
  await expect(service.approve(id, startNow, wei)).rejects.toMatchObject({ code: "database-unavailable" });
  expect(service.overview("en").problems).toEqual([expect.stringContaining("connection refused")]);
  setDatabaseDown(false);
  await clock.pass(minuteMs);
  expect(service.runs("en")).toEqual([]);
  await service.approve(id, startNow, wei);
  await clock.pass(30_000);
  expect(service.runs("en")).toMatchObject([{ cluster: "pay-prod", state: "succeeded" }]);
  expect(service.overview("en").problems).toEqual([]);
});

it("discards a plan that was being created when a run started", async () => {
  const { service, clock } = await simulated(12, ({ source, commands, clock: { after } }) => ({
    source: onlyClusters(source, ["edge-hz"]),
    commands: {
      ...commands,
      // Real plans take time too.
      plan: async (...request) => {
        await new Promise<void>((resolve) => void after(500, resolve));
        return commands.plan(...request);
      },
    },
  }));
  // The plan is an hour old, so a new one is being created when the approval arrives.
  await clock.jump(75 * minuteMs);
  const id = service.plans("en").find(({ cluster }) => cluster === "edge-hz")?.id ?? "";
  await service.approve(id, startNow, wei);
  await clock.pass(2000);
  expect((await service.plan(id, "en"))?.state).toBe("running");
  await clock.pass(60_000);
  expect((await service.plan(id, "en"))?.state).toBe("done");
});

it("explains why an approved run did not start, and accepts another approval", async () => {
  let isFull = true;
  const { service, clock } = await simulated(12, ({ commands }) => ({
    commands: {
      ...commands,
      start: (order, document) =>
        isFull
          ? Promise.reject(new AppError("state-not-written", { path: "runs", cause: "ENOSPC" }))
          : commands.start(order, document),
    },
  }));
  const planned = async (): Promise<string> =>
    (await Promise.all([service.createPlan("pay-prod", wei), clock.pass(1000)]))[0];
  await service.approve(await planned(), startNow, wei);
  await clock.pass(1000);
  const [failed] = service.runs("en");
  expect(await service.run(failed?.id ?? "", "en")).toMatchObject({
    state: "failed",
    next: expect.arrayContaining([expect.stringContaining("ENOSPC")]),
  });
  expect(service.cluster("pay-prod", "en")?.row.status).toBe("down");
  isFull = false;
  await service.approve(await planned(), startNow, wei);
  await clock.pass(60_000);
  expect(service.runs("en")).toMatchObject([{ state: "succeeded" }, { state: "failed" }]);
});

it("starts in the chosen window, and not before", async () => {
  const windows = [{ days: [0, 1, 2, 3, 4, 5, 6], from: 5 * 60, to: 6 * 60, zone: "UTC" }];
  const { service, clock } = await simulated(12, ({ source }) => ({
    source: {
      ...source,
      list: async () =>
        (await source.list()).map((file) => ({ ...file, policy: { ...defaultRenewalPolicy, windows } })),
    },
  }));
  const row = service.plans("en").find(({ cluster }) => cluster === "edge-hz");
  const window = (await service.plan(row?.id ?? "", "en"))?.starts.find(({ id }) => id !== "now");
  await service.approve(row?.id ?? "", { start: window?.id ?? "", ticket: "", allowed: false }, wei);
  expect(service.cluster("edge-hz", "en")?.row.detail).toMatch(/^The plan is approved\. Scheduled start: /);
  expect(service.overview("en").counts.plans).toBe(5);
  expect((await service.plan(row?.id ?? "", "en"))?.facts[0]).toEqual({
    label: "Starts",
    text: window?.label,
  });
  await clock.jump(Number(window?.id) - clock.now() - 1000);
  expect(service.runs("en")).toEqual([]);
  await clock.pass(61_000);
  expect(service.runs("en")).toMatchObject([{ cluster: "edge-hz", state: "succeeded" }]);
});
