// Connects the stages that update API objects to the cluster's API server, through a node, and to that of its management cluster.
import { AppError, isAppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { ApiAccess } from "../../core/model/plan/live-step.ts";
import type { ApiPlace } from "../../core/model/plan/stage.ts";
import type { KubeRequestOptions, KubeClient } from "../../drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../drivers/kubernetes/client/open-kube-client.ts";
import type { ClusterApiOptions } from "../../drivers/kubernetes/cluster-api.ts";
import type { ShareLists } from "../../drivers/kubernetes/shared-lists.ts";
import { getDeadlineMs } from "../../drivers/system/deadlines.ts";
import { failpointsFromEnvironment, systemClock } from "../../drivers/system/system-ports.ts";
import { systemTimer } from "../../drivers/system/system-timer.ts";
import type { ClusterApi, ClusterApis } from "../../engine/ports/cluster-api.ts";
import type { Store } from "../../engine/ports/store.ts";
import { placeOfNode, type Target, selectedKubeconfig } from "./target.ts";

type Reader = Pick<Store, "read">;

interface SharedReads {
  readonly share?: ShareLists;
  /** A client whose server is ready. It replaces a new connection. */
  readonly connected?: KubeClient | null;
}

export function openClusterApis(
  target: Target,
  store: Reader,
  { share, connected }: SharedReads = {},
): ClusterApis {
  return {
    timer: systemTimer,
    async connect(place, path, signal) {
      const client =
        connected ?? (await connectToPlace(target, store, { place, path, ...(signal && { signal }) }));
      return toClusterApi(target, share?.(client) ?? client, { kubectl: toKubectlOptions(place), signal });
    },
  };
}

/**
 * Connects to the API that a plan's own steps change. The kubeconfig of this command takes precedence over the plan's, so that a
 * saved plan can be applied on another machine. The plan's UIDs tie it to its cluster.
 */
export async function connectPlanApi(target: Target, store: Reader, planned: ApiPlace): Promise<ClusterApi> {
  const selection = selectedKubeconfig(target);
  const place: ApiPlace = selection ? { ...selection, id: "global" } : planned;
  const client = await (place.id === "global"
    ? openKubeClient({ ...place, environment: target.environment, session: target.session })
    : connectToPlace(target, store, { place, path: "/readyz" }));
  return toClusterApi(target, client, { kubectl: toKubectlOptions(place), retriesAdmission: true });
}

function toKubectlOptions(place: ApiPlace): readonly string[] {
  if (place.id === "cluster")
    return place.servers
      .slice(0, 1)
      .flatMap(({ kubeconfig }) => ["--kubeconfig", parseAddress(kubeconfig).path]);
  const { kubeconfig, context } = place;
  return [...(kubeconfig ? ["--kubeconfig", kubeconfig] : []), ...(context ? ["--context", context] : [])];
}

async function toClusterApi(
  { environment }: Target,
  client: KubeClient,
  options: Omit<ClusterApiOptions, "timer" | "clock" | "failpoints">,
): Promise<ClusterApi> {
  const { openClusterApi } = await import("../../drivers/kubernetes/cluster-api.ts");
  const failpoints = failpointsFromEnvironment(environment);
  return openClusterApi(client, { ...options, timer: systemTimer, clock: systemClock, failpoints });
}

type PlaceRequest = KubeRequestOptions & { readonly place: ApiPlace; readonly path: string };

/** Returns a client for the first server of `place` that is ready and serves `path`. @throws AppError the last server's error */
export function connectToPlace(target: Target, store: Reader, request: PlaceRequest): Promise<KubeClient> {
  return tryServers(target, store, request, (client) => Promise.resolve(client));
}

/**
 * Calls `use` for each server of `place` that is ready and serves `path`, until a call succeeds. `use` has to close or return the
 * client.
 * @throws AppError the last server's error; `value-invalid` immediately, because every server would reject the value
 */
export async function tryServers<T>(
  target: Target,
  store: Reader,
  { place, path, ...requestOptions }: PlaceRequest,
  use: (client: KubeClient) => Promise<T>,
): Promise<T> {
  const candidates =
    place.id === "global"
      ? [() => openKubeClient({ ...place, environment: target.environment, session: target.session })]
      : place.servers.map((server) => () => openThroughNode(target, store, server));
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
      await client.text(each, { ...requestOptions, deadlineMs: getDeadlineMs("apiReady") });
    } catch (error) {
      if (isAppError(error, "api-refused") && error.params.status === 404) continue;
      client.close();
      throw error;
    }
  }
  return client;
}

/** Opens a Kubernetes API client with a kubeconfig that is stored on a node. */
export async function openThroughNode(
  target: Target,
  store: Reader,
  { node, kubeconfig, user, endpoint }: ApiAccess,
): Promise<KubeClient> {
  const address = parseAddress(kubeconfig);
  const observation = await store.read(address);
  if (observation.state === "absent") throw new AppError("kubeconfig-missing", { tried: [address.path] });
  const { dial } = placeOfNode(target, node);
  return openKubeClient({ kubeconfig: observation.bytes, path: address.path, user, endpoint, dial });
}
