// What closing a run reports about a hosted Deployment whose restart was interrupted.
import { expect, it } from "vitest";
import type { RestartReason } from "../../src/core/model/cluster/live.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { unfinishedRun } from "../../src/engine/journal/runs.ts";
import { closeRun } from "../../src/engine/run/close-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import type { MemoryProcess } from "../support/memory-world.ts";
import { sealed } from "../support/tiny-cluster.ts";
import { liveScene } from "../support/tiny-live.ts";

const consumer = "store";
const stopsFirst: readonly RestartReason[] = [{ code: "stops-first" }];
const unknown = () => Promise.reject(new AppError("process-unknowable", { consumer, tried: [] }));
const report = { workload: { namespace: "mesh", name: consumer }, reason: { code: "strategy-not-restored" } };

it.each([
  ["is still changed", async () => true, stopsFirst, consumer, [report]],
  ["is restored", async () => false, stopsFirst, consumer, []],
  ["cannot be read", unknown, stopsFirst, consumer, [report]],
  ["cannot be read, and the restart had not begun", unknown, stopsFirst, "kubelet", []],
  ["cannot be read, and the restart was a rolling update", unknown, [], consumer, []],
])("closes a run if the strategy %s", async (_case, hasChangedStrategy, reasons, killedAt, expected) => {
  const scene = liveScene({ expired: false, client: consumer });
  const { digest: _, ...plan } = scene.plan;
  const victim: MemoryProcess = scene.world.spawn({
    onHit() {
      if (victim.events.some((event) => event.type === "process" && event.consumer === killedAt))
        scene.world.kill(victim);
    },
  });
  const restarts = [{ consumer, action: "bounce", reasons }] as const;
  await runPlan(victim.ports, sealed({ ...plan, restarts })).catch(() => "killed");

  const { ports, events } = scene.world.spawn();
  const own = ports.live!("m1");
  const live = () => ({ ...own, processes: { ...own.processes, hasChangedStrategy } });
  await closeRun({ ...ports, live }, (await unfinishedRun(ports.state))!.run, { nodes: [] });

  expect(events.filter(({ type }) => type === "workload")).toMatchObject(expected);
});
