// The set-up that model.test.ts and model.integration.test.ts share.
import * as fc from "fast-check";
import { expect } from "vitest";
import { tryParseSelector } from "../../src/core/model/cluster/labels.ts";
import { listNotifications, startFleet } from "./fake-fleet.ts";
import {
  type Choose,
  events,
  ids,
  setDatabaseDown,
  weightedEvents,
  windowChoices,
  type World,
} from "./model-events.ts";
import { createOracle, listUndelivered } from "./model-oracle.ts";
import { configure, startReceiver } from "./receivers.ts";
import type { SharedDatabase } from "./shared-database.ts";
import { hourMs, minuteMs } from "./simulated.ts";

export const seeds = Array.from(
  { length: Number(process.env["MODEL_SEEDS"] ?? 18) },
  (_, index) => index + 1,
);
const eventsPerSeed = 80;

async function createChooser(seed: number): Promise<Choose> {
  const numbers = await fc.sample(fc.noBias(fc.nat()), { seed, numRuns: eventsPerSeed * 10 });
  return (choices) => choices[numbers.pop()! % choices.length]!;
}

export async function createWorld(seed: number, database?: SharedDatabase): Promise<World> {
  const choose = await createChooser(seed);
  const maxAutomaticRuns = choose([1, 1, 2]);
  const oracle = createOracle(maxAutomaticRuns);
  const windows = choose(windowChoices);
  const specs = ids.map((id) => ({
    id,
    days: choose([-1, 1, 5, 20, 31]),
    leaves: choose(["ask", "alone", "alone"] as const),
    windows,
    requiredApprovals: choose([1, 2]),
  }));
  const waves = choose([[], [tryParseSelector("env=staging")!]]);
  const isShared = database !== undefined || seed % 2 === 0;
  const receiver = await startReceiver();
  const fleet = await startFleet(specs, {
    notify: await configure([receiver, { kind: "alertmanager" }]),
    settings: { maxAutomaticRuns, waves },
    ...(database && { database }),
    replica: isShared ? "first" : null,
    hasRole: ({ account }, role) => oracle.hasRole(account, role),
    onStart: oracle.checkStart,
  });
  return {
    fleet,
    oracle,
    receiver,
    choose,
    daemon: fleet,
    replicas: isShared ? [] : null,
    isDatabaseDown: false,
  };
}

/** `isSettled` means that the daemon has had time to store everything. */
async function check({ fleet, oracle, daemon }: World, isSettled: boolean): Promise<void> {
  if (isSettled) await daemon.service.store.refresh();
  const rows = daemon.service.overview("en").clusters;
  for (const row of rows) oracle.checkStatus(fleet.cluster(row.id), row.status, fleet.clock.now());
  const runs = daemon.service.runs("en");
  for (const run of runs) oracle.checkResult(fleet.cluster(run.cluster), run, false);
  if (!isSettled) return;
  oracle.checkNotifications({ rows, runs, notifications: await listNotifications(fleet) });
  for (const row of rows) oracle.checkScan(fleet.cluster(row.id), row.status, fleet.clock.now());
  for (const cluster of ids) {
    const { entries } = await daemon.service.history({ before: null, cluster }, "en");
    const last = entries.find(({ event }) => event !== "run");
    oracle.checkMonitoring(
      fleet.cluster(cluster),
      rows.some(({ id }) => id === cluster),
      last?.event,
    );
  }
}

/** Ends the outage of the receiver, and waits until it has got every notification. */
async function checkDelivery({ fleet, receiver }: World, trace: readonly string[]): Promise<void> {
  receiver.reply = () => null;
  // The longest pause between two attempts is an hour.
  await fleet.clock.jump(hourMs);
  const notifications = await listNotifications(fleet);
  const advance = async (): Promise<readonly string[]> => {
    await fleet.clock.jump(minuteMs);
    return listUndelivered(
      notifications,
      receiver.accepted.flatMap(({ alerts }) => alerts),
    );
  };
  await expect.poll(advance, { interval: 5, message: trace.join("\n") }).toEqual([]);
}

/** Lets every cluster be read, after which the result of each ended run must agree with its journal. */
async function checkResults({ fleet, oracle, daemon }: World): Promise<void> {
  for (const id of ids) Object.assign(fleet.cluster(id), { unreachable: "none", fileState: "valid" });
  await fleet.clock.jump(hourMs);
  await fleet.clock.pass(2 * minuteMs);
  for (const run of daemon.service.runs("en"))
    oracle.checkResult(fleet.cluster(run.cluster), run, run.state !== "running");
}

export async function runHistory(world: World): Promise<void> {
  const { fleet, oracle, choose } = world;
  const trace: string[] = [];
  for (let index = 0; index < eventsPerSeed; index += 1) {
    const [name, id] = [choose(weightedEvents), choose(ids)];
    const parameter: unknown = await events[name](world, fleet.cluster(id));
    // Without a pause, the next event arrives before the daemon has read the files again.
    const pauseMs = choose([0, 0, 12_000]);
    await fleet.clock.pass(pauseMs);
    trace.push(`${new Date(fleet.clock.now()).toISOString()} ${name} ${id} ${JSON.stringify(parameter)}`);
    await check(world, pauseMs > 0 && !world.isDatabaseDown);
    expect(oracle.violations, trace.join("\n")).toEqual([]);
    if (world.isDatabaseDown && choose([true, false, false]))
      trace.push(`databaseOutage ${setDatabaseDown(world, false)}`);
  }
  setDatabaseDown(world, false);
  await checkResults(world);
  await check(world, true);
  await checkDelivery(world, trace);
  expect(oracle.violations, trace.join("\n")).toEqual([]);
  expect(
    fleet.logs.filter(({ level, event }) => level === "error" && event !== "database-unavailable"),
  ).toEqual([]);
}
