// Finds the certificate copies that pods mount. A pod that reads only a copy must be restarted when that copy is replaced. Pure.
import { findOriginalSlot } from "../../checks/certificates/originals.ts";
import type { Facts } from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import type { LiveFacts } from "../../model/cluster/live.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import type { Phase } from "../../model/plan/plan.ts";

/**
 * Returns the IDs of the certificate copies that a plan replaces and that a pod or another process reads. `files` are the
 * plan's phases that change files.
 */
export function findWrittenCopies(
  facts: Facts,
  live: readonly LiveFacts[],
  files: readonly Phase[],
): readonly SlotId[] {
  const steps = files.flatMap(({ nodes }) => nodes.flatMap((node) => node.steps));
  const written = new Set(steps.flatMap((step) => (step.kind === "swap" ? [step.object] : [])));
  const mounted = live.flatMap(({ inventory }) =>
    inventory.processes.flatMap(({ isInPod, isOther, declared, reads }) =>
      isInPod || isOther || declared ? reads : [],
    ),
  );
  return [...mounted, ...live.flatMap((each) => findPodLogins(facts, each))].filter((id) => {
    const slot = facts.slots.get(id)?.slot;
    if (slot?.management !== "copy") return false;
    const { holder } = slot;
    return written.has(formatAddress(holder.form === "pem" ? holder.certificate : holder.file));
  });
}

/**
 * Returns the IDs of the kubeconfigs in a hosted control plane that hold a copy of a managed certificate. If there is no
 * admin.conf, one of these kubeconfigs is used to verify the API server.
 */
export function findPodLogins(facts: Facts, { inventory }: LiveFacts): readonly SlotId[] {
  if (!inventory.processes.some(({ isInPod }) => isInPod)) return [];
  return [...facts.slots.values()]
    .filter((copy) => copy.slot.holder.form === "kubeconfig" && findOriginalSlot(facts, copy) !== null)
    .map(({ slot }) => slot.id);
}
