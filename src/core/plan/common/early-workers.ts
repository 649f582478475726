// Selects the workers that a recovery cannot leave until the control plane has started. Pure.
import { type Facts, isSlotRefused } from "../../checks/facts.ts";
import { controllerManagerConsumer } from "../../checks/nodes/consumers.ts";
import type { NodeName } from "../../model/address.ts";
import type { LiveFacts, ProcessSlot } from "../../model/cluster/live.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import type { PlanCluster } from "../../model/plan/live-step.ts";
import type { Phase } from "../../model/plan/plan.ts";
import { isLost } from "../recreate/decide.ts";
import { findDelayedKubeconfigs } from "./delayed-kubeconfigs.ts";
import { loadedSlots } from "./kubelet-pair.ts";
import { vitalSlots } from "./still-expired.ts";

/**
 * Returns the workers whose kubelets cannot authenticate, if a controller manager can. A recovery holds a controller manager back by
 * delaying its kubeconfig, which is impossible if that still works, for example after a manual renewal. It then starts with the API,
 * and evicts the pods of these workers about six minutes later.
 */
export function planEarlyWorkers(
  facts: Facts,
  live: readonly LiveFacts[],
  { order, phases }: { readonly order: PlanCluster["order"]; readonly phases: readonly Phase[] },
): Pick<PlanCluster, "earlyWorkers"> {
  if (order !== "outage") return {};
  const processes = live.flatMap(({ inventory }) => inventory.processes);
  const delayed = findDelayedKubeconfigs(facts, live);
  const canEvict = processes.some(
    ({ consumer, reads }) =>
      consumer === controllerManagerConsumer && !reads.some((slot) => delayed.has(slot)),
  );
  const workers = new Set<NodeName>(
    phases.flatMap(({ id, nodes }) => (id === "workers" ? nodes.map(({ node }) => node) : [])),
  );
  const earlyWorkers = processes
    .filter((one) => one.consumer === "kubelet" && workers.has(one.node) && isLockedOut(facts, one))
    .map(({ node }) => node);
  return canEvict && earlyWorkers.length > 0 ? { earlyWorkers } : {};
}

function isLockedOut(facts: Facts, kubelet: ProcessSlot): boolean {
  const isUnusable = (id: SlotId): boolean => {
    const slot = facts.slots.get(id);
    return isSlotRefused(facts, id) || (slot !== undefined && isLost(slot));
  };
  return loadedSlots("kubelet", vitalSlots(kubelet), (id) => !isUnusable(id)).some(isUnusable);
}
