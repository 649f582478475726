// Reads the certificates inside a target's cluster: with the operator's kubeconfig, or with the admin kubeconfig of a node.
import { resolve } from "node:path";
import type { InClusterFacts } from "../../../core/checks/in-cluster/facts.ts";
import { collectIdentities } from "../../../core/checks/in-cluster/node-identities.ts";
import type { KubeconfigSelection } from "../../../core/model/cluster/cluster.ts";
import type { InClusterScope } from "../../../core/model/cluster/in-cluster.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import type { ApiPlace } from "../../../core/model/plan/stage.ts";
import { refuseForbidden } from "../../../core/plan/common/forbidden-files.ts";
import { findServers } from "../../../core/plan/copies/stages.ts";
import { readWithKubeconfig } from "../../../drivers/kubernetes/in-cluster/read-connection.ts";
import { tryReadInCluster, emptyFacts } from "../../../drivers/kubernetes/in-cluster/read-in-cluster.ts";
import type { ShareLists } from "../../../drivers/kubernetes/shared-lists.ts";
import { selectedKubeconfig, type Target } from "../../target/target.ts";
import { withSnapshot } from "../read-snapshot.ts";
import type { SnapshotWithFacts } from "../snapshot.ts";

export interface InClusterRequest {
  /** ms since the epoch. */
  readonly at: number;
  readonly scope: InClusterScope;
  /** False to skip the TLS handshakes with pods. */
  readonly probes: boolean;
  /** Set by a planner, for which a forbidden kubeconfig is a refusal. */
  readonly isForPlan?: true;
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
 * Reads the facts of the target's cluster. With the operator's kubeconfig, an API that cannot be queried is reported in
 * `facts.connection.failure`. Through a node, it is an error.
 * @throws AppError `needs-probe`, `no-admin-kubeconfig`, and the errors of the kubeconfig and of the API client
 */
export async function readInClusterFacts(
  target: Target,
  request: InClusterRequest,
): Promise<InClusterReading> {
  const selection = selectedKubeconfig(target);
  return selection === null ? readFromNodes(target, request) : readFromKubeconfig(target, selection, request);
}

async function readFromKubeconfig(
  { environment, session }: Target,
  { kubeconfig, context }: KubeconfigSelection,
  request: InClusterRequest,
): Promise<InClusterReading> {
  const facts = await readWithKubeconfig({ kubeconfig, context, environment, session }, request);
  // A run may be resumed from another directory, or after the current context has changed.
  const place = {
    id: "global",
    kubeconfig: kubeconfig === null ? null : resolve(kubeconfig),
    context: facts.connection?.context ?? context,
  } as const;
  return { facts, place, server: facts.connection?.server ?? "" };
}

async function readFromNodes(target: Target, request: InClusterRequest): Promise<InClusterReading> {
  if (!target.places.some(({ canConnect }) => canConnect))
    throw new AppError("needs-probe", { nodes: target.places.flatMap(({ nodeName }) => nodeName ?? []) });
  return withSnapshot(target, { at: request.at, live: { processes: "configured" } }, (snapshot) => {
    const { facts, unread } = snapshot;
    if (facts === null) throw unread[0]?.error ?? new TypeError("a target without a place");
    if (request.isForPlan) refuseForbidden(facts, "admin.conf");
    return readThroughNodes({ ...snapshot, facts }, request);
  });
}

/**
 * Reads the facts through the first ready API server of nodes that have already been read.
 * @throws AppError `no-admin-kubeconfig`, or the error of the last API server
 */
async function readThroughNodes(
  nodes: SnapshotWithFacts,
  request: InClusterRequest,
  share?: ShareLists,
): Promise<InClusterReading> {
  const { tryServers } = await import("../../target/cluster-apis.ts");
  const place = { id: "cluster", servers: findServers({ ...nodes, replaced: new Set() }) } as const;
  if (place.servers.length === 0)
    throw new AppError("no-admin-kubeconfig", { nodes: nodes.facts.inventory.nodes.map(({ node }) => node) });
  return tryServers(
    nodes.target,
    nodes.store,
    { place, path: "/readyz", signal: request.signal },
    async (client) => {
      try {
        const facts = await tryReadInCluster(share?.(client) ?? client, request);
        if (isAppError(facts)) throw facts;
        return { facts: withIdentities(facts, nodes), place, server: client.server };
      } finally {
        client.close();
      }
    },
  );
}

function withIdentities(facts: InClusterFacts, nodes: SnapshotWithFacts): InClusterFacts {
  const { cluster } = nodes.target;
  const csrs = {
    ...facts.csrs,
    ...(facts.csrs.pending.length > 0 && { identities: collectIdentities(nodes.facts, cluster?.nodes) }),
    ...(cluster?.upkeep.approvesKubeletCsrs === true && { isAutomatic: true as const }),
  };
  return { ...facts, csrs };
}

/**
 * Reads the inside of a cluster with the operator's kubeconfig. Unusable credentials are listed as unchecked, so that the result
 * of a node is still printed.
 * @throws AppError `value-invalid`
 */
export async function readSelectedCluster(
  target: Target,
  request: InClusterRequest,
): Promise<InClusterFacts> {
  try {
    return (await readInClusterFacts(target, request)).facts;
  } catch (error) {
    if (!isAppError(error, "kubeconfig-unusable")) throw error;
    const item = { what: error.params.path, reason: toFailureReason(error), isRequired: true } as const;
    return { ...emptyFacts(request), unchecked: [item] };
  }
}

const mainResources = [
  "validatingwebhookconfigurations.admissionregistration.k8s.io",
  "mutatingwebhookconfigurations.admissionregistration.k8s.io",
  "apiservices.apiregistration.k8s.io",
  "secrets",
  "configmaps",
];

/**
 * Reads the inside of the nodes' cluster. If no node can query the API, `isRead` is false and the objects are listed as unchecked.
 * @throws AppError `value-invalid`; the signal's reason
 */
export async function readOwnCluster(
  snapshot: SnapshotWithFacts,
  request: InClusterRequest,
  share?: ShareLists,
): Promise<{ readonly facts: InClusterFacts; readonly isRead: boolean }> {
  if (selectedKubeconfig(snapshot.target))
    return { facts: await readSelectedCluster(snapshot.target, request), isRead: true };
  try {
    return { facts: (await readThroughNodes(snapshot, request, share)).facts, isRead: true };
  } catch (error) {
    request.signal.throwIfAborted();
    if (!isAppError(error) || isAppError(error, "value-invalid")) throw error;
    const reason = toFailureReason(error);
    const unchecked = mainResources.map((what) => ({ what, reason, isRequired: true }) as const);
    return { facts: { ...emptyFacts(request), unchecked }, isRead: false };
  }
}
