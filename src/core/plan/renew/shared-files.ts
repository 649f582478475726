// Handles certificates that are stored in the same files, as etcd's server and peer certificates can be. Only one is renewed, and it
// represents the others when running processes are checked.
import type { Facts } from "../../checks/facts.ts";
import type { LiveFacts } from "../../model/cluster/live.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import type { Decision } from "../../model/plan/decision.ts";
import { slotStorageKey } from "./skip-unsignable.ts";

/**
 * Finds the certificates that change only because they are stored in the same files as a renewed certificate. Maps the ID of each
 * to the ID of the renewed certificate.
 */
export function mapSharedFileSlots(
  facts: Facts,
  decisions: readonly Decision[],
): ReadonlyMap<SlotId, SlotId> {
  const renewed = new Map(
    decisions.flatMap(({ slot, action }) =>
      action === "renew" ? [[slotStorageKey(facts, slot), slot]] : [],
    ),
  );
  return new Map(
    decisions.flatMap(({ slot, action }): readonly (readonly [SlotId, SlotId])[] => {
      const original = renewed.get(slotStorageKey(facts, slot));
      return action === "follow" && original !== undefined ? [[slot, original]] : [];
    }),
  );
}

/**
 * Returns the data about a node's running processes, with each certificate ID that is a key of `shared` replaced by the mapped
 * ID. `shared` is the result of `mapSharedFileSlots`.
 */
export function substituteRenewedSlots(live: LiveFacts, shared: ReadonlyMap<SlotId, SlotId>): LiveFacts {
  if (shared.size === 0) return live;
  const real = (slot: SlotId): SlotId => shared.get(slot) ?? slot;
  const orNull = (slot: SlotId | null): SlotId | null => (slot === null ? null : real(slot));
  const { inventory } = live;
  const { etcd } = inventory;
  return {
    ...live,
    inventory: {
      ...inventory,
      processes: inventory.processes.map((each) => ({
        ...each,
        reads: [...new Set(each.reads.map(real))],
        endpoints: each.endpoints.map((endpoint) => ({ ...endpoint, slot: orNull(endpoint.slot) })),
      })),
      etcd: etcd && { ...etcd, server: real(etcd.server), client: orNull(etcd.client) },
    },
  };
}
