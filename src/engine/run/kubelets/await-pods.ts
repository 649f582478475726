// Waits until the pods of restarted kubelets receive traffic again.
import {
  type AwaitedPod,
  listAwaitedPods,
  listUnrecovered,
} from "../../../core/checks/restart/kubelet-batches.ts";
import type { NodeName } from "../../../core/model/address.ts";
import type { Availability } from "../../../core/model/cluster/availability.ts";
import { distinct } from "../../../core/model/distinct.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { Timer } from "../../ports/live.ts";
import type { ProcessInstance } from "../../ports/node-processes.ts";
import { poll } from "../../ports/poll.ts";
import { mapInParallel } from "../batches.ts";
import { livePortsForNode, type RunContext } from "../run-context.ts";
import type { AvailabilityReader } from "./availability-reader.ts";

const shortestPollMs = 1000;
const longestPollMs = 10_000;
/** The time for kube-proxy and ingress controllers to apply the endpoints. No API reports that they have. */
const propagationMs = 5000;

export interface PodWatch {
  readonly read: AvailabilityReader;
  readonly timer: Timer;
}

/** The running kubelet of each node. */
type Kubelets = ReadonlyMap<NodeName, ProcessInstance>;

/**
 * Waits for the pods in `known` whose kubelet is not one of `previous`. Pods that do not recover in time are only reported.
 * @param previous null if `known` was read after the restarts
 */
export async function awaitPods(
  context: RunContext,
  watch: PodWatch,
  known: Availability,
  previous: Kubelets | null,
): Promise<void> {
  const kubelets = await observeKubelets(context, known);
  const awaited = known.nodes.flatMap((node) => {
    const kubelet = kubelets.get(node.node);
    if (kubelet === undefined || kubelet.id === previous?.get(node.node)?.id) return [];
    return listAwaitedPods(node, known.groups, {
      startedAt: kubelet.startedAt,
      isReadBefore: previous !== null,
    });
  });
  if (awaited.length === 0) return;
  const nodes = distinct(awaited.map(({ node }) => node));
  context.emit({ type: "pods-awaited", nodes, pods: awaited.length });
  const late = await awaitRecovery(context, watch, { nodes, awaited });
  for (const node of distinct(late.map((pod) => pod.node))) {
    const names = late.flatMap((pod) => (pod.node === node ? pod.name : []));
    context.emit({ type: "availability-warning", warning: { code: "pods-not-ready", node, names } });
  }
}

/** Polls until every pod has timed out, or is healthy both before and after the propagation time. Returns those that timed out. */
async function awaitRecovery(
  context: RunContext,
  { read, timer }: PodWatch,
  { nodes, awaited }: { readonly nodes: readonly NodeName[]; readonly awaited: readonly AwaitedPod[] },
): Promise<readonly AwaitedPod[]> {
  let wasSettled = false;
  const { last } = await poll(
    async ({ waitedMs }) => {
      const isSettled = (state: Availability | null): boolean =>
        state === null
          ? awaited.every(({ reportMs }) => waitedMs >= reportMs)
          : listUnrecovered(awaited, state, waitedMs).every(({ timeoutMs }) => waitedMs >= timeoutMs);
      // The endpoints of a namespace can be large, so they are read only once the pods are ready.
      const pods: Availability | null = wasSettled ? null : await read(nodes, "pods");
      const state: Availability | null = wasSettled || isSettled(pods) ? await read(nodes, "groups") : pods;
      if (wasSettled && isSettled(state))
        return state === null ? [] : listUnrecovered(awaited, state, waitedMs);
      wasSettled = isSettled(state);
      return null;
    },
    {
      waitingFor: { kind: "pods", node: nodes.join(", ") },
      timer,
      signal: context.signal,
      // Each pod has its own timeout.
      timeoutMs: Infinity,
      intervalMs: (_, { waitedMs }) =>
        wasSettled ? propagationMs : Math.min(Math.max(shortestPollMs, waitedMs / 10), longestPollMs),
      until: (late) => late !== null,
    },
  );
  return last ?? [];
}

/** Finds the kubelets of the nodes whose pods may be awaited. An unreachable node is left to its restart step. */
export async function observeKubelets(
  context: RunContext,
  { nodes, groups }: Availability,
): Promise<Kubelets> {
  const found = await mapInParallel(groups.length === 0 ? [] : nodes, async ({ node }) => {
    try {
      const { instances } = await livePortsForNode(context, node).processes.observe("kubelet");
      const running = instances.find(({ state }) => state === "running");
      return running === undefined ? [] : [[node, running] as const];
    } catch (error) {
      if (isAppError(error) && error.code !== "interrupted") return [];
      throw error;
    }
  });
  return new Map(found.flat());
}
