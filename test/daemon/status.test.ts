// The status of clusters whose state is unknown or old, whose window is too late, or whose plan was rejected.
import { gunzipSync } from "node:zlib";
import { expect, it } from "vitest";
import type { ScanResult } from "../../src/daemon/model/scan-result.ts";
import { defaultSettings } from "../../src/daemon/model/settings.ts";
import { syncFiles } from "../../src/daemon/policy/file-sync.ts";
import { reconcile } from "../../src/daemon/policy/reconcile.ts";
import { assess } from "../../src/daemon/policy/status.ts";
import type { Service } from "../../src/daemon/service.ts";
import { startNow } from "../support/daemon-client.ts";
import { listNotifications, startFleet, forbiddenWebhooks } from "./fake-fleet.ts";
import { dayMs, hourMs, minuteMs, simulated, start, createFile } from "./simulated.ts";

const wei = { user: "wei", role: "approver" } as const;
/** Five days after the clock starts. */
const sunday = [{ days: [0], from: 120, to: 300, zone: "UTC" }];

function samples(service: Service, name: string): readonly string[] {
  const lines = gunzipSync(service.metrics()).toString().split("\n");
  return lines.filter((line) => line.startsWith(`${name}{`));
}

const rowOf = (service: Service) => service.cluster("prod", "en")?.row;

it.each([
  [2, "due", ["warning"]],
  [6, "healthy", []],
])(
  "reports certificates that expire in %i days as %s if the next window is in five",
  async (days, status, severities) => {
    const fleet = await startFleet([{ id: "prod", days, leaves: "alone", windows: sunday }]);
    expect(rowOf(fleet.service)?.status).toBe(status);
    expect((await listNotifications(fleet)).map(({ severity }) => severity)).toEqual(severities);
    expect(fleet.orders).toEqual([]);
  },
);

it("reports clusters as unknown until they have been scanned", async () => {
  const { service } = await simulated(3, ({ commands }) => ({
    commands: {
      ...commands,
      scan: (_, signal) => new Promise((_resolve, reject) => signal.addEventListener("abort", reject)),
    },
  }));
  const { headline, clusters } = service.overview("en");
  expect(clusters.map(({ status, standing, readAt }) => [status, standing, readAt])).toEqual(
    Array.from({ length: 3 }, () => ["unknown", "unreachable", null]),
  );
  expect(headline).not.toMatch(/healthy/);
  expect(samples(service, "x509_source_up")).toEqual([]);
});

it("shows the stored scan with its time after a restart, and as stale once it is old", async () => {
  const fleet = await startFleet([{ id: "prod", days: 200 }]);
  const restarted = await fleet.restart({ downMs: minuteMs });
  expect(rowOf(restarted.service)).toMatchObject({ status: "healthy", readAt: start });
  // No scan can be stored any more.
  fleet.setDatabaseDown(true);
  await fleet.clock.jump(2 * hourMs);
  expect(rowOf(restarted.service)).toMatchObject({ status: "stale", readAt: start });
});

it("keeps the expiry metrics of an unreachable cluster across a restart", async () => {
  const fleet = await startFleet([{ id: "prod", days: 5 }]);
  const before = samples(fleet.service, "x509_cert_not_after");
  expect(before).toHaveLength(3);
  fleet.cluster("prod").unreachable = "all";
  await fleet.clock.jump(hourMs);
  const { service } = await fleet.restart();
  expect(rowOf(service)).toMatchObject({ status: "unreachable", readAt: start });
  expect(samples(service, "x509_cert_not_after")).toEqual(before);
  expect(samples(service, "x509_source_up")).toEqual([expect.stringMatching(/ 0$/)]);
  await fleet.clock.jump(5 * dayMs);
  expect((await listNotifications(fleet)).at(-1)?.severity).toBe("critical");
});

async function rejectPlan(days: number) {
  const fleet = await startFleet([{ id: "prod", days }]);
  const { id } = fleet.service.plans("en")[0]!;
  await fleet.service.reject(id, "not this week", wei);
  return { ...fleet, id, state: () => fleet.service.plans("en")[0]?.state };
}

it("accepts an approval after the rejection has been withdrawn", async () => {
  const { service, clock, orders, id } = await rejectPlan(20);
  await expect(service.approve(id, startNow, wei)).rejects.toMatchObject({ code: "not-now" });
  await service.reopen(id, wei);
  await service.approve(id, startNow, wei);
  await clock.pass(0);
  expect(orders).toMatchObject([{ by: "wei" }]);
});

it.each([
  [20, 7],
  [4, 2],
])(
  "ends the rejection of a plan for certificates that expire in %i days after %i days",
  async (days, lastsDays) => {
    const { service, clock, state } = await rejectPlan(days);
    await clock.jump(lastsDays * dayMs - hourMs);
    expect(state()).toBe("rejected");
    await clock.jump(2 * hourMs);
    expect(state()).toBe("waiting");
    expect(samples(service, "perennial_plan_latest_start_timestamp_seconds")).toHaveLength(1);
  },
);

it("sends no alert that describes a run that has just started", async () => {
  const fleet = await startFleet([{ id: "prod", days: 20 }]);
  const { id } = fleet.service.plans("en")[0]!;
  // The approval arrives after the expiry, but before the daemon has recorded it.
  await Promise.all([fleet.clock.jump(21 * dayMs), fleet.service.approve(id, startNow, wei)]);
  expect(fleet.orders).toHaveLength(1);
  expect((await listNotifications(fleet)).map(({ row }) => row.en.status)).toEqual(["due"]);
});

it("keeps a rejection if the cluster file is renamed, and shows it before there is a new plan", async () => {
  const { service, clock } = await rejectPlan(20);
  const old = service.store.get("prod")!;
  const context = { now: clock.now(), settings: defaultSettings };
  const files = new Map([
    ["renamed", { ...old.file, id: "renamed" }],
    ["other", createFile({ id: "other" })],
  ]);

  const [renamed, other] = syncFiles([old], { ...context, site: old.site, files, previous: null, peers: [] });

  expect(assess({ ...renamed!, scan: old.scan }, context).detail).toMatchObject({
    code: "rejected",
    by: "wei",
  });
  expect(other?.rejection).toBeNull();
});

it("offers no plan for a problem that needs a manual step, once its plan has turned out empty, but replans hourly", async () => {
  const { service, clock } = await startFleet([{ id: "prod", days: 20 }]);
  const record = service.store.get("prod")!;
  const scan = { ...record.scan!, nextStep: { code: "repair-files", actions: [] } } as unknown as ScanResult;
  const findAction = (planning: typeof record.planning) =>
    assess({ ...record, scan, plan: null, planning }, { now: clock.now(), settings: defaultSettings }).action
      ?.kind;

  expect(findAction({ ...record.planning, lastAttempt: null })).toBe("plan");
  expect(findAction(record.planning)).toBe("look");
  const { planning } = reconcile(
    { ...record, scan, plan: null },
    { now: clock.now(), settings: defaultSettings },
  ).record;
  expect(planning.dueAt).toBe(record.planning.lastAttempt!.at + 3_600_000);
});

it("says that the scan of a healthy cluster has skipped optional objects", async () => {
  const findings = [{ ...forbiddenWebhooks.findings[0]!, severity: "info" } as const];
  const { service } = await startFleet([
    { id: "prod", days: 200, inCluster: { ...forbiddenWebhooks, findings, findingCounts: [] } },
  ]);

  expect(rowOf(service)).toMatchObject({
    status: "healthy",
    headline: expect.stringMatching(/^Partly checked\./),
    detail: expect.stringContaining("lacks permission: validatingwebhookconfigurations"),
  });
});
