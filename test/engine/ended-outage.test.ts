// A plan in the outage order, on a cluster that has a quorum when the plan is applied, resumed or rolled back.
import { describe, expect, it } from "vitest";
import { unknown } from "../../src/core/model/observation.ts";
import { makeReason } from "../../src/core/model/reason.ts";
import type { Failpoint } from "../../src/engine/failpoints.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { movedCluster } from "../crash/scenes/reconfiguration.ts";
import { withFailingReads } from "../support/failing-reads.ts";
import { expectRunning } from "../support/multi-node-assertions.ts";
import { type ManyOptions, type ManyScene, manyScene, masters } from "../support/multi-node-plans.ts";

const succeeded = { outcome: "succeeded", error: null };
const create = (options: ManyOptions = {}): ManyScene =>
  manyScene({ order: "outage", expired: false, etcdReloads: false, ...options });

async function killAt({ many, plan }: ManyScene, at: Failpoint): Promise<void> {
  const victim = many.spawn({
    onHit: (point) => {
      if (point === at) many.kill(victim);
    },
  });
  await runPlan(victim.ports, plan).catch(() => {});
  expect(victim.isDead).toBe(true);
  many.advance(5000);
}

/** Records the smallest number of nodes on which each process was up. */
function watchFewest({ many }: ManyScene): Record<string, number> {
  const fewest: Record<string, number> = {};
  many.onAdvance = () => {
    for (const name of ["kubelet", "etcd", "kube-apiserver"])
      fewest[name] = Math.min(fewest[name] ?? 3, masters.filter((node) => many.live(node).isUp(name)).length);
  };
  return fewest;
}

describe("a healthy cluster", () => {
  it.each([false, true])(
    "keeps its quorum in a resume and a rollback (outage accepted: %s)",
    async (acceptOutage) => {
      const scene = create({ acceptOutage });
      const { many } = scene;
      for (const node of masters) many.live(node).behaviour("kubelet").wellAfterMs = 3000;
      await killAt(scene, "run.before-bounce");
      const fewest = watchFewest(scene);
      expect(await many.once(({ ports }) => resumeRun(ports, undefined))).toMatchObject(succeeded);
      expect(fewest).toEqual({ kubelet: 2, etcd: 2, "kube-apiserver": 2 });
      expect(many.log.findLast((line) => line.endsWith("stop etcd"))).toBe("m1 stop etcd");
      expectRunning(scene);
      const undone = await rollbackRun(many.spawn().ports, "last", { acceptExpired: false });
      expect(undone).toMatchObject({ outcome: "rolled-back", error: null });
      expect(fewest).toMatchObject({ etcd: 2, "kube-apiserver": 2 });
      expect(many.quorumLosses).toBe(0);
    },
  );

  it("gets its stopped member back before a saved plan stops another", async () => {
    const { many, plan } = create();
    many.live("m3").end("etcd");
    expect(await runPlan(many.spawn().ports, plan)).toMatchObject(succeeded);
    expect(many.log.find((line) => line.endsWith("start etcd"))).toBe("m3 start etcd");
    expect(many.quorumLosses).toBe(0);
  });

  it("is not restarted while its health is unknown", async () => {
    const scene = create();
    await killAt(scene, "run.before-bounce");
    const ports = withFailingReads(scene.many.spawn().ports, (read) =>
      read.endsWith("status") ? "slow" : null,
    );
    expect(await resumeRun(ports, undefined)).toMatchObject({
      outcome: "interrupted",
      error: { code: "gate-refused" },
    });
    expect(scene.many.log.filter((line) => / (stop|revive) /.test(line))).toEqual([]);
  });
});

describe("an interrupted recovery", () => {
  it.each([0, 1, 2])(
    "completes if %i members have loaded their new certificates, and the others hang",
    async (count) => {
      const scene = create({ expired: true });
      const { many } = scene;
      await killAt(scene, "run.before-bounce");
      for (const node of masters.slice(0, count)) many.live(node).startAgain("etcd");
      many.advance(5000);
      const hangs = (node: string): boolean => !many.hasQuorum() || !many.live(node).isUp("etcd");
      const ports = withFailingReads(many.spawn().ports, (read) =>
        read.endsWith("status") && hangs(read.slice(0, 2)) ? "slow" : null,
      );
      expect(await resumeRun(ports, undefined)).toMatchObject(succeeded);
      expect(many.quorumLosses).toBe(0);
      expectRunning(scene);
    },
  );

  it("completes if expired members hold a quorum through their old connections", async () => {
    const scene = create({ expired: true, acceptOutage: true });
    const { many } = scene;
    const connected = new Map<string, string | null>(
      masters.map((node) => [node, many.live(node).lifeOf("etcd")]),
    );
    many.twist = (status, node) =>
      many.live(node).lifeOf("etcd") === connected.get(node)
        ? { ...status, leaderId: "1", alarms: [], readFailure: null }
        : status;
    await killAt(scene, "run.before-bounce");
    expect(await resumeRun(many.spawn().ports, undefined)).toMatchObject(succeeded);
    expectRunning(scene);
  });
});

it("recovers members that reject every client because they hold a replaced CA", async () => {
  const { many, plan } = create();
  const restarts = masters.map((node) => {
    const reason = { code: "started-before", slot: `${node}/etcd-ca`, startedAt: 0 } as const;
    return { node, consumer: "etcd", action: "bounce", reasons: [reason] } as const;
  });
  const ports = withFailingReads(many.spawn().ports, (read) =>
    read.endsWith("status") && !many.log.includes(`${read.slice(0, 2)} stop etcd`) ? "denied" : null,
  );
  expect(await runPlan(ports, { ...plan, restarts })).toMatchObject(succeeded);
});

describe("the backup of etcd", () => {
  const listBackups = ({ many }: ManyScene) => many.log.filter((line) => /(snapshot|cold-copy)$/.test(line));

  it.each([
    [{}, "m1 snapshot"],
    [{ expired: true }, "m1 cold-copy"],
    [{ acceptOutage: true }, "m1 cold-copy"],
  ])("is a copy of a silent member's files only with evidence of the outage: %o", async (options, backup) => {
    const scene = create(options);
    const ports = withFailingReads(scene.many.spawn().ports, (read) =>
      read.endsWith("status") && listBackups(scene).length === 0 ? "slow" : null,
    );
    expect(await runPlan(ports, scene.plan)).toMatchObject(succeeded);
    expect(listBackups(scene)).toEqual([backup]);
  });

  it("is one snapshot over loopback if any moved member has a quorum again", async () => {
    const scene = await movedCluster();
    const { ports } = scene.spawn();
    const sources: string[] = [];
    const stop = new AbortController();
    const live: EnginePorts["live"] = (node) => ({
      ...ports.live!(node),
      etcd: {
        ...ports.live!(node).etcd,
        checkHealth: async () => (node === "m1" ? unknown(makeReason("timed-out")) : null),
        snapshot(target, file) {
          for (const { host } of target.endpoints) sources.push(`${node} ${host}`);
          return ports.live!(node).etcd.snapshot(target, file);
        },
      },
    });
    await runPlan({ ...ports, live }, scene.plan, {
      signal: stop.signal,
      onEvent(event) {
        if (event.type === "step-done" && event.step.id === "m3/snapshot/etcd") stop.abort("SIGINT");
      },
    });
    expect(stop.signal.aborted).toBe(true);
    expect(sources).toEqual(["m2 127.0.0.1"]);
    expect(scene.listDisruptions?.().join()).not.toContain("cold-copy");
  });
});
