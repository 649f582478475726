// Finds the cluster file that lists a single node, without connecting to any host.
import { realpath } from "node:fs/promises";
import { describesNode, listsOtherPeers, type NodeIdentity } from "../../core/checks/nodes/listed-node.ts";
import type { ClusterNode } from "../../core/model/cluster/cluster.ts";
import { isAppError, orError } from "../../core/model/errors.ts";
import { discoverClusterHints, parseUrlHost } from "../../drivers/discovery/cluster-hints.ts";
import { ownAddresses } from "../../drivers/discovery/processes/local-processes.ts";
import { readStoredMembers } from "../../drivers/etcd/stored-members.ts";
import { readClusterFile, requireRegularFile } from "../target/cluster-files.ts";
import { type SingleNodeTarget, singlePlace } from "../target/target.ts";
import { withDiscovery } from "./gather.ts";

/** Returns the first of `paths` that is known to list the node. An unreadable file or node is no evidence. */
export async function findOwnClusterFile(
  target: SingleNodeTarget,
  paths: readonly string[],
): Promise<string | null> {
  const node = await orError(readIdentity(target));
  if (isAppError(node)) return null;
  for (const path of paths) {
    const entries = await orError(readEntries(path));
    if (isAppError(entries) || listsOtherPeers(entries, node)) continue;
    if (entries.some((entry) => describesNode(entry, node))) return path;
  }
  return null;
}

async function readIdentity(target: SingleNodeTarget): Promise<NodeIdentity> {
  const place = singlePlace(target);
  const { node, address, members, stored } = await withDiscovery(place, target.choice, async (discovery) => {
    const hints = await discovery.readHints(discoverClusterHints);
    return { ...hints, stored: hints.database && (await readStoredMembers(hints.database.read)) };
  });
  const root = await resolveLinks(place.root);
  return {
    root,
    name: node,
    address: address?.value ?? null,
    interfaces: root === "/" ? [...ownAddresses()] : [],
    members:
      stored?.map(({ peerUrl }) => parseUrlHost(peerUrl) ?? "") ?? members.map((one) => one.address.value),
  };
}

async function readEntries(path: string): Promise<readonly ClusterNode[]> {
  await requireRegularFile(path);
  const { nodes } = await readClusterFile(path);
  return Promise.all(
    nodes.map(async ({ reach, ...entry }) => ({
      ...entry,
      reach: reach.kind === "root" ? { ...reach, root: await resolveLinks(reach.root) } : reach,
    })),
  );
}

/** The directory of another node may not be mounted. */
function resolveLinks(path: string): Promise<string> {
  return realpath(path).catch(() => path);
}
