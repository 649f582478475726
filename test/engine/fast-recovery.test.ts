// Restarts that neither drop requests nor wait needlessly: draining, out-of-service servers, and pods that a
// restarted kubelet starts.
import { describe, expect, it } from "vitest";
import type { RestartStep } from "../../src/core/model/plan/live-step.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { listDeferredPhases } from "../../src/core/plan/common/defer-certificates.ts";
import { issueSteps } from "../../src/core/plan/common/steps.ts";
import type { LiveNodePorts } from "../../src/engine/ports/live.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { MemoryWorld } from "../support/memory-world.ts";
import { expectRunning } from "../support/multi-node-assertions.ts";
import { type ManyScene, manyScene, masters } from "../support/multi-node-plans.ts";
import { paths, sealed } from "../support/tiny-cluster.ts";

function withRestartSteps(
  scene: ManyScene,
  change: (step: RestartStep, node: string) => RestartStep,
): ManyScene {
  const { digest: _, ...plan }: Plan = scene.plan;
  const phases = plan.phases.map(({ id, nodes }) => ({
    id,
    nodes: nodes.map(({ node, steps }) => ({
      node,
      steps: steps.map((step) => (step.kind === "bounce" ? change(step, node) : step)),
    })),
  }));
  return { ...scene, plan: sealed({ ...plan, phases }) };
}

async function run(
  { many, plan }: ManyScene,
  adapt: (live: LiveNodePorts) => LiveNodePorts = (live) => live,
): Promise<void> {
  const result = await many.once(({ ports }) =>
    runPlan({ ...ports, live: (node) => adapt(ports.live!(node)) }, plan, {}),
  );
  expect(result).toMatchObject({ outcome: "succeeded" });
}

const stopsOn = ({ many }: ManyScene, node: string): readonly string[] =>
  many.log.filter((line) => line.startsWith(`${node} stop `)).map((line) => line.split(" ")[2]!);

function drainingRoll(): ManyScene {
  return withRestartSteps(manyScene({ expired: false, etcdReloads: false }), (step, node) => {
    if (step.consumer === "etcd") return { ...step, drains: `${node}/bounce/kube-apiserver` };
    return step.consumer === "kube-apiserver" ? { ...step, when: "always" } : step;
  });
}

describe("an API server that uses only its local etcd", () => {
  it("is stopped before that etcd, and only once", async () => {
    const scene = drainingRoll();
    for (const node of masters) scene.many.live(node).behaviour("kube-apiserver").returnsAfterMs = 20_000;
    await run(scene);
    expect(scene.many.log.filter((line) => line.endsWith("revive kube-apiserver"))).toEqual([]);
    for (const node of masters)
      expect(stopsOn(scene, node).filter((name) => /etcd|apiserver/.test(name))).toEqual([
        "kube-apiserver",
        "etcd",
      ]);
    expect(scene.many.quorumLosses).toBe(0);
    expectRunning(scene);
  });

  it("leaves that etcd running if another member fails while it drains", async () => {
    const scene = drainingRoll();
    const { many, plan } = scene;
    many.live("m2").onLine = (line) => {
      many.log.push(`m2 ${line}`);
      if (line === "stop kube-apiserver") many.sick.add("m3");
    };

    const result = await many.once(({ ports }) => runPlan(ports, plan, {}));

    expect(stopsOn(scene, "m2")).not.toContain("etcd");
    expect(result).toMatchObject({ outcome: "rolled-back", error: { cause: { code: "gate-refused" } } });
    expect(many.trees()).toEqual(scene.before);
    expect(many.live("m2").isUp("kube-apiserver")).toBe(true);
  });

  it("is also stopped first by a rollback, which waits until it is healthy before the next node", async () => {
    const scene = drainingRoll();
    const { many } = scene;
    for (const node of masters) many.live(node).behaviour("kube-apiserver").returnsAfterMs = 20_000;
    await run(scene);
    const healthAtStop: boolean[] = [];
    const stopped: string[] = [];
    for (const node of masters)
      many.live(node).onLine = (line) => {
        many.log.push(`${node} ${line}`);
        if (line !== "stop kube-apiserver") return;
        healthAtStop.push(...stopped.map((other) => many.live(other).isUp("kube-apiserver")));
        many.live(node).behaviour("kube-apiserver").wellAfterMs = 60_000;
        stopped.push(node);
      };
    many.log.length = 0;

    const result = await many.once(({ ports }) => rollbackRun(ports, "last", { acceptExpired: false }));

    expect(result).toMatchObject({ outcome: "rolled-back" });
    expect(healthAtStop).toEqual([true, true, true]);
    for (const node of masters) {
      const lines = many.log.filter((line) => new RegExp(`^${node} st\\w+ (etcd|kube-apiserver)`).test(line));
      expect(lines.slice(0, 2)).toEqual([`${node} stop kube-apiserver`, `${node} stop etcd`]);
    }
    expect(many.quorumLosses).toBe(0);
  });

  it("is running again after a crash between the two stops and a resume", async () => {
    const scene = drainingRoll();
    const { many, plan } = scene;
    const first = many.spawn();
    many.live("m2").onLine = (line) => {
      if (line === "stop kube-apiserver") many.kill(first);
    };
    await runPlan(first.ports, plan, {}).catch(() => null);
    expect(first.isDead).toBe(true);
    expect(await many.once(({ ports }) => resumeRun(ports, undefined, {}))).toMatchObject({
      outcome: "succeeded",
    });
    expectRunning(scene);
  });
});

describe("API servers that are out of service", () => {
  const outOfService = (when: RestartStep["when"]): ManyScene => {
    const scene = manyScene({ order: "outage" });
    // They reload, so that they pass their health checks as soon as the files are replaced.
    for (const node of masters) scene.many.live(node).behaviour("kube-apiserver").reloadsAfterMs = 0;
    return withRestartSteps(scene, (step) =>
      step.consumer === "kube-apiserver" ? { ...step, when, reloadSeconds: 5, isOutOfService: true } : step,
    );
  };

  it("are restarted all at once and without a grace period", async () => {
    const scene = outOfService("always");
    for (const node of masters) scene.many.live(node).behaviour("kube-apiserver").returnsAfterMs = 20_000;
    await run(scene);
    const lines = scene.many.log.filter((line) => line.endsWith(" kube-apiserver"));
    expect(lines.map((line) => line.split(" ")[1])).toEqual([
      "stop",
      "stop",
      "stop",
      "start",
      "start",
      "start",
    ]);
    expect(masters.map((node) => scene.many.live(node).graces.get("kube-apiserver"))).toEqual([0, 0, 0]);
  });

  it("keep running if they reload, unless a kubelet still rejects them", async () => {
    const scene = outOfService("if-needed");
    await run(scene, (live) => ({
      ...live,
      api: { ...live.api, isRejectedByKubelet: async ({ node }) => node === "m2" },
    }));
    expect(scene.many.log.filter((line) => line.endsWith("stop kube-apiserver"))).toEqual([
      "m2 stop kube-apiserver",
    ]);
  });
});

describe("a kubelet that waits for the API server before it starts etcd", () => {
  /** On m2, etcd starts only once the API server has been stopped. */
  function blockedOnM2(scene: ManyScene): ManyScene {
    const live = scene.many.live("m2");
    Object.assign(live.behaviour("etcd"), { returnsAfterMs: null, canBeRevived: false });
    const { onLine } = live;
    live.onLine = (line) => {
      onLine(line);
      if (line === "stop kube-apiserver") live.startAgain("etcd");
    };
    return scene;
  }

  it("is released by stopping that API server, which is not restarted a second time", async () => {
    const scene = blockedOnM2(manyScene({ order: "outage", etcdReloads: false }));
    await run(scene);
    expect(stopsOn(scene, "m2").filter((name) => /etcd|apiserver/.test(name))).toEqual([
      "etcd",
      "kube-apiserver",
    ]);
    expect(scene.many.live("m2").graces.get("kube-apiserver")).toBe(0);
    expectRunning(scene);
  });

  it("is not released by stopping a healthy API server", async () => {
    const scene = blockedOnM2(manyScene({ order: "outage", etcdReloads: false }));
    const result = await scene.many.once(({ ports }) => {
      const live = (node: string): LiveNodePorts => {
        const own = ports.live!(node);
        return { ...own, probes: { ...own.probes, checkHealth: async () => null } };
      };
      return runPlan({ ...ports, live }, scene.plan, {});
    });
    expect(result.outcome).toBe("interrupted");
    expect(stopsOn(scene, "m2")).not.toContain("kube-apiserver");
  });
});

describe("static pods that a restarted kubelet starts", () => {
  it("are not restarted again, except for the controller-manager, whose kubeconfig is replaced later", async () => {
    const scene = manyScene({ order: "outage", etcdReloads: false });
    const pods = ["etcd", "kube-apiserver", "kube-scheduler", "kube-controller-manager"];
    for (const node of masters) {
      const live = scene.many.live(node);
      for (const name of ["kubelet", ...pods]) live.end(name);
      const { onLine } = live;
      live.onLine = (line) => {
        onLine(line);
        if (line === "start kubelet") for (const name of pods) live.end(name, { returnsInMs: 3000 });
      };
    }
    await run(scene);
    for (const node of masters) expect(stopsOn(scene, node)).toEqual(["kube-controller-manager"]);
    expectRunning(scene);
  });
});

describe("the lease of a leader that was replaced", () => {
  const leaders = masters.flatMap((node) => [`${node} kube-controller-manager`, `${node} kube-scheduler`]);

  function recordReleases(live: LiveNodePorts, released: string[]): LiveNodePorts {
    return {
      ...live,
      api: {
        ...live.api,
        releaseLease: async ({ node, consumer }) => released.push(`${node} ${consumer}`) > 0,
      },
    };
  }

  it("is released once per scheduler and controller-manager, for the node that was restarted", async () => {
    const released: string[] = [];
    await run(manyScene({ order: "outage" }), (live) => recordReleases(live, released));
    expect(released.toSorted()).toEqual(leaders);
  });

  it("is released by a rollback too", async () => {
    const scene = manyScene({ expired: false });
    await run(scene);
    const released: string[] = [];

    await scene.many.once(({ ports }) =>
      rollbackRun({ ...ports, live: (node) => recordReleases(ports.live!(node), released) }, "last", {
        acceptExpired: false,
      }),
    );

    expect(released.toSorted()).toEqual(leaders);
  });
});

describe("deferred certificates", () => {
  /** etcd and the API servers reload their files, so nothing has been restarted when the deferred certificates are issued. */
  function reloading(): ManyScene {
    const scene = withRestartSteps(manyScene({ order: "outage", defers: true }), (step) =>
      step.consumer === "kube-apiserver" ? { ...step, when: "if-needed", reloadSeconds: 5 } : step,
    );
    for (const node of masters) scene.many.live(node).behaviour("kube-apiserver").reloadsAfterMs = 0;
    return scene;
  }

  it("get their keys after the first restart", async () => {
    const { many, plan } = reloading();
    const { ports, hits } = many.spawn();
    const deferred = issueSteps({ ...plan, phases: listDeferredPhases(plan) });
    const early: boolean[] = [];
    const keys = new Map<string, ReturnType<typeof ports.keys.generate>>();
    const set = keys.set.bind(keys);
    keys.set = (id, key) => {
      if (deferred.some((step) => step.id === id)) early.push(!hits.includes("run.before-bounce"));
      return set(id, key);
    };
    expect(await runPlan(ports, plan, { keys })).toMatchObject({ outcome: "succeeded" });
    expect(new Set(early)).toEqual(new Set([false]));
  });

  it("do not make a failure before the first restart restore the expired files", async () => {
    const { many, plan, before } = reloading();
    const failing = many.spawn({
      onHit(point) {
        if (point === "run.before-bounce") throw new Error("unreachable");
      },
    });
    expect(await runPlan(failing.ports, plan)).toMatchObject({ outcome: "interrupted" });
    expect(many.trees()["m1"]?.[paths.etcdServer]).not.toBe(before["m1"]?.[paths.etcdServer]);
  });

  it("are not skipped by a rollback from a copy of the journal that lacks them", async () => {
    const { many, plan } = reloading();
    const { ports, hits } = many.spawn();
    const copies = ports.copies!;
    const update: typeof copies.update = async (...args) =>
      hits.includes("run.before-bounce") ? [] : copies.update(...args);
    const { run: id } = await runPlan({ ...ports, copies: { ...copies, update } }, plan);

    const other = many.spawn({ machine: new MemoryWorld() }).ports;
    await expect(rollbackRun(other, id, { acceptExpired: true })).rejects.toMatchObject({
      code: "rollback-refused",
      params: { changed: expect.arrayContaining([expect.stringContaining(paths.node)]) },
    });
  });

  it("leave the recovered API servers as they are if they fail, and are issued again by a resume", async () => {
    const scene = reloading();
    const { many, before } = scene;
    let verifications = 0;
    const failing = many.spawn({
      onHit(point) {
        if (point === "run.before-verify-staged" && ++verifications === 2) throw new Error("invalid");
      },
    });
    expect(await runPlan(failing.ports, scene.plan)).toMatchObject({ outcome: "interrupted" });
    expect(stopsOn(scene, "m1")).toEqual([]);
    expect(many.trees()["m1"]?.[paths.apiserver]).not.toBe(before["m1"]?.[paths.apiserver]);
    expect(many.trees()["m1"]?.[paths.node]).toBe(before["m1"]?.[paths.node]);

    expect(await many.once(({ ports }) => resumeRun(ports, undefined))).toMatchObject({
      outcome: "succeeded",
    });
    expectRunning(scene);
  });
});
