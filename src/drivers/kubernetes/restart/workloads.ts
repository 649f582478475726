// Reads the state of processes that run in a workload's pods, and restarts them.
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import type { Startability } from "../../../core/model/live.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import type { Reason, ReasonOrText } from "../../../core/model/reason.ts";
import type { Timer } from "../../../engine/ports/live.ts";
import type { NodeProcesses, ProcessInstance, ReviveOptions } from "../../../engine/ports/node-processes.ts";
import type { Access, KubeRequestOptions, KubeClient } from "../client/client.ts";
import { parseHostedPath, type ObjectPath, formatHostedPath, objectApiPath } from "../paths.ts";
import { readContainerStatuses, isRunning, podName, listWorkloadPods, readTemplateSpec } from "../pods.ts";
import {
  chooseRestartMethod,
  findUnrestartable,
  type RestartMethod,
  type WorkloadState,
} from "./restart-method.ts";
import { deletePods, restartContainers } from "./restart-pods.ts";
import { readRolloutStatus, readSchedulingFailure, restoreStrategy, rollOut } from "./rollout.ts";
import type { WorkloadRestart } from "./workload-restart.ts";

/** A process that loads certificates, and the Kubernetes workload whose pods run it. One workload can run several such processes. */
export interface WorkloadConsumer {
  readonly name: string;
  readonly manifest: string;
}

export interface WorkloadsOptions {
  readonly client: KubeClient;
  readonly consumers: readonly WorkloadConsumer[];
  readonly timer: Timer;
  /** Returns the current time in milliseconds since the epoch. */
  readonly now: () => number;
  readonly pollMs?: number;
}

const workloadGone: Reason = "its workload no longer exists";

export function openWorkloads(options: WorkloadsOptions): NodeProcesses {
  const { client, consumers, now } = options;
  const read = (consumer: string, requestOptions: KubeRequestOptions = {}): Promise<WorkloadState> => {
    const path = parseHostedPath(consumers.find(({ name }) => name === consumer)?.manifest ?? "");
    if (path === null) throw new TypeError(`unknown consumer ${consumer}`);
    return query(consumer, async () => {
      const [object, pods] = await Promise.all([
        client.get(objectApiPath(path), requestOptions),
        listWorkloadPods(client, path, requestOptions),
      ]);
      return { path, object: object ?? {}, pods };
    });
  };
  return {
    restartsAutomatically: () => false,
    observe: async (consumer, requestOptions) => {
      const state = await read(consumer, requestOptions);
      const isOff = state.pods.length === 0 && objectOrEmpty(state.object["spec"])["replicas"] === 0;
      return {
        consumer,
        through: describeWorkload(state.path),
        instances: state.pods.map((pod) => toInstance(pod, consumer, state)),
        ...(isOff ? { isOff } : {}),
      };
    },
    startability: async (consumer) => {
      const state = await read(consumer);
      return query(consumer, () => checkRestart(client, consumer, state));
    },
    stop: async (consumer) => {
      throw new TypeError(`${consumer} is restarted, never stopped`);
    },
    revive: async (consumer, wanted) =>
      restartWorkload(options, await read(consumer), { ...wanted, consumer }),
    describeWait: async (consumer, requestOptions) => {
      const { path, object, pods } = await read(consumer, requestOptions);
      if (!("spec" in object)) return workloadGone;
      const status = readRolloutStatus(path, object);
      if (status !== null) return pods.map(readSchedulingFailure).find((message) => message !== "") ?? status;
      return pods.some((pod) => terminatesSoon(pod, now()))
        ? ("an old pod is still terminating" satisfies Reason)
        : null;
    },
    restore: async () => {
      const restored: string[] = [];
      for (const { name, manifest } of consumers) {
        const path = parseHostedPath(manifest);
        if (path?.kind === "deployments" && (await query(name, () => restoreStrategy(client, path))))
          restored.push(manifest);
      }
      return restored;
    },
  };
}

function describeWorkload({ kind, name, namespace }: ObjectPath): string {
  return `${kind}/${name} in ${namespace}`;
}

async function query<T>(consumer: string, request: () => Promise<T>): Promise<T> {
  try {
    return await request();
  } catch (error) {
    if (!isAppError(error)) throw error;
    throw new AppError("process-unknowable", { consumer, tried: [toFailureReason(error)] }, { cause: error });
  }
}

/**
 * Describes a pod as a process instance. A container restart makes it a new instance, because the container has reloaded its
 * files.
 */
function toInstance(pod: Json, consumer: string, state: WorkloadState): ProcessInstance {
  const all = readContainerStatuses(pod["status"]);
  const restarts = all.reduce((sum, { restartCount }) => sum + Number(restartCount ?? 0), 0);
  // Ignore an etcd that is never restarted: its start time is unrelated to that of the pod's other containers.
  const ignored = isReloadOnly(consumer, state) ? new Set() : findUnrestartable(state);
  const containers = all.filter(({ name }) => !ignored.has(stringOrEmpty(name)));
  const starts = containers
    .map((status) =>
      Date.parse(stringOrEmpty(objectOrEmpty(objectOrEmpty(status["state"])["running"])["startedAt"])),
    )
    .filter((at) => !Number.isNaN(at));
  // The replacement of a StatefulSet's pod has the same name.
  const uid =
    state.path.kind === "statefulsets" ? `/${stringOrEmpty(objectOrEmpty(pod["metadata"])["uid"])}` : "";
  return {
    id: `${podName(pod)}${uid}@${restarts}`,
    state: isRunning(pod) ? "running" : "exited",
    startedAt: starts.length === 0 ? null : Math.min(...starts),
    image: stringOrEmpty(containers[0]?.["image"]) || null,
    pid: null,
  };
}

/** Checks whether the consumer is an etcd that would lose its data in any kind of restart. */
function isReloadOnly(consumer: string, state: WorkloadState): boolean {
  const unrestartable = findUnrestartable(state);
  const containers = arrayOrEmpty(readTemplateSpec(state.object)["containers"]).map(objectOrEmpty);
  const isAlone = containers.every(({ name }) => unrestartable.has(stringOrEmpty(name)));
  return unrestartable.size > 0 && (consumer === "etcd" || isAlone);
}

async function checkRestart(
  client: KubeClient,
  consumer: string,
  state: WorkloadState,
): Promise<Startability> {
  if (isReloadOnly(consumer, state)) return { state: "reload-only" };
  const method = await chooseRestartMethod(client, state);
  const { namespace, kind, name } = state.path;
  const pods = { group: "", resource: "pods", namespace };
  const needed: Readonly<Record<RestartMethod, Access>> = {
    rollout: { verb: "patch", group: "apps", resource: kind, namespace, name },
    "delete-pods": { ...pods, verb: "delete" },
    "in-place": { ...pods, verb: "patch" },
  };
  if (!(await client.isAllowed(needed[method])))
    return { state: "cannot", why: method === "rollout" ? "forbidden" : "pods-forbidden" };
  if (method !== "rollout") return { state: "can", method };
  return objectOrEmpty(state.object["spec"])["paused"] === true
    ? { state: "cannot", why: "paused" }
    : { state: "can" };
}

const methods: Readonly<Record<RestartMethod, (restart: WorkloadRestart) => Promise<void>>> = {
  rollout: rollOut,
  "delete-pods": deletePods,
  "in-place": restartContainers,
};

/**
 * Restarts a workload. The method is chosen from its current state, never from a plan, so that resume and rollback also protect
 * the data.
 */
async function restartWorkload(
  { client, timer, now, pollMs = 250 }: WorkloadsOptions,
  state: WorkloadState,
  { consumer, timeoutSeconds, signal }: ReviveOptions & { readonly consumer: string },
): Promise<void> {
  const failure = (reason: ReasonOrText): AppError =>
    new AppError("bounce-failed", {
      consumer,
      stage: "return",
      where: describeWorkload(state.path),
      reason,
      workload: formatHostedPath(state.path),
    });
  if (!("spec" in state.object)) throw failure(workloadGone);
  if (isReloadOnly(consumer, state))
    throw failure("a restart would delete its data, which is not on a volume" satisfies Reason);
  const annotations = { "kubectl.kubernetes.io/restartedAt": new Date(now()).toISOString() };
  signal?.throwIfAborted();
  try {
    const restart = methods[await chooseRestartMethod(client, state)];
    await restart({
      client,
      timer,
      pollMs,
      state,
      annotations,
      timeoutMs: timeoutSeconds * 1000,
      signal,
      failure,
    });
  } catch (error) {
    if (isAppError(error, "api-refused")) throw failure(toFailureReason(error));
    throw error;
  }
}

/** A pod with a longer grace period is not waited for. */
const maxTerminationMs = 60_000;

/**
 * Checks whether a deleted pod will be killed soon, by its `deletionTimestamp`. It keeps using its old certificates until then.
 * A pod that is long overdue is not waited for, because a pod on an offline node stays Terminating until the node returns.
 */
function terminatesSoon({ metadata }: Json, now: number): boolean {
  const killedAt = Date.parse(stringOrEmpty(objectOrEmpty(metadata)["deletionTimestamp"]));
  return Math.abs(killedAt - now) < maxTerminationMs;
}
