// Repairs, CSR approvals and key rotations under the daemon's approvals. The real operations run in test/e2e/dashboard.test.ts.
import { describe, expect, it } from "vitest";
import { parseRunOutput } from "../../src/daemon/commands/run-output.ts";
import { deriveRunState, type RunOrder } from "../../src/daemon/model/run.ts";
import { createRun, findJournalToUndo, summarizeOutput } from "../../src/daemon/policy/runs.ts";
import { startNow } from "../support/daemon-client.ts";
import { planOperation, startFleet } from "./fake-fleet.ts";
import { dayMs, hourMs, minuteMs, start } from "./simulated.ts";

const wei = { user: "wei", role: "admin" } as const;
const lin = { user: "lin", role: "approver" } as const;
const repair = { operation: "repair", names: ["webhook/policy"] } as const;
const rotate = { operation: "rotate", names: ["sa"] } as const;
const windows = [{ days: [2], from: 240, to: 300, zone: "UTC" }];
const inWindow = { ...startNow, start: String(start + hourMs) };

it("keeps the plans of several operations next to a renewal, and never runs them automatically", async () => {
  const fleet = await startFleet([{ id: "a", days: 20, leaves: "alone", windows }]);
  const id = await planOperation(fleet, "a", repair, lin);
  await planOperation(fleet, "a", rotate, wei);
  const { service, clock } = await fleet.restart();
  await service.approve(id, inWindow, wei);
  await clock.pass(minuteMs);
  expect(fleet.orders).toEqual([]);
  await clock.jump(hourMs);
  await clock.pass(minuteMs);
  expect(fleet.orders.map(({ request, by }) => [request, by])).toEqual([
    [repair, "wei"],
    [undefined, "perennial"],
  ]);
  expect(service.plans("en")).toMatchObject([{ operation: "rotate", state: "waiting" }]);
});

it("requires the administrator role to plan, approve or reopen a rotation", async () => {
  const fleet = await startFleet([{ id: "a", days: 300 }]);
  const refused = { code: "request-refused", params: { fault: "role", detail: "admin" } };
  await expect(planOperation(fleet, "a", rotate, lin)).rejects.toMatchObject(refused);
  const id = await planOperation(fleet, "a", rotate, wei);
  await expect(fleet.service.approve(id, startNow, lin)).rejects.toMatchObject(refused);
  await fleet.service.reject(id, "not this week", wei);
  await expect(fleet.service.reopen(id, lin)).rejects.toMatchObject(refused);
});

it("requires explicit consent to suspend a webhook, and to trust old keys again", async () => {
  const fleet = await startFleet([{ id: "a", days: 300 }]);
  const { service, clock, orders } = fleet;
  const refused = { params: { why: "risk-not-accepted" } };
  const id = await planOperation(fleet, "a", { ...repair, suspendWebhooks: true }, wei);
  await expect(service.approve(id, startNow, wei)).rejects.toMatchObject(refused);
  await service.approve(
    await planOperation(fleet, "a", { operation: "finish-rotation", names: [] }, wei),
    startNow,
    wei,
  );
  await clock.pass(minuteMs);
  await expect(service.rollBackRun(orders[0]!.key, wei)).rejects.toMatchObject(refused);
  await service.rollBackRun(orders[0]!.key, wei, true);
  await clock.pass(minuteMs);
  expect(orders.map(({ what }) => what)).toEqual(["apply", "rollback"]);
});

it("does not let failed repairs stop the automatic renewal", async () => {
  const fleet = await startFleet([{ id: "a", days: 20, leaves: "alone", windows, runError: "gate-refused" }]);
  await fleet.service.approve(await planOperation(fleet, "a", repair, wei), startNow, wei);
  await fleet.clock.pass(minuteMs);
  await fleet.clock.jump(hourMs);
  expect(fleet.orders.map(({ by }) => by)).toEqual(["wei", "perennial"]);
});

it("rolls back a repair of a kubeconfig-only cluster on the replica that has its journal", async () => {
  const fleet = await startFleet([{ id: "a", days: 300 }], { replica: "first" });
  fleet.cluster("a").file = { ...fleet.cluster("a").file, isScanOnly: true };
  await fleet.service.approve(await planOperation(fleet, "a", repair, wei), startNow, wei);
  await fleet.clock.pass(minuteMs);
  await fleet.kill();
  await (await fleet.addReplica("second")).service.rollBackRun(fleet.orders[0]!.key, wei);
  await fleet.clock.pass(minuteMs);
  expect(fleet.orders).toHaveLength(1);
  await fleet.restart();
  expect(fleet.orders.map(({ what }) => what)).toEqual(["apply", "rollback"]);
});

describe("two required approvals", () => {
  const setUp = async () => {
    const fleet = await startFleet([{ id: "a", days: 20, windows, requiredApprovals: 2 }]);
    return { ...fleet, id: fleet.service.plans("en")[0]!.id };
  };

  it("must agree on the start, and are both recorded", async () => {
    const { service, clock, orders, id } = await setUp();
    await service.approve(id, { ...inWindow, ticket: "CHG-1" }, wei);
    await service.approve(id, startNow, lin);
    await clock.pass(minuteMs);
    expect(orders).toEqual([]);
    await service.approve(id, inWindow, lin);
    await clock.jump(hourMs);
    expect(orders).toMatchObject([{ by: "lin", ticket: "CHG-1" }]);
    const { entries } = await service.history({ before: null, cluster: "a" }, "en");
    expect(entries.filter(({ event }) => event === "approved").map(({ by }) => by)).toEqual([
      "lin",
      "lin",
      "wei",
    ]);
  });

  it("do not include one that has expired, or that a rejection has followed", async () => {
    const { service, clock, orders, id } = await setUp();
    await service.approve(id, startNow, wei);
    await clock.jump(dayMs);
    await service.approve(id, startNow, lin);
    await service.reject(id, "", lin);
    await service.reopen(id, wei);
    await service.approve(id, startNow, wei);
    await clock.pass(minuteMs);
    expect(orders).toEqual([]);
  });
});

describe("the output of a rotation", () => {
  const firstStage = [
    { type: "run-started", run: "1" },
    { type: "run-ended", run: "1", outcome: "succeeded" },
  ];
  const result = { type: "result", rolledBack: false, error: null };
  const second = { type: "run-started", run: "2" };

  it.each([
    ["succeeded", "1", [{ type: "rotation-result", outcome: "paused", dependants: [] }]],
    ["failed", "1", [second, { ...result, run: "2", outcome: "rolled-back" }]],
    ["stopped", "2", [{ ...result, run: "1", outcome: "succeeded", isIntermediate: true }, second]],
    ["rolled-back", null, [{ type: "rotation-result", outcome: "rolled-back" }]],
  ])("can mean %s, with a rollback from journal %s", (expected, journal, rest) => {
    const lines = [
      ...[...firstStage, ...rest].flatMap((one) => parseRunOutput(JSON.stringify(one), [])),
      { at: 0, gone: true } as const,
    ];
    const order: RunOrder = {
      key: "k",
      cluster: "a",
      path: "",
      what: "apply",
      plan: null,
      run: null,
      by: "",
      ticket: "",
      window: null,
      startedAt: 0,
      request: rotate,
    };
    const run = {
      ...createRun(order, null, false),
      state: deriveRunState(order, lines),
      progress: summarizeOutput(lines, 0),
    };
    expect([run.state, findJournalToUndo(run)]).toEqual([expected, journal]);
  });
});
