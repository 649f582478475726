// Restarts a workload that holds an outdated certificate, within its disruption budgets, and waits until it is Ready.
import { formatWorkload } from "../../../core/model/ca-copies.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { type Json, objectOrEmpty, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import { makeReason, type ReasonOrText } from "../../../core/model/reason.ts";
import type { RestartRequest } from "../../../engine/ports/cluster-api.ts";
import type { Timer } from "../../../engine/ports/live.ts";
import type { KubeClient } from "../client/client.ts";
import { preferredVersion } from "../objects.ts";
import { type ObjectPath, formatHostedPath, objectApiPath } from "../paths.ts";
import {
  isActive,
  isReady,
  podName,
  podPath,
  listWorkloadPods,
  podUid,
  formatLabelSelector,
} from "../pods.ts";
import { chooseRestartMethod, type WorkloadState } from "./restart-method.ts";
import { restartInTurn, restartUnmanagedPod } from "./restart-pods.ts";
import { keepsAllAvailable } from "./rollout.ts";
import { waitUntil, type WorkloadRestart } from "./workload-restart.ts";
import { openWorkloads } from "./workloads.ts";

export interface ReplaceOptions {
  readonly client: KubeClient;
  readonly timer: Timer;
  readonly signal: AbortSignal | undefined;
}

const pollMs = 500;
/** The timeout of each wait. A rollout that makes progress has no overall timeout. */
const timeoutMs = 180_000;

/**
 * Restarts a workload's pods. Returns null once the new pods are Ready, or else the reason for the failure.
 * @throws AppError `endpoint-unreachable`, or the signal's reason
 */
export async function replacePods(
  options: ReplaceOptions,
  request: RestartRequest,
): Promise<ReasonOrText | null> {
  try {
    return await (request.workload.kind === "pod" ? restartPod : restartController)(options, request);
  } catch (error) {
    const cause = isAppError(error, "process-unknowable") ? error.cause : error;
    const isDenied = isAppError(cause, "api-refused") && cause.params.status !== 401;
    if (isDenied || isAppError(cause, "bounce-failed")) return toFailureReason(cause);
    throw cause;
  }
}

function describeRestart(
  { client, timer, signal }: ReplaceOptions,
  { workload, markedAt }: RestartRequest,
  state: WorkloadState,
): WorkloadRestart {
  const where = formatWorkload(workload);
  return {
    client,
    timer,
    pollMs,
    state,
    annotations: { "kubectl.kubernetes.io/restartedAt": new Date(markedAt).toISOString() },
    timeoutMs,
    signal,
    failure: (reason) => new AppError("bounce-failed", { consumer: where, stage: "return", where, reason }),
  };
}

/** Restarts the containers of a pod in place, because no controller would recreate it. */
async function restartPod(options: ReplaceOptions, request: RestartRequest): Promise<ReasonOrText | null> {
  const { client } = options;
  const { namespace, name } = request.workload;
  const path = `/api/v1/namespaces/${namespace}/pods/${name}`;
  const pod = await client.get(path);
  if (pod === null || !isActive(pod)) return null;
  // The pod has no controller, so only the namespace in this path is used.
  const state = {
    path: { namespace, kind: "deployments", name, key: null },
    object: {},
    pods: [pod],
  } as const;
  const restart = describeRestart(options, request, state);
  await restartUnmanagedPod(restart, pod);
  const isUp = await waitUntil(restart, async () => {
    const current = await client.get(path);
    return current === null || !isActive(current) || isReady(current);
  });
  return isUp ? null : makeReason("{} of {} pods are Ready", 0, 1);
}

async function restartController(
  options: ReplaceOptions,
  request: RestartRequest,
): Promise<ReasonOrText | null> {
  const { client, timer, signal } = options;
  const { kind, namespace, name } = request.workload;
  if (kind === "pod") throw new TypeError("a pod is no controller");
  const path: ObjectPath = { namespace, kind: `${kind}s`, name, key: null };
  const object = await client.get(objectApiPath(path));
  if (object === null) return null;
  const pods = (await listWorkloadPods(client, path)).filter(
    (pod) => isActive(pod) && (request.pods?.includes(podUid(pod)) ?? true),
  );
  const restart = describeRestart(options, request, { path, object, pods });
  const consumers = [{ name, manifest: formatHostedPath(path) }];
  const processes = openWorkloads({ client, timer, consumers, pollMs, now: () => request.markedAt });
  await processes.restore();
  const evicts = await needsEviction(restart);
  if (evicts) await restartInTurn(restart, (pod) => evict(restart, pod));
  else if (pods.length > 0)
    await processes.revive(name, { timeoutSeconds: restart.timeoutMs / 1000, ...(signal && { signal }) });
  const status = openWorkloads({ client, timer, consumers, now: Date.now });
  return awaitProgress(restart, async () => (await status.describeWait?.(name)) ?? null);
}

/**
 * Checks whether pods must be evicted instead of rolled out. A rollout ignores disruption budgets, and a paused Deployment does
 * not roll out.
 */
async function needsEviction({ client, state }: WorkloadRestart): Promise<boolean> {
  const { path, object, pods } = state;
  if (pods.length === 0 || (await chooseRestartMethod(client, state)) === "in-place") return false;
  if (objectOrEmpty(object["spec"])["paused"] === true) return true;
  if (path.kind === "deployments" && keepsAllAvailable(object)) return false;
  const version = await preferredVersion(client, { group: "policy" }, {});
  if (version === null) return false;
  const own = new Set(pods.map(podUid));
  const budgets = await client.list(
    `/apis/policy/${version}/namespaces/${path.namespace}/poddisruptionbudgets`,
  );
  for (const { spec } of budgets.items) {
    const labelSelector = formatLabelSelector(objectOrEmpty(objectOrEmpty(spec)["selector"]));
    const { items } = await client.list(`/api/v1/namespaces/${path.namespace}/pods`, { labelSelector });
    if (items.some((pod) => own.has(podUid(pod)))) return true;
  }
  return false;
}

/**
 * Evicts a pod and waits until it is gone. A pod that is not Ready is deleted instead: it does not count towards a budget, which
 * could still forbid its eviction.
 */
async function evict(restart: WorkloadRestart, pod: Json): Promise<void> {
  const { client, state } = restart;
  const path = podPath(state.path, pod);
  if (!isReady(pod)) await client.remove(path);
  else if (!(await waitUntil(restart, () => requestEviction(client, path, pod))))
    throw restart.failure(makeReason("a disruption budget forbids evicting pod {}", podName(pod)));
  const isGone = await waitUntil(restart, async () => podUid((await client.get(path)) ?? {}) !== podUid(pod));
  if (!isGone) throw restart.failure(makeReason("pod {} did not terminate", podName(pod)));
}

/** Requests an eviction and returns false while a budget forbids it. Before 1.22, the API supports only v1beta1. */
async function requestEviction(
  client: KubeClient,
  path: string,
  pod: Json,
  version = "v1",
): Promise<boolean> {
  const { name, namespace } = objectOrEmpty(pod["metadata"]);
  const eviction = {
    apiVersion: `policy/${version}`,
    kind: "Eviction",
    metadata: { name: stringOrEmpty(name), namespace: stringOrEmpty(namespace) },
    deleteOptions: { preconditions: { uid: podUid(pod) } },
  };
  try {
    await client.create(`${path}/eviction`, eviction);
    return true;
  } catch (error) {
    const status = isAppError(error, "api-refused") ? error.params.status : 0;
    if (status === 400 && version === "v1") return requestEviction(client, path, pod, "v1beta1");
    if (status === 404 || status === 409 || status === 429) return status !== 429;
    throw error;
  }
}

/** Waits for the rollout. Returns null when it completes, or the pending condition if it makes no progress within the timeout. */
async function awaitProgress(
  restart: WorkloadRestart,
  readMissing: () => Promise<ReasonOrText | null>,
): Promise<ReasonOrText | null> {
  const seen = new Set<string>();
  let missing: ReasonOrText | null = null;
  for (;;) {
    const hasProgressed = await waitUntil(restart, async () => {
      missing = await readMissing();
      return missing === null || !seen.has(String(missing));
    });
    if (missing === null || !hasProgressed) return missing;
    seen.add(String(missing));
  }
}
