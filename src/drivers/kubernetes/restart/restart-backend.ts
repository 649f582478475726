// Restarts the pods of a webhook or an aggregated API: by a handover where that is possible, and otherwise like any workload.
import { formatWorkload, type Workload } from "../../../core/model/ca-copies.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { ReasonOrText } from "../../../core/model/reason.ts";
import { objectOrEmpty } from "../../../core/model/untrusted-json.ts";
import { withoutReconnectMark } from "../../../core/plan/repair/caller-bundle.ts";
import type { Clock, Failpoints } from "../../../engine/ports/environment.ts";
import type { Timer } from "../../../engine/ports/live.ts";
import type { BackendRestart } from "../../../engine/ports/cluster-api.ts";
import type { KubeClient } from "../client/client.ts";
import { type ObjectPath, objectApiPath } from "../paths.ts";
import { isReady, podUid } from "../pods.ts";
import { changeBundles } from "../reconnect-mark.ts";
import { allowsHandover, stopsAllPods } from "../restart-gap.ts";
import { type Handover, handOver } from "./hand-over.ts";
import { replacePods } from "./replace-pods.ts";
import { chooseRestartMethod, type WorkloadState } from "./restart-method.ts";
import { listManaged, listRetiring, reinstateRetiring } from "./retiring-pods.ts";
import { restoreStrategy } from "./rollout.ts";

export interface BackendRestartOptions {
  readonly client: KubeClient;
  readonly timer: Timer;
  readonly clock: Clock;
  readonly failpoints: Failpoints;
}

/** Implements `ClusterApi.restart`. */
export async function restartBackend(
  options: BackendRestartOptions,
  request: BackendRestart,
): Promise<ReasonOrText | null> {
  const { client } = options;
  const path = toPath(request.workload);
  // An interrupted rollout may have changed the strategy.
  if (path.kind === "deployments") await restoreStrategy(client, path);
  const object = await client.get(objectApiPath(path));
  if (object === null) return "its workload no longer exists";
  const pods = await listManaged(client, path);
  const reason = await restart(options, request, { path, object, pods });
  await changeBundles(client, request.callers, withoutReconnectMark);
  return reason;
}

/** Implements `ClusterApi.reinstate`. */
export async function reinstateBackend(
  client: KubeClient,
  { workload, callers }: Pick<BackendRestart, "workload" | "callers">,
): Promise<void> {
  const path = toPath(workload);
  const object = path.kind === "deployments" ? await client.get(objectApiPath(path)) : null;
  if (object !== null) {
    await restoreStrategy(client, path);
    await reinstateRetiring({ client, state: { path, object, pods: [] } });
  }
  await changeBundles(client, callers, withoutReconnectMark);
}

function toPath({ kind, namespace, name }: Workload): ObjectPath {
  if (kind === "pod") throw new TypeError("a pod is no controller");
  return { namespace, kind: `${kind}s`, name, key: null };
}

async function restart(
  options: BackendRestartOptions,
  request: BackendRestart,
  state: WorkloadState,
): Promise<ReasonOrText | null> {
  const { client, timer, clock, failpoints } = options;
  const { workload, services, callers, signal, onStart } = request;
  const stale = state.pods.filter((pod) => request.pods.includes(podUid(pod)));
  const retiring = await listRetiring({ client, state });
  const lacksPods = state.pods.length === 0 && objectOrEmpty(state.object["spec"])["replicas"] !== 0;
  if (stale.length === 0 && retiring.length === 0 && !lacksPods) return null;
  onStart();

  const startedAt = clock.now();
  const annotations = { "kubectl.kubernetes.io/restartedAt": new Date(startedAt).toISOString() };
  const where = formatWorkload(workload);
  const handover: Handover = {
    client,
    timer,
    failpoints,
    state,
    services,
    callers,
    signal,
    startedAt,
    annotations,
    pollMs: 250,
    timeoutMs: 180_000,
    failure: (reason) => new AppError("bounce-failed", { consumer: where, stage: "return", where, reason }),
  };
  if (retiring.length > 0 || (stale.some(isReady) && (await canHandOver(client, state)))) {
    const outcome = await handOver(handover, stale);
    if (outcome !== "impossible") return outcome;
  }
  const ready = [...state.pods, ...retiring].filter(isReady).length;
  if (request.keepsReadyPod && stopsAllPods(state.path.kind, state.object, ready))
    return "its new pods cannot start next to the old ones, and its webhook would reject them once no pod is Ready; add a replica, or make room for one more pod";
  // After many rejected pods, a controller waits for minutes before it tries again. A new template makes it try at once.
  if (lacksPods)
    await client.patch(objectApiPath(state.path), { spec: { template: { metadata: { annotations } } } });
  const pods = [...stale, ...retiring].map(podUid);
  return replacePods({ client, timer, signal }, { workload, pods, markedAt: startedAt });
}

/** Checks that old and new pods may run at the same time, and that the user may relabel and delete pods. */
async function canHandOver(client: KubeClient, state: WorkloadState): Promise<boolean> {
  const { path, object } = state;
  if (!allowsHandover(path.kind, object)) return false;
  if ((await chooseRestartMethod(client, state)) === "in-place") return false;
  const pods = { group: "", resource: "pods", namespace: path.namespace };
  return (await Promise.all(["patch", "delete"].map((verb) => client.isAllowed({ ...pods, verb })))).every(
    Boolean,
  );
}
