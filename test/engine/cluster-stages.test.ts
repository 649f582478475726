// A rolling renewal of several nodes that is followed by a stage in the API.
import { expect, it } from "vitest";
import { type Workload, workloadObject } from "../../src/core/model/cluster/workload.ts";
import type { CopyStage } from "../../src/core/model/stage.ts";
import { withStages } from "../../src/core/plan/copies/stages.ts";
import { parsePod } from "../../src/drivers/kubernetes/resources/pods.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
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
