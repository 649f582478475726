// Finds evidence that other nodes have to be renewed together with the one that was read.
import { sharedCapabilities } from "../../core/model/capabilities.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { AnyFinding } from "../../core/model/finding.ts";
import type { Peers } from "../../core/model/next-step.ts";
import type { Facts } from "../../core/policy/facts.ts";
import {
  isLikelyClusterWide,
  mayHaveUnknownPeers,
  memberCountBeyondNode,
} from "../../core/policy/several-members.ts";
import { discoverClusterHints } from "../../drivers/discovery/cluster-hints.ts";
import { readStoredNodes } from "../../drivers/shared/etcd/stored-nodes.ts";
import { gatherClusterSigns, type ProfileChoice } from "./gather.ts";
import type { ReadableNode } from "../target/place.ts";
import { type Session, singlePlace } from "../target/target.ts";

/**
 * Finds the other nodes that must be renewed together with this node.
 * Returns null if the findings concern only this node, or if no other node is known.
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
  const { database, servers } = await gatherClusterSigns(source.node, source.choice, discoverClusterHints);
  const nodes = affectsWorkers && database !== null ? await readStoredNodes(database.read) : null;
  if (nodes !== null && nodes.length > 1) return { nodes: nodes.length };
  // An API endpoint that is not this node's address is usually a load balancer for several control-plane nodes.
  const endpoint = servers[0]?.value;
  return mayShareApi && endpoint !== undefined ? { endpoint } : null;
}

/** Checks whether the command targets a single control-plane node, without a cluster file, whose cluster may have more nodes. */
export async function mayHaveOtherNodes(session: Session): Promise<boolean> {
  if (session.cluster !== null || session.places.some(({ keepsRuns }) => keepsRuns)) return false;
  try {
    const signs = await gatherClusterSigns(singlePlace(session), session.choice, discoverClusterHints);
    if (!signs.hasApiServer && !signs.hasEtcd) return false;
    if (signs.members.length > 1 || signs.database === null) return true;
    return (await readStoredNodes(signs.database.read, 2))?.length !== 1;
  } catch (error) {
    // Do not suggest `init`, because it would fail with the same error, for example on a read-only distribution.
    if (isAppError(error)) return false;
    throw error;
  }
}

/**
 * Checks whether a finding reports that the cluster CA is due for renewal. Workers have a copy of this CA, but not of the others.
 */
function isClusterCaDue({ code, name }: AnyFinding): boolean {
  return name === "ca" && (code === "authority-expired" || code === "authority-expiring");
}
