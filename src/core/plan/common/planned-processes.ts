// Adds the processes that a plan restarts to a node's inventory, so that a run can be resumed or rolled back even if a pod or its
// manifest is gone. Pure.
import type { NodeName } from "../../model/address.ts";
import { isVirtualIp } from "../../model/cluster/api-endpoint.ts";
import type { LiveInventory, ProcessSlot } from "../../model/cluster/live.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { RestartStep } from "../../model/plan/live-step.ts";
import type { Plan } from "../../model/plan/plan.ts";
import { listRestartSteps, nodesOfSteps } from "./steps.ts";

/**
 * Returns a node's list of processes, extended by the processes that the plan restarts on that node but that are no longer
 * found there.
 */
export function withPlannedProcesses(inventory: LiveInventory, plan: Plan, node: NodeName): LiveInventory {
  const nodes = nodesOfSteps(plan);
  const known = new Set(inventory.processes.map(({ consumer }) => consumer));
  const planned = [
    ...listVipProcesses(plan, node),
    ...listRestartSteps(plan).flatMap((step) => (nodes.get(step.id) === node ? slotOf(node, step) : [])),
  ];
  const undiscovered = distinctBy(planned, ({ consumer }) => consumer).filter(
    ({ consumer }) => !known.has(consumer),
  );
  return undiscovered.length === 0
    ? inventory
    : { ...inventory, processes: [...inventory.processes, ...undiscovered] };
}

/** Discovery lists kube-vip and keepalived only if they read a certificate. */
function listVipProcesses({ nodes }: Plan, node: NodeName): readonly ProcessSlot[] {
  return (nodes?.routing?.endpoints ?? [])
    .filter(isVirtualIp)
    .flatMap(({ agents }) => agents.filter((agent) => agent.node === node))
    .map(({ runBy }) => ({
      ...runBy,
      node,
      version: null,
      reads: [],
      endpoints: [],
      health: { form: "none" },
      graceSeconds: 30,
    }));
}

function slotOf(node: NodeName, step: RestartStep): ProcessSlot {
  const { consumer, unit, pod, workload, health, graceSeconds } = step;
  return {
    node,
    consumer,
    manifest: workload ?? null,
    ...(unit === undefined ? {} : { unit }),
    ...(pod && { pod: pod.name, container: pod.container }),
    ...(pod?.namespace !== undefined && { namespace: pod.namespace }),
    // A process without a unit was a pod, which only the kubelet can start.
    ...(unit === undefined && workload === undefined && consumer !== "kubelet" ? { isFromApi: true } : {}),
    version: null,
    reads: [],
    endpoints: [],
    health,
    graceSeconds,
  };
}
