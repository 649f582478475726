// What postpones an automatic renewal, and how the daemon reports it.
import { expect, it } from "vitest";
import { type FakeCluster, startFleet } from "./fake-fleet.ts";
import { dayMs, hourMs, minuteMs } from "./simulated.ts";

const wei = { user: "wei", role: "admin" } as const;
const sundays = [{ days: [0], from: 120, to: 300, zone: "UTC" }];

it.each<[string, (cluster: FakeCluster) => void]>([
  ["an edit of the file", (cluster) => (cluster.file = { ...cluster.file, target: "edited" })],
  ["the file's absence", (cluster) => (cluster.fileState = "removed")],
  ["other certificates", (cluster) => (cluster.expiries = cluster.expiries.map((at) => at - dayMs))],
])("keeps a rejection through %s until it expires", async (_, change) => {
  const fleet = await startFleet([{ id: "a", days: 25, leaves: "alone", windows: sundays }]);
  const [{ clock, orders }, cluster] = [fleet, fleet.cluster("a")];
  await fleet.service.reject(fleet.service.plans("en")[0]!.id, "freeze", wei);
  cluster.file = { ...cluster.file, policy: { ...cluster.file.policy, windows: [] } };
  change(cluster);
  await clock.jump(hourMs);
  cluster.fileState = "valid";
  const { service } = await fleet.restart();
  await clock.jump(6 * dayMs);
  expect([orders, service.plans("en")]).toMatchObject([[], [{ state: "rejected" }]]);
  const { entries } = await service.history({ before: null, cluster: "a", user: "wei" }, "en");
  expect(entries.map(({ event }) => event)).toEqual(["rejected"]);
  await clock.jump(dayMs);
  expect(orders).toHaveLength(1);
});

it("states that a rollback has paused automatic renewal, until it continues", async () => {
  const { service, clock, orders } = await startFleet([{ id: "a", days: 20, leaves: "alone" }]);
  await clock.pass(minuteMs);
  await service.rollBackRun(orders[0]!.key, wei);
  await clock.pass(minuteMs);
  expect(service.cluster("a", "en")).toMatchObject({
    policy: "automatic renewal is paused",
    row: { status: "due", detail: expect.stringMatching(/paused until .* because wei rolled back/) },
  });
  await clock.jump(hourMs);
  await clock.pass(minuteMs);
  expect(service.cluster("a", "en")).toMatchObject({
    policy: expect.stringContaining("renews automatically"),
    row: { status: "healthy" },
  });
});
