// Kills the rollback of an address change halfway, and checks the cluster after a resume.
import { expect, it } from "vitest";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { scenes } from "./scenarios.ts";
import type { Scene } from "./scenes/scene.ts";

/** Returns false if the rollback ends before it has undone that many changes. */
function killRollback(scene: Scene, count: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    let seen = 0;
    const victim = scene.spawn({
      async onHit(point) {
        if (point !== "rollback.after-undo" || ++seen !== count) return;
        scene.kill(victim);
        resolve(true);
        await new Promise(() => {});
      },
    });
    rollbackRun(victim.ports, "last", { acceptExpired: true }).then(() => resolve(false), reject);
  });
}

it.each([
  ["plannedMove", 8],
  ["movedNode", 4],
] as const)("finishes a rollback of %s that was killed after %i changes", async (name, count) => {
  const scene = await scenes[name]();
  const before = scene.snapshot();
  await runPlan(scene.spawn().ports, scene.plan);
  expect(await killRollback(scene, count)).toBe(true);
  scene.advance?.(5000);

  expect(await resumeRun(scene.spawn().ports, undefined)).toMatchObject({ outcome: "rolled-back" });
  expect(scene.snapshot()).toEqual(before);
  // A rollback does not restart an API server whose etcd has lost its address. The liveness probe does.
  if (name === "movedNode") scene.advance?.(90_000);
  scene.expectRolledBack();
});
