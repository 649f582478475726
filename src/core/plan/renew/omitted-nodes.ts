// Reports cluster nodes that a plan lacks because they are unreachable or not in the cluster file. Pure.
import type { Facts } from "../../checks/facts.ts";
import { isManagerUnread } from "../../checks/nodes/platform-checks.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import type { ClusterPlanInput } from "../common/arrange.ts";
import { refuseUnreachableNode } from "../common/plan-nodes.ts";

/**
 * Changes the advice for a missing CA key if the key may be on a node that the plan does not include. The usual advice is
 * to copy the key from that node. An operator who followed it would renew every node except the one that had the key.
 */
export function adjustForOmittedNodes(
  refusals: readonly Refusal[],
  facts: Facts,
  part: ClusterPlanInput,
): readonly Refusal[] {
  if (!refusals.some(isKeyAbsent)) return refusals;
  if (part.unreachable.length > 0 && !part.skipsUnreachable)
    return [...refusals.filter((one) => !isKeyAbsent(one)), ...part.unreachable.map(refuseUnreachableNode)];
  return refusals.map((one) =>
    isKeyAbsent(one) && lacksManager(facts, part) ? { ...one, lacksManager: true } : one,
  );
}

/**
 * Warns that a controller-manager or etcd members run on nodes that the plan does not include. Call this function only for a plan
 * that writes files.
 */
export function reportOmittedNodes(facts: Facts, part: ClusterPlanInput): readonly Notice[] {
  const etcds = facts.inventory.nodes.flatMap(({ consumers }) =>
    consumers.filter(({ name }) => name === "etcd"),
  );
  const members = Math.max(0, ...etcds.map((one) => one.members ?? 0));
  const isShort = part.isSingleNode !== true && members > etcds.length + part.unreachable.length;
  return [
    ...(lacksManager(facts, part) ? [{ code: "manager-not-in-plan" as const }] : []),
    ...(isShort ? [{ code: "members-not-in-plan" as const, members, found: etcds.length }] : []),
  ];
}

function isKeyAbsent(refusal: Refusal): refusal is Refusal<"authority-key-absent"> {
  return refusal.code === "authority-key-absent";
}

function lacksManager(facts: Facts, part: ClusterPlanInput): boolean {
  return part.unreachable.length === 0 && isManagerUnread(facts);
}
