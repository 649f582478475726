// Keeps a certificate that no profile lists, and that cannot be written, from blocking the renewal of the control plane.
import { isAppError } from "../core/model/errors.ts";
import type { Plan } from "../core/model/plan.ts";
import { isNamed } from "../core/plan/named.ts";
import { hasChanges } from "../core/plan/steps.ts";
import type { Facts, SlotFacts } from "../core/policy/facts.ts";
import type { Stores } from "./session-ports.ts";

/** Leaves such certificates out unless they were named or nothing else is due. A plan that keeps them fails before its first write, with advice. */
export async function planWithoutUnwritable(
  facts: Facts,
  stores: Stores,
  build: (facts: Facts) => Plan,
): Promise<Plan> {
  const plan = build(facts);
  const unlisted = plan.decisions
    .flatMap(({ slot, action }) => (action === "renew" ? (facts.slots.get(slot) ?? []) : []))
    .filter(({ slot }) => slot.isAdopted === true && !isNamed(slot, plan.request));
  const marked = (await Promise.all(unlisted.map((slot) => markIfUnwritable(slot, stores)))).flat();
  if (marked.length === 0) return plan;
  const slots = new Map([...facts.slots, ...marked.map((one) => [one.slot.id, one] as const)]);
  const rest = build({ ...facts, slots });
  return hasChanges(rest) ? rest : plan;
}

async function markIfUnwritable(slot: SlotFacts, stores: Stores): Promise<readonly SlotFacts[]> {
  const { holder, node } = slot.slot;
  const files = holder.form === "kubeconfig" ? [holder.file] : [holder.certificate, holder.key ?? []].flat();
  for (const file of files) {
    const error = await stores.get(node)?.preflight(file);
    if (isAppError(error, "store-write-failed")) return [{ ...slot, unwritable: error.params.cause }];
  }
  return [];
}
