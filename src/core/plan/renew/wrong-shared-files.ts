// Refuses to renew on a node whose CA or service account keys are not those of its cluster. Pure.
import type { Facts } from "../../checks/facts.ts";
import { nodeDifferences } from "../../checks/nodes/node-differences.ts";
import { type Address, fileAddress, formatAddress } from "../../model/address.ts";
import type { Decision } from "../../model/plan/decision.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { repairNamed } from "./shared-file-repairs.ts";

/**
 * Refuses a multi-node plan if a node that needs renewal lacks a CA or has a different CA than the other nodes. The
 * operator must first copy the correct files from another node. A node with a different CA would pass verification against
 * its own files, although the rest of the cluster rejects it. A node that lacks a CA would either be restarted without
 * that CA, or stay down until its pods are evicted.
 */
export function wrongSharedFiles(facts: Facts, decisions: readonly Decision[]): readonly Refusal[] {
  if (facts.inventory.nodes.length < 2) return [];
  const slotsWhere = (test: (decision: Decision) => boolean) =>
    decisions.filter(test).flatMap(({ slot }) => facts.slots.get(slot)?.slot ?? []);
  const withoutCa = slotsWhere(({ reasons }) => reasons.some(lacksAuthority));
  const dueNodes = new Set(
    [...slotsWhere(({ action }) => action === "renew"), ...withoutCa].map(({ node }) => node),
  );
  const names = new Set([
    ...nodeDifferences(facts).map(({ name }) => name),
    ...withoutCa.flatMap(({ authority }) => authority ?? []),
  ]);
  return repairNamed(facts, names)
    .filter(({ code, file }) => code !== "lost" && dueNodes.has(file.node))
    .map(({ file }) => refuseSharedFile(fileAddress(file.node, file.path)));
}

export function refuseSharedFile(address: Address): Refusal {
  return {
    code: "shared-file-wrong",
    nodes: [address.node],
    address: formatAddress(address),
    path: address.path,
  };
}

function lacksAuthority(reason: Decision["reasons"][number]): boolean {
  const { code } = reason.code === "refused" ? reason.refusal : reason;
  return code === "authority-missing" || code === "authority-not-usable";
}
