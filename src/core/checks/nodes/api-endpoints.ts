// Finds out how clients reach the API servers, from the nodes' kubeconfigs, addresses and processes. Pure.
import { isLoopback, toCanonicalIp, tryParseEndpoint } from "../../formats/hosts.ts";
import type { NodeName } from "../../model/address.ts";
import type {
  ApiBackend,
  ApiEndpoint,
  EndpointFacts,
  InterruptionCause,
  VipAgent,
  VrrpInstance,
} from "../../model/cluster/api-endpoint.ts";
import { type Endpoint, hostPort, type LiveInventory, type VipPod } from "../../model/cluster/live.ts";
import { distinct, distinctBy } from "../../model/distinct.ts";
import { groupBy } from "../../model/group-by.ts";
import type { Facts } from "../facts.ts";

export interface EndpointNode extends EndpointFacts {
  readonly node: NodeName;
  /** The host that Perennial logs in to; null without SSH. */
  readonly sshHost: string | null;
  /** The result of {@link listUsedEndpoints}. */
  readonly uses: readonly Endpoint[];
  readonly backend: ApiBackend | undefined;
  readonly pods: readonly VipPod[];
}

/** One of them is always another node than the one that restarts. */
const maxClients = 2;

/** Lists the servers in the kubeconfigs of a node's administrator, kubelet and kube-proxy, and the address of its kube-vip. */
export function listUsedEndpoints(
  { slots }: Facts,
  { node, processes, vipPods = [] }: LiveInventory,
): readonly Endpoint[] {
  const clients = processes.filter(({ consumer }) => consumer === "kubelet" || consumer === "kube-proxy");
  const named = [`${node}/admin.conf`, ...clients.flatMap(({ reads }) => reads)].flatMap(
    (id) => tryParseEndpoint(slots.get(id)?.cluster?.server ?? "") ?? [],
  );
  return distinctBy(
    [...named, ...vipPods.flatMap((pod) => ("endpoint" in pod ? pod.endpoint : []))],
    hostPort,
  );
}

export function findApiBackend({ node, processes }: LiveInventory): ApiBackend | undefined {
  const server = processes.find(({ consumer, isInPod }) => consumer === "kube-apiserver" && !isInPod);
  const endpoint = server?.endpoints[0]?.endpoint;
  return server && endpoint && { node, endpoint, health: server.health };
}

export function isDnsName(host: string): boolean {
  return toCanonicalIp(host) === null && !isLoopback(host);
}

/** Classifies the endpoints that the nodes use. A node's connections to its own API server are omitted. */
export function classifyEndpoints(nodes: readonly EndpointNode[]): readonly ApiEndpoint[] {
  const servers = nodes.filter(({ backend }) => backend !== undefined);
  const found = nodes.flatMap((client) => client.uses.flatMap((one) => classify(one, client, servers) ?? []));
  const identify = (one: ApiEndpoint): string =>
    "address" in one
      ? one.address
      : `${one.kind} ${hostPort(one.endpoint)} ${"nodes" in one ? one.nodes.join() : ""}`;
  return [...groupBy(found, identify).values()].flatMap((same) =>
    same[0]
      ? { ...same[0], clients: distinct(same.flatMap(({ clients }) => clients)).slice(0, maxClients) }
      : [],
  );
}

type Usage = Pick<ApiEndpoint, "endpoint" | "clients">;

function classify(
  endpoint: Endpoint,
  client: EndpointNode,
  servers: readonly EndpointNode[],
): ApiEndpoint | null {
  const usage = { endpoint, clients: [client.node] };
  const addresses = resolve(endpoint.host, client);
  const [address] = addresses;
  if (address === undefined) return { ...usage, kind: "unknown" };
  if (isLoopback(address))
    return listensOn(client, address, endpoint) ? null : { ...usage, kind: "local-proxy" };
  if (servers.some(({ held }) => held.length === 0)) return { ...usage, kind: "unknown" };
  for (const one of addresses) {
    const virtual = asKubeVip(usage, one, servers) ?? asKeepalived(usage, one, servers);
    if (virtual === null) continue;
    // Moving the address would cut the connection, and lead the next one to another node.
    const logins = servers.filter(({ sshHost }) => sshHost === one || sshHost === endpoint.host);
    return logins.length > 0 ? asFixed(usage, logins, "used-for-ssh") : virtual;
  }
  const [holder, ...others] = servers.filter((server) =>
    addresses.some((one) => server.held.includes(one) && listensOn(server, one, endpoint)),
  );
  // If a DNS name lists several API servers, clients try the next one.
  if (holder === undefined || others.length > 0) return { ...usage, kind: "load-balancer" };
  return holder === client ? null : asFixed(usage, [holder], "node-address");
}

function resolve(host: string, { resolved }: EndpointNode): readonly string[] {
  return isDnsName(host) ? (resolved.get(host) ?? []) : [host];
}

/** Checks whether the API server itself, and not a proxy, has this port. It is reached through loopback if it binds all addresses. */
function listensOn({ backend }: EndpointNode, address: string, { port }: Endpoint): boolean {
  return (
    backend?.endpoint.port === port &&
    (isLoopback(backend.endpoint.host) || backend.endpoint.host === address)
  );
}

function asKubeVip(usage: Usage, address: string, servers: readonly EndpointNode[]): ApiEndpoint | null {
  const found = servers.flatMap((server) =>
    server.pods.flatMap((pod) =>
      pod.kind === "kube-vip" && resolve(pod.endpoint.host, server).includes(address)
        ? { ...server, pod }
        : [],
    ),
  );
  if (found[0] === undefined) return null;
  if (found.length === 1) return asFixed(usage, found, "no-standby");
  if (found[0].pod.lease === null) return asFixed(usage, found, "routed");
  const agents = found.map(({ node, hostName, pod }) => ({ node, hostName, runBy: pod.runBy }));
  return { ...usage, kind: "kube-vip", address, agents, lease: found[0].pod.lease };
}

/** Returns null if a proxy listens on the address. It then passes over a stopped API server like any load balancer. */
function asKeepalived(usage: Usage, address: string, servers: readonly EndpointNode[]): ApiEndpoint | null {
  const found = servers.flatMap((server) => {
    const instance = server.vrrp.find(({ addresses }) => addresses.includes(address));
    return instance && listensOn(server, address, usage.endpoint) ? { ...server, instance } : [];
  });
  if (found.length === 0) return null;
  if (found.length === 1) return asFixed(usage, found, "no-standby");
  const agents = found.flatMap((server) => findKeepalivedAgent(server, server.instance) ?? []);
  if (agents.length < found.length) return asFixed(usage, found, "keepalived-uncontrolled");
  return {
    ...usage,
    kind: "keepalived",
    address,
    agents,
    preempts: found.some(({ instance }) => instance.preempts),
    advertSeconds: Math.max(...found.map(({ instance }) => instance.advertSeconds)),
  };
}

/** The kubelet restarts a stopped pod at once, so an instance in a pod must not take the address back. */
function findKeepalivedAgent(
  { node, hostName, pods }: EndpointNode,
  { unit, preempts }: VrrpInstance,
): VipAgent | null {
  if (unit !== null)
    return { node, hostName, runBy: { consumer: unit.replace(/\.service$/, ""), manifest: null, unit } };
  const [pod, ...others] = pods.filter(({ kind }) => kind === "keepalived");
  return pod && others.length === 0 && !preempts ? { node, hostName, runBy: pod.runBy } : null;
}

function asFixed(usage: Usage, servers: readonly EndpointNode[], because: InterruptionCause): ApiEndpoint {
  return { ...usage, kind: "fixed", nodes: servers.map(({ node }) => node), because };
}
