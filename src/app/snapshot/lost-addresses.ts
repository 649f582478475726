// Compares the configured addresses of a running kubeadm node with those that it has.
import type { Facts } from "../../core/checks/facts.ts";
import { baseName } from "../../core/formats/program.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import type { Place } from "../target/place.ts";

/** Adds the addresses that a node no longer has to its facts. */
export async function withLostAddresses(place: Place, view: NodeView, facts: Facts): Promise<Facts> {
  const [node] = facts.inventory.nodes;
  if (node?.installation?.isKubeadm !== true || node.platform !== undefined) return facts;
  const { boundAddresses = [] } = node.installation;
  const network = boundAddresses.length === 0 ? null : await place.network?.();
  if (!network) return facts;
  const lost = boundAddresses.filter(({ address }) => !network.held.includes(address));
  if (lost.length === 0) return facts;
  // A container that only mounts the node's files has no kubelet. Container markers would also match a node of kind.
  const isNode =
    network.hasKubelet || (await view.running()).some(({ words }) => baseName(words[0] ?? "") === "kubelet");
  if (!isNode) return facts;
  const { listNewAddresses } = await import("../../core/checks/nodes/new-addresses.ts");
  const lostAddresses = lost.map((one) => ({
    ...one,
    candidates: listNewAddresses(one.address, network, place.node?.address ?? null),
  }));
  return { ...facts, inventory: { ...facts.inventory, nodes: [{ ...node, lostAddresses }] } };
}
