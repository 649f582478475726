// An approval starts a run only if it still holds under the cluster file as it is at that moment.
import { expect, it } from "vitest";
import {
  defaultRenewalPolicy,
  type RenewalPolicy,
  type WeeklyWindow,
} from "../../src/core/model/cluster/renewal-policy.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import type { ClusterFile } from "../../src/daemon/model/cluster-file.ts";
import type { RunOrder } from "../../src/daemon/model/run.ts";
import { findNextWindow } from "../../src/daemon/policy/renewal.ts";
import { startNow } from "../support/daemon-client.ts";
import { hourMs, simulated, start } from "./simulated.ts";

/** The clock starts on a Tuesday at 03:00 UTC. The certificates of this cluster expire six days later. */
const cluster = "edge-hz";
const wei = { user: "wei", role: "approver" } as const;

function onTuesday(hour: number): readonly WeeklyWindow[] {
  return [{ days: [2], from: hour * 60, to: (hour + 1) * 60, zone: "UTC" }];
}

function policyWith(leaves: RenewalPolicy["leaves"], hour = 4): Pick<ClusterFile, "policy"> {
  return { policy: { ...defaultRenewalPolicy, leaves, windows: onTuesday(hour) } };
}

/** Starts a daemon for one cluster. `disk.file` is what the next read of the directory finds. */
async function daemon(file: Partial<ClusterFile>) {
  const disk: { file: Partial<ClusterFile> | "removed" | "unreadable" } = { file };
  const orders: RunOrder[] = [];
  let current = await simulated(12, ({ source, commands }) => ({
    source: {
      ...source,
      list: async () => {
        const [files, onDisk] = [await source.list(), disk.file];
        if (onDisk === "unreadable")
          throw new AppError("input-unreadable", { path: ".", reason: foreignText("EIO") });
        if (onDisk === "removed") return [];
        return files.filter(({ id }) => id === cluster).map((own) => ({ ...own, ...onDisk }));
      },
    },
    commands: {
      ...commands,
      start: (order, document) => {
        orders.push(order);
        return commands.start(order, document);
      },
    },
  }));
  const { service, clock } = current;
  const id = service.plans("en")[0]?.id ?? "";
  return {
    service,
    clock,
    restart: async (downMs = 0) => void (current = await current.restart({ downMs })),
    disk,
    orders,
    id,
    plan: () => current.service.plan(id, "en"),
    /** Moves to `ms` after the start. Overdue timers fire at the end. */
    moveTo: (ms: number) => clock.jump(start + ms - clock.now()),
    approveWindow: (user: string = wei.user) =>
      service.approve(id, { ...startNow, start: String(start + hourMs) }, { ...wei, user }),
  };
}

const error = { en: "invalid", zh: "无效" };

it("starts an automatic run when the window opens", async () => {
  const { orders, moveTo } = await daemon(policyWith("alone"));
  await moveTo(hourMs - 1);
  expect(orders).toEqual([]);
  await moveTo(hourMs);
  expect(orders).toMatchObject([
    { by: "perennial", window: { fromAt: start + hourMs, toAt: start + 2 * hourMs } },
  ]);
});

it.each([
  ["says ask", policyWith("ask")],
  ["moves the window", policyWith("alone", 9)],
  ["renews later", { policy: { ...policyWith("alone").policy, before: { ms: hourMs } } }],
  ["is invalid", { error, target: null, policy: defaultRenewalPolicy }],
  ["is removed", "removed"],
  ["cannot be read", "unreadable"],
] as const)("starts no automatic run if the file %s a moment before the window", async (_, file) => {
  const { disk, orders, moveTo } = await daemon(policyWith("alone"));
  // The next regular read of the directory is ten seconds away.
  await moveTo(hourMs - 1);
  disk.file = file;
  await moveTo(hourMs);
  await moveTo(1.5 * hourMs);
  expect(orders).toEqual([]);
});

it("moves an automatic run to the new window", async () => {
  const { disk, orders, moveTo } = await daemon(policyWith("alone"));
  disk.file = policyWith("alone", 9);
  await moveTo(hourMs);
  await moveTo(6 * hourMs);
  expect(orders.map(({ startedAt }) => startedAt)).toEqual([start + 6 * hourMs]);
});

it.each([
  ["alone", 1],
  ["ask", 0],
] as const)("checks a stored automatic approval after a restart with renew: %s", async (leaves, runs) => {
  const { disk, orders, plan, moveTo, restart } = await daemon(policyWith("alone"));
  expect((await plan())?.state).toBe("approved");
  disk.file = policyWith(leaves);
  await restart();
  await moveTo(hourMs);
  expect(orders).toHaveLength(runs);
});

it("starts an approved run immediately if the daemon starts inside its window", async () => {
  const { orders, moveTo, restart, approveWindow } = await daemon(policyWith("ask"));
  await approveWindow();
  // The last scan is recent, so the next one is not due yet.
  await moveTo(hourMs - 60_000);
  await restart(120_000);
  expect(orders.map(({ startedAt }) => startedAt)).toEqual([start + hourMs + 60_000]);
});

it("keeps the approval of a user who has the daemon's name", async () => {
  const { orders, moveTo, approveWindow } = await daemon(policyWith("ask"));
  await approveWindow("perennial");
  await moveTo(hourMs);
  expect(orders).toHaveLength(1);
});

it("withdraws a user's approval when its window is removed, and records that", async () => {
  const { service, disk, orders, plan, moveTo, approveWindow } = await daemon(policyWith("ask"));
  await approveWindow();
  disk.file = policyWith("ask", 9);
  await moveTo(hourMs);
  expect(orders).toEqual([]);
  expect(await plan()).toMatchObject({ state: "waiting", answeredBy: null });
  const { entries } = await service.history({ before: null, cluster }, "en");
  expect(entries.map(({ text }) => text)).toContainEqual(
    expect.stringMatching(/^The approval by wei is no longer valid/),
  );
});

it("does not act on 'start now' hours later", async () => {
  const { service, disk, orders, id, plan, moveTo } = await daemon(policyWith("ask"));
  disk.file = "unreadable";
  await service.approve(id, startNow, wei);
  disk.file = policyWith("ask");
  await moveTo(3 * hourMs);
  expect(orders).toEqual([]);
  expect((await plan())?.state).toBe("waiting");
});

it.each(["while the daemon runs", "while it is stopped"])(
  "does not carry an approval over to other nodes that the file names %s",
  async (when) => {
    const { disk, orders, plan, moveTo, restart, approveWindow } = await daemon(policyWith("ask"));
    await approveWindow();
    disk.file = { ...policyWith("ask"), target: "other nodes" };
    if (when === "while it is stopped") await restart();
    await moveTo(hourMs);
    expect(orders).toEqual([]);
    expect((await plan())?.state).toBe("waiting");
  },
);

it("accepts a bare digest as the id of the only plan that has it", async () => {
  const { service, clock, orders, id, plan } = await daemon(policyWith("ask"));
  const digest = (await plan())?.digest.replace("sha256:", "") ?? "";
  expect((await service.plan(digest, "en"))?.id).toBe(id);
  expect(await service.plan(digest.slice(0, -1), "en")).toBeNull();
  await service.approve(digest, startNow, wei);
  await clock.pass(0);
  expect(orders).toMatchObject([{ cluster, plan: digest }]);
});

it("waits two weeks for a weekly window that a clock change skips", () => {
  const windows = [{ days: [0], from: 2 * 60, to: 3 * 60, zone: "Europe/Berlin" }];
  // On 30 March 2031, clocks in Berlin go from 02:00 to 03:00.
  const now = Date.UTC(2031, 2, 24);
  expect(findNextWindow({ ...defaultRenewalPolicy, windows }, now)?.fromAt).toBe(Date.UTC(2031, 3, 6));
});
