// Finds evidence that other nodes have to be renewed together with the one that was read.
import { sharedCapabilities } from "../../core/model/capabilities.ts";
import type { AnyFinding } from "../../core/model/finding.ts";
import type { Peers } from "../../core/model/next-step.ts";
import type { Facts } from "../../core/policy/facts.ts";
import {
  isLikelyClusterWide,
  mayHaveUnknownPeers,
  memberCountBeyondNode,
} from "../../core/policy/several-members.ts";
import { discoverClusterSigns } from "../../drivers/discovery/cluster-signs.ts";
import { readStoredNodes } from "../../drivers/shared/etcd/stored-nodes.ts";
import { gatherClusterSigns, type ProfileChoice } from "../read/gather.ts";
import type { ReadableNode } from "../session/place.ts";

/**
 * Finds the other nodes to renew together with this one. Returns null if the findings concern only this node or none is known.
 */
export async function findPeers(
  source: { readonly node: ReadableNode; readonly choice: ProfileChoice } | undefined,
  facts: Facts,
  findings: readonly AnyFinding[],
): Promise<Peers | null> {
  if (sharedCapabilities(facts.inventory.nodes).runsWorkloads || !isLikelyClusterWide(findings)) return null;
  const members = memberCountBeyondNode(facts);
  if (members !== null) return { members };
  const affectsWorkers = findings.some(isClusterCaDue);
  const mayShareApi = mayHaveUnknownPeers(facts);
  if (source === undefined || !(affectsWorkers || mayShareApi)) return null;
  const { database, servers } = await gatherClusterSigns(source.node, source.choice, discoverClusterSigns);
  const nodes = affectsWorkers && database !== null ? await readStoredNodes(database.read) : null;
  if (nodes !== null && nodes.length > 1) return { nodes: nodes.length };
  // An API endpoint that is not this node's address is usually a load balancer for several control-plane nodes.
  const endpoint = servers[0]?.value;
  return mayShareApi && endpoint !== undefined ? { endpoint } : null;
}

/** Workers have a copy of the cluster CA, but not of the other CAs. */
function isClusterCaDue({ code, name }: AnyFinding): boolean {
  return name === "ca" && (code === "authority-expired" || code === "authority-expiring");
}
