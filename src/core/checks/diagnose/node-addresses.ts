// Determines which addresses and host names in a log line belong to this node.
import { canonicalizeHost, isLoopback } from "../../formats/hosts.ts";
import { subjectAltNames } from "../../pki/extensions.ts";
import { tryParseIpAddress } from "../../pki/ip-address.ts";
import type { SlotFacts } from "../facts.ts";
import { type NodeKnowledge, storedLeaf, slotsNamed } from "./knowledge.ts";

/** Checks whether a host in a log line means the machine that wrote it. A connection to an unspecified address stays local too. */
export function isLocalTarget(host: string): boolean {
  const name = canonicalizeHost(host);
  return isLoopback(name) || ["0.0.0.0", "::", "localhost.localdomain"].includes(name);
}

function isAddress(host: string): boolean {
  return tryParseIpAddress(host) !== undefined;
}

function namesIn(slots: readonly SlotFacts[]): readonly string[] {
  return slots.flatMap((slot) => {
    const leaf = storedLeaf(slot);
    return leaf === null ? [] : subjectAltNames(leaf).map(({ value }) => canonicalizeHost(value));
  });
}

/** Returns the node's own names and addresses, without loopback. */
function listOwn(node: NodeKnowledge): readonly string[] {
  const etcd = slotsNamed(node, ["etcd-server", "etcd-peer"]);
  // Flags take priority, because some installers put every member's address into one certificate.
  const configured = etcd.flatMap(({ slot }) => slot.expected.sans.map(({ value }) => value));
  const own = [
    ...node.facts.inventory.nodes.map((one) => one.node),
    ...(node.localNetwork?.addresses ?? []),
    ...(configured.length > 0 ? configured : namesIn(etcd)),
    ...namesIn(slotsNamed(node, ["kubelet-server"])),
  ]
    .map(canonicalizeHost)
    .filter((name) => !isLocalTarget(name));
  return own.some(isAddress)
    ? own
    : [...own, ...namesIn(slotsNamed(node, ["apiserver"])).filter((name) => !isLocalTarget(name))];
}

/**
 * Checks whether a host name or IP address belongs to this node. Returns null if `host` is an IP address and none of the node's
 * addresses is known.
 */
export function isThisNode(host: string, node: NodeKnowledge): boolean | null {
  if (isLocalTarget(host)) return true;
  const [name, own] = [canonicalizeHost(host), listOwn(node)];
  if (isAddress(name)) return own.some(isAddress) ? own.includes(name) : null;
  // The journal has the short host name, where the cluster may use the full one.
  return own.some(
    (one) => one === name || one.startsWith(`${name}.`) || (name.startsWith(`${one}.`) && !isAddress(one)),
  );
}

function hostOfUrl(url: string | null | undefined): string {
  return canonicalizeHost(/^https?:\/\/(\[[^\]]+\]|[^:/]+)/.exec(url ?? "")?.[1] ?? "");
}

/** Checks whether a host is an etcd member. Returns null if etcd's member list was not read or is inconclusive. */
export function isEtcdMember(host: string, { facts }: NodeKnowledge): boolean | null {
  const members = facts.inventory.nodes.flatMap(({ consumers }) =>
    consumers.flatMap(({ storedMembers = [] }) => storedMembers.map(({ peerUrl }) => hostOfUrl(peerUrl))),
  );
  const initial = facts.inventory.nodes.flatMap(({ consumers }) =>
    consumers.flatMap(({ initialPeerUrls = [] }) => initialPeerUrls.map(hostOfUrl)),
  );
  if ([...members, ...initial].includes(canonicalizeHost(host))) return true;
  // A member that is listed by name may have any address.
  return members.length > 0 && members.every(isAddress) ? false : null;
}

/** Returns true if a kubeconfig of the node connects to the host. */
export function isClusterEndpoint(host: string, { facts }: NodeKnowledge): boolean {
  return [...facts.slots.values()].some(
    ({ cluster }) => hostOfUrl(cluster?.server) === canonicalizeHost(host),
  );
}

/**
 * Returns true if a connection to `host` may reach this node's API server: directly, through the `kubernetes` Service or
 * through a load balancer.
 */
export function leadsToOwnApiServer(host: string, node: NodeKnowledge): boolean {
  const slots = slotsNamed(node, ["apiserver"]);
  if (slots.length === 0) return false;
  if (isThisNode(host, node) !== false) return true;
  if (isEtcdMember(host, node) === true) return false;
  const expected = slots.flatMap(({ slot }) =>
    slot.expected.sans.map(({ value }) => canonicalizeHost(value)),
  );
  return [...namesIn(slots), ...expected].includes(canonicalizeHost(host)) || isClusterEndpoint(host, node);
}
