// Handles certificates that several nodes share. They are issued once and renewed on all nodes together.
import type { Facts, SlotFacts } from "../../checks/facts.ts";
import { sharesCertificate } from "../../checks/nodes/shared-certificates.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import type { Decision } from "../../model/plan/decision.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { locateRefusedSlot } from "./refusals.ts";

/**
 * Extends the renewal of a certificate that several nodes share to all of these nodes, even if a node's current copy is
 * not due for renewal.
 */
export function extendToSharedSlots(facts: Facts, decisions: readonly Decision[]): readonly Decision[] {
  const slotOf = ({ slot }: Decision): readonly SlotFacts[] => {
    const found = facts.slots.get(slot);
    return found === undefined ? [] : [found];
  };
  const renewed = decisions.filter(({ action }) => action === "renew").flatMap(slotOf);
  return decisions.map((decision): Decision => {
    const [own] = slotOf(decision);
    if (decision.action !== "keep" || own?.certificate.state !== "present") return decision;
    const original = renewed.find((one) => sharesCertificate(facts.authorities, one, own))?.slot.id;
    if (original === undefined) return decision;
    return {
      slot: decision.slot,
      action: "renew",
      reasons: [{ code: "follows", original, because: "same-key" }],
    };
  });
}

/**
 * Refuses to renew a shared certificate if one of its copies is unreadable. The unreadable copy could not be replaced, so the old
 * certificate might be distributed again.
 */
export function unsharedRefusals(facts: Facts, decisions: readonly Decision[]): readonly Refusal[] {
  const renewed = decisions.flatMap(({ slot, action }) =>
    action === "renew" ? [facts.slots.get(slot)] : [],
  );
  return [...facts.slots.values()].flatMap((slot): readonly Refusal[] => {
    const { certificate } = slot;
    const isUnreadableCopy =
      certificate.state === "unreadable" &&
      renewed.some((one) => one !== undefined && sharesCertificate(facts.authorities, one, slot));
    return isUnreadableCopy
      ? [{ code: "certificate-not-usable", ...locateRefusedSlot(slot.slot), reason: certificate.reason }]
      : [];
  });
}

/**
 * For a certificate that several nodes share, returns the ID of the location for which the certificate is issued. The
 * location `slot` receives a copy of that certificate. Returns undefined if the certificate is issued for `slot` itself.
 */
export function findIssuingSlot(
  facts: Facts,
  slot: SlotFacts,
  renewed: readonly SlotFacts[],
): SlotId | undefined {
  const first = renewed.find((one) => sharesCertificate(facts.authorities, one, slot));
  return first === undefined || first === slot ? undefined : first.slot.id;
}
