// Kills a run inside the handler of each step kind, and checks the cluster after a resume and after a rollback.
import { setImmediate } from "node:timers/promises";
import { describe, expect, it, vi } from "vitest";
import type { AnyStep } from "../../src/core/model/plan/plan.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { loadStepHandler } from "../../src/engine/steps/handlers.ts";
import { needs } from "../support/prerequisites.ts";
import { type CrashPoint, scenarios, scenes } from "./scenarios.ts";
import type { Scene } from "./scenes/scene.ts";

type Kind = AnyStep["kind"];

/**
 * Runs the plan until the kind's handler reaches the point, and fails if it never does. The point never returns, so that no `catch`
 * or `finally` block runs, as after SIGKILL.
 */
async function crash(scene: Scene, kind: Kind, at: CrashPoint): Promise<void> {
  const handler = await loadStepHandler(kind);
  const original = { ...handler };
  const atCrash = await new Promise((resolve, reject) => {
    let active = 0;
    const reach = async (point: CrashPoint): Promise<void> => {
      if (active === 0 || point !== at) return;
      scene.kill(victim);
      resolve(scene.snapshot());
      await new Promise(() => {});
    };
    const victim = scene.spawn({ onHit: reach });
    const track = async (work: () => Promise<void>): Promise<void> => {
      active += 1;
      await work().finally(() => (active -= 1));
    };
    vi.spyOn(handler, "apply").mockImplementation((context, steps) =>
      track(() => original.apply(context, steps).then(() => reach("return"))),
    );
    const { setUp } = original;
    if (setUp) vi.spyOn(handler, "setUp").mockImplementation((context) => track(() => setUp(context)));
    runPlan(victim.ports, scene.plan, scene.options).then(
      ({ outcome, error }) =>
        reject(new Error(`the run ended (${outcome}) before ${kind} reached ${at}`, { cause: error })),
      reject,
    );
  }).finally(() => vi.restoreAllMocks());
  await setImmediate();
  expect(scene.snapshot(), "the killed process has changed the cluster").toEqual(atCrash);
  scene.advance?.(5000);
}

const crashes = Object.entries(scenarios).flatMap(([kind, scenario]) =>
  scenario.map(([name, at]) => [kind as Kind, at, name] as const),
);

describe.each(crashes)("a crash in %s at %s (%s)", (kind, at, name) => {
  const options = name === "signedCertificate" ? needs("openssl") : {};

  it("is resumed", options, async () => {
    const scene = await scenes[name]();
    await crash(scene, kind, at);
    const result = await resumeRun(scene.spawn().ports, undefined, scene.options);
    expect(result).toMatchObject({ outcome: "succeeded", error: null });
    await scene.expectApplied();
  });

  it("is rolled back", options, async () => {
    const scene = await scenes[name]();
    const before = scene.snapshot();
    await crash(scene, kind, at);
    const result = await rollbackRun(scene.spawn().ports, "last", { ...scene.options, acceptExpired: true });
    expect(result).toMatchObject({ outcome: "rolled-back", error: null });
    await scene.finishRollback?.();
    expect(scene.snapshot()).toEqual(before);
    scene.expectRolledBack();
  });
});
