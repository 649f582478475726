// Builds a plan's preconditions (guards): the files and Secrets that must be unchanged when the plan runs.
import { findOriginalSlot } from "../../checks/certificates/originals.ts";
import { type Facts, type ObjectFacts, type SlotFacts, findSigningAuthority } from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import type { Guard } from "../../model/plan/plan.ts";
import { guardedRecord } from "../../model/run/file-record.ts";
import type { PlannedWrite } from "./planned-write.ts";
import { trustObjects } from "./trust.ts";

/**
 * Returns the preconditions of a plan: the expected state of each file or Secret that the plan writes or reads. The inputs
 * include CAs, old certificates that serve as templates, and private keys that are reused.
 */
export function buildGuards(
  facts: Facts,
  {
    changed,
    written,
    removed = [],
    read,
  }: {
    readonly changed: readonly SlotFacts[];
    readonly written: readonly PlannedWrite[];
    readonly removed?: readonly ObjectFacts[];
    readonly read: readonly ObjectFacts[];
  },
): readonly Guard[] {
  const isWritten = new Set([
    ...written.map(({ address }) => address),
    ...removed.map(({ address }) => formatAddress(address)),
  ]);
  const originals = changed
    .filter(({ slot }) => slot.management === "copy")
    .flatMap((copy) => {
      const original = findOriginalSlot(facts, copy);
      return original ? (facts.slots.get(original.slot.id) ?? []) : [];
    });
  const issuing = changed.filter(({ slot }) => slot.management !== "copy");
  const objects = [
    ...read,
    ...[...changed, ...originals].flatMap((slot) => slot.objects),
    ...issuing.flatMap((slot) => {
      const authority = findSigningAuthority(facts, slot.slot);
      return [...(authority?.objects ?? []), ...(authority?.signingAt ? [authority.signingAt] : [])];
    }),
    ...trustObjects(facts, changed),
    ...written.map((object) => object.facts),
    ...removed,
  ];
  const byAddress = new Map(objects.map((object) => [formatAddress(object.address), object]));
  return [...byAddress]
    .map(([address, object]): Guard => ({
      address,
      presence: object.sha256 === "absent" ? "absent" : "present",
      sha256: object.sha256,
      ...guardedRecord(object.permissions),
      link: object.link,
      use: isWritten.has(address) ? "written" : "read",
    }))
    .sort((a, b) => (a.address < b.address ? -1 : 1));
}
