// Interprets the operator's selection: certificate names, paths, added SANs, or the default selection.
import type { CertificateSlot } from "../model/inventory.ts";
import type { RenewRequest } from "../model/plan.ts";
import type { Facts } from "../policy/facts.ts";

/** Checks whether the operator named this slot, by its kubeadm name or its ID. */
export function isNamed(slot: CertificateSlot, request: Pick<RenewRequest, "names">): boolean {
  return request.names.includes(slot.name) || request.names.includes(slot.id);
}

/** Replaces each path among the names with the slots that discovery found in that file. */
export function withPathsResolved({ inventory, slots }: Facts, request: RenewRequest): RenewRequest {
  const known = new Set([...slots.values()].flatMap(({ slot }) => [slot.id, slot.name]));
  const matches = inventory.nodes.flatMap(({ requested = [] }) => requested);
  const names = request.names.flatMap((name) => {
    const found = known.has(name) ? [] : matches.flatMap((match) => (match.name === name ? match.slots : []));
    return found.length === 0 ? name : found;
  });
  return { ...request, names };
}

/** Returns the requested SANs for a slot. A SAN without a slot applies to the API server certificate. */
export function sansFor(slot: CertificateSlot, request: RenewRequest): RenewRequest["addSans"] {
  return request.addSans.filter((san) => (san.slot ?? "apiserver") === slot.name || san.slot === slot.id);
}

/** Checks whether the operator selected nothing explicitly, in which case the certificates that are due are renewed. */
export function isDefaultSelection({ names, all, addSans }: RenewRequest): boolean {
  return !all && names.length === 0 && addSans.length === 0;
}
