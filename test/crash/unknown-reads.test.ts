// Makes the reads and probes of each scene's run fail in turn. The run may stop, but it must not guess.
import { describe, expect, it } from "vitest";
import { quorumSize } from "../../src/core/checks/nodes/quorum.ts";
import { isAppError, orError } from "../../src/core/model/errors.ts";
import { groupBy } from "../../src/core/model/group-by.ts";
import type { RunEvent } from "../../src/core/model/run/event.ts";
import { listNodeSteps } from "../../src/core/plan/common/steps.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { hasAllCases } from "../support/cases.ts";
import { type ChooseFault, type ReadFault, readFaults, withFailingReads } from "../support/failing-reads.ts";
import { isExhaustive } from "../support/release-tier.ts";
import { scenes } from "./scenarios.ts";
import { endedOutage } from "./scenes/renewal.ts";
import type { Scene } from "./scenes/scene.ts";

const { signedCertificate: _signed, outdatedCopy: _copy, encryptedBackup: _backup, ...running } = scenes;
/** How many calls of the same read fail. */
const durations: Readonly<Record<ReadFault, number>> = { denied: Infinity, slow: 10, "cut off": 1 };
const casesPerScene = isExhaustive ? Infinity : hasAllCases ? 6 : 1;

/** Returns the reads without whose results an event must not be reported, and how many of them it needs. */
function listEvidence({ plan }: Scene, event: RunEvent): { reads: readonly string[]; needed?: number } {
  if (event.type === "gate-passed") {
    const reads = (plan.nodes?.members ?? []).map(({ node }) => `${node} status`);
    return event.demand === "stable" ? { reads } : { reads, needed: quorumSize(reads.length) };
  }
  if (event.type !== "step-done" || event.step.kind !== "prove-live") return { reads: [] };
  const { id, demands, health, api } = event.step;
  const { node } = listNodeSteps(plan).find(({ step }) => step.id === id)!;
  const reads = [
    ...demands.map(({ endpoint }) => `served ${endpoint.port}`),
    ...health.flatMap(({ check }) =>
      check.form === "http" ? `health ${check.endpoint.port}` : check.form === "etcd" ? "health etcd" : [],
    ),
    ...(api ? ["write"] : []),
  ];
  return { reads: reads.map((read) => `${node} ${read}`) };
}

/** Runs a scene. Returns its disruptive actions, and its claims without evidence. */
async function run(scene: Scene, choose: ChooseFault): Promise<readonly string[]> {
  const harms: string[] = [];
  const answered = new Set<string>();
  const ports = withFailingReads(scene.spawn().ports, (read) => {
    const fault = choose(read);
    if (fault === null) answered.add(read);
    return fault;
  });
  const onEvent = (event: RunEvent): void => {
    if (event.type === "phase-started") answered.clear();
    const { reads, needed = reads.length } = listEvidence(scene, event);
    if (reads.filter((read) => answered.has(read)).length < needed) harms.push(`unfounded ${event.type}`);
  };
  const result = await orError(runPlan(ports, scene.plan, { ...scene.options, onEvent }));
  if (!isAppError(result) && result.outcome === "succeeded" && result.error === null)
    await scene.expectApplied();
  return [...harms, ...(scene.listDisruptions?.() ?? [])];
}

/** Returns each read with each fault, from its first, middle and last call on. A sample is spread evenly over them. */
function listCases(calls: readonly string[]) {
  const all = readFaults.flatMap((fault) =>
    [...groupBy(calls, (read) => read)].flatMap(([read, { length }]) =>
      [...new Set([0, length >> 1, length - 1])].map((from) => ({ read, from, fault })),
    ),
  );
  const stride = Math.max(1, Math.floor(all.length / casesPerScene));
  return all.filter((_, index) => index % stride === stride >> 1);
}

function failing({ read, from, fault }: ReturnType<typeof listCases>[number]): ChooseFault {
  let count = 0;
  return (name) => (name === read && count++ >= from && count <= from + durations[fault] ? fault : null);
}

describe("a read without a result", () => {
  it.each(Object.entries({ ...running, endedOutage }))(
    "passes no check and causes no further disruption in %s",
    async (_, create) => {
      const calls: string[] = [];
      const planned = await run(await create(), (read) => {
        calls.push(read);
        return null;
      });
      expect(planned.filter((harm) => harm.startsWith("unfounded"))).toEqual([]);
      expect(calls).not.toEqual([]);
      for (const one of listCases(calls)) {
        const harms = await run(await create(), failing(one));
        expect
          .soft(
            harms.filter((harm) => !planned.includes(harm)),
            JSON.stringify(one),
          )
          .toEqual([]);
      }
    },
  );

  it.each(["m2 status", "m2 served 6443", "m2 write"])(
    "is no evidence if %s is always denied",
    async (read) => {
      expect(await run(scenes.rollingRenewal(), failing({ read, from: 0, fault: "denied" }))).toEqual([]);
    },
  );
});
