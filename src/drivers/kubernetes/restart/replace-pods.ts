// Restarts the pods of a workload one at a time. Every pod gets its whole grace period.
import type { Pod } from "../../../core/model/cluster/pod.ts";
import { makeReason, ReasonError, type ReasonOrText } from "../../../core/model/reason.ts";
import { countReady } from "../../../core/policy/restart/choose-restart.ts";
import { requestEviction } from "../resources/disruption-budgets.ts";
import { podPath, readPod } from "../resources/pods.ts";
import { readController } from "../resources/workloads.ts";
import { awaitPods, waitUntil, type WorkloadRestart } from "./workload-restart.ts";

export function evictPods(restart: WorkloadRestart): Promise<void> {
  return restartInTurn(restart, async (pod) => {
    if (isAbandoned(restart, pod)) await requestEviction(restart.client, pod);
    else await awaitEviction(restart, pod);
    await awaitGone(restart, pod);
  });
}

export function deletePods(restart: WorkloadRestart): Promise<void> {
  return restartInTurn(restart, async (pod) => {
    if (!(await isGone(restart, pod))) await restart.client.remove(podPath(pod));
    await awaitGone(restart, pod);
  });
}

/** Repeats an eviction until the disruption budget allows it. */
export async function awaitEviction(
  restart: WorkloadRestart,
  pod: Pod,
  options: { readonly dryRun?: true } = {},
): Promise<void> {
  const isAllowed = await waitUntil(
    restart,
    async () => (await isGone(restart, pod)) || requestEviction(restart.client, pod, options),
  );
  if (!isAllowed) throw new ReasonError(makeReason("a disruption budget forbids evicting pod {}", pod.name));
}

async function isGone({ client }: WorkloadRestart, pod: Pod): Promise<boolean> {
  return (await readPod(client, pod))?.uid !== pod.uid;
}

async function awaitGone(restart: WorkloadRestart, pod: Pod): Promise<void> {
  if (!isAbandoned(restart, pod) && !(await waitUntil(restart, () => isGone(restart, pod))))
    throw new ReasonError(makeReason("pod {} did not terminate", pod.name));
}

/** The pod of an offline node stops when the node returns. It is not waited for, unless it may be the member of a quorum. */
function isAbandoned({ state: { workload, offlineNodes } }: WorkloadRestart, { node }: Pod): boolean {
  return (workload.kind === "daemonset" || workload.kind === "deployment") && offlineNodes.includes(node);
}

/**
 * Calls `restartPod` for each stale pod. A Ready pod is restarted only while no other pod is missing or unready, so the unready
 * ones go first. Those of a controller are restarted together, because they may need each other to become Ready.
 */
export async function restartInTurn(
  restart: WorkloadRestart,
  restartPod: (pod: Pod) => Promise<void>,
): Promise<void> {
  const { state, signal, timer } = restart;
  const unready = state.stale.filter(({ isReady }) => !isReady);
  for (const group of state.controller === null ? unready.map((pod) => [pod]) : [unready])
    for (const result of await Promise.allSettled(group.map(restartPod)))
      if (result.status === "rejected") throw result.reason;
  const minReadyMs = (state.controller?.minReadySeconds ?? 0) * 1000;
  for (const [index, pod] of state.stale.filter(({ isReady }) => isReady).entries()) {
    let missing = await awaitReplacements(restart);
    if (missing === null && minReadyMs > 0 && index + unready.length > 0) {
      await timer.sleep(minReadyMs, signal);
      missing = await awaitReplacements(restart);
    }
    if (missing !== null)
      throw new ReasonError(makeReason("pod {} was left running because another pod is not Ready", pod.name));
    signal?.throwIfAborted();
    await restartPod(pod);
  }
}

/** Waits until the workload has all its pods and they are Ready. Returns null, or what is still missing. */
export function awaitReplacements(restart: WorkloadRestart): Promise<ReasonOrText | null> {
  const { state, request } = restart;
  return awaitPods(restart, async (all) => {
    const pods = all.filter((pod) => !isAbandoned(restart, pod));
    const wanted = await countWanted(restart, all);
    const completed = state.workload.runsOnce ? pods.filter(({ phase }) => phase === "Succeeded").length : 0;
    const ready = countReady(pods) + completed;
    if (ready < wanted) return makeReason("{} of {} pods are Ready", ready, wanted);
    const draining = pods.find(({ uid, deletedAt }) => deletedAt !== null && request.pods?.includes(uid));
    return draining === undefined ? null : makeReason("pod {} did not terminate", draining.name);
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
    return replicas - pods.filter((pod) => pod.isActive && isAbandoned(restart, pod)).length;
  if (state.workload.kind !== "daemonset" || state.offlineNodes.length === 0) return replicas;
  // A DaemonSet counts an unreachable node only if it tolerates the node's taint.
  const online = state.pods.filter((pod) => !isAbandoned(restart, pod)).length;
  return Math.max(active, online, replicas - state.offlineNodes.length);
}
