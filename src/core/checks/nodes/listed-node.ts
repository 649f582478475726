// Decides whether an entry of a cluster file describes the node that a command reads. Pure.
import { toCanonicalIp } from "../../formats/hosts.ts";
import type { ClusterNode, NodeConnection } from "../../model/cluster/cluster.ts";

export interface NodeIdentity {
  /** The real path of the node's root directory. */
  readonly root: string;
  readonly name: string;
  /** The address in its manifests, which a worker does not have. */
  readonly address: string | null;
  /** The addresses of its network interfaces. Empty for a directory. */
  readonly interfaces: readonly string[];
  /** The hosts of its etcd cluster. */
  readonly members: readonly string[];
}

/**
 * Clusters can share names, addresses and, if cloned, CAs, so the entry's connection must lead to the node. A file can be copied
 * and a mount point reused, so the name and the address must agree too.
 */
export function describesNode({ name, address, reach }: ClusterNode, node: NodeIdentity): boolean {
  const ip = toCanonicalIp(address ?? "");
  const own = toCanonicalIp(node.address ?? "");
  const hasOtherAddress = ip !== null && own !== null && ip !== own && !node.interfaces.includes(ip);
  return leadsToNode(reach, node) && name === node.name && !hasOtherAddress;
}

/**
 * Checks whether a file lists other machines in place of all the node's etcd peers. `local: true` fits any machine, and the first
 * nodes of two clusters often have the same name.
 */
export function listsOtherPeers(entries: readonly ClusterNode[], node: NodeIdentity): boolean {
  const own = toCanonicalIp(node.address ?? "");
  const known = node.members.map(toCanonicalIp);
  const listedOwn = toCanonicalIp(entries.find(({ name }) => name === node.name)?.address ?? "") ?? own;
  const others = entries
    .filter(
      ({ name, roles }) =>
        name !== node.name && (roles.length === 0 || roles.some((role) => role !== "worker")),
    )
    .map(({ address }) => toCanonicalIp(address ?? ""));
  // Host names, a second network and the addresses before a move cannot be compared.
  if (listedOwn !== own || !known.includes(own) || [...known, ...others].includes(null)) return false;
  return known.length > 1 && others.length > 0 && !others.some((ip) => known.includes(ip));
}

function leadsToNode(reach: NodeConnection, { root, interfaces }: NodeIdentity): boolean {
  if (reach.kind !== "ssh") return root === (reach.kind === "root" ? reach.root : "/");
  // A jump host, a forwarded port or an alias can lead to another network.
  const isDirect = reach.jump === null && reach.sshConfig === null && (reach.port ?? 22) === 22;
  return isDirect && interfaces.includes(toCanonicalIp(reach.host) ?? "");
}
