// Parses and reads pods.
import type { IPod } from "kubernetes-models/v1/Pod";
import { findOwnerRisk } from "../../../core/checks/restart/stop-first.ts";
import type { Pod, PodContainer } from "../../../core/model/cluster/pod.ts";
import type { Workload, WorkloadName } from "../../../core/model/cluster/workload.ts";
import {
  type KubeClient,
  type KubeListOptions,
  type KubeRequestOptions,
  refusalStatus,
} from "../client/client.ts";
import { allContainers, listVolumeObjects, longestProbeSeconds, podSpec } from "./pod-spec.ts";
import { findMarks, toPodTemplate, findObjects } from "./pod-template.ts";
import { findRestartRisks } from "./restart-risks.ts";
import * as s from "./schema.ts";

/** The ConfigMap in which each namespace gets the cluster CA. */
export const rootCa = "kube-root-ca.crt";

const statuses = s.list(
  s.object({
    name: s.text,
    image: s.text,
    imageID: s.text,
    restartCount: s.count,
    state: s.object({
      running: s.objectOrNull({ startedAt: s.time }),
      waiting: s.object({ reason: s.text, message: s.text }),
      terminated: s.object({ exitCode: s.numberOr(null) }),
    }),
    lastState: s.object({ terminated: s.object({ startedAt: s.time }) }),
  }),
);

export const parsePodFields = s.parser<IPod>()(
  s.object({
    metadata: s.metadata,
    spec: podSpec,
    status: s.object({
      phase: s.text,
      conditions: s.list(s.object({ ...s.conditionFields, lastTransitionTime: s.time })),
      initContainerStatuses: statuses,
      containerStatuses: statuses,
    }),
  }),
);
type PodFields = ReturnType<typeof parsePodFields>;

/** Parses a pod. `mountsCa` ignores service account token Secrets; see {@link parsePodWithTokens}. */
export function parsePod(item: unknown): Pod {
  return parsePodWithTokens(item, new Set());
}

/** `tokens` lists the service account token Secrets as `NAMESPACE/NAME`. They also contain the cluster CA. */
export function parsePodWithTokens(item: unknown, tokens: ReadonlySet<string>): Pod {
  const fields = parsePodFields(item);
  const { metadata, spec, status } = fields;
  const { namespace, name, uid, deletionTimestamp: deletedAt } = metadata;
  const template = toPodTemplate(fields, namespace);
  const containers = [...toContainers(fields, true), ...toContainers(fields, false)];
  const caUsers = findCaUsers(fields, tokens);
  const isActive = isActivePod(fields);
  const controller = findController(fields);
  const scheduled = status.conditions.find(({ type }) => type === "PodScheduled");
  return {
    workload: {
      namespace,
      ...findRestartRisks(spec, template),
      ...controller,
      ...findOwnerRisk(controller, template),
    },
    namespace,
    name,
    uid,
    createdAt: metadata.creationTimestamp ?? 0,
    deletedAt,
    phase: status.phase,
    isActive,
    isStatic: "kubernetes.io/config.mirror" in metadata.annotations,
    isReady: status.conditions.some((one) => one.type === "Ready" && one.status === "True"),
    readinessChangedAt: status.conditions.find(({ type }) => type === "Ready")?.lastTransitionTime ?? null,
    probeSeconds: longestProbeSeconds(spec),
    schedulingFailure: isActive && scheduled?.reason === "Unschedulable" ? scheduled.message : "",
    containers,
    namedPorts: [...spec.containers, ...spec.initContainers]
      .flatMap(({ ports }) => ports.filter((one) => one.name !== ""))
      .map((one) => ({ name: one.name, port: one.containerPort })),
    startedAt: oldestStart(containers.filter(({ role }) => role !== "init")),
    mountsCa: caUsers.length > 0,
    caLoadedAt: oldestStart(containers.filter((one) => caUsers.includes(one.name))),
    marks: findMarks(metadata.annotations),
    ...template,
  };
}

const parseOutline = s.parser<IPod>()(
  s.object({ metadata: s.metadata, spec: podSpec, status: s.object({ phase: s.text }) }),
);
type PodOutline = ReturnType<typeof parseOutline>;

/**
 * Returns the part of a `Pod` that shows which workload uses which objects; null if the pod is not active. A check needs only
 * this of all pods in a cluster, and deriving the rest would make it slower.
 */
export function parsePodObjects(
  item: unknown,
): (Pick<Pod, "objects" | "watchedObjects"> & { readonly workload: WorkloadName }) | null {
  const fields = parseOutline(item);
  if (!isActivePod(fields)) return null;
  const { namespace } = fields.metadata;
  return { workload: { namespace, ...findController(fields) }, ...findObjects(fields.spec, namespace) };
}

function isActivePod({ metadata, status }: PodOutline): boolean {
  return metadata.deletionTimestamp === null && status.phase !== "Failed" && status.phase !== "Succeeded";
}

function toContainers({ spec, status }: PodFields, isInit: boolean): readonly PodContainer[] {
  const specs = isInit ? spec.initContainers : spec.containers;
  return (isInit ? status.initContainerStatuses : status.containerStatuses).map(
    ({ name, image, imageID, restartCount, state, lastState }) => {
      const index = specs.findIndex((one) => one.name === name);
      const initRole = specs[index]?.restartPolicy === "Always" ? "sidecar" : "init";
      // During the back-off, the 1.34 kubelet mostly reports a container as terminated, not waiting.
      const keepsFailing =
        state.waiting.reason === "CrashLoopBackOff" ||
        ((state.terminated.exitCode ?? 0) !== 0 && restartCount >= 2);
      return {
        name,
        role: isInit ? initRole : "main",
        index,
        image: specs[index]?.image ?? "",
        reportedImage: image,
        // dockershim puts docker-pullable:// or docker:// in front.
        imageId: imageID.replace(/^[\w-]+:\/\//, ""),
        restarts: restartCount,
        isRunning: state.running !== null,
        startedAt: state.running?.startedAt ?? null,
        lastStartedAt: lastState.terminated.startedAt,
        waitingReason: state.waiting.reason,
        waitingMessage: state.waiting.message,
        exitCode: state.terminated.exitCode,
        isCrashLooping: keepsFailing && status.phase !== "Failed",
      };
    },
  );
}

/** Returns when the oldest running main container of a pod started; null if none runs. */
export function mainStart({ containers }: Pod): number | null {
  return oldestStart(containers.filter(({ role }) => role === "main"));
}

export function oldestStart(containers: readonly PodContainer[]): number | null {
  const starts = containers.flatMap(({ startedAt }) => startedAt ?? []);
  return starts.length === 0 ? null : Math.min(...starts);
}

/** Returns the names of the containers that mount the cluster CA. */
function findCaUsers({ metadata, spec }: PodFields, tokens: ReadonlySet<string>): readonly string[] {
  const volumes = spec.volumes.filter((volume) =>
    listVolumeObjects(volume).some(({ kind, name }) =>
      kind === "secrets" ? tokens.has(`${metadata.namespace}/${name}`) : name === rootCa,
    ),
  );
  return allContainers(spec)
    .filter(({ volumeMounts }) => volumeMounts.some(({ name }) => volumes.some((one) => one.name === name)))
    .map(({ name }) => name);
}

function findController({
  metadata,
  spec,
}: PodOutline): Pick<Workload, "kind" | "name" | "owner" | "runsOnce"> {
  const owner = metadata.ownerReferences.find(({ controller }) => controller);
  // A Node owns the mirror of a static pod, and does not restart the pod when the mirror is deleted.
  if (owner === undefined || owner.kind === "Node") return { kind: "pod", name: metadata.name };
  const { apiVersion, kind, name } = owner;
  // Other API groups have kinds of the same names, which kubectl rollout does not restart.
  if (apiVersion.startsWith("apps/")) {
    if (kind === "DaemonSet") return { kind: "daemonset", name };
    if (kind === "StatefulSet") return { kind: "statefulset", name };
    // A Deployment names its ReplicaSets NAME-HASH.
    const suffix = `-${metadata.labels["pod-template-hash"] ?? ""}`;
    if (kind === "ReplicaSet" && name.endsWith(suffix))
      return { kind: "deployment", name: name.slice(0, -suffix.length) };
  }
  return {
    kind: "pod",
    name: metadata.name,
    owner: { kind, name },
    ...(spec.restartPolicy !== "Always" && { runsOnce: true }),
  };
}

export function podPath({ namespace, name }: Pick<Pod, "namespace" | "name">): string {
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(name)}`;
}

export async function readPod(client: KubeClient, pod: Pick<Pod, "namespace" | "name">): Promise<Pod | null> {
  const item = await client.get(podPath(pod));
  return item && parsePod(item);
}

/** Lists the pods of a namespace, or of the cluster if it is null. Only one page of unparsed objects is in memory at a time. */
export async function listPods(
  client: KubeClient,
  namespace: string | null,
  { tokens = new Set(), ...options }: KubeListOptions & { readonly tokens?: ReadonlySet<string> } = {},
): Promise<readonly Pod[]> {
  const path = namespace === null ? "/api/v1/pods" : `/api/v1/namespaces/${namespace}/pods`;
  // Pods repeat if the list expires and starts again.
  const pods = new Map<string, Pod>();
  for await (const page of client.pages(path, options))
    for (const pod of page.map((item) => parsePodWithTokens(item, tokens)))
      pods.set(`${pod.namespace}/${pod.name}`, pod);
  return [...pods.values()];
}

/** Returns the log at `path`, or the empty string if the container has not started (400) or the pod is gone (404). */
export async function readPodLog(
  client: KubeClient,
  path: string,
  options: KubeRequestOptions = {},
): Promise<string> {
  try {
    return await client.text(path, options);
  } catch (error) {
    if (refusalStatus(error) === 400 || refusalStatus(error) === 404) return "";
    throw error;
  }
}
