// Certificates that several nodes have in common: renewed together, made once.
import type { Decision } from "../model/decision.ts";
import type { SlotId } from "../model/inventory.ts";
import type { Facts, SlotFacts } from "../policy/facts.ts";
import type { Refusal } from "../model/refusal.ts";
import { slotAt } from "./refusals.ts";
import { isOneWith } from "../policy/shared-certificates.ts";

/** Who shares a certificate that is renewed gets the new one, due or not. */
export function renewedTogether(facts: Facts, decisions: readonly Decision[]): readonly Decision[] {
  const slotOf = ({ slot }: Decision): readonly SlotFacts[] => {
    const found = facts.slots.get(slot);
    return found === undefined ? [] : [found];
  };
  const renewed = decisions.filter(({ action }) => action === "renew").flatMap(slotOf);
  return decisions.map((decision): Decision => {
    const [own] = slotOf(decision);
    if (decision.action !== "keep" || own?.certificate.state !== "present") return decision;
    const original = renewed.find((one) => isOneWith(facts.authorities, one, own))?.slot.id;
    if (original === undefined) return decision;
    return {
      slot: decision.slot,
      action: "renew",
      reasons: [{ code: "follows", original, because: "same-key" }],
    };
  });
}

/** A place that keeps the old one would hand it out again: what cannot be read there cannot be written either. */
export function unsharedRefusals(facts: Facts, decisions: readonly Decision[]): readonly Refusal[] {
  const renewed = decisions.flatMap(({ slot, action }) =>
    action === "renew" ? [facts.slots.get(slot)] : [],
  );
  return [...facts.slots.values()].flatMap((slot): readonly Refusal[] => {
    const { certificate } = slot;
    const isOut =
      certificate.state === "unreadable" &&
      renewed.some((one) => one !== undefined && isOneWith(facts.authorities, one, slot));
    return isOut
      ? [{ code: "certificate-not-usable", ...slotAt(slot.slot), reason: certificate.reason }]
      : [];
  });
}

/** The slot for which the certificate is made that this one gets; undefined when that is this one. */
export function madeFor(facts: Facts, slot: SlotFacts, renewed: readonly SlotFacts[]): SlotId | undefined {
  const first = renewed.find((one) => isOneWith(facts.authorities, one, slot));
  return first === undefined || first === slot ? undefined : first.slot.id;
}
