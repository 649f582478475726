// Runs and rollbacks with etcd members that need most of their start timeout.
import { describe, expect, it } from "vitest";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { type ManyOptions, manyScene, masters } from "../support/multi-node-plans.ts";
import { sealed } from "../support/tiny-cluster.ts";

function createScene(options: ManyOptions, startSeconds: readonly number[]) {
  const { many, plan: usual } = manyScene({ ...options, etcdReloads: false });
  const { digest: _, ...content } = usual;
  const phases = content.phases.map(({ id, nodes }) => ({
    id,
    nodes: nodes.map(({ node, steps }) => ({
      node,
      steps: steps.map((step) =>
        step.kind === "bounce" && step.consumer === "etcd" ? { ...step, timeoutSeconds: 400 } : step,
      ),
    })),
  }));
  for (const [index, node] of masters.entries())
    many.live(node).behaviour("etcd").wellAfterMs = startSeconds[index]! * 1000;
  // The current members have finished starting.
  many.advance(3_600_000);
  return { many, run: () => many.once(({ ports }) => runPlan(ports, sealed({ ...content, phases }))) };
}

describe("etcd with a start timeout of 400 s", () => {
  it.each([
    ["all members are", [350, 350, 350]],
    ["one member is", [1, 1, 350]],
  ])("recovers from an outage if %s slow", async (_, seconds) => {
    const { run } = createScene({ order: "outage" }, seconds);
    expect(await run()).toMatchObject({ outcome: "succeeded", error: null });
  });

  it("fails the gate if the members take longer", async () => {
    const { run } = createScene({ order: "outage" }, [500, 500, 500]);
    expect((await run()).error?.code).toBe("gate-refused");
  });

  it("does not wait that long for a member that keeps crashing", async () => {
    const { many, run } = createScene({ expired: false }, [5, 5, 5]);
    Object.assign(many.live("m2").behaviour("etcd"), { crashes: 7, backOffMs: 300_000 });
    const startedMs = many.live("m2").elapsedMs;
    expect((await run()).error?.code).toBe("node-failed");
    expect(many.live("m2").elapsedMs - startedMs).toBeLessThan(120_000);
  });

  it("waits for the last attempt of a member whose first container stays listed", async () => {
    const { many, run } = createScene({ expired: false }, [5, 5, 5]);
    Object.assign(many.live("m2").behaviour("etcd"), {
      crashes: 6,
      backOffMs: 300_000,
      returnsAfterMs: 3000,
      keepsFirstInstance: true,
    });
    expect(await run()).toMatchObject({ outcome: "succeeded", error: null });
  });

  it("is renewed and rolled back without losing its quorum", async () => {
    const { many, run } = createScene({ expired: false }, [350, 350, 350]);
    expect(await run()).toMatchObject({ outcome: "succeeded" });
    const result = await many.once(({ ports }) => rollbackRun(ports, "last", { acceptExpired: false }));
    expect(result).toMatchObject({ outcome: "rolled-back", error: null });
    expect(masters.filter((node) => many.live(node).isWell("kube-apiserver"))).toEqual(masters);
    expect(many.quorumLosses).toBe(0);
  });
});
