// Delays a controller-manager's new kubeconfig until enough nodes are ready. The kubelet keeps restarting a failed
// controller-manager, so delaying only the planned restart would have no effect. Pure.
import { type Facts, isSlotRefused } from "../../checks/facts.ts";
import { controllerManagerConsumer } from "../../checks/nodes/consumers.ts";
import { formatAddress } from "../../model/address.ts";
import type { LiveFacts } from "../../model/cluster/live.ts";
import type { Step } from "../../model/plan/plan.ts";
import { hasReason, noReason } from "../../model/reason.ts";

/**
 * Finds the controller-manager kubeconfigs that must not be replaced until enough nodes are Ready. These are the
 * kubeconfigs that no other process reads and that currently do not work, because of their certificate or their server. Returns one set
 * that contains both their certificate IDs and their file addresses.
 */
export function findDelayedKubeconfigs(facts: Facts, live: readonly LiveFacts[]): ReadonlySet<string> {
  const delayed = live.flatMap(({ inventory: { processes }, processes: states }) => {
    const others = new Set(
      processes.flatMap(({ consumer, reads }) => (consumer === controllerManagerConsumer ? [] : reads)),
    );
    const own = processes.find(({ consumer }) => consumer === controllerManagerConsumer);
    const hasMoved = hasReason(
      states.get(controllerManagerConsumer)?.healthFailure?.reason ?? noReason,
      "address-gone",
    );
    return (own?.reads ?? []).filter((slot) => !others.has(slot) && (hasMoved || isSlotRefused(facts, slot)));
  });
  const objects = delayed.flatMap((id) => {
    const holder = facts.slots.get(id)?.slot.holder;
    return holder?.form === "kubeconfig" ? [id, formatAddress(holder.file)] : [];
  });
  return new Set(objects);
}

/**
 * Checks whether a step replaces or verifies a controller-manager kubeconfig whose replacement is delayed until enough
 * nodes are Ready. `delayed` is the result of `findDelayedKubeconfigs`.
 */
export function isDelayedStep(delayed: ReadonlySet<string>, step: Step): boolean {
  if (step.kind === "swap") return delayed.has(step.object);
  return step.kind === "prove" && delayed.has(step.slot);
}
