// Decides whether a kubelet may have a name or an address in its serving certificate (ADR 0033). Pure.
import type { CsrObjection } from "../../model/pki/kubelet-csr.ts";
import { formatIpAddress, tryParseIpAddress } from "../../pki/ip-address.ts";
import type { CsrFacts, NodeAddresses, ServiceAddresses } from "./facts.ts";

/** Returns why `node` must not get a certificate for `name`, or null. */
export type NameCheck = (node: NodeAddresses, name: string) => CsrObjection | null;

type Services = readonly ServiceAddresses[];

/** Indexes the cluster's names once, because a large cluster can have a pending CSR for every node. */
export function createNameCheck(
  csrs: CsrFacts & { readonly nodes: readonly NodeAddresses[]; readonly services: Services },
): NameCheck {
  const endpoints = new Set(csrs.endpointHosts.map(normalize));
  const apiAddresses = new Set(csrs.apiServerAddresses.map(normalize));
  const apiHostnames = new Set(csrs.apiServerHostnames?.map(normalize));
  const clusterIps = indexServices(csrs.services, (service) => service.clusterIps);
  const aliases = indexServices(csrs.services, ({ name, namespace, externalHosts }) => [
    name,
    `${name}.${namespace}`,
    ...externalHosts,
  ]);
  const claims = indexNodes(csrs.nodes);
  return (node, name) => {
    const host = normalize(name);
    const isConfirmed = listUnconfirmedNames(csrs, node.name, [name]).length === 0;
    // A machine that runs an API server already has that server's key. A kubelet can forge its addresses, labels and mirror
    // pods, but neither its name, the cluster file nor a Lease in kube-system.
    const isControlPlane =
      apiHostnames.has(node.name) || csrs.identities?.get(node.name)?.isControlPlane === true;
    const isOwnApiServer = isControlPlane && (isConfirmed || apiAddresses.has(host) || host === node.name);
    const isOfApi = endpoints.has(host) || apiAddresses.has(host) || apiHostnames.has(host);
    if (isLocal(host) || isKubernetesService(host) || (isOfApi && !isOwnApiServer))
      return { code: "name-of-api", name };
    // Anyone may name a Service like a node, and bare-metal ingress publishes node addresses as those of a Service.
    const service =
      clusterIps.get(host) ?? serviceInDomain(host) ?? (isConfirmed ? null : (aliases.get(host) ?? null));
    if (service === "default/kubernetes") return { code: "name-of-api", name };
    if (service !== null) return { code: "name-of-service", name, service };
    const other = claims.get(host)?.find((claimant) => claimant !== node.name);
    if (other !== undefined) return { code: "name-of-other-node", name, node: other };
    return node.addresses.some(({ address }) => normalize(address) === host)
      ? null
      : { code: "name-not-of-node", name };
  };
}

/** Returns those of a node's requested names that no independent source confirms. */
export function listUnconfirmedNames(
  { identities }: CsrFacts,
  node: string,
  names: readonly string[],
): readonly string[] {
  const confirmed = new Set(identities?.get(node)?.confirmedNames.map(normalize));
  return names.filter((name) => !confirmed.has(normalize(name)));
}

/** Returns one spelling for all forms that TLS clients treat as equal. Go matches an IPv4-mapped address as IPv4. */
function normalize(host: string): string {
  const bare = host
    .toLowerCase()
    .replace(/^\[(.*)\]$/, "$1")
    .replace(/\.$/, "");
  const address = tryParseIpAddress(bare);
  return address === undefined ? bare : formatIpAddress(address).replace(/^::ffff:(?=\d+\.)/, "");
}

/** Control-plane components and node-local proxies reach the API server by these names. */
function isLocal(host: string): boolean {
  return /^(?:127\.\d+\.\d+\.\d+|0\.0\.0\.0|::1?|(?:.+\.)?localhost|localhost\.localdomain)$/.test(host);
}

function isKubernetesService(host: string): boolean {
  return /^kubernetes(?:\.default(?:\.svc(?:\..+)?)?)?$/.test(host);
}

/** Matches `[POD.]NAME.NAMESPACE.svc[.DOMAIN]` even if the Service does not exist, because it can be created later. */
function serviceInDomain(host: string): string | null {
  const [, name, namespace] = /(?:^|\.)([^.]+)\.([^.]+)\.svc(?:\.|$)/.exec(host) ?? [];
  return name === undefined || namespace === undefined ? null : `${namespace}/${name}`;
}

function indexServices(
  services: Services,
  listHosts: (service: ServiceAddresses) => readonly string[],
): ReadonlyMap<string, string> {
  return new Map(
    services.flatMap((one) =>
      listHosts(one).map((host) => [normalize(host), `${one.namespace}/${one.name}`]),
    ),
  );
}

function indexNodes(nodes: readonly NodeAddresses[]): ReadonlyMap<string, readonly string[]> {
  const claims = new Map<string, string[]>();
  for (const { name, addresses } of nodes)
    for (const host of new Set([name, ...addresses.map(({ address }) => address)].map(normalize)))
      claims.set(host, [...(claims.get(host) ?? []), name]);
  return claims;
}
