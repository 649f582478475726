// Determines whether a single node can be recovered alone. An etcd member with expired certificates may need its peers. Pure.
import type { AnyFinding } from "../model/finding.ts";
import type { Consumer } from "../model/inventory.ts";
import { type Facts, isSlotRefused } from "./facts.ts";

/**
 * Returns the number of etcd members if only one node was read and its member's certificates have expired. If the others have
 * expired too, a quorum must be recovered together. Null for a sole member, valid certificates, or several nodes.
 */
export function countMembersIfExpired(facts: Facts): number | null {
  return expiredMember(facts)?.members ?? null;
}

/** Returns the number of etcd's voters if a single node was read and its member is known to have peers. */
export function memberCountBeyondNode({ inventory }: Facts): number | null {
  const [node, ...others] = inventory.nodes;
  return others.length > 0 ? null : (node?.consumers.find(({ name }) => name === "etcd")?.members ?? null);
}

/**
 * Checks whether a single node with an API server may have unknown control-plane peers: etcd is external, or only its manifest
 * was read, which on the first node never lists the others.
 */
export function mayHaveUnknownPeers({ inventory }: Facts): boolean {
  const [node, ...others] = inventory.nodes;
  const etcd = node?.consumers.find(({ name }) => name === "etcd");
  const hasApiServer = node?.consumers.some(({ name }) => name === "kube-apiserver") === true;
  return (
    others.length === 0 && hasApiServer && etcd?.members === undefined && etcd?.storedMembers === undefined
  );
}

/**
 * Checks whether the findings suggest that other control-plane nodes are affected too. Their certificates are issued together and
 * expire together, whereas a missing file or a single old certificate concerns only this node.
 */
export function isLikelyClusterWide(findings: readonly AnyFinding[]): boolean {
  if (findings.some(({ code }) => code === "authority-expired" || code === "authority-expiring")) return true;
  const due = new Set(
    findings.flatMap(({ code, name }) =>
      code === "certificate-expired" || code === "certificate-expiring" ? [name] : [],
    ),
  );
  return due.has("etcd-server") || due.has("etcd-peer") || (due.has("apiserver") && due.has("admin.conf"));
}

function expiredMember(facts: Facts): Consumer | null {
  const { inventory, slots } = facts;
  const [node, ...others] = inventory.nodes;
  const etcd = node?.consumers.find(({ name }) => name === "etcd");
  if (!etcd || others.length > 0) return null;
  const hasExpired = etcd.slots.some((id) => {
    const slot = slots.get(id);
    const isMembers = slot?.slot.name === "etcd-peer" || slot?.slot.name === "etcd-server";
    return isMembers && isSlotRefused(facts, id);
  });
  return hasExpired ? etcd : null;
}
