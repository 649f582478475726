// A run outlives its replica. Another replica takes its state from the cluster's lock and journals.
import { expect, it } from "vitest";
import type { OperationRequest } from "../../src/core/model/plan/operation-request.ts";
import { startNow } from "../support/daemon-client.ts";
import { listNotifications, startFleet, planOperation } from "./fake-fleet.ts";
import { hourMs, minuteMs, start } from "./simulated.ts";

const wei = { user: "wei", role: "admin" } as const;

/** Starts a run of three minutes, and kills its replica before it has reported a journal. */
async function loseReplica(request?: OperationRequest) {
  const fleet = await startFleet([{ id: "a", days: 20 }], { replica: "first" });
  const cluster = fleet.cluster("a");
  cluster.runMs = 3 * minuteMs;
  const plan = request ? await planOperation(fleet, "a", request, wei) : fleet.service.plans("en")[0]!.id;
  await fleet.service.approve(plan, startNow, wei);
  await fleet.clock.pass(1000);
  await fleet.kill();
  const { service } = await fleet.addReplica("second");
  const listKinds = async () =>
    (await service.history({ before: null, cluster: "a" }, "en")).entries.map(({ event }) => event);
  return { fleet, cluster, service, listKinds, clock: fleet.clock };
}

it("reports a run that finishes without its replica as running, and then as succeeded", async () => {
  const { fleet, service, clock, listKinds } = await loseReplica();
  await clock.pass(2 * minuteMs);
  expect(service.runs("en")).toMatchObject([{ state: "running" }]);
  await clock.pass(1.5 * minuteMs);
  expect(service.runs("en")).toMatchObject([{ state: "succeeded" }]);
  expect(service.overview("en").clusters).toMatchObject([{ status: "healthy" }]);
  const kinds = await listKinds();
  expect(kinds).not.toContain("changed");

  // The first replica returns with the output of the run.
  await fleet.restart();
  await clock.pass(minuteMs);
  expect(await listKinds()).toEqual(kinds);
  expect((await listNotifications(fleet)).filter(({ kind }) => kind === "run")).toEqual([]);
});

it("reports a rotation that reaches its pause without its replica as succeeded", async () => {
  const { service, clock } = await loseReplica({ operation: "rotate", names: ["sa"] });
  await clock.pass(5 * minuteMs);
  expect(service.runs("en")).toMatchObject([{ state: "succeeded", isPaused: true }]);
});

it("corrects the result when an unreachable cluster can be read again", async () => {
  const { cluster, service, clock, listKinds } = await loseReplica();
  cluster.unreachable = "all";
  await clock.pass(4 * minuteMs);
  expect(service.runs("en")).toMatchObject([{ state: "failed" }]);
  cluster.unreachable = "none";
  await clock.jump(hourMs);
  expect(service.runs("en")).toMatchObject([{ state: "succeeded" }]);
  expect(await listKinds()).not.toContain("changed");
});

it.each([
  [-minuteMs, "failed"],
  [1000, "stopped"],
  [2 * minuteMs, "failed"],
])(
  "treats an open journal as the lost run's only if it began while that was active (%i ms)",
  async (ms, state) => {
    const { cluster, service, clock } = await loseReplica();
    cluster.run = null;
    cluster.journals = cluster.journals.map((one) => ({ ...one, startedAt: start + ms }));
    await clock.pass(minuteMs);
    expect(service.runs("en")).toMatchObject([
      { state, journalId: state === "stopped" ? cluster.journals[0]!.run : null },
    ]);
  },
);
