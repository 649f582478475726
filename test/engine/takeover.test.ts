// A run is taken over from another machine, which cannot break the lock in the first machine's own state directory.
import { expect, it } from "vitest";
import type { Failpoint } from "../../src/engine/failpoints.ts";
import { acquireLocks } from "../../src/engine/lock/cluster-lock.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { refuseIfUnfinished, runPlan } from "../../src/engine/run/run-plan.ts";
import { MemoryWorld } from "../support/memory-world.ts";
import { expectRunning } from "../support/multi-node-assertions.ts";
import { manyScene } from "../support/multi-node-plans.ts";

const lock = (ports: EnginePorts, breakLockOf?: { host: string; pid: number }) =>
  acquireLocks(ports, ports.locks ?? [], { what: "resume", breakLockOf });

it("breaks the lock only for the given host and pid", async () => {
  const { many } = manyScene({ expired: false });
  const [holder, other] = [many.spawn().ports, many.spawn({ machine: new MemoryWorld() }).ports];
  const held = await lock(holder);
  const { host, pid } = holder.processes.self();
  await expect(lock(other, { host, pid: pid + 1 })).rejects.toMatchObject({ code: "locked" });
  await expect(lock(other, { host: "elsewhere", pid })).rejects.toMatchObject({ code: "locked" });
  await held.fence();
  await lock(other, { host, pid });
  many.cutOff.add("m1");
  await expect(held.fence()).rejects.toMatchObject({ code: "lock-lost" });
});

it("allows only the journal to be written while no node can confirm the lock", async () => {
  const { many } = manyScene({ expired: false });
  const held = await lock(many.spawn().ports);
  for (const node of many.nodes.keys()) many.cutOff.add(node);
  await expect(held.fence()).rejects.toMatchObject({ code: "host-lost" });
  await held.fence(undefined, { allowUnreachable: true });
  many.cutOff.clear();
  await held.fence();
});

const points: readonly Failpoint[] = [
  "run.before-stage",
  "run.after-all-staged",
  "run.after-bounce-intent",
  "run.after-stop",
  "run.before-ended",
];

it.each(points)("changes nothing when it wakes at %s, and does not block the next run", async (point) => {
  const scene = manyScene({ expired: false });
  const { many, plan } = scene;
  const snapshot = () =>
    structuredClone({
      trees: many.trees(),
      temporaries: many.temporaries(),
      log: many.log,
      states: [...many.nodes.values()].map(({ state }) => state),
    });
  let afterTakeover: ReturnType<typeof snapshot> | null = null;
  const sleeper = many.spawn({
    onHit: async (hit) => {
      if (hit !== point || afterTakeover !== null) return;
      const { ports } = many.spawn({ machine: new MemoryWorld() });
      const run = sleeper.events.find((event) => event.type === "run-started")?.run;
      const breakLockOf = sleeper.ports.processes.self();
      expect(await resumeRun(ports, run, { breakLockOf })).toMatchObject({ outcome: "succeeded" });
      afterTakeover = snapshot();
    },
  });
  const result = await runPlan(sleeper.ports, plan);
  expect(result).toMatchObject({ outcome: "interrupted", error: { code: "lock-lost" } });
  expect(snapshot()).toEqual(afterTakeover);
  expectRunning(scene);

  many.kill(sleeper);
  await refuseIfUnfinished(many.spawn().ports);
});

it("is rolled back from another machine", async () => {
  const scene = manyScene({ expired: false });
  const { many, plan } = scene;
  const sleeper = many.spawn({
    onHit: async (hit) => {
      if (hit !== "run.after-swap") return;
      const run = sleeper.events.find((event) => event.type === "run-started")?.run ?? "";
      const options = { breakLockOf: sleeper.ports.processes.self(), acceptExpired: false };
      await rollbackRun(many.spawn({ machine: new MemoryWorld() }).ports, run, options);
    },
  });
  expect(await runPlan(sleeper.ports, plan)).toMatchObject({ error: { code: "lock-lost" } });
  expect(many.trees()).toEqual(scene.before);
});
