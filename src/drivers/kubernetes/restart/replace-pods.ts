// Restarts the pods of a workload one at a time. Every pod gets its whole grace period.
import { countReady } from "../../../core/checks/restart/choose-restart.ts";
import { countExpected } from "../../../core/checks/restart/restart-progress.ts";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import { makeReason, ReasonError, type Reason } from "../../../core/model/reason.ts";
import { requestEviction } from "../resources/disruption-budgets.ts";
import { podPath, readPod } from "../resources/pods.ts";
import { readController } from "../resources/workloads.ts";
import { awaitPods, pollWorkload, watchUntil, type WorkloadRestart } from "./workload-restart.ts";

interface PodRestart {
  /** Returns false, with nothing changed, if a disruption budget forbids the restart for now. */
  readonly begin: (pod: Pod) => Promise<boolean>;
  readonly finish: (pod: Pod) => Promise<void>;
}

export function evictPods(restart: WorkloadRestart): Promise<void> {
  const { client, state } = restart;
  return restartInTurn(restart, {
    begin: async (pod) => {
      if ((await tryEviction(restart, pod)) || isAbandoned(restart, pod)) return true;
      if (!state.mayDeletePods || !(await isExempt(restart, pod))) return false;
      await client.remove(podPath(pod));
      return true;
    },
    finish: (pod) => awaitGone(restart, pod),
  });
}

export function deletePods(restart: WorkloadRestart): Promise<void> {
  return restartInTurn(restart, {
    begin: async (pod) => {
      if (!(await isGone(restart, pod))) await restart.client.remove(podPath(pod));
      return true;
    },
    finish: (pod) => awaitGone(restart, pod),
  });
}

/** Checks whether the disruption budgets allow stopping a pod by other means than an eviction. */
export async function isAllowedToStop(restart: WorkloadRestart, pod: Pod): Promise<boolean> {
  return !restart.isBudgeted || (await isExempt(restart, pod)) || tryEviction(restart, pod, { dryRun: true });
}

async function tryEviction(
  restart: WorkloadRestart,
  pod: Pod,
  options: { readonly dryRun?: true } = {},
): Promise<boolean> {
  return (await isGone(restart, pod)) || requestEviction(restart.client, pod, options);
}

/** A pod that is unready with an expired certificate does not recover, so its budget would forbid the eviction forever. */
async function isExempt({ client, request, state }: WorkloadRestart, pod: Pod): Promise<boolean> {
  if (!state.hasBudget || !request.expiredPods?.includes(pod.uid) || state.offlineNodes.includes(pod.node))
    return false;
  const current = await readPod(client, pod);
  return current?.uid === pod.uid && !current.isReady;
}

async function isGone({ client }: WorkloadRestart, pod: Pod): Promise<boolean> {
  return (await readPod(client, pod))?.uid !== pod.uid;
}

async function awaitGone(restart: WorkloadRestart, pod: Pod): Promise<void> {
  if (!isAbandoned(restart, pod) && !(await watchUntil(restart, () => isGone(restart, pod))))
    throw new ReasonError(makeReason("pod-not-terminated", { pod: pod.name }));
}

/** The pod of an offline node stops when the node returns. It is not waited for, unless it may be the member of a quorum. */
function isAbandoned({ state: { workload, offlineNodes } }: WorkloadRestart, { node }: Pod): boolean {
  return (workload.kind === "daemonset" || workload.kind === "deployment") && offlineNodes.includes(node);
}

/**
 * Restarts each stale pod. A Ready pod is restarted only while no other pod is missing or unready, so the unready
 * ones go first. Those of a controller are restarted together, because they may need each other to become Ready.
 */
export async function restartInTurn(restart: WorkloadRestart, method: PodRestart): Promise<void> {
  const { state, signal, timer } = restart;
  const unready = state.stale.filter(({ isReady }) => !isReady);
  const queues = state.controller === null ? [new Set(unready)] : unready.map((pod) => new Set([pod]));
  const restarts = queues.map(async (queue) => {
    while (queue.size > 0) await restartNext(restart, queue, method);
  });
  for (const result of await Promise.allSettled(restarts))
    if (result.status === "rejected") throw result.reason;

  const minReadyMs = (state.controller?.minReadySeconds ?? 0) * 1000;
  const ready = new Set(state.stale.filter(({ isReady }) => isReady));
  while (ready.size > 0) {
    let missing = await awaitReplacements(restart);
    if (missing === null && minReadyMs > 0 && ready.size < state.stale.length) {
      await timer.sleep(minReadyMs, signal);
      missing = await awaitReplacements(restart);
    }
    if (missing !== null) throw new ReasonError(makeReason("pod-left-running", { pod: firstName(ready) }));
    signal?.throwIfAborted();
    await restartNext(restart, ready, method);
  }
}

/** Restarts one pod and removes it from the queue. Each poll tries the next pod, because a budget may protect only a primary. */
async function restartNext(
  restart: WorkloadRestart,
  queue: Set<Pod>,
  { begin, finish }: PodRestart,
): Promise<void> {
  const pods = [...queue];
  const hasBegun = await pollWorkload(restart, async () => {
    if (pods[0] === undefined || (await begin(pods[0]))) return true;
    pods.push(...pods.splice(0, 1));
    return false;
  });
  const [pod] = pods;
  if (!hasBegun || pod === undefined)
    throw new ReasonError(makeReason("eviction-blocked", { pod: firstName(queue) }));
  queue.delete(pod);
  await finish(pod);
}

function firstName([first]: ReadonlySet<Pod>): string {
  return first?.name ?? "";
}

/** Waits until the workload has all its pods and they are Ready. Returns null, or what is still missing. */
export function awaitReplacements(restart: WorkloadRestart): Promise<Reason | null> {
  const { state, request } = restart;
  return awaitPods(restart, async (all) => {
    const pods = all.filter((pod) => !isAbandoned(restart, pod));
    const wanted = await countWanted(restart, all);
    const completed = state.workload.runsOnce ? pods.filter(({ phase }) => phase === "Succeeded").length : 0;
    const ready = countReady(pods) + completed;
    if (ready < wanted) return makeReason("pods-ready", { count: ready, total: wanted });
    const draining = pods.find(({ uid, deletedAt }) => deletedAt !== null && request.pods?.includes(uid));
    return draining === undefined ? null : makeReason("pod-not-terminated", { pod: draining.name });
  });
}

async function countWanted(restart: WorkloadRestart, pods: readonly Pod[]): Promise<number> {
  const { client, state, request } = restart;
  const active = pods.filter((pod) => pod.isActive && !isAbandoned(restart, pod)).length;
  if (state.controller === null) {
    // The request also counts the pods that an earlier attempt has evicted, and that have no replacement yet.
    return state.workload.owner === undefined
      ? active
      : Math.max(active, state.pods.length, request.pods?.length ?? 0);
  }
  // An autoscaler may change the number.
  const { replicas = 0 } = (await readController(client, state.workload)) ?? {};
  if (state.workload.kind === "deployment")
    return (
      countExpected(state, replicas, request.pods) -
      pods.filter((pod) => pod.isActive && isAbandoned(restart, pod)).length
    );
  if (state.workload.kind !== "daemonset" || state.offlineNodes.length === 0) return replicas;
  // A DaemonSet counts an unreachable node only if it tolerates the node's taint.
  const online = state.pods.filter((pod) => !isAbandoned(restart, pod)).length;
  return Math.max(active, online, replicas - state.offlineNodes.length);
}
