import { expect, it } from "vitest";
import {
  chooseRestart,
  type RestartMethod,
  type RestartRefusal,
  type RestartRequirements,
  type WorkloadState,
} from "../../../../src/core/checks/restart/choose-restart.ts";
import { hasDowntime } from "../../../../src/core/checks/restart/restart-gap.ts";
import { orderRestarts } from "../../../../src/core/checks/restart/restart-order.ts";
import type { Controller } from "../../../../src/core/model/cluster/controller.ts";
import type { DataLifetime, Pod } from "../../../../src/core/model/cluster/pod.ts";
import type { ControllerKind, Workload } from "../../../../src/core/model/cluster/workload.ts";
import { parsePod } from "../../../../src/drivers/kubernetes/resources/pods.ts";
import { parseController } from "../../../../src/drivers/kubernetes/resources/workloads.ts";

type Case = Partial<WorkloadState & RestartRequirements>;

const unready = parsePod({});
const ready = { ...unready, isReady: true };
const crashing = parsePod({
  status: { containerStatuses: [{ state: { waiting: { reason: "CrashLoopBackOff" } } }] },
});
const withData = { ...ready, workload: { ...ready.workload, hasEmptyDir: true } };
const etcd = (lifetime: DataLifetime, pod = ready): Pod => ({ ...pod, etcd: [{ name: "main", lifetime }] });
const of = (kind: ControllerKind, spec: object = {}): { controller: Controller } => ({
  controller: parseController(kind, {
    spec: { replicas: 2, template: { spec: { containers: [{ name: "main" }] } }, ...spec },
  }),
});
const [deployment, daemonSet, statefulSet] = [of("deployment"), of("daemonset"), of("statefulset")];
const recreate = of("deployment", { strategy: { type: "Recreate" } });
const annotations = { "kubectl.kubernetes.io/restartedAt": new Date(1000).toISOString() };
const owned = { workload: { ...ready.workload, owner: { kind: "Volume", name: "a" } } };
const budget = { hasBudget: true };

const table: Record<RestartMethod | RestartRefusal, Record<string, Case>> = {
  rollout: {
    "a Deployment that surges, even under a budget": { ...deployment, ...budget },
    "a DaemonSet": daemonSet,
    "a StatefulSet": statefulSet,
    "a rollout that was interrupted": {
      ...of("statefulset", { template: { metadata: { annotations } } }),
      pods: [ready, unready],
    },
    "a backend that is down, under a budget": {
      ...recreate,
      ...budget,
      pods: [unready, unready],
      restoresService: true,
    },
    "pods that all crash, under a budget": { ...recreate, ...budget, pods: [crashing, crashing] },
    "a backend that forbids two sets of pods": { ...recreate, prefersHandover: true },
    "data whose loss was approved": {
      ...deployment,
      pods: [withData],
      workload: { ...withData.workload, kind: "deployment" },
    },
    "etcd that stays on its node": { ...deployment, pods: [etcd("node")], staysOnNode: true },
  },
  eviction: {
    "an operator's pod": owned,
    "a StatefulSet under a budget": { ...statefulSet, ...budget },
    "recovering members under a budget": { ...statefulSet, ...budget, pods: [unready, unready] },
    "a backend that is partly up, under a budget": {
      ...recreate,
      ...budget,
      pods: [ready, crashing],
      restoresService: true,
    },
  },
  deletion: {
    OnDelete: of("daemonset", { updateStrategy: { type: "OnDelete" } }),
    "a partition": of("statefulset", { updateStrategy: { rollingUpdate: { partition: 1 } } }),
    "a paused Deployment": of("deployment", { paused: true }),
    "an unready member": { ...statefulSet, pods: [ready, unready] },
    "a DaemonSet with an offline node": { ...daemonSet, offlineNodes: ["w1"] },
    "a StatefulSet with a replaced pod": { ...statefulSet, stale: [ready] },
    "a webhook whose rollout stops all pods": { ...recreate, admits: "other-pods" },
  },
  "in-place": {
    "a bare pod": {},
    "etcd in an emptyDir": { ...deployment, pods: [etcd("pod")], prefersHandover: true },
    "etcd that could leave its node": { ...deployment, pods: [etcd("node")] },
    "etcd without a quorum": { ...statefulSet, pods: [etcd("persistent", unready), unready] },
  },
  handover: { "a backend": { ...deployment, ...budget, prefersHandover: true, admits: "own-pods" } },
  "data-in-container": { "etcd without a volume": { ...deployment, pods: [etcd("container")] } },
  "data-in-pod": {
    "an emptyDir that the plan did not show": { ...deployment, pods: [withData], prefersHandover: true },
  },
  "last-webhook-pod": {
    "the only Ready pod of a webhook for its own pods": {
      ...recreate,
      pods: [ready, unready],
      admits: "own-pods",
    },
  },
};

it.each(
  Object.entries(table).flatMap(([expected, cases]) =>
    Object.entries(cases).map((one) => [expected, ...one] as const),
  ),
)("chooses %s for %s", (expected, _, { controller = null, pods = [ready, ready], ...rest }) => {
  const { workload } = controller ?? ready;
  const choice = chooseRestart(
    {
      workload,
      controller,
      pods,
      stale: pods,
      hasBudget: false,
      offlineNodes: [],
      staysOnNode: false,
      mayDeletePods: true,
      admits: "no-pods",
      ...rest,
    },
    { markedAt: 1000, prefersHandover: false, restoresService: false, ...rest },
  );
  expect("method" in choice ? choice.method : choice.refusal).toBe(expected);
});

it("restarts controllers first, and the pods of a namespace owner by owner", () => {
  const pod = (namespace: string, name: string, owner: string): Workload => ({
    ...ready.workload,
    namespace,
    name,
    owner: { kind: "Volume", name: owner },
  });
  const all = [
    pod("a", "x1", "x"),
    pod("a", "y1", "y"),
    pod("b", "z1", "x"),
    pod("a", "x2", "x"),
    { ...deployment.controller.workload, name: "operator" },
  ];
  const batches = orderRestarts(all.map((workload) => ({ workload })));
  expect(
    batches.map((batch) => batch.map(({ items }) => items.map(({ workload }) => workload.name).join())),
  ).toEqual([["operator"], ["x1,x2", "z1"], ["y1"]]);
});

it.each([
  ["deployment", { replicas: 1 }, false],
  ["deployment", { replicas: 1, paused: true }, true],
  ["deployment", { paused: true }, false],
  ["deployment", { strategy: { type: "Recreate" } }, true],
  ["deployment", { strategy: { rollingUpdate: { maxUnavailable: "100%" } } }, true],
  ["statefulset", { replicas: 1 }, true],
  ["statefulset", {}, false],
  ["daemonset", { replicas: 1 }, false],
] as const)("the restart of a %s with %j has downtime: %s", (kind, spec, expected) => {
  expect(hasDowntime(of(kind, spec).controller)).toBe(expected);
});
