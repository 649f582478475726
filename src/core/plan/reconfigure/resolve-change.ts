// Assigns the requested addresses to nodes, and refuses the layouts that `change-address` cannot handle. Pure.
import {
  type ConfiguredNode,
  type ReconfigurationInput,
  findProcess,
  refuseReconfiguration,
} from "./input.ts";
import type { NodeMove, Redirect, Replacement } from "../../model/plan/reconfiguration.ts";
import { buildPlanCluster } from "../common/arrange.ts";
import { distinct } from "../../model/distinct.ts";
import { hostPort } from "../../model/cluster/live.ts";
import { quorumSize } from "../../checks/nodes/quorum.ts";
import { replaceHost, toCanonicalIp, tryParseEndpoint } from "../../formats/hosts.ts";
import { toClusterInput } from "../renew/build.ts";

export interface AddressRequest {
  readonly moves: readonly Replacement[];
  /** `from` defaults to the server in admin.conf. */
  readonly endpoint: { readonly from: string | null; readonly to: string } | null;
}

export interface ResolvedChange {
  readonly moves: readonly NodeMove[];
  /** The moves of control-plane nodes, to which other nodes may refer. */
  readonly serverMoves: readonly NodeMove[];
  readonly endpoint: Replacement | null;
  /** Empty unless too few etcd members keep their address to form a quorum. */
  readonly redirects: readonly Redirect[];
}

/** @throws AppError `reconfiguration-refused` */
export function resolveChange(input: ReconfigurationInput, request: AddressRequest): ResolvedChange {
  const { facts, nodes } = input;
  const foreign = facts.inventory.nodes.find(
    ({ installation, platform }) => installation?.isKubeadm !== true || platform !== undefined,
  );
  if (foreign) throw refuseReconfiguration("not-kubeadm", foreign.node);
  const admin = nodes.flatMap(
    ({ node }) => tryParseEndpoint(facts.slots.get(`${node}/admin.conf`)?.cluster?.server ?? "") ?? [],
  )[0];
  if (admin === undefined) throw refuseReconfiguration("no-control-plane");
  const all = request.moves.flatMap(({ from, to }) => [from, to]);
  const repeated = all.find((address, index) => all.indexOf(address) !== index);
  if (repeated !== undefined) throw refuseReconfiguration("address-reused", "", repeated);
  const moves = request.moves.map((move) => assignMove(nodes, move));
  const serverMoves = moves.filter(({ node }) =>
    nodes.some((one) => one.node === node && one.serverAddresses.length > 0),
  );
  const endpoint = request.endpoint && {
    from: request.endpoint.from ?? hostPort(admin),
    to: request.endpoint.to,
  };
  if (serverMoves.length > 0 || endpoint !== null) checkComplete(input);
  for (const node of nodes) {
    const lost = listEtcdHosts(node).find((host) => !node.heldAddresses.includes(replaceHost(host, moves)));
    if (lost !== undefined) throw refuseReconfiguration("also-moved", node.node, lost);
  }
  return { moves, serverMoves, endpoint, redirects: planRedirects(input, serverMoves) };
}

function listConfigured({ nodeIps, serverAddresses }: ConfiguredNode): readonly string[] {
  return [...serverAddresses, ...nodeIps];
}

function listEtcdHosts(node: ConfiguredNode): readonly string[] {
  const hosts = (findProcess(node, "etcd")?.endpoints ?? []).flatMap(
    ({ endpoint }) => toCanonicalIp(endpoint.host) ?? [],
  );
  return hosts.filter((host) => node.serverAddresses.includes(host));
}

function assignMove(nodes: readonly ConfiguredNode[], { from, to }: Replacement): NodeMove {
  const [own, second] = nodes.filter(({ heldAddresses }) => heldAddresses.includes(to));
  if (own === undefined) throw refuseReconfiguration("address-not-held", "", to);
  const others = nodes.filter((node) => node !== own);
  if (second || others.some((node) => listConfigured(node).includes(to)))
    throw refuseReconfiguration("address-reused", "", to);
  const { node } = own;
  const configured = listConfigured(own);
  // A worker without `--node-ip` has no configured address.
  const isOwn =
    configured.includes(from) ||
    ((configured.length === 0 || configured.includes(to)) &&
      others.every((other) => ![...listConfigured(other), ...other.heldAddresses].includes(from)));
  if (!isOwn) throw refuseReconfiguration("address-not-configured", node, from);
  if (toCanonicalIp(node) === from) throw refuseReconfiguration("named-after-address", node);
  if (findProcess(own, "etcd")?.manifest === null) throw refuseReconfiguration("etcd-unit", node);
  return { node, from, to, hasLeft: !own.heldAddresses.includes(from) };
}

/** Requires every control-plane node, because the certificates and the manifests of each may have to change. */
function checkComplete({ nodes, names, otherNodes }: ReconfigurationInput): void {
  const members = nodes.flatMap(({ live }) => live.inventory.etcd?.members ?? []);
  const servers = nodes.filter((node) => findProcess(node, "kube-apiserver"));
  const lacksServers =
    members.length > 0
      ? Math.max(...members) > members.length
      : (names?.apiServerAddresses.length ?? 0) > servers.length;
  if (lacksServers || otherNodes.length > 0)
    throw refuseReconfiguration("nodes-missing", otherNodes.join(", "));
}

function planRedirects(
  { facts, frame, nodes }: ReconfigurationInput,
  moves: readonly NodeMove[],
): readonly Redirect[] {
  const { order, members } = buildPlanCluster(facts, toClusterInput(frame));
  const redirects = moves.flatMap(({ node, from, to }) =>
    nodes
      .filter((one) => one.node === node)
      .flatMap(listPeerPorts)
      .map((port) => ({ from, to, port })),
  );
  const staying = members.filter(({ node }) => moves.every((move) => move.node !== node));
  return order === "outage" && members.length > 1 && staying.length < quorumSize(members.length)
    ? redirects
    : [];
}

function listPeerPorts(node: ConfiguredNode): readonly number[] {
  const clientPorts = new Set(node.live.inventory.etcd?.clients.map(({ port }) => port));
  return distinct((findProcess(node, "etcd")?.endpoints ?? []).map(({ endpoint }) => endpoint.port)).filter(
    (port) => !clientPorts.has(port),
  );
}
