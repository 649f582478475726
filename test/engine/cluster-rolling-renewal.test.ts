// Rolling renewal of several control-plane nodes: one at a time through health gates, the leader last. A
// failed node is rolled back alone, and a rollback runs in reverse order.
import { describe, expect, it } from "vitest";
import type { MemberStatus } from "../../src/core/model/cluster/quorum.ts";
import { AppError, isAppError } from "../../src/core/model/errors.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { digestOfPlan } from "../../src/core/plan/common/digest.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import type { RunResult } from "../../src/engine/run/run-result.ts";
import { objectionsEn } from "../../src/report/catalog/phrases/en.ts";
import { formatError } from "../../src/report/text/error-text.ts";
import { anyExcept } from "../support/catalog-patterns.ts";
import { startOfTime } from "../support/memory-world.ts";
import { expectRunning, nodesBegun, onNodes, storedSerial } from "../support/multi-node-assertions.ts";
import { type ManyScene, manyScene } from "../support/multi-node-plans.ts";
import { paths } from "../support/tiny-cluster.ts";

const run = ({ many, plan }: ManyScene): Promise<RunResult> => many.once(({ ports }) => runPlan(ports, plan));
const resume = ({ many }: ManyScene): Promise<RunResult> =>
  many.once(({ ports }) => resumeRun(ports, undefined));
const rollBack = ({ many }: ManyScene): Promise<RunResult> =>
  many.once(({ ports }) => rollbackRun(ports, "last", { acceptExpired: true }));

/** As an operator sees it. */
const words = ({ error }: RunResult): string =>
  error === null ? "" : formatError(error, "en", ["-f", "c.yaml"]);

describe("the etcd snapshot", () => {
  it("comes from a healthy member when the planned member needs repair", async () => {
    const scene = manyScene({ expired: false });
    scene.many.sick.add("m1");
    await run(scene).catch(() => {});
    expect(scene.many.log.find((line) => line.endsWith(" snapshot"))).toBe("m2 snapshot");
  });

  it("comes from the planned member while it is healthy", async () => {
    const scene = manyScene({ expired: false });
    await run(scene);
    expect(scene.many.log.find((line) => line.endsWith(" snapshot"))).toBe("m1 snapshot");
  });
});

describe("a rolling renewal", () => {
  it("renews the leader last, gates before and after each node, and stops no member that reloads its files", async () => {
    const scene = manyScene({ expired: false });
    scene.many.leader = "m2";
    const process = scene.many.spawn();
    expect(await runPlan(process.ports, scene.plan)).toMatchObject({ outcome: "succeeded", error: null });
    expect(nodesBegun(scene.many)).toEqual(["m1", "m3", "m2"]);
    expect(process.events.filter(({ type }) => type === "gate-passed")).toHaveLength(6);
    expect(scene.many.log.filter((line) => line.endsWith("stop etcd"))).toEqual([]);
    expectRunning(scene);
  });

  it("transfers leadership before it stops the leader, and never loses quorum", async () => {
    const scene = manyScene({ expired: false, etcdReloads: false });
    scene.many.version = "3.3.25";
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    const about = scene.many.log.filter((line) => /move-leader|stop etcd/.test(line));
    expect(about).toEqual(["m2 stop etcd", "m3 stop etcd", "m1 move-leader m2", "m1 stop etcd"]);
    expect(scene.many.quorumLosses).toBe(0);
    expectRunning(scene);
  });

  it("continues when etcd denies the leader transfer", async () => {
    const scene = manyScene({ expired: false, etcdReloads: false });
    const { ports } = scene.many.spawn();
    const denial = {
      endpoint: "etcd",
      method: "MoveLeader",
      status: 7,
      message: foreignText("etcdserver: permission denied"),
    };
    const moveLeader = () => Promise.reject(new AppError("rpc-failed", denial));
    const live = (node: string) => {
      const port = ports.live!(node);
      return { ...port, etcd: { ...port.etcd, moveLeader } };
    };
    expect(await runPlan({ ...ports, live }, scene.plan)).toMatchObject({ outcome: "succeeded" });
    expect(scene.many.log).toContain("m1 stop etcd");
    expect(scene.many.quorumLosses).toBe(0);
  });

  it("stops members one by one before etcd 3.3, which has no leader transfer", async () => {
    const scene = manyScene({ expired: false, etcdReloads: false });
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    expect(scene.many.log.filter((line) => line.endsWith("stop etcd"))).toEqual([
      "m2 stop etcd",
      "m3 stop etcd",
      "m1 stop etcd",
    ]);
    expect(scene.many.quorumLosses).toBe(0);
    expectRunning(scene);
  });
});

describe("a health gate", () => {
  const learner = (status: MemberStatus): MemberStatus => ({
    ...status,
    members: [...status.members, { id: "9", name: "m9", isLearner: true }],
  });
  const alarm = (status: MemberStatus): MemberStatus => ({
    ...status,
    alarms: [{ memberId: "2", kind: "NOSPACE" }],
  });
  const split = (status: MemberStatus, node: string): MemberStatus =>
    node === "m3" ? { ...status, raftTerm: "9" } : status;

  it.each([
    [
      "2 of 3 members are well",
      (scene: ManyScene) => scene.many.sick.add("m3"),
      "the etcd member on m3 has no leader",
    ],
    [
      "there is an alarm",
      (scene: ManyScene) => (scene.many.twist = alarm),
      "alarm NOSPACE is active on etcd member m2 (2)",
    ],
    ["there is a learner", (scene: ManyScene) => (scene.many.twist = learner), "member m9 (9) is a learner"],
    ["terms differ", (scene: ManyScene) => (scene.many.twist = split), "different raft terms (2, 9)"],
  ])(
    "blocks before the first node when %s: nothing is changed, and the run waits",
    async (_, spoil, text) => {
      const scene = manyScene({ expired: false });
      spoil(scene);
      const result = await run(scene);
      expect(result).toMatchObject({ outcome: "interrupted", error: { code: "gate-refused" }, changed: [] });
      expect(words(result)).toContain(text);
      expect(scene.many.trees()).toEqual(scene.before);
      expect(scene.many.log).toEqual(["m1 snapshot"]);
      scene.many.sick.clear();
      scene.many.twist = (status) => status;
      expect(await resume(scene)).toMatchObject({ outcome: "succeeded" });
      expectRunning(scene);
    },
  );

  it("passes before a node whose own member is down if the others are healthy, so that it can be repaired", async () => {
    const scene = manyScene({ expired: false });
    const { many } = scene;
    many.sick.add("m2");
    const process = many.spawn({
      onHit: (point) => {
        if (point === "run.after-bounce") many.sick.delete("m2");
      },
    });
    expect(await runPlan(process.ports, scene.plan)).toMatchObject({ outcome: "succeeded" });
    expect(nodesBegun(many)[0]).toBe("m2");
    expectRunning(scene);
  });

  it("prints the quorum calculation when a member would have to be stopped", async () => {
    const scene = manyScene({ expired: false, etcdReloads: false });
    // It becomes unhealthy after the gate of m2 has passed.
    scene.many.live("m2").onSleep = () => scene.many.sick.add("m3");
    const result = await run(scene);
    expect(result.error).toMatchObject({
      code: "node-failed",
      params: { node: "m2", outcome: "rolled-back", done: [] },
    });
    const refused = result.error?.cause;
    if (!isAppError(refused, "gate-refused")) throw new TypeError("the cause is no gate");
    expect(refused.params.objections).toContainEqual({
      code: "too-few-voters",
      voters: 3,
      healthy: 1,
      needed: 2,
    });
    const cause = formatError(refused, "en", []);
    expect(cause).toContain(objectionsEn["too-few-voters"](anyExcept({ voters: 3, healthy: 1, needed: 2 })));
    expect(scene.many.log.filter((line) => line.includes("stop etcd"))).toEqual([]);
    expect(scene.many.trees()).toEqual(scene.before);
  });

  it("between nodes keeps completed nodes, touches no others, and lets a resume continue once all are healthy", async () => {
    const scene = manyScene({ expired: false });
    const { many } = scene;
    const process = many.spawn({
      onHit: (point) => {
        if (point === "run.after-bounce" && many.log.at(-1)?.startsWith("m2 start kube-controller-manager"))
          many.sick.add("m3");
      },
    });
    const result = await runPlan(process.ports, scene.plan);
    many.kill(process);
    // m2 is done. A problem on m3 is no reason to roll it back.
    expect(result).toMatchObject({ outcome: "interrupted", error: { code: "gate-refused" } });
    expect(nodesBegun(many)).toEqual(["m2"]);
    const trees = many.trees();
    for (const node of ["m1", "m3"]) expect(trees[node]).toEqual(scene.before[node]);
    expect(trees["m2"]?.[paths.etcdServer]).not.toBe(scene.before["m2"]?.[paths.etcdServer]);
    many.sick.clear();
    const starts = many.log.filter((line) => line.startsWith("m2 start")).length;
    expect(await resume(scene)).toMatchObject({ outcome: "succeeded" });
    expect(many.log.filter((line) => line.startsWith("m2 start"))).toHaveLength(starts);
    expectRunning(scene);
  });
});

describe("a node that fails during a rolling renewal", () => {
  /** m3 comes second; its API server does not come back. */
  function spoiled(): ManyScene {
    const scene = manyScene({ expired: false });
    scene.many.live("m3").behaviour("kube-apiserver").wellAfterMs = null;
    return scene;
  }

  it("keeps its files if they replace a lost key", async () => {
    const scene = spoiled();
    const keys = [{ name: "sa", oldPem: "", newPem: "", isLost: true }] as const;
    const record = { format: "perennial/rotation/v1", id: "r1", startedAt: 0, keys } as const;
    const plan = { ...scene.plan, rotation: { id: "r1", stage: "trust", keys: ["sa"], record } } as const;
    expect(await run({ ...scene, plan: { ...plan, digest: digestOfPlan(plan) } })).toMatchObject({
      outcome: "interrupted",
      error: { code: "node-failed", params: { node: "m3", outcome: "kept" } },
    });
    expect(scene.many.trees()["m3"]?.[paths.apiserver]).not.toEqual(scene.before["m3"]?.[paths.apiserver]);
  });

  it("is rolled back alone and stops the run; a resume continues there, and a rollback undoes all nodes in reverse", async () => {
    const scene = spoiled();
    const { many } = scene;
    const result = await run(scene);
    expect(result).toMatchObject({
      outcome: "interrupted",
      error: { code: "node-failed", params: { node: "m3", outcome: "rolled-back", done: ["m2"] } },
    });
    const trees = many.trees();
    expect(trees["m1"]).toEqual(scene.before["m1"]);
    expect(trees["m3"]).toEqual(scene.before["m3"]);
    expect(many.live("m3").holds("kubelet", paths.node)).toBe(storedSerial(many, "m3", paths.node));
    many.live("m3").behaviour("kube-apiserver").wellAfterMs = 800;
    expect(await resume(scene)).toMatchObject({ outcome: "succeeded" });
    expectRunning(scene);
    many.log.length = 0;
    expect(await rollBack(scene)).toMatchObject({ outcome: "rolled-back", error: null });
    expect(many.trees()).toEqual(scene.before);
    expect(onNodes(many.log.filter((line) => / (start|revive) /.test(line)))).toEqual(["m1", "m3", "m2"]);
    many.advance(5000);
    expectRunning(scene);
  });

  it("is not rolled back automatically when its old certificates have expired", async () => {
    const scene = spoiled();
    const { many } = scene;
    // The old certificates expire while the node is being renewed.
    many.live("m3").onSleep = () => (many.now = startOfTime);
    const result = await run(scene);
    expect(result.error).toMatchObject({
      code: "node-failed",
      params: { node: "m3", outcome: "left", done: ["m2"] },
    });
    expect(many.trees()["m3"]?.[paths.apiserver]).not.toBe(scene.before["m3"]?.[paths.apiserver]);
    many.live("m3").onSleep = () => {};
    many.now = startOfTime - 10 * 86_400_000;
    many.live("m3").behaviour("kube-apiserver").wellAfterMs = 800;
    expect(await resume(scene)).toMatchObject({ outcome: "succeeded" });
    expectRunning(scene);
  });

  it("is reported as stuck if it becomes unreachable, and no other node is rolled back", async () => {
    const scene = manyScene({ expired: false });
    const { many } = scene;
    many.live("m3").onSleep = () => many.cutOff.add("m3");
    const result = await run(scene);
    expect(result.error).toMatchObject({
      code: "node-failed",
      params: { node: "m3", outcome: "stuck", done: ["m2"] },
    });
    expect(result.outcome).toBe("interrupted");
    expect(many.trees()["m2"]?.[paths.apiserver]).not.toBe(scene.before["m2"]?.[paths.apiserver]);
    many.cutOff.clear();
    many.live("m3").onSleep = () => {};
    expect(await resume(scene)).toMatchObject({ outcome: "succeeded" });
    expectRunning(scene);
  });
});

describe("a rollback of a rolling renewal", () => {
  it("stops at a failing gate, leaves the remaining nodes untouched, and continues when resumed", async () => {
    const scene = manyScene({ expired: false });
    const { many } = scene;
    await run(scene);
    many.live("m3").onSleep = () => many.sick.add("m1");
    const first = await rollBack(scene);
    expect(first).toMatchObject({ outcome: "interrupted", error: { code: "gate-refused" } });
    expect(many.trees()["m2"]).not.toEqual(scene.before["m2"]);
    many.live("m3").onSleep = () => {};
    many.sick.clear();
    expect(await resume(scene)).toMatchObject({ outcome: "rolled-back" });
    expect(many.trees()).toEqual(scene.before);
  });

  it("to expired certificates completes although no gate can pass", async () => {
    const scene = manyScene({ expired: false });
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    scene.many.now = startOfTime;
    expect(await rollBack(scene)).toMatchObject({ outcome: "rolled-back", error: null });
    expect(scene.many.trees()).toEqual(scene.before);
  });
});

describe("a member that a killed run had stopped", () => {
  it("is started by the resume before any gate is checked, even without a supervisor", async () => {
    const scene = manyScene({ expired: false, etcdReloads: false });
    const { many } = scene;
    // Like a process managed by custom commands, it stays stopped once stopped.
    for (const node of many.masters) many.live(node).behaviour("etcd").returnsAfterMs = null;
    const victim = many.spawn({
      onHit: (point) => {
        if (point === "run.after-stop" && many.log.at(-1) === "m3 stop etcd") many.kill(victim);
      },
    });
    await runPlan(victim.ports, scene.plan).catch(() => {});
    expect(victim.isDead).toBe(true);
    expect(many.live("m3").lifeOf("etcd")).toBeNull();
    many.log.length = 0;
    expect(await resume(scene)).toMatchObject({ outcome: "succeeded" });
    expect(many.log[0]).toBe("m3 revive etcd");
    expect(many.quorumLosses).toBe(0);
    expectRunning(scene);
  });

  it.each(["a static pod", "without a supervisor"])(
    "is started first (%s) even when another member is unhealthy and no gate can pass",
    async (kind) => {
      const scene = manyScene({ expired: false, etcdReloads: false });
      const { many } = scene;
      const isPod = kind === "a static pod";
      if (!isPod) for (const node of many.masters) many.live(node).behaviour("etcd").returnsAfterMs = null;
      const victim = many.spawn({
        onHit: (point) => {
          if (point === "run.after-stop" && many.log.at(-1) === "m3 stop etcd") many.kill(victim);
        },
      });
      await runPlan(victim.ports, scene.plan).catch(() => {});
      expect(victim.isDead).toBe(true);
      if (isPod) many.live("m3").end("etcd", { held: true });
      many.sick.add("m1");
      const result = await resume(scene);
      expect(result).toMatchObject({ outcome: "interrupted", error: { code: "gate-refused" } });
      expect(many.live("m3").lifeOf("etcd")).not.toBeNull();
      many.sick.clear();
      expect(await resume(scene)).toMatchObject({ outcome: "succeeded" });
      expectRunning(scene);
    },
  );
});
