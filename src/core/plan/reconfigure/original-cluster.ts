// Tells moved machines from copies whose originals still run. A copy has the same CAs, etcd cluster ID and member IDs, so the
// originals would accept it as one of them (ADR 0039). Pure.
import type { Facts } from "../../checks/facts.ts";
import { tryParseEndpoint } from "../../formats/hosts.ts";
import { editServer } from "../../formats/settings-edit.ts";
import { type Endpoint, hostPort } from "../../model/cluster/live.ts";
import type { AddressProbe } from "../../model/cluster/moved-node.ts";
import { distinct, distinctBy } from "../../model/distinct.ts";
import { attempt, isAppError } from "../../model/errors.ts";
import type { AddressChange, NodeMove } from "../../model/plan/reconfiguration.ts";
import { parseCertificate } from "../../pki/certificate.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import { isSignedBy } from "../../pki/verify.ts";
import type { NodeEndpoint } from "../common/planned-endpoints.ts";
import { type ConfiguredNode, findProcess } from "./input.ts";

export type AddressedNode = Pick<ConfiguredNode, "node" | "heldAddresses" | "live">;

/**
 * Returns the listeners that control-plane nodes had at the addresses which they have left, once for each control-plane node that
 * could connect to them. `hasLeft` is ignored, because an address can be removed or restored while a run is open.
 */
export function listOldListeners(
  nodes: readonly AddressedNode[],
  moves: readonly NodeMove[],
): readonly NodeEndpoint[] {
  const old = moves.flatMap(({ node, from }) =>
    nodes
      .filter((one) => one.node === node && !one.heldAddresses.includes(from))
      .flatMap(listServerPorts)
      .map((port): Endpoint => ({ scheme: "https", host: from, port, serverName: null })),
  );
  return nodes
    .filter((one) => listServerPorts(one).length > 0)
    .flatMap(({ node }) => old.map((endpoint) => ({ node, endpoint })));
}

function listServerPorts(node: AddressedNode): readonly number[] {
  const server = findProcess(node, "etcd") ?? findProcess(node, "kube-apiserver");
  return distinct(server?.endpoints.map(({ endpoint }) => endpoint.port) ?? []);
}

/** Returns the API endpoints that a node's processes use after a change, except the node's own API server. */
export function listUsedEndpoints(
  facts: Facts,
  own: AddressedNode,
  change: AddressChange,
): readonly NodeEndpoint[] {
  const used = own.live.inventory.processes
    .filter(({ isOther }) => isOther !== true)
    .flatMap(({ reads }) => reads)
    .flatMap((id) => facts.slots.get(id)?.cluster?.server ?? [])
    .flatMap((server) => tryParseEndpoint(editServer(server, change)) ?? []);
  return distinctBy(used, hostPort)
    .filter(({ host, port }) => !own.heldAddresses.includes(host) || port !== findApiListener(own)?.port)
    .map((endpoint) => ({ node: own.node, endpoint }));
}

export function findApiListener(node: AddressedNode): Endpoint | undefined {
  return findProcess(node, "kube-apiserver")?.endpoints[0]?.endpoint;
}

/** Dates are ignored: an original with an expired certificate still accepts a copy with a renewed one. */
export function isFromCluster({ authorities }: Facts, probe: AddressProbe): boolean {
  if (probe.state !== "served") return false;
  const leaf = attempt(() => parseCertificate(probe.der));
  return (
    !isAppError(leaf) &&
    [...authorities.values()].some(
      ({ certificate }) =>
        certificate.state === "present" && certificate.value.certificates.some((ca) => isSignedBy(leaf, ca)),
    )
  );
}

export interface ApiSighting {
  readonly probe: AddressProbe;
  readonly isReady: boolean;
}

/** Checks whether an endpoint leads to none of the `own` API servers. A copy may present its original's certificate, but is not ready. */
export function isOtherServer({ probe, isReady }: ApiSighting, own: readonly ApiSighting[]): boolean {
  if (probe.state !== "served") return false;
  const isPresented = own.some(
    (one) => one.probe.state === "served" && sha256Hex(one.probe.der) === sha256Hex(probe.der),
  );
  return !isPresented || (isReady && own.every((one) => !one.isReady));
}
