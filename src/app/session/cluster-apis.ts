// Connects the stages that update API objects to the cluster's API server, through a node, and to that of its management cluster.
import {
  type ClusterAccess,
  readClusterAccess,
  kubeconfigUnusable,
} from "../../core/kubeconfig/cluster-access.ts";
import { parseKubeconfig } from "../../core/kubeconfig/kubeconfig.ts";
import { parseAddress } from "../../core/model/address.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { formatEndpointUrl } from "../../core/model/live.ts";
import type { ApiAccess } from "../../core/model/live-step.ts";
import type { ApiPlace } from "../../core/model/stage.ts";
import { replacePods } from "../../drivers/kubernetes/restart/replace-pods.ts";
import type { KubeRequestOptions, KubeClient } from "../../drivers/kubernetes/client/client.ts";
import { readLoopbacks } from "../../drivers/kubernetes/loopback.ts";
import { openObjects } from "../../drivers/kubernetes/objects.ts";
import { connectKubeClient, openKubeClient } from "../../drivers/kubernetes/client/open-kube-client.ts";
import { listPodInputs } from "../../drivers/kubernetes/pod-inputs.ts";
import { bareHost } from "../../drivers/kubernetes/client/transport.ts";
import type { ClusterApi, ClusterApis } from "../../engine/ports/cluster-api.ts";
import type { Store } from "../../engine/ports/store.ts";
import { systemTimer } from "./live.ts";
import { placeOfNode, type Session } from "./session.ts";

type Reader = Pick<Store, "read">;

const gateDeadlineMs = 3000;

export function openClusterApis(session: Session, store: Reader): ClusterApis {
  return {
    timer: systemTimer,
    async connect(place, path, signal) {
      const requestOptions = signal === undefined ? {} : { signal };
      return toClusterApi(
        await connectToPlace(session, store, { place, path, ...requestOptions }),
        requestOptions,
      );
    },
  };
}

type PlaceRequest = KubeRequestOptions & { readonly place: ApiPlace; readonly path: string };

/** Returns a client for the first server of `place` that is ready and serves `path`. @throws AppError the last server's error */
export function connectToPlace(session: Session, store: Reader, request: PlaceRequest): Promise<KubeClient> {
  return tryServers(session, store, request, (client) => Promise.resolve(client));
}

/**
 * Calls `use` for each server of `place` that is ready and serves `path`, until a call succeeds. `use` has to close or return the
 * client.
 * @throws AppError the last server's error; `value-invalid` immediately, because every server would reject the value
 */
export async function tryServers<T>(
  session: Session,
  store: Reader,
  { place, path, ...requestOptions }: PlaceRequest,
  use: (client: KubeClient) => Promise<T>,
): Promise<T> {
  const candidates =
    place.id === "global"
      ? [() => openKubeClient({ ...place, environment: session.environment })]
      : place.servers.map((server) => () => openThroughNode(session, store, server));
  let failure: unknown = new TypeError("a place without a server");
  for (const open of candidates) {
    try {
      return await use(await whenServed(await open(), path, requestOptions));
    } catch (error) {
      if (!isAppError(error) || isAppError(error, "value-invalid")) throw error;
      failure = error;
    }
  }
  throw failure;
}

/**
 * Returns `client` once the API server is ready and serves `path`. A server that has just started rejects every request until it
 * has loaded its RBAC roles, and does not know the aggregated APIs yet.
 */
async function whenServed(
  client: KubeClient,
  path: string,
  requestOptions: KubeRequestOptions,
): Promise<KubeClient> {
  for (const each of new Set(["/readyz", path])) {
    try {
      await client.text(each, { ...requestOptions, deadlineMs: gateDeadlineMs });
    } catch (error) {
      if (isAppError(error, "api-refused") && error.params.status === 404) continue;
      client.close();
      throw error;
    }
  }
  return client;
}

/**
 * Opens a Kubernetes API client with a kubeconfig that is stored on a node. Only credentials embedded in the kubeconfig are used,
 * because its file paths and credential plugins refer to the node and not to this machine.
 */
export async function openThroughNode(
  session: Session,
  store: Reader,
  { node, kubeconfig, user: name, endpoint }: ApiAccess,
): Promise<KubeClient> {
  const address = parseAddress(kubeconfig);
  const observation = await store.read(address);
  if (observation.state === "absent") throw new AppError("kubeconfig-missing", { tried: [address.path] });
  const context = parseKubeconfig(observation.bytes).contexts.find((one) => one.user === name)?.name ?? null;
  const { cluster, user } = readClusterAccess([{ path: address.path, bytes: observation.bytes }], context);
  const { authority } = cluster;
  const { certificate, key, place } = user;
  if ([authority, certificate, key].some((source) => source?.form !== "embedded"))
    throw kubeconfigUnusable(place, "malformed", "its credentials are not embedded");
  const access: ClusterAccess = {
    context,
    namespace: "default",
    // The serving certificate need not name the loopback address. That of a hosted API server need not name `kubernetes` either.
    cluster: {
      place: cluster.place,
      server: formatEndpointUrl(endpoint),
      authority,
      serverName: "kubernetes",
      alternativeServerName:
        cluster.serverName ?? (URL.canParse(cluster.server) ? bareHost(new URL(cluster.server)) : undefined),
    },
    user: { place, certificate, key },
  };
  const { dial } = placeOfNode(session, node);
  return connectKubeClient({ access, environment: {}, dial }, ["--kubeconfig", address.path]);
}

export function toClusterApi(client: KubeClient, requestOptions: KubeRequestOptions): ClusterApi {
  return {
    ...openObjects(client, requestOptions),
    listPods: () => listPodInputs(client, requestOptions),
    readLoopbacks: (namespace) => readLoopbacks(client, namespace, requestOptions),
    restart: (request) => replacePods({ client, timer: systemTimer, signal: requestOptions.signal }, request),
    close: () => client.close(),
  };
}
