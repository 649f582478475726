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
const mounting = (volume: object) => ({
  volumes: [{ name: "data", ...volume }],
  containers: [{ name: "main", volumeMounts: [{ name: "data", mountPath: "/data" }] }],
});
const claim = { replicas: 1, template: { spec: mounting({ persistentVolumeClaim: {} }) } };
const hostData = { template: { spec: mounting({ hostPath: { path: "/data" } }) } };
const surge = { updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } };
const ledger = { ...of("deployment", claim), pods: [ready] };
const writer = parsePod({ ...claim.template, status: { containerStatuses: [{ imageID: "a" }] } });
const ephemeral = { ...deployment, pods: [parsePod({ spec: mounting({ ephemeral: {} }) })] };
const writerOf = (kind: string): Case => ({
  ...owned,
  pods: [parsePod({ ...claim.template, metadata: { ownerReferences: [{ kind, controller: true }] } })],
});

const table: Record<RestartMethod | RestartRefusal, Record<string, Case>> = {
  rollout: {
    "a StatefulSet with a claim": of("statefulset", claim),
    "a DaemonSet with data that does not surge": of("daemonset", hostData),
    "replicas that share a claim": { ...of("deployment", { ...claim, replicas: 2 }), pods: [writer, writer] },
    "an ephemeral volume whose loss was approved": {
      ...ephemeral,
      workload: { ...deployment.controller.workload, hasEphemeralData: true },
    },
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
  recreate: {
    "a Deployment with a claim": ledger,
    "a claim that the stored plan does not show": { ...ledger, workload: deployment.controller.workload },
    "a claim and maxSurge 0": of("deployment", { ...claim, strategy: { rollingUpdate: { maxSurge: 0 } } }),
    "a claim, the strategy Recreate and a budget": {
      ...of("deployment", { ...claim, strategy: { type: "Recreate" } }),
      ...budget,
    },
    "a backend with data in a hostPath": {
      ...of("deployment", { ...hostData, replicas: 1 }),
      prefersHandover: true,
    },
  },
  "writer-offline": {
    "a claim on an offline node": { ...ledger, pods: [{ ...writer, node: "w1" }], offlineNodes: ["w1"] },
  },
  "data-in-ephemeral-volume": { "a volume that the plan did not show": ephemeral },
  eviction: {
    "an operator's pod with a claim": writerOf("Database"),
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
    "a paused Deployment with a claim": of("deployment", { ...claim, paused: true }),
    "a claim that a paused template no longer has": {
      ...of("deployment", { replicas: 1, paused: true }),
      pods: [writer],
    },
    "a claim under Argo CD": {
      controller: parseController("deployment", {
        metadata: { managedFields: [{ manager: "argocd-controller" }] },
        spec: claim,
      }),
    },
    "a claim of a webhook for its own pods": { ...ledger, admits: "own-pods" },
    "a claim that only one of two replicas could mount": {
      ...of("deployment", { ...claim, replicas: 2 }),
      pods: [writer, parsePod(claim.template)],
    },
    "replicas with data in a hostPath": of("deployment", hostData),
    "a DaemonSet with data that surges": of("daemonset", { ...hostData, ...surge }),
    "a ReplicaSet's pod with a claim": writerOf("ReplicaSet"),
    "a Job's pod with a claim": writerOf("Job"),
    "a hosted component with an ephemeral volume": { ...ephemeral, restoresService: true },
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
  ["deployment", claim, true],
  ["deployment", hostData, false],
  ["daemonset", { ...hostData, ...surge }, true],
] as const)("the restart of a %s with %j has downtime: %s", (kind, spec, expected) => {
  expect(hasDowntime(of(kind, spec).controller)).toBe(expected);
});
