// Probes the etcd members on nodes that a plan does not include, because the plan may need them to reach a quorum.
import type { Facts } from "../../../core/checks/facts.ts";
import { countVoters } from "../../../core/checks/nodes/quorum.ts";
import type { Endpoint } from "../../../core/model/cluster/live.ts";
import type { MemberReading, OutsideMember } from "../../../core/model/cluster/quorum.ts";
import type { StoredMember } from "../../../core/model/pki/inventory.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import type { NodeSnapshot } from "../snapshot.ts";

/**
 * Probes the peer port of each voting etcd member that is listed in etcd's database but runs on a node outside the plan.
 * Returns an empty list, without probing, if an etcd member on one of the plan's nodes has a quorum.
 */
export async function probeOutsideMembers(
  facts: Facts,
  places: readonly NodeSnapshot[],
  readMembers: () => Promise<readonly MemberReading[]>,
): Promise<readonly OutsideMember[]> {
  const lists = facts.inventory.nodes.flatMap(({ consumers }) =>
    consumers.flatMap(({ storedMembers }) => (storedMembers ? [storedMembers] : [])),
  );
  const stored = lists.flat();
  const own = new Set(stored.filter(({ isOwn }) => isOwn).map(({ peerUrl }) => peerUrl));
  const others = stored.filter(({ peerUrl }) => !own.has(peerUrl));
  const probes = places.find(({ live }) => live?.facts.inventory.etcd != null)?.live?.port.probes;
  if (others.length === 0 || probes === undefined || countVoters(await readMembers()).healthy > 0) return [];
  const probed = await Promise.all(
    [...new Map(others.map((member) => [member.peerUrl, member])).values()].map(async (member) => {
      const endpoint = peerEndpoint(member);
      // Peers without TLS have no certificate that could keep them out of the quorum.
      const served = endpoint.scheme === "https" ? await probes.served(endpoint) : null;
      const isAvailable = served === null || (served.state === "served" && !isExpired(served, facts.at));
      return { name: member.name === "" ? endpoint.host : member.name, host: endpoint.host, isAvailable };
    }),
  );
  // A member that is not in its own list has moved, and is one of those that do not respond; see `readStoredMembers`.
  const moved = lists.filter((list) => !list.some(({ isOwn }) => isOwn)).length;
  const former = new Set(probed.filter(({ isAvailable }) => !isAvailable).slice(0, moved));
  return probed.filter((member) => !former.has(member));
}

function peerEndpoint({ peerUrl }: StoredMember): Endpoint {
  const { protocol, hostname, port } = new URL(peerUrl);
  return {
    scheme: protocol === "https:" ? "https" : "http",
    host: hostname.replace(/^\[|\]$/g, ""),
    port: Number(port || 2380),
    serverName: null,
  };
}
