// Finds the names by which the cluster's nodes reach the API, and that an API server's certificate lacks. Pure.
import {
  canonicalizeHost,
  coversHost,
  isLoopback,
  toCanonicalIp,
  tryParseEndpoint,
} from "../../formats/hosts.ts";
import type { NodeName } from "../../model/address.ts";
import { distinctBy } from "../../model/distinct.ts";
import { memoize } from "../../model/memoize.ts";
import type { ExpectedSan } from "../../model/pki/inventory.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { subjectAltNames } from "../../pki/extensions.ts";
import { isSignedBy } from "../../pki/verify.ts";
import { withoutFormerAddresses } from "../certificates/former-addresses.ts";
import { type Facts, isExpectedOrPresent, type SlotFacts, workerFlag } from "../facts.ts";

export interface MissingEndpoints {
  /** The names that the node itself uses, or that another API server's certificate has. A renewal adds them. */
  readonly confirmed: readonly ExpectedSan[];
  /** The names that only workers use. They are added only on request, because the worker may be wrong. */
  readonly unconfirmed: readonly ExpectedSan[];
}

interface Use extends ExpectedSan {
  readonly node: NodeName;
  readonly trusted: readonly Certificate[];
}

interface Server {
  readonly node: NodeName;
  readonly leaf: Certificate | null;
  /** The SANs of `leaf`, in canonical form. */
  readonly names: readonly string[];
  /** The node's name, and the addresses that its API server and etcd member advertise. */
  readonly own: ReadonlySet<string>;
}

/**
 * Returns the endpoints that may lead to an API server, such as a virtual IP, and that its certificate lacks. The node's own
 * files do not show them after `kubeadm init phase` has regenerated these files without the cluster's configuration.
 */
export function findMissingEndpoints(facts: Facts, found: SlotFacts): MissingEndpoints {
  const servers =
    found.slot.name === "apiserver" && found.slot.expected.sans.length > 0 ? listServers(facts) : [];
  const self = servers.find(({ node }) => node === found.slot.node);
  if (self?.leaf == null) return { confirmed: [], unconfirmed: [] };
  const { leaf } = self;
  const isServer = ({ node }: Use): boolean => servers.some((server) => server.node === node);
  const listHolders = ({ value }: Use): readonly Server[] =>
    servers.filter(({ names }) => coversHost(names, value));
  const lacking = listUses(facts).filter(
    (use) =>
      !coversHost(self.names, use.value) &&
      // On a worker, a loopback address is a proxy for all API servers.
      !(isLoopback(use.value) && isServer(use) && use.node !== self.node) &&
      !servers.some((other) => other !== self && other.own.has(use.value)) &&
      // A node that trusts another CA may belong to another cluster.
      use.trusted.some((ca) => isSignedBy(leaf, ca)),
  );
  const toSans = (uses: readonly Use[]): readonly ExpectedSan[] =>
    withoutFormerAddresses(
      facts,
      found,
      distinctBy(uses, ({ value }) => value),
    ).map(({ kind, value, source }) => ({ kind, value, source }));
  return {
    // A name that only one node has and uses may be an alias of that node.
    confirmed: toSans(
      lacking.filter(
        (use) => use.node === self.node || listHolders(use).some(({ node }) => node !== use.node),
      ),
    ),
    unconfirmed: hasReadAllServers(facts, servers)
      ? toSans(lacking.filter((use) => !isServer(use) && listHolders(use).length === 0))
      : [],
  };
}

/** Checks whether no API server is known whose certificate was not read. A name that no other one has may be that one's. */
function hasReadAllServers({ inventory }: Facts, servers: readonly Server[]): boolean {
  return (
    servers.every(({ leaf }) => leaf !== null) &&
    inventory.nodes.every(({ consumers }) => consumers.every(({ members = 0 }) => members <= servers.length))
  );
}

const listServers = memoize((facts: Facts): readonly Server[] => {
  const all = [...facts.slots.values()];
  return all
    .filter((one) => one.slot.name === "apiserver" && isExpectedOrPresent(one))
    .filter(({ slot }) => !workerFlag(facts, slot.node).isWorker)
    .map(({ slot: { node }, certificate }) => {
      const advertised = all
        .flatMap(({ slot }) => (slot.node === node ? slot.expected.sans : []))
        .filter(({ source, value }) => /^--[a-z-]*advertise/.test(source) && !isLoopback(value));
      const leaf = certificate.state === "present" ? certificate.value.leaf : null;
      return {
        node,
        leaf,
        names: leaf === null ? [] : subjectAltNames(leaf).map(({ value }) => canonicalizeHost(value)),
        own: new Set([node, ...advertised.map(({ value }) => value)].map(canonicalizeHost)),
      };
    });
});

/** Lists the names that the kubeconfigs of the components verify. Users' kubeconfigs are omitted. */
const listUses = memoize(({ slots, kubeconfigs = [] }: Facts): readonly Use[] => {
  const entries = new Map(kubeconfigs.map((entry) => [entry.slot, entry]));
  return [...slots.values()].flatMap(({ slot: { id, node, management }, cluster, trusted }) => {
    if (management !== "renew" && management !== "kubelet") return [];
    const host = entries.get(id)?.serverName ?? tryParseEndpoint(cluster?.server ?? "")?.host;
    if (cluster === undefined || host === undefined || /^(?:0\.0\.0\.0|::)$/.test(host)) return [];
    const value = canonicalizeHost(host);
    const source = `${cluster.object.address.path} on ${node}`;
    const kind = toCanonicalIp(value) === null ? "dns" : "ip";
    return [{ node, kind, value, source, trusted: trusted ?? cluster.named?.certificates ?? [] } as const];
  });
});
