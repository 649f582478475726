// Refuses a plan if a CA is missing, because its certificates cannot be issued.
import { type AuthorityFacts, type Facts, findSigningAuthority } from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import type { Decision } from "../../model/plan/decision.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import type { Refusal } from "../../model/plan/refusal.ts";

/**
 * Returns one reason to refuse the plan for each missing CA. A CA that `--recreate-ca` could recreate is excluded:
 * the certificates that it signs are skipped instead. Returns an empty list if the operator named certificates, because
 * each of those is refused separately.
 */
export function missingAuthorities(
  facts: Facts,
  decisions: readonly Decision[],
  { names }: RenewRequest,
): readonly Refusal[] {
  if (names.length > 0) return [];
  const found = decisions.flatMap((decision) => {
    if (decision.action !== "keep") return [];
    const reason = decision.reasons.find(({ code }) => code === "authority-missing");
    const slot = facts.slots.get(decision.slot);
    const authority = slot ? findSigningAuthority(facts, slot.slot) : null;
    if (reason?.code !== "authority-missing" || !authority) return [];
    if (facts.recreationSources?.recreatable.has(reason.authority) === true) return [];
    return [[authority.slot.id, { authority, found: reason.found }] as const];
  });
  return [...new Map(found).values()].flatMap(({ authority, found: old }) =>
    missingAuthority(facts, authority, old),
  );
}

/** Returns the refusal for a missing CA. `found` is the path of an old copy of its certificate, if there is one. */
export function missingAuthority(
  { inventory }: Facts,
  { slot }: AuthorityFacts,
  found: string | null,
): readonly Refusal[] {
  const address = formatAddress(slot.certificate);
  const isWorker = inventory.nodes.some((one) => one.node === slot.node && one.isWorker === true);
  return [
    { code: "authority-missing", slots: [slot.id], address, oldCopy: found, ...(isWorker && { isWorker }) },
  ];
}
