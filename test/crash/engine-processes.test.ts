// SIGKILL at the failpoints of a run on a live node. After a resume every process has the new certificates;
// after a rollback, the old ones.
import { beforeAll, describe, expect, it } from "vitest";
import { liveFailpoints } from "../../src/engine/failpoints.ts";
import { listRuns, unfinishedRun } from "../../src/engine/journal/runs.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { selectHits } from "../support/crash-points.ts";
import { firstCertificate } from "../support/memory-live.ts";
import { type MemoryProcess, MemoryWorld } from "../support/memory-world.ts";
import { leaks, mismatches } from "../support/tiny-checks.ts";
import { paths } from "../support/tiny-cluster.ts";
import { consumers, type LiveScene, liveScene } from "../support/tiny-live.ts";

/**
 * The old certificates are valid, so the node is healthy after a rollback. etcd does not reload, so every
 * process is restarted.
 */
function setUp(): LiveScene {
  const scene = liveScene({ expired: false });
  scene.live.behaviour("etcd").reloadsAfterMs = null;
  return scene;
}

async function dies(
  { world }: LiveScene,
  dieAt: number,
  work: (process: MemoryProcess) => Promise<unknown>,
): Promise<void> {
  const victim = world.spawn({ dieAt });
  await work(victim).catch((error: unknown) => {
    if (!victim.isDead) throw error;
  });
  world.kill(victim);
}

async function goOn({ world, plan }: LiveScene, { ports }: MemoryProcess): Promise<unknown> {
  if (await unfinishedRun(ports.state)) return resumeRun(ports, undefined);
  const [last] = await listRuns(ports.state);
  if (last?.view?.state === "succeeded") return { outcome: "succeeded" };
  expect(mismatches(world)).toEqual([]);
  return runPlan(ports, plan);
}

const presented = {
  kubelet: paths.node,
  etcd: paths.etcdServer,
  "kube-apiserver": paths.apiserver,
  "kube-scheduler": paths.admin,
} as const;

/** Asserts that every process is running, is healthy and has loaded the files on disk. */
function expectRunning({ world, live }: LiveScene): void {
  for (const consumer of consumers) {
    const path = presented[consumer];
    const stored = storedSerial(world, path);
    expect([consumer, live.isWell(consumer), live.holds(consumer, path)]).toEqual([consumer, true, stored]);
  }
  expect(leaks(world)).toEqual([]);
}

function storedSerial(world: MemoryWorld, path: string): string {
  return firstCertificate(world.files.get(path)!.bytes).serialHex;
}

async function rollBack(scene: LiveScene): Promise<void> {
  const { ports } = scene.world.spawn();
  const result = await rollbackRun(ports, "last", { acceptExpired: true });
  expect(result).toMatchObject({ outcome: "rolled-back", error: null });
  expectBack(scene);
}

function expectBack(scene: LiveScene): void {
  expect(scene.world.tree()).toEqual(scene.before);
  scene.live.advance(5000);
  expectRunning(scene);
}

const trace: { run: readonly string[]; rollback: readonly string[] } = { run: [], rollback: [] };

beforeAll(async () => {
  const { world, plan } = setUp();
  const [first, second] = [world.spawn(), world.spawn()];
  expect(await runPlan(first.ports, plan)).toMatchObject({ outcome: "succeeded" });
  await rollbackRun(second.ports, "last", { acceptExpired: true });
  trace.run = first.hits;
  trace.rollback = second.hits;
});

describe("a killed run on a live node", () => {
  it("covers every live failpoint", () => {
    const hit = new Set([...trace.run, ...trace.rollback]);
    expect(liveFailpoints.filter((name) => !hit.has(name))).toEqual([]);
  });

  it("resumes from any failpoint with new certificates everywhere, without restarting healthy processes that have them", async () => {
    for (const dieAt of selectHits(trace.run)) {
      const scene = setUp();
      await dies(scene, dieAt, ({ ports }) => runPlan(ports, scene.plan));
      expect(await goOn(scene, scene.world.spawn())).toMatchObject({ outcome: "succeeded" });
      expect(scene.world.tree()[paths.apiserver]).not.toBe(scene.before[paths.apiserver]);
      expectRunning(scene);
      for (const consumer of consumers)
        expect([trace.run[dieAt], consumer, startsOf(scene, consumer)]).toEqual([
          trace.run[dieAt],
          consumer,
          1,
        ]);
      await rollBack(scene);
    }
  });

  it("resumes after repeated kills, then rolls back so that every process runs with the old files", async () => {
    const late = trace.run.indexOf("run.before-bounce");
    for (const [first, second] of [
      [late, 20],
      [late + 4, 12],
      [late + 9, 30],
      [late + 14, 44],
      [late + 22, 25],
    ] as const) {
      const scene = setUp();
      await dies(scene, first, ({ ports }) => runPlan(ports, scene.plan));
      await dies(scene, second, (process) => goOn(scene, process));
      await dies(scene, second + 7, (process) => goOn(scene, process));
      expect(await goOn(scene, scene.world.spawn())).toMatchObject({ outcome: "succeeded" });
      expectRunning(scene);
      await rollBack(scene);
    }
  });

  it("rolls back without a resume from any failpoint after the first restart", async () => {
    const late = trace.run.indexOf("run.before-bounce");
    for (const dieAt of selectHits(trace.run).filter((index) => index >= late)) {
      const scene = setUp();
      await dies(scene, dieAt, ({ ports }) => runPlan(ports, scene.plan));
      await rollBack(scene);
    }
  });
});

describe("a killed rollback on a live node", () => {
  it.each(["rollback", "resume"])("is completed from any failpoint by a %s", async (how) => {
    for (const dieAt of selectHits(trace.rollback)) {
      const scene = setUp();
      await runPlan(scene.world.spawn().ports, scene.plan);
      await dies(scene, dieAt, ({ ports }) => rollbackRun(ports, "last", { acceptExpired: true }));
      const open = await unfinishedRun(scene.world.spawn().ports.state);
      if (open === null && JSON.stringify(scene.world.tree()) === JSON.stringify(scene.before))
        expectBack(scene);
      else if (how === "rollback" || open === null) await rollBack(scene);
      else {
        const { ports } = scene.world.spawn();
        expect(await resumeRun(ports, undefined)).toMatchObject({ outcome: "rolled-back" });
        expectBack(scene);
      }
    }
  });
});

function startsOf({ live }: LiveScene, consumer: string): number {
  return live.log.filter((line) => line === `start ${consumer}`).length;
}
