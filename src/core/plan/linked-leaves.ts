// Keeps the symbolic links of a certificate that no profile lists from blocking the renewal of the others. Pure.
import type { Decision } from "../model/decision.ts";
import type { RenewRequest } from "../model/plan.ts";
import type { Facts } from "../policy/facts.ts";
import { isNamed } from "./named.ts";
import { linkRefusals } from "./refusals.ts";

/**
 * Changes the decisions for unlisted certificates behind links that are not allowed into `keep`, unless they were named. If
 * neither `decisions` nor `others` would change anything else, they are returned unchanged and the plan is refused.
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
