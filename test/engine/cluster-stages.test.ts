// A rolling renewal of several nodes that is followed by a stage in the API.
import { expect, it } from "vitest";
import { type Workload, workloadObject } from "../../src/core/model/cluster/workload.ts";
import type { CopyStage } from "../../src/core/model/plan/stage.ts";
import { makeReason } from "../../src/core/model/reason.ts";
import { planStage } from "../../src/core/plan/copies/stage-plan.ts";
import { withStages } from "../../src/core/plan/copies/stages.ts";
import { parsePod } from "../../src/drivers/kubernetes/resources/pods.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { adviseStages } from "../../src/report/catalog/stages/advice.ts";
import { toolCommand } from "../../src/report/tool-command.ts";
import { manyScene } from "../support/multi-node-plans.ts";
import { partialApi } from "../support/partial-api.ts";

const workload: Workload = { namespace: "apps", kind: "deployment", name: "web", hasEmptyDir: false };

const stage: CopyStage = {
  id: "copies",
  node: "m1",
  place: { id: "cluster", servers: [] },
  gate: { path: "/api", timeoutSeconds: 0, otherwise: "stop" },
  rule: {
    authorities: [],
    leaves: [],
    named: [],
    others: "ignore",
    workloads: { oldCa: "kube-system", named: [workloadObject(workload)] },
  },
};

it("is rolled back node by node after its stage has restarted a workload", async () => {
  const { many, plan, before } = manyScene({ expired: false });
  const restarted: Workload[] = [];
  const pod = {
    ...parsePod({}),
    workload,
    uid: "1",
    createdAt: 0,
    objects: [],
    mountsCa: false,
    caLoadedAt: null,
  };
  const api = partialApi({
    scan: async () => {},
    scanCustom: async () => [],
    read: async () => null,
    write: async () => false,
    listPods: async () => ({ pods: [pod], published: [] }),
    readLoopbacks: async () => new Map(),
    restart: async (request) => {
      restarted.push(request.workload);
      return null;
    },
    close: () => {},
  });
  const withApi = (ports: EnginePorts): EnginePorts => ({
    ...ports,
    apis: { connect: async () => api, timer: ports.live!("m1").timer },
  });

  const run = await many.once(({ ports }) => runPlan(withApi(ports), withStages(plan, [stage], [])));
  expect(run).toMatchObject({ outcome: "succeeded", error: null });
  expect(restarted).toEqual([workload]);

  const rollback = await many.once(({ ports }) =>
    rollbackRun(withApi(ports), "last", { acceptExpired: true }),
  );
  expect(rollback).toMatchObject({ outcome: "rolled-back", error: null });
  expect(many.trees()).toEqual(before);
});

it("reports only the pod of an owner that its budget has kept running", async () => {
  const { many, plan } = manyScene({ expired: false });
  const pods = ["db-1", "db-2", "db-3"].map((name) => ({
    ...parsePod({}),
    workload: { ...workload, kind: "pod", name, owner: { kind: "Cluster", name: "db" } } as const,
    uid: name,
    isReady: true,
  }));
  const api = partialApi({
    scan: async () => {},
    scanCustom: async () => [],
    read: async () => null,
    listPods: async () => ({ pods, published: [] }),
    readLoopbacks: async () => new Map(),
    restart: async () => {
      for (const pod of pods.slice(1)) pod.uid += "+";
      return makeReason("eviction-blocked", { pod: "db-1" });
    },
    close: () => {},
  });
  const workloads = { oldCa: "kube-system", named: pods.map((pod) => workloadObject(pod.workload)) } as const;
  const staged = withStages(plan, [{ ...stage, rule: { ...stage.rule, workloads } }], []);

  const { stages } = await many.once(({ ports }) =>
    runPlan({ ...ports, apis: { connect: async () => api, timer: ports.live!("m1").timer } }, staged),
  );

  expect(stages).toMatchObject([
    { restarted: [{ name: "db-2" }, { name: "db-3" }], failedWorkloads: [{ workload: { name: "db-1" } }] },
  ]);
  expect(adviseStages(stages, toolCommand([])).map(({ code }) => code)).toEqual([
    "restart-after-relaxing",
    "restart-protected-pod",
  ]);
});

it.each([
  [999, true],
  [1001, false],
  [null, false],
])("marks pods whose certificate fails at %s as expired at 1000: %s", (failsAt, expected) => {
  const found = {
    workload,
    pods: ["1"],
    loads: [],
    holdsOldCa: true,
    hasOldLoopback: false,
    isNamed: false,
    failsAt,
    verdict: "restart",
  } as const;
  const { phases } = planStage(stage, { copies: [], unchecked: [], workloads: [found] }, 1000);
  expect("hasExpired" in phases[0]!.nodes[0]!.steps[0]!).toBe(expected);
});
