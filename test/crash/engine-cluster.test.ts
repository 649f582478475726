// SIGKILL during a rolling renewal and an outage recovery of three control-plane nodes and a worker. All
// nodes are consistent after a resume or rollback.
import { beforeAll, describe, expect, it } from "vitest";
import { liveFailpoints, rollFailpoints } from "../../src/engine/failpoints.ts";
import { listRuns, unfinishedRun } from "../../src/engine/journal/runs.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { combinations } from "../support/cases.ts";
import { selectHits } from "../support/crash-points.ts";
import type { MemoryProcess } from "../support/memory-world.ts";
import { expectRunning, expectWhole } from "../support/multi-node-assertions.ts";
import { type ManyScene, manyScene } from "../support/multi-node-plans.ts";
import { isExhaustive } from "../support/release-tier.ts";

/** etcd members need a restart, so every process is restarted. */
const scenes: Readonly<Record<"roll" | "outage" | "deferral", () => ManyScene>> = {
  roll: () => manyScene({ expired: false, etcdReloads: false, workers: ["w1"] }),
  outage: () => manyScene({ order: "outage", etcdReloads: false, workers: ["w1"] }),
  deferral: () => manyScene({ order: "outage", defers: true, workers: ["w1"] }),
};

async function dies(
  { many }: ManyScene,
  dieAt: number,
  work: (process: MemoryProcess) => Promise<unknown>,
): Promise<void> {
  const victim = many.spawn({ dieAt });
  await work(victim).catch((error: unknown) => {
    if (!victim.isDead) throw error;
  });
  expect(victim.isDead).toBe(victim.hits.length > dieAt);
  many.kill(victim);
}

async function goOn({ many, plan }: ManyScene): Promise<unknown> {
  const { ports } = many.spawn();
  if (await unfinishedRun(ports.state)) return resumeRun(ports, undefined);
  const [last] = await listRuns(ports.state);
  return last?.view?.state === "succeeded" ? { outcome: "succeeded" } : runPlan(ports, plan);
}

async function rollBack(scene: ManyScene): Promise<void> {
  const { ports } = scene.many.spawn();
  if (
    (await listRuns(ports.state)).every(
      ({ view }) => view?.state === "abandoned" || view?.state === "rolled-back",
    )
  )
    return;
  const result = await rollbackRun(ports, "last", { acceptExpired: true });
  expect(result).toMatchObject({ outcome: "rolled-back", error: null });
}

const traces = new Map<string, { readonly run: readonly string[]; readonly rollback: readonly string[] }>();

/** Returns a scene's share of the cases. */
function selectCases<Case>(name: string, cases: readonly Case[]): readonly Case[] {
  return combinations(Object.keys(scenes), cases).flatMap(([scene, each]) => (scene === name ? [each] : []));
}

/** The tests of a single node cover the steps on files, so `npm test` kills only the steps on processes here. */
function places(hits: readonly string[]): readonly number[] {
  const names = new Set<string>([...rollFailpoints, ...liveFailpoints, "run.between-pair"]);
  return selectHits(hits).filter((index) => isExhaustive || names.has(hits[index]!));
}

beforeAll(async () => {
  for (const name of ["roll", "outage", "deferral"] as const) {
    const { many, plan } = scenes[name]();
    const [first, second] = [many.spawn(), many.spawn()];
    expect(await runPlan(first.ports, plan)).toMatchObject({ outcome: "succeeded", error: null });
    await rollbackRun(second.ports, "last", { acceptExpired: true });
    traces.set(name, { run: first.hits, rollback: second.hits });
  }
});

const traceOf = (name: string) => traces.get(name) ?? { run: [], rollback: [] };

describe("the failpoints", () => {
  it("include those of multi-node plans", () => {
    const hit = new Set([...traces.values()].flatMap(({ run, rollback }) => [...run, ...rollback]));
    expect(rollFailpoints.filter((name) => !hit.has(name))).toEqual([]);
    // About 260 hits are expected. Far fewer would mean that a whole phase has no failpoints. Journal writes are not counted,
    // because parallel steps share them.
    for (const { run } of traces.values())
      expect(run.filter((name) => name.startsWith("run.")).length).toBeGreaterThan(245);
  });
});

describe.each(["roll", "outage", "deferral"] as const)("a killed %s", (name) => {
  it("resumes from any failpoint with new certificates in every process and no unnecessary member stop", async () => {
    for (const dieAt of selectCases(name, places(traceOf(name).run))) {
      const scene = scenes[name]();
      await dies(scene, dieAt, ({ ports }) => runPlan(ports, scene.plan));
      expect([dieAt, await goOn(scene)]).toMatchObject([dieAt, { outcome: "succeeded" }]);
      expectRunning(scene);
      if (name === "roll") expect([dieAt, scene.many.quorumLosses]).toEqual([dieAt, 0]);
    }
  });

  it("rolls back to the original files from any failpoint", async () => {
    for (const dieAt of selectCases(name, places(traceOf(name).run))) {
      const scene = scenes[name]();
      await dies(scene, dieAt, ({ ports }) => runPlan(ports, scene.plan));
      await rollBack(scene);
      expect([dieAt, scene.many.trees()]).toEqual([dieAt, scene.before]);
      expectWhole(scene.many);
    }
  });

  it("is resumed after a resume that was killed as well", async () => {
    const length = traceOf(name).run.indexOf("run.before-ended");
    for (const [first, second] of selectCases(name, [
      [0.35, 40],
      [0.6, 25],
      [0.75, 60],
      [0.9, 12],
    ] as const)) {
      const scene = scenes[name]();
      await dies(scene, Math.floor(length * first), ({ ports }) => runPlan(ports, scene.plan));
      await dies(scene, second, ({ ports }) => resumeRun(ports, undefined));
      expect([first, await goOn(scene)]).toMatchObject([first, { outcome: "succeeded" }]);
      expectRunning(scene);
    }
  });

  it("completes a rollback that was killed at any failpoint when resumed", async () => {
    for (const dieAt of selectCases(name, places(traceOf(name).rollback))) {
      const scene = scenes[name]();
      await runPlan(scene.many.spawn().ports, scene.plan);
      await dies(scene, dieAt, ({ ports }) => rollbackRun(ports, "last", { acceptExpired: true }));
      const { ports } = scene.many.spawn();
      if (await unfinishedRun(ports.state))
        expect([dieAt, await resumeRun(ports, undefined)]).toMatchObject([dieAt, { outcome: "rolled-back" }]);
      else await rollBack(scene);
      expect([dieAt, scene.many.trees()]).toEqual([dieAt, scene.before]);
      expectWhole(scene.many);
    }
  });
});
