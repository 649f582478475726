// Presents the workloads of a hosted control plane as processes that the engine can observe and restart.
import {
  chooseRestart,
  findUnrestartable,
  hasOnlyUnrestartable,
  listPodVerbs,
} from "../../../core/checks/restart/choose-restart.ts";
import { hasDowntime } from "../../../core/checks/restart/restart-gap.ts";
import {
  describeRollout,
  findSchedulingFailure,
  replacementSeconds,
} from "../../../core/checks/restart/restart-progress.ts";
import type { Controller } from "../../../core/model/cluster/controller.ts";
import {
  type ObjectPath,
  formatHostedPath,
  parseHostedPath,
} from "../../../core/model/cluster/hosted-path.ts";
import type { Startability } from "../../../core/model/cluster/live.ts";
import { isRunning, type Pod } from "../../../core/model/cluster/pod.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { type Reason, ReasonError, makeReason } from "../../../core/model/reason.ts";
import type { RestartRequest } from "../../../engine/ports/cluster-api.ts";
import type { Timer } from "../../../engine/ports/live.ts";
import type { NodeProcesses, ProcessInstance, ReviveOptions } from "../../../engine/ports/node-processes.ts";
import type { KubeRequestOptions, KubeClient } from "../client/client.ts";
import { oldestStart } from "../resources/pods.ts";
import { listSelectedPods, readController, toWorkloadName } from "../resources/workloads.ts";
import { findStrictBudget, mayChangePods, readWorkloadState } from "./read-state.ts";
import { hasSavedStrategy } from "./recreate.ts";
import { refusalReasons, restartWorkload, toRequirements } from "./restart-workload.ts";
import { restoreStrategy } from "./rollout.ts";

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

interface Hosted {
  readonly path: ObjectPath;
  readonly controller: Controller | null;
  readonly pods: readonly Pod[];
}

export function openWorkloads(options: WorkloadsOptions): NodeProcesses {
  const { client, consumers, now } = options;
  const read = (consumer: string, requestOptions: KubeRequestOptions = {}): Promise<Hosted> => {
    const path = parseHostedPath(consumers.find(({ name }) => name === consumer)?.manifest ?? "");
    if (path === null) throw new TypeError(`unknown consumer ${consumer}`);
    return query(consumer, async () => {
      const controller = await readController(client, toWorkloadName(path), requestOptions);
      return { path, controller, pods: await listSelectedPods(client, controller, requestOptions) };
    });
  };
  return {
    restartsAutomatically: () => false,
    observe: async (consumer, requestOptions) => {
      const state = await read(consumer, requestOptions);
      const isOff = state.pods.length === 0 && state.controller?.isScaledDown === true;
      return {
        consumer,
        through: describeWorkload(state.path),
        instances: state.pods.map((pod) => toInstance(pod, consumer, state)),
        ...(isOff ? { isOff } : {}),
      };
    },
    startability: async (consumer) => {
      const state = await read(consumer);
      return query(consumer, () => checkRestart(options, consumer, state));
    },
    stop: async (consumer) => {
      throw new TypeError(`${consumer} is restarted, never stopped`);
    },
    revive: async (consumer, wanted) => revive(options, await read(consumer), { ...wanted, consumer }),
    restartSeconds: async (consumer) => {
      const state = await read(consumer);
      return (state.controller?.replicas ?? 0) * replacementSeconds({ ...state, hasBudget: false });
    },
    describeWait: async (consumer, requestOptions) => {
      const { controller, pods } = await read(consumer, requestOptions);
      const status = describeRollout(controller);
      if (status !== null) return findSchedulingFailure(pods) ?? status;
      return pods.some((pod) => terminatesSoon(pod, now())) ? makeReason("old-pod-terminating") : null;
    },
    hasChangedStrategy: async (consumer) => {
      const { controller } = await read(consumer);
      return controller !== null && hasSavedStrategy(controller);
    },
    restore: async (only) => {
      const restored: string[] = [];
      for (const { name, manifest } of consumers.filter((one) => one.name === (only ?? one.name))) {
        const path = parseHostedPath(manifest);
        if (path?.kind === "deployments" && (await query(name, () => tryRestore(options, path))))
          restored.push(manifest);
      }
      return restored;
    },
  };
}

/** A pod that does not end must not block the other workloads. The restart of its own workload reports it. */
async function tryRestore(options: WorkloadsOptions, path: ObjectPath): Promise<boolean> {
  try {
    return await restoreStrategy(options, toWorkloadName(path));
  } catch (error) {
    if (error instanceof ReasonError) return false;
    throw error;
  }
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
function toInstance(pod: Pod, consumer: string, state: Hosted): ProcessInstance {
  const all = pod.containers.filter(({ role }) => role === "main");
  const restarts = all.reduce((sum, one) => sum + one.restarts, 0);
  // Ignore an etcd that is never restarted: its start time is unrelated to that of the pod's other containers.
  const ignored = isReloadOnly(consumer, state) ? new Set() : findUnrestartable(state);
  const containers = all.filter(({ name }) => !ignored.has(name));
  // The replacement of a StatefulSet's pod has the same name.
  const uid = state.path.kind === "statefulsets" ? `/${pod.uid}` : "";
  return {
    id: `${pod.name}${uid}@${restarts}`,
    state: isRunning(pod) ? "running" : "exited",
    startedAt: oldestStart(containers),
    image: containers[0]?.reportedImage || null,
    pid: null,
  };
}

/** Checks whether the consumer is an etcd that would lose its data in any kind of restart. */
function isReloadOnly(consumer: string, state: Hosted): boolean {
  return consumer === "etcd" ? findUnrestartable(state).size > 0 : hasOnlyUnrestartable(state);
}

/** The profile names the workload, which approves the loss of its emptyDir volumes. Those of etcd, and ephemeral volumes, are kept. */
function toRequest({ path }: Hosted, markedAt: number): RestartRequest {
  return {
    workload: { ...toWorkloadName(path), hasEmptyDir: true },
    pods: null,
    markedAt,
    isControlPlane: true,
  };
}

async function checkRestart(
  { client, now }: WorkloadsOptions,
  consumer: string,
  hosted: Hosted,
): Promise<Startability> {
  if (isReloadOnly(consumer, hosted)) return { state: "reload-only" };
  if (hosted.controller === null) return { state: "can" };
  const { namespace, kind: resource, name } = hosted.path;
  const request = toRequest(hosted, now());
  const state = await readWorkloadState(client, request, hosted.controller);
  const choice = chooseRestart(state, toRequirements(request));
  if ("refusal" in choice) throw restartFailure(consumer, hosted, refusalReasons[choice.refusal]);
  const { method } = choice;
  // The health check of a control plane waits for a complete rollout.
  if (hosted.controller.isPaused && method !== "in-place") return { state: "cannot", why: "paused" };
  const { stopsFirst } = hosted.controller.workload;
  const unsafe = stopsFirst && { stopsFirst: true as const };
  const can = {
    state: "can",
    ...(state.hasBudget && { hasBudget: true as const }),
    ...(state.budgetFailure && { budgetFailure: state.budgetFailure }),
    ...(hasDowntime(hosted.controller) && unsafe),
  } as const;
  if (method === "rollout" || method === "handover" || method === "recreate") {
    const isAllowed = await client.isAllowed({ verb: "patch", group: "apps", resource, namespace, name });
    if (!isAllowed) return { state: "cannot", why: "forbidden", ...unsafe };
    if (method !== "recreate") return can;
  }
  const verbs = listPodVerbs(state, toRequirements(request));
  for (const verb of verbs)
    if (!(await mayChangePods(client, namespace, verb))) return { state: "cannot", why: "pods-forbidden" };
  const budget = verbs.includes("evict") ? await findStrictBudget(client, state) : undefined;
  if (budget !== undefined) return { state: "cannot", why: "budget", budget: { namespace, name: budget } };
  return { ...can, method: method === "in-place" || method === "recreate" ? method : "delete-pods" };
}

async function revive(
  { client, timer, now, pollMs = 250 }: WorkloadsOptions,
  hosted: Hosted,
  { consumer, timeoutSeconds, signal, expiredInstances = [] }: ReviveOptions & { readonly consumer: string },
): Promise<void> {
  const expiredPods = hosted.pods
    .filter((pod) => expiredInstances.includes(toInstance(pod, consumer, hosted).id))
    .map(({ uid }) => uid);
  const reason = isReloadOnly(consumer, hosted)
    ? refusalReasons["data-in-container"]
    : await restartWorkload(
        { client, timer, pollMs, signal, timeoutMs: timeoutSeconds * 1000 },
        { ...toRequest(hosted, now()), expiredPods },
      );
  if (reason !== null) throw restartFailure(consumer, hosted, reason);
}

function restartFailure(consumer: string, { path }: Hosted, reason: Reason): AppError {
  return new AppError("bounce-failed", {
    consumer,
    stage: "return",
    where: describeWorkload(path),
    reason,
    workload: formatHostedPath(path),
  });
}

/** A pod with a longer grace period is not waited for. */
const maxTerminationMs = 60_000;

/**
 * Checks whether a deleted pod will be killed soon, by its `deletionTimestamp`. It keeps using its old certificates until then.
 * A pod that is long overdue is not waited for, because a pod on an offline node stays Terminating until the node returns.
 */
function terminatesSoon({ deletedAt }: Pod, now: number): boolean {
  return deletedAt !== null && Math.abs(deletedAt - now) < maxTerminationMs;
}
