// Recovering several nodes from an outage: restart order, worker batches, enough kubelets before the
// controller-managers, and the state after each failure.
import { describe, expect, it, vi } from "vitest";
import { createCopyWriter } from "../../src/app/target/write-run-copies.ts";
import type { ReadyCount } from "../../src/core/model/cluster/readiness.ts";
import { makeReason } from "../../src/core/model/reason.ts";
import type { RunEvent } from "../../src/core/model/run/event.ts";
import { digestOfPlan } from "../../src/core/plan/common/digest.ts";
import { listRuns, readRunDetails } from "../../src/engine/journal/runs.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import type { RunOptions } from "../../src/engine/run/run-context.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import type { RunResult } from "../../src/engine/run/run-result.ts";
import { renderError } from "../../src/report/text/error-text.ts";
import { expectRunning, onNodes } from "../support/multi-node-assertions.ts";
import { type ManyOptions, type ManyScene, manyScene } from "../support/multi-node-plans.ts";
import { paths } from "../support/tiny-cluster.ts";

const workers = ["w1", "w2", "w3", "w4", "w5"] as const;

const outage = (options: ManyOptions = {}): ManyScene => manyScene({ order: "outage", ...options });
const run = ({ many, plan }: ManyScene, options: RunOptions = {}): Promise<RunResult> =>
  many.once(({ ports }) => runPlan(ports, plan, options));
const resume = ({ many }: ManyScene, options: RunOptions = {}): Promise<RunResult> =>
  many.once(({ ports }) => resumeRun(ports, undefined, options));

function counts(events: readonly RunEvent[]): Readonly<Record<string, ReadyCount>> {
  return Object.fromEntries(
    events.flatMap((event) => (event.type === "nodes-ready" ? [[event.step, event.count]] : [])),
  );
}

const controllers = ({ many }: ManyScene): readonly string[] =>
  many.log.filter((line) => line.endsWith("start kube-controller-manager"));

describe("an outage", () => {
  it("is recovered process by process on all control-plane nodes, then workers, then controller-managers, counting ready nodes", async () => {
    const scene = outage({ workers: ["w1", "w2", "w3"], batch: 2 });
    const { many } = scene;
    const events: RunEvent[] = [];
    expect(await run(scene, { onEvent: (event) => events.push(event) })).toMatchObject({
      outcome: "succeeded",
    });
    const starts = many.log.filter((line) => line.includes(" start ")).map((line) => line.split(" ")[2]);
    expect([...new Set(starts.slice(0, 9))]).toEqual(["kubelet", "kube-apiserver", "kube-scheduler"]);
    expect(many.log.filter((line) => line.includes(" start ")).slice(9)).toEqual([
      "w1 start kubelet",
      "w2 start kubelet",
      "w3 start kubelet",
      "m1 start kube-controller-manager",
      "m2 start kube-controller-manager",
      "m3 start kube-controller-manager",
    ]);
    expect(counts(events)).toMatchObject({
      "w1/ready": { ready: 1, of: 1 },
      "m1/ready/enough": { ready: 6, of: 6, needed: 5, silent: [] },
      "m1/ready/count": { ready: 6, of: 6, needed: null },
    });
    expectRunning(scene);
  });

  it.each([
    ["signer", true],
    ["clients", undefined],
  ] as const)(
    "reports whether the rotation stage %s renews nothing on a node",
    async (stage, renewsNothing) => {
      const scene = outage({ workers: ["w1"] });
      const plan = { ...scene.plan, rotation: { id: "r1", stage, keys: ["ca"] } } as const;
      const events: RunEvent[] = [];
      await run(
        { ...scene, plan: { ...plan, digest: digestOfPlan(plan) } },
        { onEvent: (event) => events.push(event) },
      );
      expect(events.filter(({ type }) => type === "node-done")).toEqual([
        { type: "node-done", node: "w1", renewsNothing },
      ]);
    },
  );

  it("journals how many nodes are ready, for the report", async () => {
    const scene = outage();
    await run(scene);
    const { ports } = scene.many.spawn();
    const [last] = await listRuns(ports.state);
    const { entries } = await readRunDetails(ports.state, last?.run ?? "");
    const found = entries.flatMap(({ body }) =>
      body.type === "nodes-ready" ? [[body.step, body.count.ready, body.count.of]] : [],
    );
    expect(found).toEqual([["m1/ready/enough", 3, 3]]);
  });

  it("withholds a controller-manager's new kubeconfig until enough nodes report, because the kubelet keeps restarting it", async () => {
    const scene = outage();
    const { many } = scene;
    const seen: boolean[] = [];
    const process = many.spawn({
      onHit: (point) => {
        if (point === "run.before-ready")
          seen.push(many.trees()["m2"]?.[paths.copy] === scene.before["m2"]?.[paths.copy]);
      },
    });
    expect(await runPlan(process.ports, scene.plan)).toMatchObject({ outcome: "succeeded" });
    expect(seen).toEqual([true]);
    expect(many.trees()["m2"]?.[paths.copy]).not.toBe(scene.before["m2"]?.[paths.copy]);
  });
});

describe("workers whose pods a working controller-manager could evict", () => {
  function endangered(): ManyScene {
    const scene = outage({ workers: ["w1", "w2", "w3"], batch: 1 });
    const plan = { ...scene.plan, nodes: { ...scene.plan.nodes!, earlyWorkers: ["w1", "w2"] } };
    return { ...scene, plan: { ...plan, digest: digestOfPlan(plan) } };
  }
  const restartedWorkers = ({ many }: ManyScene): readonly string[] =>
    many.log.flatMap((line) => /^(w\d) start kubelet$/.exec(line)?.[1] ?? []);

  it("are repaired even if an API server fails, and are not restarted again by the resume", async () => {
    const scene = endangered();
    const apiServer = scene.many.live("m3").behaviour("kube-apiserver");
    const { wellAfterMs } = apiServer;
    apiServer.wellAfterMs = 3_600_000;
    expect(await run(scene)).toMatchObject({
      outcome: "interrupted",
      error: { code: "bounce-failed", params: { node: "m3", consumer: "kube-apiserver" } },
    });
    expect(restartedWorkers(scene)).toEqual(["w1", "w2"]);
    expect(scene.many.trees()["w1"]?.[paths.node]).not.toBe(scene.before["w1"]?.[paths.node]);

    apiServer.wellAfterMs = wellAfterMs;
    expect(await resume(scene)).toMatchObject({ outcome: "succeeded" });
    expect(restartedWorkers(scene)).toEqual(["w1", "w2", "w3"]);
    expectRunning(scene);
  });

  it("are reported once, with the other workers", async () => {
    const scene = endangered();
    const events: RunEvent[] = [];
    const result = await run(scene, { onEvent: (event) => events.push(event) });
    expect(result).toMatchObject({ outcome: "succeeded" });
    expect(events.flatMap((event) => (event.type === "node-done" ? event.node : []))).toEqual([
      "w1",
      "w2",
      "w3",
    ]);
    expect(Object.keys(counts(events))).toContain("w1/ready");
    expectRunning(scene);
  });

  it("do not stop the control plane's recovery if they fail", async () => {
    const scene = endangered();
    scene.many.live("w1").behaviour("kubelet").canBeRevived = false;
    expect(await run(scene)).toMatchObject({
      error: { code: "workers-failed", params: { failures: [{ node: "w1" }] } },
    });
    expect(controllers(scene)).toHaveLength(3);
  });

  it("are restored by a rollback after the control plane has failed", async () => {
    const scene = endangered();
    scene.many.live("m3").behaviour("kube-apiserver").wellAfterMs = 3_600_000;
    await run(scene);
    await scene.many.once(({ ports }) => rollbackRun(ports, "last", { acceptExpired: true }));
    expect(scene.many.trees()["w1"]).toEqual(scene.before["w1"]);
  });
});

describe("a static pod that fails on a node with a duplicate manifest", () => {
  it("is reported with the command that moves the duplicate", async () => {
    const scene = outage();
    const copies = (node: string) =>
      ({ code: "manifests-copied", node, paths: [`/k/m/${node}.bak`] }) as const;
    const plan = { ...scene.plan, notices: [copies("m2"), copies("m3")] };
    scene.many.live("m3").behaviour("kube-apiserver").wellAfterMs = 3_600_000;
    const { error } = await run({ ...scene, plan: { ...plan, digest: digestOfPlan(plan) } });
    const { actions } = renderError(error!, "en", ["-f", "cluster.yaml"]);
    expect(actions.filter(({ code }) => code === "move-manifest-copy")).toMatchObject([
      { command: "mkdir -p /k/manifests-kept && mv /k/m/m3.bak /k/manifests-kept/", runOn: { node: "m3" } },
    ]);
  });
});

describe("a static pod that the kubelet does not start", () => {
  it("is reported with the command that restarts the kubelet", async () => {
    const scene = outage();
    Object.assign(scene.many.live("m3").behaviour("kube-apiserver"), {
      returnsAfterMs: null,
      canBeRevived: false,
    });
    const { error } = await run(scene);
    expect(renderError(error!, "en", ["-f", "cluster.yaml"]).actions).toContainEqual(
      expect.objectContaining({ command: "systemctl restart kubelet", runOn: { place: "node", node: "m3" } }),
    );
  });
});

describe("too few reporting kubelets", () => {
  /**
   * Three control-plane nodes, and two workers outside the plan whose Ready conditions date from before the
   * outage.
   */
  function silentWorkers(options: ManyOptions = {}): ManyScene {
    const scene = outage({ ...options, workers: ["w1", "w2"] });
    return { ...scene, plan: manyScene({ order: "outage", ...options }).plan };
  }

  it("block the controller-managers; the run stays open and reports the missing nodes and the next step", async () => {
    const made = outage({ workers: ["w1", "w2"] });
    for (const node of ["w1", "w2"]) made.many.live(node).behaviour("kubelet").canBeRevived = false;
    const result = await run(made);
    // More than one in ten workers failed, so the remaining steps are not started and no controller-manager
    // runs.
    expect(result).toMatchObject({
      outcome: "interrupted",
      error: { code: "workers-failed", params: { of: 2 } },
    });
    expect(controllers(made)).toEqual([]);
  });

  it("are reported by name with the required count; a resume with --min-ready 0 continues and is journaled", async () => {
    const scene = outage({ masters: ["m1", "m2", "m3"] });
    const { many } = scene;
    for (const node of ["m2", "m3"]) many.live(node).behaviour("kubelet").wellAfterMs = 800;
    const process = many.spawn({
      onHit: (point) => {
        if (point === "run.before-ready") many.live("m3").end("kubelet");
      },
    });
    const result = await runPlan(process.ports, scene.plan);
    many.kill(process);
    expect(result.outcome).toBe("interrupted");
    expect(result.error).toMatchObject({
      code: "nodes-not-ready",
      params: { ready: 2, of: 3, needed: 3, silent: [{ node: "m3", why: "no-heartbeat" }], problem: "" },
    });
    expect(controllers(scene)).toEqual([]);
    // The operator lowers the required count.
    const second = await resume(scene, { minReady: { form: "nodes", count: 2 } });
    expect(controllers(scene)).toHaveLength(3);
    expect(second.error).toMatchObject({ code: "live-proof-failed" });
    const { ports } = many.spawn();
    const [last] = await listRuns(ports.state);
    const { entries } = await readRunDetails(ports.state, last?.run ?? "");
    const resumed = entries.flatMap(({ body }) => (body.type === "resumed" ? [body.minReady] : []));
    expect(resumed).toEqual([{ form: "nodes", count: 2 }]);
  });

  it("are counted by current kubelet status, not by a stale Ready condition", async () => {
    const { many, plan } = silentWorkers({ minReady: { form: "share", percent: 100 } });
    const result = await runPlan(many.spawn().ports, plan);
    expect(result.error).toMatchObject({
      code: "nodes-not-ready",
      params: {
        ready: 3,
        of: 5,
        needed: 5,
        silent: [
          { node: "w1", why: "no-heartbeat" },
          { node: "w2", why: "no-heartbeat" },
        ],
      },
    });
  });

  it("are awaited, after which the required count is enough", async () => {
    const { many, plan } = silentWorkers({ minReady: { form: "nodes", count: 3 } });
    const begin = many.live("m1").elapsedMs;
    expect(await runPlan(many.spawn().ports, plan)).toMatchObject({ outcome: "succeeded" });
    expect(many.live("m1").elapsedMs - begin).toBeGreaterThan(45_000);
  });

  it("are not counted by a recent heartbeat of a kubelet that did not return from its restart", async () => {
    const scene = outage({ workers, batch: 2 });
    scene.many.heartbeatAgeMs = 0;
    scene.many.live("w2").behaviour("kubelet").canBeRevived = false;
    const events: RunEvent[] = [];
    await run(scene, { onEvent: (event) => events.push(event) });
    expect(counts(events)["m1/ready/enough"]).toMatchObject({ ready: 7, silent: [{ node: "w2" }] });
  });

  it("do not block a plan that waits for none", () => {
    const { plan } = outage({ minReady: null });
    expect(plan.phases.filter(({ id }) => id === "ready")).toEqual([]);
  });
});

describe("workers in batches", () => {
  it("get the same number of journal copies however many batches there are, and the final one", async () => {
    const countCopies = async (batch: number): Promise<number> => {
      const { many, plan } = outage({ workers, batch });
      const { ports } = many.spawn();
      const { state } = many.spawnOnNode("w1").ports;
      const replace = vi.fn(state.replace.bind(state));
      const update = createCopyWriter(ports.state, [{ node: "w1", state: { ...state, replace } }]);
      const { run: id } = await runPlan({ ...ports, copies: { ...ports.copies!, update } }, plan);
      expect((await readRunDetails(state, id)).view.state).toBe("succeeded");
      return replace.mock.calls.length;
    };
    expect(await countCopies(1)).toBe(await countCopies(5));
  });

  it("fail individually: each is reported and rolled back or left, the others continue, and a resume retries it", async () => {
    const scene = outage({ workers, batch: 2 });
    const { many } = scene;
    many.live("w2").behaviour("kubelet").canBeRevived = false;
    const events: RunEvent[] = [];
    const result = await run(scene, { onEvent: (event) => events.push(event) });
    expect(result).toMatchObject({
      outcome: "interrupted",
      error: {
        code: "workers-failed",
        params: { of: 5, left: [], failures: [{ node: "w2", code: "bounce-failed", outcome: "left" }] },
      },
    });
    expect(events.filter(({ type }) => type === "worker-failed")).toMatchObject([
      { reason: makeReason("restart-failed", { name: "kubelet", cause: makeReason("no-new-process") }) },
    ]);
    expect(renderError(result.error, "en").actions[0]).toMatchObject({
      code: "read-log",
      runOn: { node: "w2" },
    });
    expect(counts(events)["m1/ready/enough"]).toMatchObject({ ready: 7, of: 8, needed: 6 });
    expect(counts(events)["m1/ready/count"]).toMatchObject({
      ready: 7,
      silent: [{ node: "w2", why: "no-heartbeat" }],
    });
    expect(controllers(scene)).toHaveLength(3);
    many.live("w2").behaviour("kubelet").canBeRevived = true;
    many.log.length = 0;
    expect(await resume(scene)).toMatchObject({ outcome: "succeeded" });
    expect(onNodes(many.log.filter((line) => line.includes(" start ")))).toEqual(["w2"]);
    expectRunning(scene);
  });

  it("that have failed do not delay the controller-managers any further", async () => {
    const scene = outage({ workers: ["w1"] });
    scene.many.live("w1").behaviour("kubelet").canBeRevived = false;
    const times = new Map<string, number>();
    await run(scene, {
      onEvent: (event) =>
        times.set(event.type === "nodes-ready" ? event.step : event.type, scene.many.live("m1").elapsedMs),
    });
    expect(times.get("m1/ready/enough")! - times.get("worker-failed")!).toBeLessThan(20_000);
  });

  it("that fail again when resumed lead to a new plan instead of another resume", async () => {
    const scene = outage({ workers: ["w1"] });
    scene.many.live("w1").behaviour("kubelet").canBeRevived = false;
    const lastCommand = ({ error }: RunResult) => renderError(error, "en").hint.at(-1);
    const isStuck = (id: string) =>
      scene.many.once(async ({ ports }) => (await readRunDetails(ports.state, id)).view.hasStuckWorkers);

    const first = await run(scene);
    expect(lastCommand(first)).toMatch(/perennial resume$/);
    expect(await isStuck(first.run)).toBe(false);

    expect(lastCommand(await resume(scene))).toContain(`perennial runs close ${first.run} && perennial`);
    expect(await isStuck(first.run)).toBe(true);
  });

  it("stop when failures exceed the tolerance, without starting later batches", async () => {
    const scene = outage({ workers, batch: 2 });
    for (const node of ["w1", "w2"]) scene.many.live(node).behaviour("kubelet").canBeRevived = false;
    const result = await run(scene);
    expect(result.error).toMatchObject({ code: "workers-failed", params: { left: ["w3", "w4", "w5"] } });
    for (const node of ["w3", "w4", "w5"]) expect(scene.many.trees()[node]).toEqual(scene.before[node]);
  });

  it("follow the control plane in a rolling renewal, and a failed one is restored to its valid old certificate", async () => {
    const scene = manyScene({ expired: false, workers: ["w1", "w2", "w3"], batch: 2 });
    const { many } = scene;
    many.live("w1").behaviour("kubelet").wellAfterMs = null;
    const result = await run(scene);
    expect(result.error).toMatchObject({
      code: "workers-failed",
      params: { failures: [{ node: "w1", outcome: "rolled-back" }], left: [] },
    });
    expect(many.trees()["w1"]).toEqual(scene.before["w1"]);
    for (const node of ["m1", "m2", "m3", "w2", "w3"])
      expect(many.trees()[node]).not.toEqual(scene.before[node]);
    many.live("w1").behaviour("kubelet").wellAfterMs = 800;
    expect(await resume(scene)).toMatchObject({ outcome: "succeeded" });
    expectRunning(scene);
    const undone = await rollbackRun(many.spawn().ports, "last", { acceptExpired: false });
    expect(undone).toMatchObject({ outcome: "rolled-back", error: null });
    expect(many.trees()).toEqual(scene.before);
  });

  it("fail individually when one becomes unreachable", async () => {
    const scene = outage({ workers: ["w1", "w2"], batch: 2 });
    const { many } = scene;
    const process = many.spawn({
      onHit: (point) => {
        if (point === "run.before-swap" && many.log.some((line) => line.includes("m3 start kube-scheduler")))
          many.cutOff.add("w2");
      },
    });
    const result = await runPlan(process.ports, scene.plan);
    many.kill(process);
    expect(result.error).toMatchObject({
      code: "workers-failed",
      params: { failures: [{ node: "w2", code: "host-lost" }], left: [] },
    });
    many.cutOff.clear();
    expect(await resume(scene)).toMatchObject({ outcome: "succeeded" });
    expectRunning(scene);
  });
});

describe("a rollback of an outage", () => {
  it("to expired certificates restarts everything and completes without quorum", async () => {
    const scene = outage({ workers: ["w1"], etcdReloads: false });
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    const undone = await rollbackRun(scene.many.spawn().ports, "last", { acceptExpired: true });
    expect(undone).toMatchObject({ outcome: "rolled-back", error: null });
    expect(scene.many.trees()).toEqual(scene.before);
  });

  it("is refused without the operator's confirmation, and changes nothing", async () => {
    const scene = outage();
    await run(scene);
    const after = scene.many.trees();
    await expect(
      rollbackRun(scene.many.spawn().ports, "last", { acceptExpired: false }),
    ).rejects.toMatchObject({
      code: "rollback-expired",
    });
    expect(scene.many.trees()).toEqual(after);
  });
});
