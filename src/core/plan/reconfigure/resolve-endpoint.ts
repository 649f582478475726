// Finds the control-plane endpoint that an address change replaces. Pure.
import { mentionsHost, toEndpointHost, tryParseEndpoint } from "../../formats/hosts.ts";
import { hostPort } from "../../model/cluster/live.ts";
import { distinct } from "../../model/distinct.ts";
import type { NodeMove, Replacement } from "../../model/plan/reconfiguration.ts";
import { type ReconfigurationInput, refuseReconfiguration } from "./input.ts";

export interface EndpointRequest {
  /** Null if it is taken from the kubeconfigs. */
  readonly from: string | null;
  readonly to: string;
}

/**
 * Returns the servers through which administrators and kubelets reach the API, as `HOST:PORT`. A node's own API server counts only
 * if the cluster has no other endpoint.
 * @throws AppError `reconfiguration-refused`
 */
export function listEndpoints({ facts, nodes }: ReconfigurationInput): readonly string[] {
  const read = (name: string) =>
    nodes.flatMap(({ node, serverAddresses }) => {
      const server = tryParseEndpoint(facts.slots.get(`${node}/${name}`)?.cluster?.server ?? "");
      return server ? [{ address: hostPort(server), isOwn: serverAddresses.includes(server.host) }] : [];
    });
  const admins = read("admin.conf");
  if (admins[0] === undefined) throw refuseReconfiguration("no-control-plane");
  const shared = [...admins, ...read("kubelet.conf")].filter(({ isOwn }) => !isOwn);
  return distinct((shared.length > 0 ? shared : [admins[0]]).map(({ address }) => address));
}

/** @throws AppError `reconfiguration-refused` */
export function resolveEndpoint(
  input: ReconfigurationInput,
  request: EndpointRequest | null,
  serverMoves: readonly NodeMove[],
): Replacement | null {
  const present = listEndpoints(input);
  if (request === null) {
    const stranded =
      input.names === null &&
      present.find((address) => isLeftBehind(input, toEndpointHost(address), serverMoves));
    if (stranded) throw refuseReconfiguration("endpoint-left", "", stranded);
    return null;
  }
  const others = present.filter((address) => address !== request.to);
  if (request.from === null && others.length > 1)
    throw refuseReconfiguration("endpoint-ambiguous", "", others.join(", "));
  const endpoint = { from: request.from ?? others[0] ?? request.to, to: request.to };
  if (input.names === null) checkVirtualAddress(input, endpoint);
  return endpoint;
}

/** Checks whether an endpoint is in the /24 network that the nodes have left. It cannot be tested while the API is down. */
function isLeftBehind({ nodes }: ReconfigurationInput, host: string, moves: readonly NodeMove[]): boolean {
  const isNear = (address: string): boolean => address.replace(/\.\d+$/, "") === host.replace(/\.\d+$/, "");
  return (
    moves.some(({ from }) => isNear(from)) &&
    moves.every(({ from }) => from !== host) &&
    !nodes.some(({ heldAddresses }) => heldAddresses.some((address) => address !== host && isNear(address)))
  );
}

/** Refuses a new endpoint that the nodes themselves would have to provide, and are not configured to. */
function checkVirtualAddress({ nodes }: ReconfigurationInput, { from, to }: Replacement): void {
  const stale = nodes
    .flatMap(({ files }) => files)
    .find(
      ({ object, text }) =>
        /kube-vip|keepalived/.test(object.address.path) &&
        mentionsHost(text, [toEndpointHost(from)]) &&
        !mentionsHost(text, [toEndpointHost(to)]),
    );
  if (stale)
    throw refuseReconfiguration("not-editable", stale.object.address.node, stale.object.address.path);
}
