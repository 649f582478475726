// Finds evidence that other nodes have to be renewed together with the one that was read.
import type { Facts } from "../../core/checks/facts.ts";
import {
  isLikelyClusterWide,
  mayHaveUnknownPeers,
  memberCountBeyondNode,
} from "../../core/checks/nodes/several-members.ts";
import type { AnyFinding } from "../../core/model/checks/finding.ts";
import type { Peers } from "../../core/model/checks/next-step.ts";
import { sharedCapabilities } from "../../core/model/cluster/capabilities.ts";
import { discoverClusterHints } from "../../drivers/discovery/cluster-hints.ts";
import { readStoredNodes } from "../../drivers/etcd/stored-nodes.ts";
import type { NodeSnapshot } from "./snapshot.ts";

export interface PeerSearch {
  /** The nodes that probably have the same findings. Null if the findings concern only this node, or no other node is known. */
  readonly peers: Peers | null;
  /** True for a control-plane node that is not known to be the only node of its cluster. Always false without `countsNodes`. */
  readonly mayHaveOtherNodes: boolean;
}

/** Searches a node's files for other nodes. etcd's large database is read only if workers may be affected, or for `countsNodes`. */
export async function searchPeers(
  { facts, discovery }: Pick<NodeSnapshot, "facts" | "discovery">,
  findings: readonly AnyFinding[],
  { countsNodes = false } = {},
): Promise<PeerSearch> {
  if (sharedCapabilities(facts.inventory.nodes).runsWorkloads)
    return { peers: null, mayHaveOtherNodes: false };
  const hasMoved = findings.some(({ code }) => code === "node-address-lost");
  const isShared = hasMoved || isLikelyClusterWide(findings);
  const members = isShared ? memberCountBeyondNode(facts) : null;
  const ofEtcd = members === null ? null : { members };
  const affectsWorkers =
    ofEtcd === null &&
    (hasMoved ||
      findings.some(isClusterCaDue) ||
      (isShared && findings.some((one) => isKubeletExpired(one, facts))));
  const mayShareApi = isShared && ofEtcd === null && mayHaveUnknownPeers(facts);
  if (discovery.readOnlyError || !(affectsWorkers || mayShareApi || countsNodes))
    return { peers: ofEtcd, mayHaveOtherNodes: false };
  const hints = await discovery.readHints(discoverClusterHints);
  const hasMembers = hints.members.length > 1;
  const database = affectsWorkers || (countsNodes && !hasMembers) ? hints.database : null;
  const nodes =
    (database && (await readStoredNodes(database.read, affectsWorkers ? Infinity : 2)))?.length ?? 0;
  // An API endpoint that is not this node's address is usually a load balancer for several control-plane nodes.
  const endpoint = mayShareApi ? hints.servers[0]?.value : undefined;
  return {
    peers: affectsWorkers && nodes > 1 ? { nodes } : endpoint === undefined ? ofEtcd : { endpoint },
    mayHaveOtherNodes: countsNodes && (hints.hasApiServer || hints.hasEtcd) && (hasMembers || nodes !== 1),
  };
}

/**
 * Checks whether a finding reports that the cluster CA is due for renewal. Workers have a copy of this CA, but not of the others.
 */
function isClusterCaDue({ code, name }: AnyFinding): boolean {
  return name === "ca" && (code === "authority-expired" || code === "authority-expiring");
}

/**
 * Checks whether a finding reports that the kubelet's client certificate has expired. The kubelet either does not rotate it or
 * was not running, and the same is likely on the workers. A kubelet with a rotated certificate does not use that of kubelet.conf.
 */
function isKubeletExpired({ code, name, node }: AnyFinding, facts: Facts): boolean {
  const isRotated = facts.slots.get(`${node}/kubelet-client`)?.certificate.state === "present";
  return code === "certificate-expired" && name === (isRotated ? "kubelet-client" : "kubelet.conf");
}
