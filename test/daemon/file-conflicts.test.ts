// Replicas whose directories differ.
import { gunzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { listNotifications, startFleet } from "./fake-fleet.ts";
import { hourMs, minuteMs, type Simulated } from "./simulated.ts";

const startFirst = () =>
  startFleet(
    [
      { id: "a", days: 300 },
      { id: "b", days: -1 },
    ],
    { replica: "first" },
  );
const listStatuses = ({ service }: Simulated) =>
  service.overview("en").clusters.map(({ id, status }) => `${id} ${status}`);
const listConflicts = ({ service }: Simulated) =>
  gunzipSync(service.metrics())
    .toString()
    .match(/^perennial_cluster_file_conflict.*/gm) ?? [];

it("keeps a cluster that another replica lacks, and reports the conflict while that replica lives", async () => {
  const fleet = await startFirst();
  const notified = await listNotifications(fleet);
  const wrong = await fleet.addReplica("second", ["a"]);
  await fleet.clock.pass(5 * minuteMs);
  for (const replica of [fleet, wrong]) {
    expect(listStatuses(replica)).toEqual(["b down", "a healthy"]);
    expect(listConflicts(replica)).toEqual(['perennial_cluster_file_conflict{cluster="b"} 1']);
    expect(replica.service.overview("en").problems).toHaveLength(1);
  }
  await wrong.kill();
  await fleet.clock.pass(3 * minuteMs);
  expect([listStatuses(fleet), listConflicts(fleet)]).toEqual([["b down", "a healthy"], []]);
  expect(await listNotifications(fleet)).toEqual(notified);
});

it("removes nothing after a database outage or a restart", async () => {
  const fleet = await startFirst();
  await fleet.addReplica("second", []);
  fleet.setDatabaseDown(true);
  await fleet.clock.jump(hourMs);
  fleet.setDatabaseDown(false);
  await fleet.restart({ downMs: minuteMs });
  expect(fleet.logs.filter(({ event }) => event === "cluster-removed")).toEqual([]);
});

it("records the removal when the last replica with the file has stopped, and restores the cluster when it returns", async () => {
  const fleet = await startFirst();
  const wrong = await fleet.addReplica("second", ["a"]);
  await fleet.restart({ downMs: 3 * minuteMs });
  expect(fleet.logs.filter(({ event }) => event === "cluster-removed")).toMatchObject([{ cluster: "b" }]);
  const { entries } = await wrong.service.history({ before: null, cluster: "b" }, "en");
  expect(entries.map(({ event }) => event)).toContain("removed");
  await fleet.clock.pass(2000);
  expect(listStatuses(wrong)).toEqual(["b down", "a healthy"]);
});

it("does not let a starting replica replace a file that a live one has", async () => {
  const fleet = await startFirst();
  const { file } = fleet.cluster("b");
  const automatic = { ...file, policy: { ...file.policy, leaves: "alone" } } as const;
  await fleet.startReplica({
    replica: "second",
    source: { directory: "old", list: async () => [automatic] },
  });
  await fleet.clock.pass(minuteMs);
  expect(fleet.orders).toEqual([]);
  await fleet.kill();
  await fleet.clock.pass(3 * minuteMs);
  expect(fleet.orders).toHaveLength(1);
});
