// Chooses the actions for a refusal of the planner.
import type { RefusalCode } from "../../../core/model/plan/refusal-fields.ts";
import { callForRefusal, type Refusal } from "../../../core/model/plan/refusal.ts";
import type { Tool } from "../../tool-command.ts";
import { type Action, locate, runOnNode } from "../action.ts";
import { atAddress } from "../at-address.ts";
import { allowLink } from "../common/advice.ts";
import { externalCaAdvice } from "../external-ca/advice.ts";
import { issuingAdvice } from "../issuing/advice.ts";
import { preconditionsAdvice } from "../preconditions/advice.ts";
import type { RefusalAdvisers } from "../subject.ts";
import { mergeTables } from "../topic.ts";

export const refusalAdvisers: RefusalAdvisers = mergeTables(
  [externalCaAdvice, issuingAdvice, preconditionsAdvice],
  "refusals",
);

/**
 * Refusals whose advice is not adapted with `atAddress`. Their commands run on another machine, or copy from another node and
 * need the path without the `--root` prefix.
 */
const notAtAddress: ReadonlySet<RefusalCode> = new Set([
  "authority-missing",
  "authority-not-recreatable",
  "authority-not-renewable",
  "other-node",
  "shared-file-wrong",
  "api-server-stranded",
]);

/**
 * Returns the suggested actions for one reason why a plan was refused. `all` contains all refusals of that plan, so that one
 * suggested command can resolve several of them.
 */
export function adviseRefusal(refusal: Refusal, tool: Tool, all: readonly Refusal[] = []): readonly Action[] {
  // The suggested command must allow the symlink targets of all refusals at once, or it would be refused again.
  const links = all.flatMap((one) => (one.code === "link-leaves-tree" ? one.target : []));
  // One command writes the CSRs of all nodes.
  const slots = [...new Set(all.flatMap((one) => (one.code === "externally-managed" ? one.slots : [])))];
  const advise = (one: Refusal): readonly Action[] => {
    if (one.code === "link-leaves-tree" && links.length > 0) return [allowLink(...links)];
    const isMerged = one.code === "externally-managed" && slots.length > 0;
    return callForRefusal(refusalAdvisers, isMerged ? { ...one, slots } : one, tool);
  };
  return notAtAddress.has(refusal.code)
    ? locate(advise(refusal), runOnNode(null))
    : atAddress(refusal, tool, advise);
}
