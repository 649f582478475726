// Prevents a symlink to a certificate that no profile lists from blocking the renewal of other certificates. Pure.
import type { Facts } from "../../checks/facts.ts";
import type { Decision } from "../../model/plan/decision.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import { isNamed } from "../common/named.ts";
import { linkRefusals } from "./refusals.ts";

/**
 * Skips the renewal of certificates that the profile does not list and that would be written through a disallowed symlink.
 * A certificate that the operator named is never skipped. If skipping would leave nothing to do in `decisions` or
 * `others`, returns `decisions` unchanged, so that the plan is refused instead of being empty.
 */
export function withoutLinkedLeaves(
  facts: Facts,
  decisions: readonly Decision[],
  request: RenewRequest,
  others: readonly Decision[] = [],
): readonly Decision[] {
  const rest = decisions.map((decision): Decision => {
    const found = facts.slots.get(decision.slot);
    if (decision.action === "keep" || found?.slot.isAdopted !== true || isNamed(found.slot, request))
      return decision;
    const [refusal] = linkRefusals(found, request);
    return refusal === undefined
      ? decision
      : { slot: decision.slot, action: "keep", reasons: [{ code: "refused", refusal }] };
  });
  return [...rest, ...others].some(({ action }) => action !== "keep") ? rest : decisions;
}
