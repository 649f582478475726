// Parses and reads Deployments, DaemonSets and StatefulSets.
import type { IDaemonSet } from "kubernetes-models/apps/v1/DaemonSet";
import type { IDeployment } from "kubernetes-models/apps/v1/Deployment";
import type { IStatefulSet } from "kubernetes-models/apps/v1/StatefulSet";
import { findControllerRisk } from "../../../core/checks/restart/stop-first.ts";
import type { Controller } from "../../../core/model/cluster/controller.ts";
import type { ObjectPath } from "../../../core/model/cluster/hosted-path.ts";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import {
  type ControllerKind,
  controllerKinds,
  type WorkloadName,
} from "../../../core/model/cluster/workload.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import type { KubeClient, KubeRequestOptions } from "../client/client.ts";
import { patchIfUnchanged } from "../conditional-write.ts";
import { podTemplate } from "./pod-spec.ts";
import { findMarks, toPodTemplate } from "./pod-template.ts";
import { listPods } from "./pods.ts";
import { findRestartRisks } from "./restart-risks.ts";
import * as s from "./schema.ts";

const limits = { maxUnavailable: s.intOrString, maxSurge: s.intOrString };

export const parseWorkloadFields = s.parser<IDeployment | IDaemonSet | IStatefulSet>()(
  s.object({
    metadata: s.object({ ...s.metadataFields, managedFields: s.list(s.object({ manager: s.text })) }),
    spec: s.object({
      replicas: s.numberOr(null),
      paused: s.flag,
      minReadySeconds: s.count,
      progressDeadlineSeconds: s.numberOr(null),
      selector: s.labelSelector,
      strategy: s.object({ type: s.text, rollingUpdate: s.object(limits) }),
      updateStrategy: s.object({ type: s.text, rollingUpdate: s.object({ ...limits, partition: s.count }) }),
      template: podTemplate,
      volumeClaimTemplates: s.list(s.object({ metadata: s.object({ name: s.text }) })),
    }),
    status: s.object({
      observedGeneration: s.count,
      conditions: s.conditions,
      replicas: s.count,
      updatedReplicas: s.count,
      readyReplicas: s.numberOr(null),
      availableReplicas: s.count,
      desiredNumberScheduled: s.numberOr(null),
      updatedNumberScheduled: s.count,
      numberReady: s.numberOr(null),
      numberAvailable: s.count,
    }),
  }),
);

/** The field managers of Argo CD and Flux. */
const gitOpsManager = /^(?:argocd|kustomize-controller$|helm-controller$)/;

export function parseController(kind: ControllerKind, item: unknown): Controller {
  const { metadata, spec, status } = parseWorkloadFields(item);
  const { namespace, name, uid, resourceVersion, labels } = metadata;
  const pod = spec.template.spec;
  const claims = spec.volumeClaimTemplates.map((one) => one.metadata.name);
  const template = toPodTemplate(spec.template, namespace, claims);
  const { type, rollingUpdate } = kind === "deployment" ? spec.strategy : spec.updateStrategy;
  const available = {
    deployment: status.availableReplicas,
    daemonset: status.numberAvailable,
    statefulset: status.readyReplicas ?? 0,
  };
  const maxSurge = rollingUpdate.maxSurge ?? (kind === "deployment" ? "25%" : 0);
  const controller: Controller = {
    workload: {
      namespace,
      ...findRestartRisks(pod, template),
      kind,
      name,
      ...(type === "OnDelete" && { isOnDelete: true }),
    },
    uid,
    resourceVersion,
    labels,
    marks: findMarks(metadata.annotations),
    selector: s.formatLabelSelector(spec.selector),
    template,
    containerNames: pod.containers.map((one) => one.name),
    nodeSelector: s.formatLabelSelector({ matchLabels: pod.nodeSelector }),
    hasClaim: pod.volumes.some(({ persistentVolumeClaim }) => persistentVolumeClaim),
    excludesOwnPods:
      pod.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.length > 0 ||
      pod.containers.some(({ ports }) => ports.some(({ hostPort }) => pod.hostNetwork || hostPort > 0)),
    replicas: spec.replicas ?? status.desiredNumberScheduled ?? 1,
    isScaledDown: spec.replicas === 0,
    isPaused: spec.paused,
    isReconciled:
      metadata.ownerReferences.length > 0 ||
      metadata.managedFields.some(({ manager }) => gitOpsManager.test(manager)),
    isRecreated: type === "Recreate",
    allowsSurge: type !== "OnDelete" && maxSurge !== 0 && maxSurge !== "0%",
    maxSurge,
    maxUnavailable: rollingUpdate.maxUnavailable ?? (kind === "deployment" ? "25%" : 1),
    partition: spec.updateStrategy.rollingUpdate.partition,
    minReadySeconds: spec.minReadySeconds,
    progressDeadlineSeconds: spec.progressDeadlineSeconds,
    status: {
      isObserved: status.observedGeneration >= metadata.generation,
      total: status.replicas,
      updated: kind === "daemonset" ? status.updatedNumberScheduled : status.updatedReplicas,
      ready: status.readyReplicas ?? status.numberReady,
      available: available[kind],
      stalled: status.conditions.find(({ reason }) => reason === "ProgressDeadlineExceeded")?.message ?? null,
    },
  };
  return { ...controller, workload: { ...controller.workload, ...findControllerRisk(controller) } };
}

export function controllerPath({ kind, namespace, name }: WorkloadName): string {
  return `/apis/apps/v1/namespaces/${namespace}/${kind}s/${name}`;
}

/** Converts the path of a hosted control plane's workload to its name. */
export function toWorkloadName({ kind: resource, namespace, name }: ObjectPath): WorkloadName {
  const kind = controllerKinds.find((one) => `${one}s` === resource);
  if (kind === undefined) throw new TypeError(`${resource} are no workloads`);
  return { kind, namespace, name };
}

/** Returns null if the workload does not exist or is a single pod. */
export async function readController(
  client: KubeClient,
  workload: WorkloadName,
  options: KubeRequestOptions = {},
): Promise<Controller | null> {
  if (workload.kind === "pod") return null;
  const item = await client.get(controllerPath(workload), options);
  return item && parseController(workload.kind, item);
}

/** Applies a merge patch that was computed from `controller`. Returns false if the workload has changed since it was read. */
export async function patchController(
  client: KubeClient,
  controller: Controller,
  change: Json,
): Promise<boolean> {
  const version = { path: controllerPath(controller.workload), resourceVersion: controller.resourceVersion };
  return (await patchIfUnchanged(client, version, change)) !== null;
}

/** Returns the pods that match a controller's selector, newest first. */
export async function listSelectedPods(
  client: KubeClient,
  controller: Controller | null,
  options: KubeRequestOptions = {},
): Promise<readonly Pod[]> {
  if (controller === null || controller.selector === "") return [];
  const pods = await listPods(client, controller.workload.namespace, {
    ...options,
    labelSelector: controller.selector,
  });
  return pods.toSorted((a, b) => b.createdAt - a.createdAt);
}
