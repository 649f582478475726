// Applies seeded random sequences of events to a daemon, and checks its guarantees with the oracle of model-oracle.ts.
// To repeat one sequence, select its seed by title. A failure lists the events that led to it.
import { afterAll, expect, it } from "vitest";
import { sampleSize } from "../support/cases.ts";
import { closeServers } from "../support/tls-server.ts";
import { seeds, createWorld, runHistory } from "./model-support.ts";

afterAll(closeServers);

const runKinds: string[] = [];
let finishedSeeds = 0;

it.each(seeds.slice(0, sampleSize(seeds.length)))("keeps its guarantees for seed %i", async (seed) => {
  const world = await createWorld(seed);
  await runHistory(world);
  runKinds.push(...world.oracle.runKinds);
  finishedSeeds += 1;
});

// The guarantees about runs would hold trivially if none started.
afterAll(() => {
  if (finishedSeeds < seeds.length) return;
  expect(new Set(runKinds)).toEqual(
    new Set([
      "approved-now",
      "approved-window",
      "automatic",
      "automatic-window",
      "outage",
      "operation",
      "two-approvers",
      "resume",
      "resume-by-two",
      "rollback",
      "rollback-by-two",
    ]),
  );
});
