// Reads what decides how a node reaches the API.
import { isSlotRefused } from "../../../core/checks/facts.ts";
import {
  type EndpointNode,
  findApiBackend,
  isDnsName,
  listUsedEndpoints,
} from "../../../core/checks/nodes/api-endpoints.ts";
import type { EndpointFacts } from "../../../core/model/cluster/api-endpoint.ts";
import type { NodeSnapshot } from "../snapshot.ts";

const noFacts: EndpointFacts = { hostName: "", held: [], resolved: new Map(), vrrp: [] };

/** Checks whether there are several API servers, and clients accept one of them. Otherwise no endpoint can be kept available. */
export function hasEndpointToProtect(nodes: readonly NodeSnapshot[]): boolean {
  const servers = nodes.filter(({ live }) => live && findApiBackend(live.facts.inventory));
  return servers.length > 1 && servers.some(({ facts, name }) => !isSlotRefused(facts, `${name}/apiserver`));
}

/** A worker is queried only if it has to resolve a name. @throws the node's errors */
export async function readEndpointNode({
  name,
  place,
  facts,
  live,
}: NodeSnapshot): Promise<EndpointNode | undefined> {
  if (live?.port.addresses === undefined) return undefined;
  const { inventory } = live.facts;
  const [uses, backend] = [listUsedEndpoints(facts, inventory), findApiBackend(inventory)];
  const names = uses.map(({ host }) => host).filter(isDnsName);
  const network = backend || names.length > 0 ? await live.port.addresses.readFacts(names) : noFacts;
  const sshHost = place.node?.reach.kind === "ssh" ? place.node.reach.host : null;
  return { ...network, node: name, sshHost, uses, backend, pods: inventory.vipPods ?? [] };
}
