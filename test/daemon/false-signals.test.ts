// Situations in which the daemon must neither raise nor resolve an alert.
import { gunzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { startNow } from "../support/daemon-client.ts";
import { type FakeFleet, listNotifications, startFleet } from "./fake-fleet.ts";
import { dayMs, hourMs, minuteMs } from "./simulated.ts";

const wei = { user: "wei", role: "admin" } as const;
/** Four days after the start. */
const windows = [{ days: [6], from: 120, to: 300, zone: "UTC" }];
const readMetrics = ({ service }: FakeFleet): string => gunzipSync(service.metrics()).toString();

it.each(["ask", "alone"] as const)(
  "reports a run that was stopped before any change as cancelled: %s",
  async (leaves) => {
    const fleet = await startFleet([{ id: "a", days: 20, leaves }]);
    const { service, clock, orders } = fleet;
    if (leaves === "ask") await service.approve(service.plans("en")[0]!.id, startNow, wei);
    await clock.pass(1_000);
    const notifications = await listNotifications(fleet);
    fleet.cluster("a").onStop = "abandoned";
    await service.stopRun(orders[0]!.key, wei);
    await clock.pass(minuteMs);

    expect(service.runs("en")).toMatchObject([{ state: "cancelled", stoppedBy: "wei" }]);
    expect(service.overview("en")).toMatchObject({
      pausedBy: [],
      clusters: [{ note: expect.stringContaining("cancelled by wei") }],
    });
    expect(service.plans("en")).toMatchObject([{ state: "waiting" }]);
    expect(readMetrics(fleet)).toMatch(/^perennial_run\{.*state="cancelled"/m);
    expect(await listNotifications(fleet)).toEqual(notifications);
    await clock.jump(hourMs);
    await clock.pass(minuteMs);
    expect(orders).toHaveLength(leaves === "ask" ? 1 : 2);
  },
);

it("keeps the alert of a rejected renewal while the plan is created again", async () => {
  const fleet = await startFleet([{ id: "a", days: 20, leaves: "alone", windows }]);
  await fleet.service.reject(fleet.service.plans("en")[0]!.id, "", wei);
  const { file } = fleet.cluster("a");
  fleet.cluster("a").file = { ...file, target: "edited", policy: { ...file.policy, windows: [] } };
  await fleet.clock.pass(minuteMs);
  expect((await listNotifications(fleet)).map(({ severity }) => severity)).toEqual(["warning"]);
});

it.each([{ windows }, { before: { ms: 21 * dayMs } }])(
  "does not warn of an expiry that the policy prevents: %j",
  async (policy) => {
    const fleet = await startFleet([{ id: "a", days: 25, leaves: "alone", ...policy }]);
    expect(fleet.service.cluster("a", "en")).toMatchObject({
      row: { status: "healthy", detail: "" },
      findings: [{ severity: "info" }],
    });
    expect(readMetrics(fleet)).toContain('perennial_renewal_scheduled{cluster="a"} 1');
  },
);

it("warns if the renewal is unapproved, rejected, too late or no longer known", async () => {
  const automatic = { days: 25, leaves: "alone", windows } as const;
  const fleet = await startFleet([
    { id: "unapproved", days: 25 },
    { ...automatic, id: "rejected" },
    { ...automatic, id: "late", days: 3 },
    { ...automatic, id: "unreachable" },
    { ...automatic, id: "timely" },
  ]);
  await fleet.service.reject(
    fleet.service.plans("en").find(({ cluster }) => cluster === "rejected")!.id,
    "",
    wei,
  );
  fleet.cluster("unreachable").unreachable = "all";
  await fleet.clock.jump(hourMs);
  expect(readMetrics(fleet).match(/^perennial_renewal_scheduled.*/gm)).toEqual([
    'perennial_renewal_scheduled{cluster="timely"} 1',
  ]);
});
