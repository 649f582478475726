// A rolling run, its resume and its rollback keep the API's endpoint working.
import { describe, expect, it } from "vitest";
import { foreignText } from "../../src/core/model/reason.ts";
import type { RunEvent } from "../../src/core/model/run/event.ts";
import type { LoadBalancer } from "../../src/engine/ports/endpoints.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { MemoryEndpoint, type MemoryEndpointKind } from "../support/memory-endpoint.ts";
import { type ManyOptions, manyScene } from "../support/multi-node-plans.ts";

function behind(kind: MemoryEndpointKind, options: ManyOptions = {}) {
  const { many, plan: plainPlan, before } = manyScene({ expired: false, ...options });
  const endpoint = new MemoryEndpoint(many, kind);
  endpoint.riseMs = 150_000;
  const plan = endpoint.addTo(plainPlan);
  const events: RunEvent[] = [];
  const settings: { loadBalancer?: LoadBalancer } = {};
  const onEvent = (event: RunEvent): void => void events.push(event);
  const wrap = (ports: EnginePorts): EnginePorts => ({ ...endpoint.wrap(ports), ...settings });
  const runId = (): string => events.find((event) => event.type === "run-started")?.run ?? "";
  return {
    many,
    before,
    endpoint,
    settings,
    plainPlan,
    warnings: () => events.flatMap((event) => ("problem" in event ? `${event.node} ${event.problem}` : [])),
    run: (chosen = plan) => many.once(({ ports }) => runPlan(wrap(ports), chosen, { onEvent })),
    resume: (acceptOutage = false) =>
      many.once(({ ports }) => resumeRun(wrap(ports), undefined, { onEvent, acceptOutage })),
    rollback: () =>
      many.once(({ ports }) => rollbackRun(wrap(ports), runId(), { acceptExpired: false, onEvent })),
    /** Runs until `state` is reported for m1, and then kills or cancels the run. */
    async stopAt(state: string, how: "kill" | "cancel" = "kill") {
      const [process, controller] = [many.spawn(), new AbortController()];
      const watch = (event: RunEvent): void => {
        onEvent(event);
        if (!("state" in event && "node" in event) || event.state !== state || event.node !== "m1") return;
        if ("consumer" in event && event.consumer !== "kube-apiserver") return;
        if (how === "kill") many.kill(process);
        else controller.abort("SIGINT");
      };
      await runPlan(wrap(process.ports), plan, { onEvent: watch, signal: controller.signal }).catch(
        () => null,
      );
      expect(process.isDead || controller.signal.aborted).toBe(true);
      many.kill(process);
    },
  };
}

describe.each(["kube-vip", "keepalived", "load-balancer"] as const)("behind %s", (kind) => {
  it("a plan without the endpoint interrupts the API", async () => {
    const { run, plainPlan, endpoint } = behind(kind);
    await run(plainPlan);
    expect(endpoint.interruptions).toEqual(["m1"]);
  });

  it("a run and its rollback do not", async () => {
    const { run, rollback, endpoint, warnings } = behind(kind);
    expect([await run(), await rollback()]).toMatchObject([
      { outcome: "succeeded" },
      { outcome: "rolled-back" },
    ]);
    expect([...endpoint.interruptions, ...endpoint.out, ...endpoint.retained, ...warnings()]).toEqual([]);
  });

  it("an endpoint that the nodes cannot reach causes warnings", async () => {
    const { run, endpoint, warnings } = behind(kind);
    endpoint.isReachable = false;
    expect((await run()).outcome).toBe("succeeded");
    expect(warnings()).toEqual(["m2 unreachable", "m3 unreachable", "m1 unreachable"]);
  });
});

describe.each(["kube-vip", "keepalived"] as const)("the virtual IP of %s", (kind) => {
  it.each([
    ["moved", "resume", "succeeded"],
    ["moved", "rollback", "rolled-back"],
    ["returned", "rollback", "rolled-back"],
    ["well", "resume", "succeeded"],
    ["verified", "resume", "succeeded"],
  ] as const)("keeps working after a crash at %s and a %s", async (state, next, outcome) => {
    const scene = behind(kind);
    await scene.stopAt(state);
    // The kernel ends this after a minute.
    scene.endpoint.retained.clear();
    expect((await scene[next]()).outcome).toBe(outcome);
    expect([...scene.endpoint.interruptions, ...scene.endpoint.out]).toEqual([]);
  });

  it("goes to the standby that reacts", async () => {
    const { run, endpoint } = behind(kind);
    endpoint.deaf.add("m3");
    expect([(await run()).outcome, endpoint.interruptions]).toEqual(["succeeded", []]);
  });

  it("stays on its unchanged node if no standby reacts, until the operator accepts the outage", async () => {
    const { run, resume, endpoint, many, before, warnings } = behind(kind);
    endpoint.deaf.add("m2").add("m3");
    for (const result of [await run(), await resume()])
      expect(result).toMatchObject({
        outcome: "interrupted",
        error: { params: { problem: "not-moved", node: "m1" } },
      });
    expect([endpoint.listTargets(), endpoint.lease, endpoint.interruptions]).toEqual([["m1"], "m1", []]);
    expect(many.trees()["m1"]).toEqual(before["m1"]);
    expect([(await resume(true)).outcome, warnings()]).toEqual(["succeeded", ["m1 not-moved"]]);
  });

  it("keeps working in the rollback of a run that could not move it", async () => {
    const { run, rollback, endpoint, many, before } = behind(kind);
    endpoint.deaf.add("m2").add("m3");
    expect((await run()).error?.code).toBe("endpoint-not-ready");
    expect([(await rollback()).outcome, endpoint.interruptions]).toEqual(["rolled-back", []]);
    expect(many.trees()).toEqual(before);
  });

  it("does not delay the renewal of an API server that has failed", async () => {
    const { run, endpoint, many, warnings } = behind(kind);
    endpoint.deaf.add("m2").add("m3");
    const behaviour = many.live("m1").behaviour("kube-apiserver");
    behaviour.wellAfterMs = null;
    many.onAdvance = () => {
      if (many.log.includes("m1 stop kube-apiserver")) behaviour.wellAfterMs = 0;
    };
    expect([(await run()).outcome, warnings()]).toEqual(["succeeded", []]);
  });
});

describe("proxies on the nodes", () => {
  it("reach starting API servers in a plan without the endpoint", async () => {
    const { run, plainPlan, endpoint } = behind("local-proxy");
    await run(plainPlan);
    expect(endpoint.interruptions).toEqual(["m2", "m3", "m1"]);
  });

  it.each([
    ["resume", "succeeded"],
    ["rollback", "rolled-back"],
  ] as const)("are refused until the server is ready, also with a crash and a %s", async (next, outcome) => {
    const scene = behind("local-proxy");
    await scene.stopAt("returned");
    expect([...scene.endpoint.closed]).toEqual(["m1"]);
    expect((await scene[next]()).outcome).toBe(outcome);
    expect([...scene.endpoint.interruptions, ...scene.endpoint.closed, ...scene.warnings()]).toEqual([]);
  });

  it("are accepted again when the run is cancelled", async () => {
    const scene = behind("local-proxy");
    await scene.stopAt("stopping", "cancel");
    expect([...scene.endpoint.closed]).toEqual([]);
  });
});

describe("keepalived", () => {
  it("is started again when the run is cancelled", async () => {
    const scene = behind("keepalived");
    await scene.stopAt("moved", "cancel");
    expect([...scene.endpoint.out]).toEqual([]);
  });

  it("is started again on a node that received the address while it was leaving", async () => {
    const { run, endpoint, settings } = behind("keepalived");
    settings.loadBalancer = {
      pauseSeconds: 0,
      async changeBackend(action, node) {
        if (node === "m2") endpoint.deaf[action === "remove" ? "add" : "delete"]("m1");
        return null;
      },
    };
    expect((await run()).outcome).toBe("succeeded");
    expect([...endpoint.interruptions, ...endpoint.out]).toEqual([]);
  });

  it("stays stopped, with a warning, on a node whose API server does not return", async () => {
    const { run, endpoint, many, warnings } = behind("keepalived");
    many.onAdvance = () => {
      if (endpoint.out.has("m1")) many.live("m1").behaviour("kube-apiserver").wellAfterMs = null;
    };
    expect((await run()).error?.code).toBe("node-failed");
    expect([endpoint.listTargets(), warnings()]).toEqual([["m2"], ["m1 not-started"]]);
  });
});

describe("a load balancer", () => {
  function withCommands(failing = new Set<string>()) {
    const scene = behind("load-balancer");
    const { endpoint, many } = scene;
    scene.settings.loadBalancer = {
      pauseSeconds: 0,
      async changeBackend(action, node) {
        if (failing.has(action)) return foreignText("denied");
        many.log.push(`${node} ${action} backend`);
        endpoint.out[action === "add" ? "delete" : "add"](node);
        return null;
      },
    };
    return { ...scene, calls: () => many.log.filter((line) => /backend$|stop kube-apiserver$/.test(line)) };
  }

  it("that does not use a restarted server again stops the run before the next node", async () => {
    const { run, endpoint, many, before } = behind("load-balancer");
    endpoint.riseMs = 3_600_000;
    expect(await run()).toMatchObject({
      outcome: "interrupted",
      error: { params: { problem: "backend-unused", node: "m2" } },
    });
    expect(many.trees()["m3"]).toEqual(before["m3"]);
  });

  it("with slow checks is awaited by a resumed run too", async () => {
    const scene = behind("load-balancer");
    await scene.stopAt("well");
    expect([(await scene.resume()).outcome, scene.warnings()]).toEqual(["succeeded", []]);
    expect(scene.endpoint.listTargets()).toContain("m1");
  });

  it("that cannot be checked is protected by the pause", async () => {
    const { run, endpoint, settings } = behind("load-balancer");
    endpoint.isReachable = false;
    settings.loadBalancer = { pauseSeconds: 150 };
    expect([(await run()).outcome, endpoint.interruptions]).toEqual(["succeeded", []]);
  });

  it("loses each backend only around its restart", async () => {
    const { run, calls } = withCommands();
    await run();
    expect(calls()).toEqual(
      ["m2", "m3", "m1"].flatMap((node) => [
        `${node} remove backend`,
        `${node} stop kube-apiserver`,
        `${node} add backend`,
      ]),
    );
  });

  it.each(["remove", "add"])("stops every attempt until its %s command works", async (action) => {
    const failing = new Set([action]);
    const { run, resume, calls, endpoint } = withCommands(failing);
    for (const result of [await run(), await resume(true)])
      expect(result.error).toMatchObject({
        params: { subject: `loadBalancer.${action}Backend`, reason: "denied" },
      });
    expect(calls().filter((line) => !line.startsWith("m2"))).toEqual([]);
    failing.clear();
    expect([(await resume()).outcome, [...endpoint.out]]).toEqual(["succeeded", []]);
  });

  it("keeps its other backends in a rollback that cannot add one back", async () => {
    const failing = new Set<string>();
    const { run, rollback, endpoint, warnings } = withCommands(failing);
    await run();
    failing.add("add");
    expect([(await rollback()).outcome, [...endpoint.out]]).toEqual(["rolled-back", ["m1"]]);
    expect(warnings()).toContain("m1 not-added");
  });
});
