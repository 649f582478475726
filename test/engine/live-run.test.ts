// A run on a live node: snapshot, writes, ordered restarts and live verification, and how each failure is
// handled.
import { describe, expect, it } from "vitest";
import { summarizeRun } from "../../src/app/operations/run/run-summary.ts";
import { AppError } from "../../src/core/model/errors.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { foreignText, makeReason } from "../../src/core/model/reason.ts";
import type { RunEvent } from "../../src/core/model/run/event.ts";
import type { Failpoint } from "../../src/engine/failpoints.ts";
import { deriveRun } from "../../src/engine/journal/derive-run.ts";
import { readJournal } from "../../src/engine/journal/read-journal.ts";
import { findLastUndoableRun, readRunDetails } from "../../src/engine/journal/runs.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import type { RunOptions } from "../../src/engine/run/run-context.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { cliMessages } from "../../src/report/cli-messages.ts";
import type { MemoryLive } from "../support/memory-live.ts";
import { MemoryWorld } from "../support/memory-world.ts";
import { certificateAt, leaks } from "../support/tiny-checks.ts";
import { address, installTinyCluster, paths, sealed } from "../support/tiny-cluster.ts";
import { type LiveScene, liveScene } from "../support/tiny-live.ts";

const run = ({ world, plan }: LiveScene, options: RunOptions = {}) =>
  runPlan(world.spawn().ports, plan, options);

const serialAt = ({ world }: LiveScene, path: string) => certificateAt(world, path).serialHex;

/** The journal's bodies, as `type` or `type step`. */
function journalOf({ world }: LiveScene): readonly string[] {
  return entriesOf(world).map(({ body }) => ("step" in body ? `${body.type} ${body.step}` : body.type));
}

function entriesOf(world: MemoryWorld) {
  const file = [...world.state.keys()].find((name) => name.endsWith("journal.jsonl"));
  return readJournal(world.state.get(file!)!, file!).entries;
}

function expectAllHealthy(scene: LiveScene): void {
  const { live } = scene;
  for (const name of ["kubelet", "etcd", "kube-apiserver", "kube-scheduler"])
    expect([name, live.isWell(name)]).toEqual([name, true]);
  expect(live.holds("kube-apiserver", paths.apiserver)).toBe(serialAt(scene, paths.apiserver));
  expect(live.holds("etcd", paths.etcdServer)).toBe(serialAt(scene, paths.etcdServer));
  expect(live.holds("kubelet", paths.node)).toBe(serialAt(scene, paths.node));
}

describe("a run on a live node", () => {
  it("takes a snapshot, restarts processes that do not reload in order, and verifies them", async () => {
    const scene = liveScene();
    expect(await run(scene)).toMatchObject({ outcome: "succeeded", error: null });
    expect(scene.live.log).toEqual([
      "snapshot",
      "revive kubelet",
      "start kubelet",
      "stop kube-apiserver",
      "start kube-apiserver",
      "stop kube-scheduler",
      "start kube-scheduler",
      "write",
    ]);
    expectAllHealthy(scene);
  });

  it("emits events for each phase in order and for each process", async () => {
    const scene = liveScene();
    const events: RunEvent[] = [];
    await run(scene, { onEvent: (event) => events.push(event) });
    const reported = events.flatMap((event) => {
      if (event.type === "phase-started") return [event.phase];
      if (event.type === "process") return [`${event.consumer} ${event.state}`];
      return event.type === "snapshot-taken" || event.type === "live-proved" ? [event.type] : [];
    });
    const restarted = (name: string) => ["stopping", "returned", "well"].map((state) => `${name} ${state}`);
    expect(reported).toEqual([
      "snapshot",
      "snapshot-taken",
      "issue",
      "back-up",
      "stage",
      "swap",
      "prove",
      "restart",
      ...restarted("kubelet"),
      "etcd reloading",
      "etcd reloaded",
      ...restarted("kube-apiserver"),
      ...restarted("kube-scheduler"),
      "prove-live",
      "live-proved",
    ]);
    expect(events.at(-1)).toMatchObject({ type: "run-ended", outcome: "succeeded" });
  });

  it("journals the process instance before and after each restart", async () => {
    const scene = liveScene();
    const before = scene.live.lifeOf("kube-apiserver");
    await run(scene);
    const view = deriveRun(entriesOf(scene.world));
    expect(view?.steps.get("m1/bounce/kube-apiserver")).toMatchObject({
      instances: [before],
      effect: scene.live.lifeOf("kube-apiserver"),
    });
    expect(view?.steps.get("m1/bounce/etcd")).toMatchObject({ instances: null, effect: "reloaded" });
    expect(view?.snapshots).toMatchObject([{ form: "snapshot", file: "etcd-snapshot.db" }]);
  });

  it("restarts a process that should reload but does not", async () => {
    const scene = liveScene();
    scene.live.behaviour("etcd").reloadsAfterMs = null;
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    expect(scene.live.log).toContain("stop etcd");
    expectAllHealthy(scene);
  });

  it("waits for a slow reload", async () => {
    const scene = liveScene();
    scene.live.behaviour("etcd").reloadsAfterMs = 4000;
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    expect(scene.live.log).not.toContain("stop etcd");
  });

  it.each([
    { reloadsAfterMs: 4000, stops: 0 },
    { reloadsAfterMs: null, stops: 1 },
  ])("ends a rollback only when a reloading process serves its previous certificate: %j", async (later) => {
    const scene = liveScene({ expired: false });
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    scene.live.behaviour("etcd").reloadsAfterMs = later.reloadsAfterMs;
    // The other restarts take no time, so that only a wait for etcd lets it reload.
    for (const name of ["kube-apiserver", "kube-scheduler"]) scene.live.behaviour(name).returnsAfterMs = 0;

    expect(await rollbackRun(scene.world.spawn().ports, "last", { acceptExpired: false })).toMatchObject({
      outcome: "rolled-back",
    });

    expect(scene.live.holds("etcd", paths.etcdServer)).toBe(serialAt(scene, paths.etcdServer));
    expect(scene.live.log.filter((line) => line === "stop etcd")).toHaveLength(later.stops);
  });

  it("starts a process that no supervisor restarts", async () => {
    const scene = liveScene();
    scene.live.end("kube-apiserver", { held: true });
    scene.world.live = { openPort: (guard) => withoutRestore(scene.live, guard) };
    scene.live.behaviour("kube-apiserver").returnsAfterMs = null;
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    expect(scene.live.log).toContain("revive kube-apiserver");
    expectAllHealthy(scene);
  });

  it("grants a grace period only to processes that still respond", async () => {
    const scene = liveScene();
    scene.live.behaviour("kube-apiserver").isMute = true;
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    expect(scene.live.graces.get("kube-apiserver")).toBe(0);
    const answering = liveScene();
    expect(await run(answering)).toMatchObject({ outcome: "succeeded" });
    expect(answering.live.graces.get("kube-apiserver")).toBe(30);
  });

  it("starts a process that does not come back after being stopped", async () => {
    const scene = liveScene();
    scene.live.behaviour("kube-scheduler").returnsAfterMs = null;
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    expect(scene.live.log).toEqual(
      expect.arrayContaining(["stop kube-scheduler", "revive kube-scheduler", "start kube-scheduler"]),
    );
  });

  it("tolerates a process that exits twice before it stays up", async () => {
    const scene = liveScene();
    scene.live.behaviour("kube-apiserver").crashes = 2;
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    expectAllHealthy(scene);
  });

  it("clears the kubelet's five-minute back-off for a crashed static pod, and reports it", async () => {
    const scene = liveScene();
    const { live } = scene;
    Object.assign(live.behaviour("kube-apiserver"), { crashes: 2, backOffMs: 300_000 });
    const events: RunEvent[] = [];
    expect(await run(scene, { onEvent: (event) => events.push(event) })).toMatchObject({
      outcome: "succeeded",
    });
    expectAllHealthy(scene);
    const reported = events.flatMap((event) =>
      event.type === "process" && event.consumer === "kube-apiserver" ? [event.state] : [],
    );
    expect(reported).toEqual(["stopping", "returned", "unblocked", "unblocked", "well"]);
    expect(live.log.filter((line) => line === "stop kube-apiserver")).toHaveLength(3);
    // Not the first instance, which crashed.
    expect(deriveRun(entriesOf(scene.world))?.steps.get("m1/bounce/kube-apiserver")?.effect).toBe(
      live.lifeOf("kube-apiserver"),
    );
  });

  it("keeps clearing the back-off if one old container cannot be removed", async () => {
    const scene = liveScene();
    const behaviour = { crashes: 2, backOffMs: 300_000, keepsFirstInstance: true };
    Object.assign(scene.live.behaviour("kube-apiserver"), behaviour);
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    expectAllHealthy(scene);
  });

  it("leaves exited containers to a kubelet that has just started", async () => {
    const scene = liveScene();
    const { live } = scene;
    live.isKubeletYoung = true;
    live.end("kube-scheduler", { returnsInMs: 40_000 });
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    expectAllHealthy(scene);
    expect(live.log).not.toContain("stop kube-scheduler");
    expect(live.log).toContain("stop kube-apiserver");
  });

  it("limits its attempts to clear the back-off, and fails if the process keeps crashing", async () => {
    const scene = liveScene();
    Object.assign(scene.live.behaviour("kube-apiserver"), { crashes: 1000, backOffMs: 300_000 });
    expect(await run(scene)).toMatchObject({
      outcome: "interrupted",
      error: { code: "bounce-failed", params: { consumer: "kube-apiserver", stage: "health" } },
    });
    // The restart itself, plus six attempts to clear the back-off.
    expect(scene.live.log.filter((line) => line === "stop kube-apiserver")).toHaveLength(7);
  });

  it("clears the back-off once and then waits if the runtime CLI still lists the exited container", async () => {
    const scene = liveScene();
    const behaviour = { crashes: 1, backOffMs: 40_000, canBeRemoved: false };
    Object.assign(scene.live.behaviour("kube-apiserver"), behaviour);
    const states: string[] = [];
    const onEvent = (event: RunEvent): void => {
      if (event.type === "process" && event.consumer === "kube-apiserver") states.push(event.state);
    };
    expect(await run(scene, { onEvent })).toMatchObject({ outcome: "succeeded" });
    expect(states).toEqual(["stopping", "returned", "well"]);
    expect(scene.live.log.filter((line) => line === "stop kube-apiserver")).toHaveLength(2);
  });

  it("continues when the process exits just before it is stopped", async () => {
    const scene = liveScene();
    scene.world.fail = (operation, name) => {
      if (operation !== "stop" || name !== "kube-apiserver") return;
      scene.world.fail = () => {};
      scene.live.startAgain(name);
      throw new AppError("process-not-found", { consumer: name, through: "memory" });
    };
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    expectAllHealthy(scene);
  });

  it("restores a manifest moved away by a killed restart before it stops anything", async () => {
    const scene = liveScene();
    scene.live.end("kube-scheduler", { held: true });
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    expect(scene.live.log[1]).toBe("restore kube-scheduler");
    expectAllHealthy(scene);
  });
});

describe("leader election after a run", () => {
  it("is awaited and reported separately after verification, before the run counts as verified", async () => {
    const scene = liveScene();
    scene.live.leadsAfterMs = 16_000;
    const reported: string[] = [];
    const onEvent = ({ type }: RunEvent): void => void reported.push(type);
    expect(await run(scene, { onEvent })).toMatchObject({ outcome: "succeeded" });
    expect(reported.filter((type) => ["live-proved", "leading", "run-ended"].includes(type))).toEqual([
      "live-proved",
      "leading",
      "run-ended",
    ]);
    expect(journalOf(scene).at(-2)).toBe("proof m1/prove-live");
  });

  it("is awaited for a scheduler that backs off for a minute before it waits for the old lease", async () => {
    const scene = liveScene();
    scene.live.leadsAfterMs = 80_000;
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
  });

  it("leaves the run open and resumable if no leader appears, and names the component", async () => {
    const scene = liveScene();
    scene.live.leadsAfterMs = 3_600_000;
    const before = scene.live.elapsedMs;
    expect(await run(scene)).toMatchObject({
      outcome: "interrupted",
      error: { code: "live-proof-failed", params: { where: "kube-scheduler" } },
    });
    expect(scene.live.elapsedMs - before).toBeLessThan(150_000);
    scene.live.leadsAfterMs = 0;
    expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({ outcome: "succeeded" });
  });
});

function withoutRestore(live: MemoryLive, guard: () => void) {
  const port = live.openPort(guard);
  return { ...port, processes: { ...port.processes, restore: async () => [] } };
}

describe("the etcd backup", () => {
  it("aborts the run before the first write if a running member cannot be snapshotted", async () => {
    const scene = liveScene();
    scene.world.fail = (operation) => {
      if (operation === "snapshot")
        throw new AppError("snapshot-failed", { step: "x", reason: foreignText("x") });
    };
    const result = await run(scene);
    expect(result).toMatchObject({ outcome: "abandoned", error: { code: "snapshot-failed" }, changed: [] });
    // The plan has no other node, but etcd may be waiting for other members. There was nothing to roll back.
    expect(result.error?.params).toMatchObject({ isAlone: true });
    expect(result.rollbackError).toBeUndefined();
    expect(scene.world.tree()).toEqual(scene.before);
    expect(scene.live.log).toEqual([]);
  });

  it("aborts the run and names the cause if etcd denies our user", async () => {
    const scene = liveScene();
    scene.world.fail = (operation) => {
      const denial = {
        endpoint: "etcd",
        method: "Snapshot",
        status: 2,
        message: foreignText("auth: user not found"),
      };
      if (operation === "snapshot") throw new AppError("rpc-failed", denial);
    };
    const { error } = await run(scene);
    expect(error).toMatchObject({
      code: "snapshot-failed",
      params: { reason: { code: "etcd-snapshot-needs-root" } },
    });
    expect(error?.params).not.toHaveProperty("isAlone");
    expect(scene.world.tree()).toEqual(scene.before);
  });

  it("copies the data files of a member that exits shortly after its snapshot has failed", async () => {
    const scene = liveScene();
    scene.world.fail = (operation) => {
      if (operation !== "snapshot") return;
      scene.live.onSleep = () => {
        scene.live.onSleep = () => {};
        scene.live.end("etcd");
      };
      throw new AppError("snapshot-failed", { step: "x", reason: foreignText("x") });
    };
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    expect(scene.live.log[0]).toBe("cold-copy");
  });

  it("copies the data files of a stopped member, then starts the member", async () => {
    const scene = liveScene();
    scene.live.end("etcd");
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    expect(scene.live.log[0]).toBe("cold-copy");
    expect(deriveRun(entriesOf(scene.world))?.snapshots).toMatchObject([
      { form: "cold-copy", file: "etcd-data" },
    ]);
    expectAllHealthy(scene);
  });

  it.each(["truncated", "missing"] as const)(
    "copies the data files of a running member whose serving certificate is %s",
    async (code) => {
      const scene = liveScene();
      const { digest: _, ...plan } = scene.plan;
      const steps = plan.phases.flatMap(({ nodes }) => nodes.flatMap((node) => node.steps));
      const slot = steps.find((step) => step.kind === "snapshot")!.access.server;
      const decisions = [{ slot, action: "renew", reasons: [{ code, from: null }] }] as const;
      scene.world.fail = (operation) => {
        const closed = {
          endpoint: "etcd",
          reason: "closed",
          detail: foreignText("tlsv1 alert internal error"),
        } as const;
        if (operation === "snapshot") throw new AppError("endpoint-unreachable", closed);
      };

      expect(await run({ ...scene, plan: sealed({ ...plan, decisions }) })).toMatchObject({
        outcome: "succeeded",
      });
      expect(deriveRun(entriesOf(scene.world))?.snapshots).toMatchObject([{ form: "cold-copy" }]);
    },
  );

  it("aborts the run if the data directory of a stopped member is unknown", async () => {
    const scene = liveScene();
    scene.live.end("etcd");
    const { digest: _, ...plan } = scene.plan;
    const phases = plan.phases.map((phase) => ({
      ...phase,
      nodes: phase.nodes.map(({ node, steps }) => ({
        node,
        steps: steps.map((step) => (step.kind === "snapshot" ? { ...step, dataDirectory: null } : step)),
      })),
    }));
    const result = await run({ ...scene, plan: sealed({ ...plan, phases }) });
    expect(result).toMatchObject({ outcome: "abandoned", error: { code: "snapshot-failed" } });
    expect(scene.world.tree()).toEqual(scene.before);
  });

  it("is taken again by a resume, and reported once", async () => {
    const scene = liveScene();
    await dieAt(scene, "run.after-snapshot");
    expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({ outcome: "succeeded" });
    expect(scene.live.log.filter((line) => line === "snapshot")).toHaveLength(2);
    expect(deriveRun(entriesOf(scene.world))?.snapshots).toHaveLength(1);
  });
});

/** Runs the plan in a process that dies at the given hit of a failpoint. */
async function dieAt(scene: LiveScene, point: Failpoint, nth = 0): Promise<void> {
  const { world, plan } = scene;
  let seen = 0;
  const victim = world.spawn({
    onHit: (hit) => {
      if (hit === point && seen++ === nth) {
        world.kill(victim);
        throw new Error("killed");
      }
    },
  });
  await runPlan(victim.ports, plan).catch(() => {});
  expect(victim.isDead).toBe(true);
}

describe("a process that does not come back", () => {
  const fail = async (scene: LiveScene) => {
    Object.assign(scene.live.behaviour("kube-apiserver"), {
      returnsAfterMs: null,
      canBeRevived: false,
    });
    return run(scene);
  };

  it("leaves the run open instead of automatically rolling back to expired certificates", async () => {
    const scene = liveScene();
    expect(await fail(scene)).toMatchObject({
      outcome: "interrupted",
      error: { code: "bounce-failed", params: { consumer: "kube-apiserver", stage: "return" } },
      rolledBack: false,
    });
    expect(serialAt(scene, paths.apiserver)).not.toBe(certificateOf(scene.before));
    expect(journalOf(scene)).toContain("failed m1/bounce/kube-apiserver");
    expect(journalOf(scene)).not.toContain("rollback-started");
  });

  it("is restarted again by a resume once it can start", async () => {
    const scene = liveScene();
    await fail(scene);
    Object.assign(scene.live.behaviour("kube-apiserver"), { returnsAfterMs: 1500, canBeRevived: true });
    expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({ outcome: "succeeded" });
    expectAllHealthy(scene);
  });

  it("is restarted by the resume, not just checked, if it came back unhealthy", async () => {
    const scene = liveScene();
    scene.live.behaviour("kube-apiserver").wellAfterMs = null;
    expect(await run(scene)).toMatchObject({
      outcome: "interrupted",
      error: { code: "bounce-failed", params: { stage: "health" } },
    });
    const ill = scene.live.lifeOf("kube-apiserver");
    scene.live.behaviour("kube-apiserver").wellAfterMs = 800;
    const { ports } = scene.world.spawn();
    expect(await resumeRun(ports, undefined)).toMatchObject({ outcome: "succeeded" });
    expect(scene.live.lifeOf("kube-apiserver")).not.toBe(ill);
    expectAllHealthy(scene);
  });

  it("triggers a rollback to valid certificates, which restarts every restarted process again", async () => {
    const scene = liveScene({ expired: false });
    scene.live.behaviour("kube-apiserver").wellAfterMs = null;
    expect(await run(scene)).toMatchObject({
      outcome: "rolled-back",
      error: { code: "bounce-failed" },
      rolledBack: true,
      changed: [],
    });
    expect(scene.world.tree()).toEqual(scene.before);
    expect(scene.live.log.slice(-4)).toEqual([
      "stop kube-apiserver",
      "start kube-apiserver",
      "revive kubelet",
      "start kubelet",
    ]);
    expect(scene.live.holds("kubelet", paths.node)).toBe(serialAt(scene, paths.node));
    expect(scene.live.holds("kube-apiserver", paths.apiserver)).toBe(serialAt(scene, paths.apiserver));
  });

  it("leaves the automatic rollback open, and a resume completes it", async () => {
    const scene = liveScene({ expired: false });
    expect(await fail(scene)).toMatchObject({ outcome: "interrupted", error: { code: "bounce-failed" } });
    expect(scene.world.tree()).toEqual(scene.before);
    Object.assign(scene.live.behaviour("kube-apiserver"), { returnsAfterMs: 1500, canBeRevived: true });
    expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({
      outcome: "rolled-back",
      error: null,
    });
    scene.live.advance(5000);
    expectAllHealthy(scene);
  });

  it("allows a rollback to expired certificates if the operator confirms it", async () => {
    const scene = liveScene();
    await fail(scene);
    const { ports } = scene.world.spawn();
    await expect(rollbackRun(ports, "last", { acceptExpired: false })).rejects.toMatchObject({
      code: "rollback-expired",
    });
    Object.assign(scene.live.behaviour("kube-apiserver"), { returnsAfterMs: 1500, canBeRevived: true });
    const result = await rollbackRun(scene.world.spawn().ports, "last", { acceptExpired: true });
    expect(result).toMatchObject({ outcome: "rolled-back", error: null });
    expect(scene.world.tree()).toEqual(scene.before);
    expect(scene.live.holds("kube-apiserver", paths.apiserver)).toBe(serialAt(scene, paths.apiserver));
  });
});

describe("the summary of a run", () => {
  it("has a timestamp for the snapshot and for every restart that was started", async () => {
    const scene = liveScene();
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    const { ports } = scene.world.spawn();
    const id = await findLastUndoableRun(ports.state);
    const { steps } = summarizeRun(await readRunDetails(ports.state, id));
    const of = (kind: string) => steps.filter((step) => step.kind === kind);
    expect(of("snapshot")).toEqual([expect.objectContaining({ effectAt: expect.any(Number) })]);
    expect(of("bounce").filter(({ intentAt }) => intentAt !== undefined)).toHaveLength(3);
  });
});

describe("a rollback", () => {
  it("reports which processes it restarted with the old certificates", async () => {
    const scene = liveScene();
    expect(await run(scene)).toMatchObject({ outcome: "succeeded", restarted: null });
    const result = await rollbackRun(scene.world.spawn().ports, "last", { acceptExpired: true });
    expect(result.restarted?.toSorted()).toEqual(["kube-apiserver", "kube-scheduler", "kubelet"]);
    const reported = cliMessages("en").rolledBack(result.run, result.restarted, "perennial verify");
    for (const name of result.restarted ?? []) expect(reported).toContain(name);
    expect(reported).not.toContain(cliMessages("en").rolledBack(result.run, null, null));
  });

  it("continues past processes that do not come back, reports them all, and retries only those", async () => {
    const scene = liveScene({ expired: false });
    expect(await run(scene)).toMatchObject({ outcome: "succeeded" });
    const lost = { returnsAfterMs: null, canBeRevived: false };
    for (const name of ["kube-scheduler", "kubelet"]) Object.assign(scene.live.behaviour(name), lost);
    scene.live.log.length = 0;
    const result = await rollbackRun(scene.world.spawn().ports, "last", { acceptExpired: true });
    expect(result).toMatchObject({ outcome: "interrupted", error: { code: "rebounce-failed" } });
    expect(result.error?.params).toMatchObject({
      failures: [{ consumer: "kube-scheduler" }, { consumer: "kubelet" }],
    });
    expect(scene.world.tree()).toEqual(scene.before);
    expect(scene.live.log).toContain("start kube-apiserver");
    expect(journalOf(scene)).toEqual(
      expect.arrayContaining([
        "failed m1/bounce/kube-scheduler",
        "undone m1/bounce/kube-apiserver",
        "failed m1/bounce/kubelet",
      ]),
    );
    expect(journalOf(scene).at(-1)).toBe("failed m1/bounce/kubelet");
    for (const name of ["kube-scheduler", "kubelet"])
      Object.assign(scene.live.behaviour(name), { returnsAfterMs: 1500, canBeRevived: true });
    scene.live.log.length = 0;
    expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({
      outcome: "rolled-back",
      error: null,
    });
    expect(scene.live.log).not.toContain("stop kube-apiserver");
    expect(scene.live.log.filter((line) => line.startsWith("start"))).toEqual([
      "start kube-scheduler",
      "start kubelet",
    ]);
  });

  it("ends after the second attempt and reports the remaining processes as down, with the reason", async () => {
    const scene = liveScene({ expired: false });
    await run(scene);
    Object.assign(scene.live.behaviour("kubelet"), { returnsAfterMs: null, canBeRevived: false });
    const first = await rollbackRun(scene.world.spawn().ports, "last", { acceptExpired: false });
    expect(first).toMatchObject({ outcome: "interrupted", error: { code: "rebounce-failed" } });
    expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({
      outcome: "rolled-back",
      error: null,
      restarted: ["kube-apiserver", "kube-scheduler"],
      down: [{ node: "m1", consumer: "kubelet", reason: "ECONNREFUSED", isExpected: false }],
    });
    expect(scene.world.tree()).toEqual(scene.before);
  });

  it("to expired certificates finishes without waiting for failed processes, and reports which are down", async () => {
    const scene = liveScene();
    await run(scene);
    for (const name of ["kube-scheduler", "kubelet"])
      Object.assign(scene.live.behaviour(name), { returnsAfterMs: null, canBeRevived: false });
    scene.live.log.length = 0;
    const before = scene.live.elapsedMs;
    const result = await rollbackRun(scene.world.spawn().ports, "last", { acceptExpired: true });
    expect(result).toMatchObject({ outcome: "rolled-back", error: null, restarted: ["kube-apiserver"] });
    expect(result.down?.map(({ consumer, isExpected }) => [consumer, isExpected])).toEqual([
      ["kubelet", true],
      ["etcd", true],
      ["kube-apiserver", true],
      ["kube-scheduler", true],
    ]);
    // The kubelet is restarted last, and a process that cannot work is not retried.
    expect(scene.live.log.at(-1)).toBe("revive kubelet");
    expect(scene.live.log).not.toContain("revive kube-scheduler");
    expect(scene.live.elapsedMs - before).toBeLessThan(60_000);
  });

  it("waits for a client in a pod to become healthy only if the restored certificates are valid", async () => {
    const ended = liveScene({ client: "istiod" });
    expect(await run(ended)).toMatchObject({ outcome: "succeeded" });
    const before = ended.live.elapsedMs;
    const { down } = await rollbackRun(ended.world.spawn().ports, "last", { acceptExpired: true });
    expect(down?.at(-1)).toMatchObject({ consumer: "istiod", isExpected: true });
    expect(ended.live.elapsedMs - before).toBeLessThan(60_000);

    const valid = liveScene({ expired: false, client: "istiod" });
    expect(await run(valid)).toMatchObject({ outcome: "succeeded" });
    valid.live.behaviour("istiod").wellAfterMs = 40_000;
    expect(await rollbackRun(valid.world.spawn().ports, "last", { acceptExpired: false })).toMatchObject({
      down: [],
    });
    expect(valid.live.isWell("istiod")).toBe(true);
  });

  it("stops at the next step when aborted, and a resume completes it", async () => {
    const scene = liveScene({ expired: false });
    await run(scene);
    scene.live.log.length = 0;
    const controller = new AbortController();
    scene.live.onLine = (line) => {
      if (line === "stop kube-scheduler") controller.abort("SIGTERM");
    };
    const { signal } = controller;
    const result = await rollbackRun(scene.world.spawn().ports, "last", { acceptExpired: false, signal });
    expect(result).toMatchObject({ outcome: "interrupted", error: { code: "interrupted" } });
    expect(scene.live.log).toEqual(["stop kube-scheduler"]);
    scene.live.onLine = () => {};
    expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({
      outcome: "rolled-back",
      down: [],
    });
    expectAllHealthy(scene);
  });

  it("still stops when the journal cannot be written", async () => {
    const scene = liveScene();
    await run(scene);
    scene.world.fail = (operation, name) => {
      if (operation === "stop" && name === "kube-scheduler")
        throw new AppError("store-write-failed", { address: name, operation, cause: foreignText("ENOSPC") });
    };
    expect(await rollbackRun(scene.world.spawn().ports, "last", { acceptExpired: true })).toMatchObject({
      outcome: "interrupted",
      error: { code: "store-write-failed" },
    });
  });
});

describe("a journaled verification", () => {
  it("is not repeated by a resume: the kubelet may have rotated its own file since", async () => {
    const scene = liveScene();
    Object.assign(scene.live.behaviour("kube-apiserver"), { returnsAfterMs: null, canBeRevived: false });
    expect(await run(scene)).toMatchObject({ outcome: "interrupted", error: { code: "bounce-failed" } });
    const file = scene.world.files.get(paths.node)!;
    scene.world.put(paths.node, { ...file, bytes: Buffer.concat([file.bytes, Buffer.from("# rotated\n")]) });
    Object.assign(scene.live.behaviour("kube-apiserver"), { returnsAfterMs: 1500, canBeRevived: true });
    expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({ outcome: "succeeded" });
    expect(journalOf(scene).filter((entry) => entry === "proof m1/prove-live")).toHaveLength(1);
  });

  it("is not repeated for live verification either", async () => {
    const scene = liveScene();
    const victim = scene.world.spawn({
      onHit: (point) => {
        if (point === "run.before-ended")
          throw new AppError("step-failed", { step: "x", reason: makeReason("unreadable") });
      },
    });
    expect(await runPlan(victim.ports, scene.plan)).toMatchObject({ outcome: "interrupted" });
    scene.live.apiFailure = "403: forbidden";
    expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({ outcome: "succeeded" });
  });

  it("is performed by the resume if it is missing", async () => {
    const scene = liveScene();
    const victim = scene.world.spawn({
      onHit: (point) => {
        if (point === "run.before-prove") throw new AppError("interrupted", { signal: "SIGTERM" });
      },
    });
    expect(await runPlan(victim.ports, scene.plan)).toMatchObject({ outcome: "interrupted" });
    const file = scene.world.files.get(paths.node)!;
    scene.world.put(paths.node, { ...file, bytes: Buffer.concat([file.bytes, Buffer.from("# foreign\n")]) });
    expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({
      outcome: "interrupted",
      error: { code: "store-mismatch" },
    });
  });
});

describe("a plan for a live node", () => {
  it.each([paths.etcdCa, paths.etcdCaKey, paths.admin])(
    "is rejected when %s, which is used to query a server, has no guard",
    async (path) => {
      const scene = liveScene();
      const { digest: _, ...plan } = scene.plan;
      const guards = plan.guards.filter(({ address: guarded }) => guarded !== address(path));
      const phases = plan.phases.filter(({ id }) => ["snapshot", "restart", "prove-live"].includes(id));
      await expect(run({ ...scene, plan: sealed({ ...plan, guards, phases }) })).rejects.toMatchObject({
        code: "plan-invalid",
        params: { path: address(path), reason: "a step uses it but there is no guard" },
      });
    },
  );
});

function certificateOf(before: Record<string, string>): string {
  const world = new MemoryWorld();
  installTinyCluster(world);
  expect(world.tree()[paths.apiserver]).toBe(before[paths.apiserver]);
  return certificateAt(world, paths.apiserver).serialHex;
}

describe("live verification", () => {
  it("fails when the API write fails, and leaves the run open if the old certificates have expired", async () => {
    const scene = liveScene();
    scene.live.apiFailure = "403: forbidden";
    expect(await run(scene)).toMatchObject({
      outcome: "interrupted",
      error: { code: "live-proof-failed", params: { where: "kube-apiserver", reason: "403: forbidden" } },
    });
    scene.live.apiFailure = null;
    expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({ outcome: "succeeded" });
  });

  it("also fails without rolling back to expired certificates when nothing was restarted", async () => {
    const scene = liveScene();
    for (const name of ["kubelet", "kube-apiserver", "kube-scheduler"])
      scene.live.behaviour(name).reloadsAfterMs = 0;
    const { digest: _, ...plan } = scene.plan;
    const phases = plan.phases.filter(({ id }) => id !== "restart");
    scene.live.apiFailure = "403: forbidden";
    expect(await run({ ...scene, plan: sealed({ ...plan, phases }) })).toMatchObject({
      outcome: "interrupted",
      error: { code: "live-proof-failed" },
    });
  });

  it("waits at most one minute for quorum", async () => {
    const scene = liveScene({ expired: false });
    scene.live.hasQuorum = false;
    const began = scene.live.elapsedMs;
    // The rollback needs no quorum.
    expect(await run(scene)).toMatchObject({ outcome: "rolled-back", error: { code: "bounce-failed" } });
    expect(scene.live.elapsedMs - began).toBeLessThan(200_000);
    expect(scene.world.tree()).toEqual(scene.before);
  });

  it("leaves no private key material in the state directory", async () => {
    const scene = liveScene();
    await run(scene);
    expect(leaks(scene.world)).toEqual([]);
  });
});

describe("a signal", () => {
  it.each(["SIGTERM", new Error("some other reason")])(
    "between two restarts (%s) stops the run there; resume does the rest",
    async (reason) => {
      const scene = liveScene();
      const controller = new AbortController();
      const victim = scene.world.spawn({
        onHit: (hit) => {
          if (hit === "run.after-bounce") controller.abort(reason);
        },
      });
      expect(await runPlan(victim.ports, scene.plan, { signal: controller.signal })).toMatchObject({
        outcome: "interrupted",
        error: { code: "interrupted" },
      });
      expect(scene.live.log).toContain("start kubelet");
      expect(scene.live.log).not.toContain("stop kube-apiserver");
      expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({ outcome: "succeeded" });
      expect(scene.live.log.filter((line) => line === "revive kubelet")).toHaveLength(1);
      expectAllHealthy(scene);
    },
  );

  it.each(["SIGTERM", new Error("some other reason")])(
    "during the wait for a process (%s) stops the run without a rollback",
    async (reason) => {
      const scene = liveScene({ expired: false });
      scene.live.behaviour("etcd").reloadsAfterMs = null;
      const controller = new AbortController();
      scene.live.onSleep = () => {
        if (scene.live.log.includes("start kubelet") && scene.live.isWell("kubelet"))
          controller.abort(reason);
      };
      expect(await run(scene, { signal: controller.signal })).toMatchObject({
        outcome: "interrupted",
        error: { code: "interrupted" },
      });
      scene.live.onSleep = () => {};
      expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({ outcome: "succeeded" });
      expectAllHealthy(scene);
    },
  );
});

describe("a plan that only restarts", () => {
  const restartsOnly = (scene: LiveScene): LiveScene => {
    const { digest: _, ...plan } = scene.plan;
    const phases = plan.phases.filter(({ id }) => id === "restart" || id === "prove-live");
    return { ...scene, plan: sealed({ ...plan, phases: phases.map(withoutSlots) }) };
  };

  it("runs like any other plan", async () => {
    const scene = restartsOnly(liveScene({ expired: false }));
    expect(await run(scene)).toMatchObject({ outcome: "succeeded", changed: [] });
    expect(scene.live.log).toContain("stop kube-scheduler");
    expect(scene.world.tree()).toEqual(scene.before);
  });

  it("restarts nothing twice when a process fails, because there are no old files to reload", async () => {
    const scene = restartsOnly(liveScene({ expired: false }));
    scene.live.behaviour("kube-apiserver").wellAfterMs = null;
    expect(await run(scene)).toMatchObject({ outcome: "rolled-back", error: { code: "bounce-failed" } });
    expect(scene.live.log.filter((line) => line === "revive kubelet")).toHaveLength(1);
  });
});

function withoutSlots(phase: Plan["phases"][number]): Plan["phases"][number] {
  const plain = <T extends { readonly slot: string | null }>(demand: T): T => ({ ...demand, slot: null });
  const steps = phase.nodes.flatMap((node) => node.steps);
  return {
    ...phase,
    nodes: [
      {
        node: "m1",
        steps: steps.map((step) =>
          "demands" in step ? { ...step, demands: step.demands.map(plain) } : step,
        ),
      },
    ],
  };
}

describe("a plan with live steps that is run in file-only mode", () => {
  it("is abandoned before it writes anything", async () => {
    const scene = liveScene();
    scene.world.live = null;
    expect(await run(scene)).toMatchObject({ outcome: "abandoned", error: { code: "step-failed" } });
    expect(scene.world.tree()).toEqual(scene.before);
  });

  it("keeps the run open when it is resumed in that mode after the swap", async () => {
    const scene = liveScene();
    await dieAt(scene, "run.before-bounce");
    const { live } = scene.world;
    scene.world.live = null;
    const before = scene.world.tree();
    const entries = entriesOf(scene.world).length;
    await expect(resumeRun(scene.world.spawn().ports, undefined)).rejects.toMatchObject({
      code: "probe-needed",
    });
    expect([scene.world.tree(), entriesOf(scene.world).length]).toEqual([before, entries]);
    scene.world.live = live;
    expect(await resumeRun(scene.world.spawn().ports, undefined)).toMatchObject({ outcome: "succeeded" });
  });
});
