// In a large cluster, five nodes have a run's plan and journal, and the others have a summary.
import { expect, it, vi } from "vitest";
import { listRunViews } from "../../src/app/snapshot/stored-runs.ts";
import { findRuns, readRunPlan, type RunPlace } from "../../src/app/target/run-copies.ts";
import type { Failpoint } from "../../src/engine/failpoints.ts";
import { endStaleCopies } from "../../src/engine/journal/foreign-runs.ts";
import { summarizeJournal } from "../../src/engine/journal/journal-summary.ts";
import { encodeEntries, readJournal } from "../../src/engine/journal/read-journal.ts";
import { stateSubdirectory } from "../../src/engine/journal/runs.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { refuseIfUnfinished, runPlan } from "../../src/engine/run/run-plan.ts";
import { MemoryWorld } from "../support/memory-world.ts";
import { type ManyScene, manyScene } from "../support/multi-node-plans.ts";
import { clusterName } from "../support/multi-node-simulator.ts";

function createScene(workerCount = 4): ManyScene {
  const workers = Array.from({ length: workerCount }, (_, index) => `w${index + 10}`);
  return manyScene({ expired: false, workers, batch: 2 });
}

/** Returns the nodes' directories, the summaries first. */
function listPlaces({ many }: ManyScene): readonly RunPlace[] {
  return [...many.nodes].toReversed().map(([node, world]) => ({
    node,
    state: stateSubdirectory(world.spawn().ports.state, `clusters/${clusterName}`),
  }));
}

async function crashAt({ many, plan }: ManyScene, point: Failpoint): Promise<string> {
  const first = many.spawn({ onHit: async (hit) => (hit === point ? many.kill(first) : undefined) });
  await runPlan(first.ports, plan).catch(() => {});
  return first.events.find((event) => event.type === "run-started")?.run ?? "";
}

/** Counts the calls to the nodes' state directories and the bytes that they transfer, for a run and a search for it. */
async function countTraffic(workerCount: number): Promise<{ calls: number; bytes: number }> {
  const scene = createScene(workerCount);
  const total = { calls: 0, bytes: 0 };
  const counted =
    <A extends unknown[], R>(call: (...args: A) => Promise<R>) =>
    async (...args: A): Promise<R> => {
      const result = await call(...args);
      total.calls += 1;
      for (const value of [...args, result]) if (value instanceof Uint8Array) total.bytes += value.length;
      return result;
    };
  for (const world of scene.many.nodes.values()) {
    const open = world.stateDirectory.bind(world);
    vi.spyOn(world, "stateDirectory").mockImplementation((guard, hit) => {
      const state = open(guard, hit);
      return {
        ...state,
        list: counted(state.list.bind(state)),
        read: counted(state.read.bind(state)),
        create: counted(state.create.bind(state)),
        append: counted(state.append.bind(state)),
        replace: counted(state.replace.bind(state)),
      };
    });
  }
  expect(await runPlan(scene.many.spawn().ports, scene.plan)).toMatchObject({ outcome: "succeeded" });
  await findRuns(listPlaces(scene));
  return total;
}

it("needs the same number of calls and bytes for each additional worker", async () => {
  const [small, medium, large] = [await countTraffic(4), await countTraffic(14), await countTraffic(24)];
  expect(large.calls - medium.calls).toBe(medium.calls - small.calls);
  expect((large.bytes - medium.bytes) / (medium.bytes - small.bytes)).toBeLessThan(1.02);
});

it.each<Failpoint>(["run.after-stage", "run.after-all-staged", "run.before-ended"])(
  "blocks a worker's own runs after a crash at %s, until another machine has resumed",
  async (point) => {
    const scene = createScene();
    const { many, plan } = scene;
    const run = await crashAt(scene, point);
    const worker = many.spawnOnNode("w13").ports;
    await expect(refuseIfUnfinished(worker)).rejects.toMatchObject({ code: "run-unfinished-elsewhere" });
    expect(await findRuns(listPlaces(scene))).toMatchObject([{ run, isSummary: false }]);
    expect((await readRunPlan(listPlaces(scene), run)).digest).toBe(plan.digest);

    const { ports } = many.spawn({ machine: new MemoryWorld() });
    expect(await resumeRun(ports, run, {})).toMatchObject({ outcome: "succeeded" });
    await refuseIfUnfinished(worker);
    await rollbackRun(ports, run, { acceptExpired: false });
    expect(many.trees()).toEqual(scene.before);
    const summaries = listPlaces(scene).slice(0, 2);
    expect(await findRuns(summaries)).toMatchObject([{ isSummary: true, view: { state: "rolled-back" } }]);
    expect(await listRunViews([{ node: null, state: worker.state }, ...summaries])).toEqual([]);
  },
);

it("moves a full copy from an unreachable node to the next one, and updates stale copies later", async () => {
  const scene = createScene();
  const { many, plan } = scene;
  const onHit = async (hit: Failpoint): Promise<void> => {
    if (hit === "run.before-ended") many.cutOff.add("m2").add("w13");
  };
  const { run } = await runPlan(many.spawn({ onHit }).ports, plan);
  expect((await readRunPlan(listPlaces(scene).slice(0, 2), run)).digest).toBe(plan.digest);
  many.cutOff.clear();
  expect(await endStaleCopies(many.spawn().ports)).toEqual([run]);
  expect(await endStaleCopies(many.spawn().ports)).toEqual([]);
  await refuseIfUnfinished(many.spawnOnNode("w13").ports);
});

it("never resumes from a summary", async () => {
  const scene = createScene();
  const run = await crashAt(scene, "run.after-all-staged");
  for (const { state } of [...scene.many.nodes.values()].slice(0, 5)) state.clear();
  const { ports } = scene.many.spawn({ machine: new MemoryWorld() });
  await expect(resumeRun(ports, run, {})).rejects.toMatchObject({ code: "run-unknown" });
});

it("records progress in a summary every ten minutes", () => {
  const body = { type: "effect", step: "m1/swap", sha256: "0" } as const;
  const { added } = encodeEntries(
    [0, 5, 11, 20, 21].map((minute) => ({ at: minute * 60_000, token: 1, body })),
  );
  expect(readJournal(summarizeJournal(added), "j").entries.map(({ at }) => at / 60_000)).toEqual([0, 11, 21]);
});
