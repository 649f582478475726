// Kubelet restarts in a run, a resumed run and a rollback must leave a Service an endpoint.
import { describe, expect, it } from "vitest";
import { foreignText } from "../../src/core/model/reason.ts";
import type { RunEvent } from "../../src/core/model/run/event.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { MemoryPods } from "../support/memory-pods.ts";
import { type ManyOptions, manyScene } from "../support/multi-node-plans.ts";

function cluster(podNodes: readonly string[], options: ManyOptions = {}) {
  const { many, plan } = manyScene({ expired: false, workers: ["w1", "w2", "w3"], ...options });
  const events: RunEvent[] = [];
  const onEvent = (event: RunEvent): void => void events.push(event);
  const runId = (): string => events.find((event) => event.type === "run-started")?.run ?? "";
  return {
    events,
    many,
    plan,
    pods: new MemoryPods(many, podNodes),
    warnings: () => events.flatMap((event) => (event.type === "availability-warning" ? event.warning : [])),
    run: async () => (await many.once(({ ports }) => runPlan(ports, plan, { onEvent }))).outcome,
    resume: async () => (await many.once(({ ports }) => resumeRun(ports, undefined, { onEvent }))).outcome,
    rollback: async () =>
      (await many.once(({ ports }) => rollbackRun(ports, runId(), { acceptExpired: false, onEvent })))
        .outcome,
  };
}

describe("the kubelets of a Service's two nodes", () => {
  it.each([
    ["w1", "w2"],
    ["m2", "m3"],
    ["m1", "w1"],
  ])("restart in turn on %s and %s, in a run and in its rollback", async (...nodes) => {
    const { pods, run, rollback, warnings } = cluster(nodes);
    expect([await run(), await rollback()]).toEqual(["succeeded", "rolled-back"]);
    expect(pods.restarts).toHaveLength(12);
    expect(pods.mostDisturbed()).toBe(1);
    expect(warnings()).toEqual([]);
  });

  it("delay neither unrelated workers nor the run beyond the pods' recovery", async () => {
    const { pods, run } = cluster(["w1", "w2"]);
    await run();
    const [first, second, last] = pods.restarts.slice(3);
    expect([first?.node, second?.node, last?.node]).toEqual(["w1", "w3", "w2"]);
    expect(last!.at - first!.at).toBeLessThan(60_000);
  });

  it.each([
    { next: "resume", killedAfter: "w1", outcome: "succeeded" },
    { next: "rollback", killedAfter: "w2", outcome: "rolled-back" },
  ] as const)("restart in turn in a $next after a crash", async ({ next, killedAfter, outcome }) => {
    const scene = cluster(["w1", "w2"], { workers: ["w1", "w2"] });
    const { many, plan, pods } = scene;
    const process = many.spawn();
    const onEvent = (event: RunEvent): void => {
      scene.events.push(event);
      if (event.type === "pods-awaited" && event.nodes.includes(killedAfter)) many.kill(process);
    };
    await runPlan(process.ports, plan, { onEvent }).catch(() => null);
    expect([process.isDead, pods.restarts.at(-1)?.node]).toEqual([true, killedAfter]);
    expect(await scene[next]()).toBe(outcome);
    expect(pods.mostDisturbed()).toBe(1);
  });

  it("wait for a slow pod", async () => {
    const { pods, run } = cluster(["w1", "w2"]);
    pods.unready.set("w1", [5000, 280_000]);
    expect([await run(), pods.mostDisturbed()]).toEqual(["succeeded", 1]);
  });
});

describe("a run continues", () => {
  it("with warnings if a pod stays unready, which leaves its Service on one node", async () => {
    const { pods, run, warnings } = cluster(["w1", "w2"]);
    pods.unready.set("w1", [5000, Infinity]);
    expect(await run()).toBe("succeeded");
    expect(warnings()).toEqual([
      { code: "pods-not-ready", node: "w1", names: ["prod/web-w1"] },
      { code: "only-endpoints", node: "w2", names: ["prod/web"] },
    ]);
  });

  it("in the planned batches, with one warning, if the pods cannot be read", async () => {
    const { many, pods, run, warnings } = cluster(["w1", "w2"]);
    many.availability = () => ({ failure: foreignText("403") });
    expect([await run(), pods.mostDisturbed()]).toEqual(["succeeded", 2]);
    expect(warnings()).toEqual([{ code: "not-read", reason: "403" }]);
  });

  it.each(["outage", "rolling"] as const)(
    "without reading pods after expiry, in the %s order",
    async (order) => {
      const { pods, run } = cluster(["w1", "w2"], {
        order,
        expired: true,
        masters: ["m1"],
        acceptOutage: true,
      });
      expect([await run(), pods.reads]).toEqual(["succeeded", 0]);
    },
  );
});
