// Runs of rotation stages: supplied content, removals, changed manifests and pruning.
import { beforeAll, describe, expect, it } from "vitest";
import { summarizeRun } from "../../src/app/operations/run/run-summary.ts";
import type { Facts, ObjectFacts } from "../../src/core/checks/facts.ts";
import { fileAddress } from "../../src/core/model/address.ts";
import type { RotationStage } from "../../src/core/model/plan/key-rotation.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { absentObject } from "../../src/core/plan/common/planned-write.ts";
import { planSuppliedStage } from "../../src/core/plan/rotation/stage-plan.ts";
import { pruneRuns, readRunDetails, unfinishedRun } from "../../src/engine/journal/runs.ts";
import type { LiveNodePorts } from "../../src/engine/ports/live.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { controlPlane } from "../support/control-plane.ts";
import { fakeLiveScan } from "../support/live-facts.ts";
import { MemoryWorld, sha256 } from "../support/memory-world.ts";
import { renewRequest } from "../support/renew-request.ts";
import { address, sealed } from "../support/tiny-cluster.ts";
import { buildRestartStep, liveScene } from "../support/tiny-live.ts";

const [bundle, standby, record, manifest] = [
  "/pki/ca.crt",
  "/pki/ca.key.standby",
  "/pki/record",
  "/manifests/a.yaml",
];
const base = {} as { facts: Facts };

beforeAll(async () => {
  base.facts = (await fakeLiveScan(await controlPlane({ kubelet: "embedded" }))).facts;
});

function withFiles(world = new MemoryWorld()): MemoryWorld {
  const attributes = { uid: 7, gid: 8, mtimeMs: 1000, xattrs: { "user.a": "YQ==" }, link: null, mode: 0o640 };
  for (const path of [bundle, record, manifest])
    world.put(path, { ...attributes, bytes: Buffer.from("old") });
  return world;
}

function objectAt({ files }: MemoryWorld, path: string): ObjectFacts {
  const absent = absentObject(fileAddress("m1", path), 0o600);
  const file = files.get(path);
  if (!file) return absent;
  return {
    ...absent,
    sha256: sha256(file.bytes),
    permissions: { mode: file.mode, uid: file.uid, gid: file.gid },
  };
}

const textAt = ({ files }: MemoryWorld, path: string) => {
  const file = files.get(path);
  return file && Buffer.from(file.bytes).toString();
};

interface Stage {
  readonly plan: Plan;
  readonly supplied: ReadonlyMap<string, Uint8Array>;
}

function stageOf(
  world: MemoryWorld,
  written = [standby, bundle],
  removed = [record],
  stage: RotationStage = "trust",
): Stage {
  const writes = written.map((path) => ({
    object: objectAt(world, path),
    bytes: Buffer.from(`new ${path}`),
    isKey: path === standby,
  }));
  const changes = { writes, removals: removed.map((path) => objectAt(world, path)), restarts: [] };
  const mark = { id: "r1", stage, keys: ["ca"] } as const;
  return {
    plan: planSuppliedStage(
      base.facts,
      { toolVersion: "0.1.0", root: "/" },
      { mark, request: renewRequest, changes },
    ),
    supplied: new Map(writes.map(({ object, bytes }) => [address(object.address.path), bytes])),
  };
}

const run = (world: MemoryWorld, { plan, supplied }: Stage) =>
  runPlan(world.spawn().ports, plan, { supplied });
const rollBack = (world: MemoryWorld) => rollbackRun(world.spawn().ports, "last", { acceptExpired: false });
const contents = (world: MemoryWorld) => [standby, bundle, record].map((path) => textAt(world, path));
const changed = [`new ${standby}`, `new ${bundle}`, undefined];

describe("a run with supplied content and removals", () => {
  it("writes and removes files, and a rollback restores them with their attributes", async () => {
    const world = withFiles();
    const [before, stage] = [world.tree(), stageOf(world)];
    const result = await run(world, stage);
    expect(result).toMatchObject({ outcome: "succeeded", changed: [standby, bundle, record].map(address) });
    expect(contents(world)).toEqual(changed);
    const { objects } = summarizeRun(await readRunDetails(world.spawn().ports.state, result.run));
    expect(objects.at(-1)).toMatchObject({ object: address(record), after: "absent" });
    expect(await rollBack(world)).toMatchObject({ outcome: "rolled-back" });
    expect(world.tree()).toEqual(before);
  });

  it("neither zeroes the caller's bytes nor stores them in the state directory", async () => {
    const world = withFiles();
    const stage = stageOf(world);
    await run(world, stage);
    expect(stage.supplied.get(address(standby))?.toString()).toBe(`new ${standby}`);
    expect(Buffer.concat([...world.state.values()]).toString()).not.toContain(`new ${standby}`);
  });

  it("is abandoned if the bytes differ from the plan", async () => {
    const world = withFiles();
    const [before, stage] = [world.tree(), stageOf(world)];
    const supplied = new Map(stage.supplied).set(address(bundle), Buffer.from("other"));
    expect(await run(world, { ...stage, supplied })).toMatchObject({ outcome: "abandoned" });
    expect([world.tree(), world.temporaries.size]).toEqual([before, 0]);
  });

  it("does not remove a file that was changed during the run", async () => {
    const world = withFiles();
    const { ports } = world.spawn({
      onHit: (point) => {
        if (point === "run.after-remove-intent")
          world.put(record, { ...world.files.get(record)!, bytes: Buffer.from("foreign") });
      },
    });
    const { plan, supplied } = stageOf(world);
    expect(await runPlan(ports, plan, { supplied })).toMatchObject({
      outcome: "rolled-back",
      leftAlone: [address(record)],
    });
    expect(contents(world)).toEqual([undefined, "old", "foreign"]);
  });

  it("refuses a rollback that would overwrite a recreated file", async () => {
    const world = withFiles();
    await run(world, stageOf(world, []));
    world.put(record, { ...world.files.get(bundle)!, bytes: Buffer.from("foreign") });
    await expect(rollBack(world)).rejects.toMatchObject({ code: "rollback-refused" });
  });

  it.each(["resume", "rollback"] as const)(
    "survives a crash at every failpoint, followed by %s",
    async (command) => {
      const outcomes = new Set<string>();
      for (let dieAt = 0; ; dieAt++) {
        const world = withFiles();
        const [before, { plan, supplied }, process] = [world.tree(), stageOf(world), world.spawn({ dieAt })];
        await runPlan(process.ports, plan, { supplied }).catch(() => {});
        if (!process.isDead) break;
        world.reboot(true);
        const { ports } = world.spawn();
        const open = await unfinishedRun(ports.state);
        if (open === null) continue;
        const { outcome } = await (command === "resume"
          ? resumeRun(ports, open.run)
          : rollbackRun(ports, open.run, { acceptExpired: false }));
        outcomes.add(outcome);
        expect(outcome === "succeeded").toBe(command === "resume" && open.allStaged);
        expect(outcome === "succeeded" ? contents(world) : world.tree()).toEqual(
          outcome === "succeeded" ? changed : before,
        );
        expect(world.temporaries.size).toBe(0);
      }
      expect([...outcomes]).toEqual(command === "resume" ? ["abandoned", "succeeded"] : ["rolled-back"]);
    },
  );
});

describe("the restart of a static pod whose manifest changes", () => {
  const consumer = "kube-scheduler";

  /** Simulates a kubelet that reads a changed manifest after `delayMs`. A pod's UID is the text of its manifest. */
  function sceneWithKubelet(delayMs: number, restartsKubelet = false) {
    const { world, live } = liveScene({ expired: false });
    withFiles(world);
    const kubelet = { manifest: "old", readsAt: Infinity, uids: new Map<string, string>() };
    const openPort = (guard: () => void): LiveNodePorts => {
      const port = live.openPort(guard);
      const observe: LiveNodePorts["processes"]["observe"] = async (name) => {
        const found = await port.processes.observe(name);
        for (const { id } of found.instances)
          if (!kubelet.uids.has(id)) kubelet.uids.set(id, kubelet.manifest);
        const isStale = kubelet.manifest !== textAt(world, manifest);
        kubelet.readsAt = isStale ? Math.min(kubelet.readsAt, live.elapsedMs + delayMs) : Infinity;
        if (kubelet.readsAt <= live.elapsedMs) {
          kubelet.manifest = textAt(world, manifest)!;
          if (found.instances.length > 0) await port.processes.stop(consumer, { graceSeconds: 0 });
        }
        return {
          ...found,
          instances: found.instances.map((each) => ({ ...each, podUid: kubelet.uids.get(each.id)! })),
        };
      };
      const revive: LiveNodePorts["processes"]["revive"] = (name, options) => {
        kubelet.manifest = textAt(world, manifest)!;
        return port.processes.revive(name, options);
      };
      return { ...port, processes: { ...port.processes, observe, revive } };
    };
    world.live = { openPort };
    const { plan, supplied } = stageOf(world, [manifest], []);
    const step = { ...buildRestartStep(world, consumer), changedManifest: address(manifest) };
    const steps = restartsKubelet
      ? [buildRestartStep(world, "kubelet"), { ...step, isRestartedByKubelet: true } as const]
      : [step];
    const stage = {
      plan: sealed({ ...plan, phases: [...plan.phases, { id: "restart", nodes: [{ node: "m1", steps }] }] }),
      supplied,
    };
    const runningUids = async () =>
      (await openPort(() => {}).processes.observe(consumer)).instances.flatMap(({ state, podUid }) =>
        state === "running" ? [podUid] : [],
      );
    return { world, live, stage, runningUids };
  }

  it.each([
    [0, false],
    [20_000, false],
    [600_000, true],
  ])(
    "uses the current manifest if the kubelet needs %i ms, also in a rollback",
    async (delayMs, isForced) => {
      const { world, live, stage, runningUids } = sceneWithKubelet(delayMs);
      expect(await run(world, stage)).toMatchObject({ outcome: "succeeded" });
      expect(await runningUids()).toEqual([`new ${manifest}`]);
      expect(await rollBack(world)).toMatchObject({ outcome: "rolled-back" });
      expect(await runningUids()).toEqual(["old"]);
      expect(live.log.includes(`revive ${consumer}`)).toBe(isForced);
    },
  );

  it.each([
    ["resume", `new ${manifest}`],
    ["rollback", "old"],
  ])("uses the current manifest after a crash before the restart and a %s", async (command, uid) => {
    const { world, stage, runningUids } = sceneWithKubelet(20_000);
    const process = world.spawn({
      onHit: (point) => (point === "run.before-bounce" ? world.kill(process) : undefined),
    });
    await runPlan(process.ports, stage.plan, { supplied: stage.supplied }).catch(() => {});
    const result = await (command === "resume" ? resumeRun(world.spawn().ports, undefined) : rollBack(world));
    expect(result).toMatchObject({ error: null });
    expect(await runningUids()).toEqual([uid]);
  });

  it("is not recreated after a crash if the restarted kubelet has started it", async () => {
    const { world, live, stage, runningUids } = sceneWithKubelet(0, true);
    const process = world.spawn({
      onHit: (point) => (point === "run.before-bounce" ? world.kill(process) : undefined),
    });
    await runPlan(process.ports, stage.plan, { supplied: stage.supplied }).catch(() => {});

    expect(await resumeRun(world.spawn().ports, undefined)).toMatchObject({ error: null });
    expect(await runningUids()).toEqual([`new ${manifest}`]);
    expect(live.log).not.toContain(`revive ${consumer}`);
  });
});

describe("pruning", () => {
  function prune(world: MemoryWorld) {
    world.now += 1000;
    return pruneRuns(world.spawn().ports, { keep: 0, olderThanMs: 0 });
  }

  it("keeps the runs of a rotation until its last stage has succeeded", async () => {
    const world = withFiles();
    await run(world, stageOf(world, [standby], []));
    expect(await prune(world)).toEqual([]);
    await run(world, stageOf(world, [], [standby], "close"));
    expect(await prune(world)).toHaveLength(2);
  });

  it("removes the runs of a rotation that was rolled back", async () => {
    const world = withFiles();
    await run(world, stageOf(world));
    await rollBack(world);
    expect(await prune(world)).toHaveLength(1);
  });
});
