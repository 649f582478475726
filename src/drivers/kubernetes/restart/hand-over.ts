// Replaces the pods of a Deployment that the API server calls, without failing a request (ADR 0033).
//
//   release from the ReplicaSet ─▶ new pods Ready ─▶ out of the endpoints ─▶ API servers reconnect ─▶ delete
//
// Every part first reads the cluster, so a handover that was interrupted is completed by running it again.
import { countReady } from "../../../core/checks/restart/choose-restart.ts";
import { findSchedulingFailure } from "../../../core/checks/restart/restart-progress.ts";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import { isAppError } from "../../../core/model/errors.ts";
import { makeReason, type Reason } from "../../../core/model/reason.ts";
import { withReconnectMark } from "../../../core/plan/repair/caller-bundle.ts";
import type { BackendRestart } from "../../../engine/ports/cluster-api.ts";
import { changeBundles } from "../reconnect-mark.ts";
import { parseReadyEndpoints } from "../resources/endpoint-slices.ts";
import { podPath } from "../resources/pods.ts";
import { readService } from "../resources/services.ts";
import { listOwnPods } from "./read-state.ts";
import {
  listRetiring,
  reinstateRetiring,
  removeLabels,
  replicaSetLabel,
  type RetiringPods,
} from "./retiring-pods.ts";
import { awaitPods, pollWorkload, type WorkloadRestart } from "./workload-restart.ts";

type Handover = WorkloadRestart & RetiringPods & Pick<BackendRestart, "services" | "callers">;

/** kube-proxy applies changed endpoints at most once a second by default, and does not report when it has. */
const proxyMs = 3000;
/** The time for API servers to see a changed `caBundle`, and for their calls on old connections to end. */
const reconnectMs = 3000;
/** How long a new pod may be missing or unschedulable. A quota or a full cluster then rules out running both sets of pods. */
const noRoomMs = 30_000;

/**
 * Hands over from the stale pods and from those that are already retiring. Returns `impossible` if new pods cannot run next to
 * the old ones, or the reason if they do not become Ready endpoints. In both cases, the old pods are given back to their ReplicaSet.
 */
export async function handOver(handover: Handover): Promise<Reason | "impossible" | null> {
  const outcome = await startReplacements(handover).catch(async (error: unknown) => {
    await reinstateRetiring(handover);
    throw error;
  });
  if (outcome !== null) {
    await reinstateRetiring(handover);
    return outcome;
  }
  // The rest takes seconds, and stopping in it would leave pods without a controller.
  return retire({ ...handover, signal: undefined });
}

async function startReplacements(handover: Handover): Promise<Reason | "impossible" | null> {
  const { client, timer, state, failpoints } = handover;
  for (const pod of state.stale)
    if (!(await removeLabels(handover, pod, [replicaSetLabel]))) return "impossible";
  await failpoints?.hit("handover.after-release");
  // Pods that are not Ready serve nothing, and may be in the way of their replacements. Under a budget, they stay until those are Ready.
  for (const pod of await listRetiring(handover))
    if (!pod.isReady && !handover.isBudgeted) await client.remove(podPath(pod));

  const wanted = handover.controller.replicas;
  const start = timer.elapsedMs();
  const found = { ready: 0, lacksRoom: false };
  await awaitPods(handover, (all) => {
    const pods = all.filter(({ isActive }) => isActive);
    const isWaiting = pods.length < wanted || findSchedulingFailure(pods) !== null;
    found.ready = countReady(pods);
    found.lacksRoom = isWaiting && timer.elapsedMs() - start > noRoomMs;
    return found.ready >= wanted || found.lacksRoom
      ? null
      : makeReason("pods-ready", { count: found.ready, total: wanted });
  });
  if (found.ready >= wanted)
    return (await awaitNewEndpoints(handover)) ? null : makeReason("pods-not-endpoints");
  return found.lacksRoom ? "impossible" : makeReason("pods-ready", { count: found.ready, total: wanted });
}

async function listManaged({ client, state }: Handover): Promise<readonly Pod[]> {
  return (await listOwnPods(client, state)).filter(({ isActive }) => isActive);
}

/** Waits until the Services have new pods as endpoints. Returns false if one of them still depends on the retiring pods. */
async function awaitNewEndpoints(handover: Handover): Promise<boolean> {
  const fresh = new Set((await listManaged(handover)).map(({ uid }) => uid));
  const old = new Set((await listRetiring(handover)).map(({ uid }) => uid));
  const isSafe = (uids: readonly string[]): boolean =>
    uids.some((uid) => fresh.has(uid)) || !uids.some((uid) => old.has(uid));
  // A Service without any endpoint is waited for, but loses nothing with the old pods.
  return (
    (await awaitEndpoints(handover, (uids) => uids.length > 0 && isSafe(uids))) ||
    awaitEndpoints(handover, isSafe)
  );
}

async function retire(handover: Handover): Promise<Reason | null> {
  const { client, timer, request, callers, failpoints } = handover;
  const old = await listRetiring(handover);
  const isOld = (uid: string): boolean => old.some((pod) => pod.uid === uid);
  const selectors = await readSelectors(handover);
  // If a policy forbids removing the label, the pod leaves the endpoints when it is deleted, as in a rollout.
  for (const pod of old) await removeLabels(handover, pod, chooseLabels(pod, selectors));
  await failpoints?.hit("handover.after-drain");
  await awaitEndpoints(handover, (uids) => !uids.some(isOld));
  await timer.sleep(proxyMs);

  await changeBundles(client, callers, (bundle) => withReconnectMark(bundle, request.markedAt));
  await failpoints?.hit("handover.after-mark");
  await timer.sleep(reconnectMs);

  // The new pods have had their first requests. If none is still Ready, the old ones are the quickest way back.
  const pods = await listManaged(handover);
  if (countReady(old) > 0 && countReady(pods) === 0) {
    await reinstateRetiring(handover);
    return makeReason("pods-ready", { count: 0, total: old.length });
  }

  for (const pod of old) await client.remove(podPath(pod));
  await failpoints?.hit("handover.after-delete");
  // Removing the mark brings back the API servers' previous client, whose connections must be closed by then.
  await pollWorkload(handover, async () => (await listRetiring(handover)).length === 0);
  const [left] = await listRetiring(handover);
  return left === undefined ? null : makeReason("pod-not-terminated", { pod: left.name });
}

async function readSelectors({ client, state, services }: Handover): Promise<readonly Pod["labels"][]> {
  const found = await Promise.all(
    services.map((name) => readService(client, { namespace: state.workload.namespace, name })),
  );
  return found.map((service) => service?.spec.selector ?? {});
}

/** Returns one label of each selector that matches the pod. Network policies may depend on the others. */
function chooseLabels({ labels }: Pod, selectors: readonly Pod["labels"][]): readonly string[] {
  return selectors
    .filter((selector) => Object.entries(selector).every(([name, value]) => labels[name] === value))
    .flatMap((selector) => Object.keys(selector).slice(0, 1));
}

/**
 * Waits up to 15 s until `accepts` is true for the UIDs of each Service's ready endpoints, and returns false otherwise. If the
 * endpoints cannot be read, it waits for the time that they usually need.
 */
async function awaitEndpoints(
  handover: Handover,
  accepts: (uids: readonly string[]) => boolean,
): Promise<boolean> {
  const { client, timer, state, services } = handover;
  const path = `/apis/discovery.k8s.io/v1/namespaces/${state.workload.namespace}/endpointslices`;
  const readUids = async (service: string): Promise<readonly string[]> =>
    (await client.list(path, { labelSelector: `kubernetes.io/service-name=${service}` })).items.flatMap(
      parseReadyEndpoints,
    );
  try {
    return await pollWorkload({ ...handover, timeoutMs: 15_000 }, async () =>
      (await Promise.all(services.map(readUids))).every(accepts),
    );
  } catch (error) {
    if (!isAppError(error, "api-refused")) throw error;
    await timer.sleep(proxyMs);
    return true;
  }
}
