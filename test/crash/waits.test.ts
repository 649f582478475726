// Waits of an address change that do not end normally: one that is cancelled, and one that times out in a rollback.
import { expect, it } from "vitest";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { movedCluster, plannedMove } from "./scenes/reconfiguration.ts";

it.each([
  ["an API server is drained", plannedMove, "run.after-swap"],
  ["redirects are installed", movedCluster, "member.after-redirects"],
] as const)("a run that is cancelled in a wait while %s is resumed", async (_, createScene, point) => {
  const [scene, stop] = [await createScene(), new AbortController()];
  let isReached = false;
  const { ports } = scene.spawn({ onHit: (hit) => void (isReached ||= hit === point) });
  const live: EnginePorts["live"] = (node) => {
    const own = ports.live!(node);
    const sleep = async (ms: number): Promise<void> => {
      if (isReached) stop.abort("SIGINT");
      await own.timer.sleep(ms);
    };
    return { ...own, timer: { ...own.timer, sleep } };
  };
  expect(await runPlan({ ...ports, live }, scene.plan, { signal: stop.signal })).toMatchObject({
    outcome: "interrupted",
    error: { code: "interrupted", params: { signal: "SIGINT" } },
  });
  expect(await resumeRun(scene.spawn().ports, undefined)).toMatchObject({ outcome: "succeeded" });
  await scene.expectApplied();
});

it("a rollback reports that a stale volume has prevented the restart of kube-proxy", async () => {
  const scene = await plannedMove();
  await runPlan(scene.spawn().ports, scene.plan);
  const { ports, events } = scene.spawn();
  const store: EnginePorts["store"] = {
    ...ports.store,
    // Any other file stands for outdated content.
    read: (address, options) =>
      ports.store.read(
        address.path.includes("~configmap/") ? { ...address, path: "/etc/kubernetes/pki/ca.crt" } : address,
        options,
      ),
  };
  expect(await rollbackRun({ ...ports, store }, "last", { acceptExpired: true })).toMatchObject({
    outcome: "rolled-back",
  });
  expect(events).toContainEqual(
    expect.objectContaining({ type: "reconfigured", what: "stale-proxy", name: "m1" }),
  );
});
