// Results that arrive late, and sites that stop working.
import { expect, it } from "vitest";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import { tryParseSelector } from "../../src/core/model/cluster/labels.ts";
import { type ClusterRecord, updateLatestRun } from "../../src/daemon/model/records.ts";
import { defaultSettings } from "../../src/daemon/model/settings.ts";
import { recordLostRun } from "../../src/daemon/policy/runs.ts";
import { recordScan, requestScan } from "../../src/daemon/policy/scans.ts";
import { claimRun } from "../../src/daemon/policy/start.ts";
import { assess } from "../../src/daemon/policy/status.ts";
import { startNow } from "../support/daemon-client.ts";
import { type FakeFleet, startFleet } from "./fake-fleet.ts";
import { dayMs, hourMs, minuteMs, start } from "./simulated.ts";

const wei = { user: "wei", role: "approver" } as const;
const site = (name: string) => ({ settings: { selector: tryParseSelector(`site=${name}`)! } });
const at = (now: number) => ({ now, settings: defaultSettings });
const getRecord = ({ service }: Pick<FakeFleet, "service">): ClusterRecord => service.store.get("a")!;
/** Opens an hour after the clock starts, and a week later. */
const windows = [{ days: [2], from: 4 * 60, to: 7 * 60, zone: "UTC" }];

it("discards a scan that finishes after a later one", async () => {
  const record = getRecord(await startFleet([{ id: "a", days: 200 }]));
  const report = { outcome: { scan: record.scan! }, isSlow: false, random: 0.5 };
  const edited = requestScan(record, start, "file");
  const current = recordScan(edited, { ...report, requests: edited.scanning.requests }, at(start));
  expect(current.scanning.outdatedBy).toBeNull();
  expect(recordScan(current, { ...report, requests: record.scanning.requests }, at(start))).toBe(current);
});

it("stops showing a lock as a run in progress when the scan is stale", async () => {
  const record = getRecord(await startFleet([{ id: "a", days: 200 }]));
  const params = { run: "r", holder: "wei", host: "m1", pid: 7, sinceAt: start, life: "alive" };
  const findings = [{ code: "run-locked", severity: "warning", params } as AnyFinding];
  const locked = { ...record, scan: { ...record.scan!, findings } };
  expect([start, start + dayMs].map((now) => assess(locked, at(now)).status)).toEqual(["running", "stale"]);
});

it("discards a plan whose certificates were renewed from the command line", async () => {
  const fleet = await startFleet([{ id: "a", days: 10 }]);
  await fleet.clock.jump(hourMs);
  expect(fleet.service.plans("en")).toHaveLength(1);
  fleet.cluster("a").expiries = fleet.cluster("a").expiries.map(() => start + 365 * dayMs);
  await fleet.clock.jump(hourMs);
  expect(fleet.service.plans("en")).toEqual([]);
});

it("resumes an interrupted run automatically only in a maintenance window", async () => {
  const fleet = await startFleet([{ id: "a", days: 20, leaves: "alone", afterCrash: "resume", windows }]);
  await fleet.clock.jump(hourMs);
  const running = getRecord(fleet);
  const progress = { ...running.runs[0]!.progress, journalId: "journal" };
  const lost = recordLostRun(updateLatestRun(running, { progress }), fleet.clock.now());
  const claimAt = (now: number) => claimRun(lost, { clusters: [lost], id: "next" }, at(now)).runs[0]?.order;
  expect(claimAt(start + dayMs)?.what).toBe("apply");
  for (const days of [0, 7])
    expect(claimAt(start + days * dayMs + 2 * hourMs)).toMatchObject({
      what: "resume",
      window: { toAt: start + days * dayMs + 4 * hourMs },
    });
});

it("reports the run of a site whose replicas have all died", async () => {
  const fleet = await startFleet(
    [{ id: "a", days: 10, leaves: "alone", labels: { site: "bj" } }],
    site("bj"),
  );
  expect(getRecord(fleet).runs[0]?.state).toBe("running");
  const { commands } = fleet;
  const other = await fleet.restart({ ...site("sh"), commands: { ...commands, hasRun: () => false } });
  await other.clock.pass(2 * minuteMs);
  expect(getRecord(other).runs[0]).toMatchObject({ state: "failed", isLost: true });
  expect(other.service.overview("en").pausedBy).toEqual(["a"]);
});

it("does not start a run that a user stopped while its site was down", async () => {
  const fleet = await startFleet([{ id: "a", days: 20, windows, labels: { site: "bj" } }], site("bj"));
  const { service, clock, restart } = await fleet.restart({ ...site("sh"), downMs: hourMs });
  const plan = await service.plan(service.plans("en")[0]!.id, "en");
  await service.approve(plan!.id, { ...startNow, start: plan!.starts[1]!.id }, wei);
  await service.stopRun(service.runs("en")[0]!.id, wei);
  await clock.jump(20 * minuteMs);
  const returned = await restart(site("bj"));
  expect(returned.service.plans("en")).toMatchObject([{ state: "waiting" }]);
  expect(fleet.orders).toEqual([]);
});

it("takes over an id from another site once that site has stopped scanning", async () => {
  const fleet = await startFleet([{ id: "a", days: 200, labels: { site: "bj" } }], site("bj"));
  const cluster = fleet.cluster("a");
  cluster.file = { ...cluster.file, labels: { site: "sh" }, target: "moved" };
  const other = await fleet.restart(site("sh"));
  expect(getRecord(other).site).toBe("site=bj");
  await other.clock.jump(3 * hourMs);
  await other.clock.pass(minuteMs);
  expect(getRecord(other)).toMatchObject({ site: "site=sh", status: { value: "healthy" } });
});
