// Reads the certificates inside a session's cluster: with the operator's kubeconfig, or with the admin kubeconfig of a node.
import { resolve } from "node:path";
import type { KubeconfigSelection } from "../../../core/model/cluster.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import type { InClusterScope } from "../../../core/model/in-cluster.ts";
import type { ApiPlace } from "../../../core/model/stage.ts";
import { findServers } from "../../../core/plan/copies/stages.ts";
import type { InClusterFacts } from "../../../core/policy/in-cluster/facts.ts";
import { readWithKubeconfig } from "../../../drivers/kubernetes/in-cluster/read-connection.ts";
import { tryReadInCluster } from "../../../drivers/kubernetes/in-cluster/read-in-cluster.ts";
import type { ReadNodes } from "../../operations/renew/plan-stages.ts";
import { selectedKubeconfig, type Session } from "../../target/target.ts";

export interface InClusterRequest {
  /** ms since the epoch. */
  readonly at: number;
  readonly scope: InClusterScope;
  /** False to skip the TLS handshakes with pods. */
  readonly probes: boolean;
  readonly signal: AbortSignal;
}

export interface InClusterReading {
  readonly facts: InClusterFacts;
  /** How a plan connects to the same API. */
  readonly place: ApiPlace;
  /** The URL of the API server that was queried. */
  readonly server: string;
}

/**
 * Reads the facts of the session's cluster. With the operator's kubeconfig, an API that cannot be queried is reported in
 * `facts.connection.failure`. Through a node, it is an error.
 * @throws AppError `needs-probe`, `no-admin-kubeconfig`, and the errors of the kubeconfig and of the API client
 */
export async function readInClusterFacts(
  session: Session,
  request: InClusterRequest,
): Promise<InClusterReading> {
  const selection = selectedKubeconfig(session);
  return selection === null
    ? readFromNodes(session, request)
    : readFromKubeconfig(session, selection, request);
}

async function readFromKubeconfig(
  { environment }: Session,
  { kubeconfig, context }: KubeconfigSelection,
  request: InClusterRequest,
): Promise<InClusterReading> {
  const facts = await readWithKubeconfig({ kubeconfig, context, environment }, request);
  // A run may be resumed from another directory, or after the current context has changed.
  const place = {
    id: "global",
    kubeconfig: kubeconfig === null ? null : resolve(kubeconfig),
    context: facts.connection?.context ?? context,
  } as const;
  return { facts, place, server: facts.connection?.server ?? "" };
}

async function readFromNodes(session: Session, request: InClusterRequest): Promise<InClusterReading> {
  const [{ readRunning }, { mergePlaceFacts }, { withStores }, { storeOfNodes }] = await Promise.all([
    import("../live.ts"),
    import("../snapshot.ts"),
    import("../../target/engine-ports.ts"),
    import("../../target/node-ports.ts"),
  ]);
  if (!session.places.some(({ canConnect }) => canConnect))
    throw new AppError("needs-probe", { nodes: session.places.flatMap(({ nodeName }) => nodeName ?? []) });
  const places = await readRunning(session, { at: request.at, commands: {}, isReadOnly: true });
  const facts = mergePlaceFacts(session, places);
  if (facts === null) throw places.unread[0]?.error ?? new TypeError("a session without a place");
  const live = places.read.flatMap((node) => node.live?.facts ?? []);
  return withStores(places.read, (stores) =>
    readThroughNodes(session, { facts, live, store: storeOfNodes(stores) }, request),
  );
}

/**
 * Reads the facts through the first ready API server of nodes that have already been read.
 * @throws AppError `no-admin-kubeconfig`, or the error of the last API server
 */
export async function readThroughNodes(
  session: Session,
  nodes: ReadNodes,
  request: InClusterRequest,
): Promise<InClusterReading> {
  const { tryServers } = await import("../../target/cluster-apis.ts");
  const place = { id: "cluster", servers: findServers({ ...nodes, replaced: new Set() }) } as const;
  if (place.servers.length === 0)
    throw new AppError("no-admin-kubeconfig", { nodes: nodes.facts.inventory.nodes.map(({ node }) => node) });
  return tryServers(
    session,
    nodes.store,
    { place, path: "/readyz", signal: request.signal },
    async (client) => {
      try {
        const facts = await tryReadInCluster(client, request);
        if (isAppError(facts)) throw facts;
        return { facts, place, server: client.server };
      } finally {
        client.close();
      }
    },
  );
}
