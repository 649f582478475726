// The preview of what a rollback would restore, shown before the confirmation prompt.
import { describe, expect, it } from "vitest";
import type { RollbackImpact } from "../../src/core/model/run/rollback-impact.ts";
import { findLastUndoableRun, readRunDetails } from "../../src/engine/journal/runs.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import { forecastRollback } from "../../src/engine/rollback/rollback-forecast.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, day, today } from "../support/control-plane.ts";
import { startOfTime } from "../support/memory-world.ts";
import { manyScene } from "../support/multi-node-plans.ts";
import { liveScene } from "../support/tiny-live.ts";

async function previewLastRollback(ports: EnginePorts): Promise<RollbackImpact> {
  const { view, plan } = await readRunDetails(ports.state, await findLastUndoableRun(ports.state));
  return forecastRollback({ ports, plan, run: view.run }, view);
}

describe("the rollback preview", () => {
  it("lists every expired certificate with its expiry date, and every process that cannot work with them", async () => {
    const { world, plan } = liveScene();
    const { run } = await runPlan(world.spawn().ports, plan);
    const after = world.tree();
    const { ended, dead } = await previewLastRollback(world.spawn().ports);
    const notAfter = startOfTime - 86_400_000;
    expect(ended.map(({ name }) => name).toSorted()).toEqual([
      "admin.conf",
      "apiserver",
      "etcd-server",
      "kubelet-client",
      "node",
    ]);
    expect(ended[0]).toEqual({ slot: "m1/etcd-server", node: "m1", name: "etcd-server", notAfter });
    expect(dead).toEqual(
      ["kubelet", "etcd", "kube-apiserver", "kube-scheduler"].map((consumer) => ({ node: "m1", consumer })),
    );
    expect(world.tree()).toEqual(after);
    expect(run).not.toBe("");
  });

  it("is empty while the replaced certificates are still valid", async () => {
    const { world, plan } = liveScene({ expired: false });
    const { run } = await runPlan(world.spawn().ports, plan);
    expect(await previewLastRollback(world.spawn().ports)).toEqual({ run, ended: [], dead: [] });
  });

  it("is empty for a run that is already rolled back", async () => {
    const { world, plan } = liveScene({ expired: false });
    await runPlan(world.spawn().ports, plan);
    const { ports } = world.spawn();
    const { view, plan: kept } = await readRunDetails(ports.state, await findLastUndoableRun(ports.state));
    world.now = startOfTime;
    const steps = new Map([...view.steps].map(([id, step]) => [id, { ...step, intent: false }]));
    expect(await forecastRollback({ ports, plan: kept, run: view.run }, { ...view, steps })).toMatchObject({
      ended: [],
      dead: [],
    });
  });

  it("lists no process on a manager node, which only stores the certificates", async () => {
    const { many, plan } = manyScene({ order: "outage" });
    await many.once(({ ports }) => runPlan(ports, plan));
    const phases = plan.phases.map((phase) => ({
      ...phase,
      nodes: phase.nodes.map((each) => ({
        ...each,
        steps: each.steps.filter(
          ({ kind }) => each.node !== "m3" || !["bounce", "prove-live"].includes(kind),
        ),
      })),
    }));
    const { dead } = await many.once(async ({ ports }) => {
      const { view } = await readRunDetails(ports.state, await findLastUndoableRun(ports.state));
      return forecastRollback(
        { ports, plan: { ...plan, phases, profile: { ...plan.profile, id: "tos" } }, run: view.run },
        view,
      );
    });
    expect(new Set(dead.map(({ node }) => node))).toEqual(new Set(["m1", "m2"]));
  });

  it("covers each of several nodes, including those that lose quorum", async () => {
    const { many, plan } = manyScene({ order: "outage" });
    await many.once(({ ports }) => runPlan(ports, plan));
    const { dead } = await many.once(({ ports }) => previewLastRollback(ports));
    for (const node of ["m1", "m2", "m3"])
      expect(dead.filter((each) => each.node === node).map(({ consumer }) => consumer)).toEqual([
        "kubelet",
        "etcd",
        "kube-apiserver",
        "kube-scheduler",
        "kube-controller-manager",
      ]);
  });
});

it("lists the kubelet if the run renewed its rotated certificate", async () => {
  const root = await controlPlane({ issuedAt: today - 400 * day });
  expect((await runCli(["renew", "--yes", "--root", root])).code).toBe(0);
  const { out, err } = await runCli(["rollback", "last", "--yes", "--root", root]);
  expect(out + err).toMatch(/stop working.*\n +m1: kubelet, etcd, kube-apiserver/);
});
