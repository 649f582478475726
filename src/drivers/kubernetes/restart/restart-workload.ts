// Restarts a workload with the method that `chooseRestart` returns. Every part first reads the cluster, so an interrupted restart
// is completed by repeating its request.
import {
  chooseRestart,
  isBudgeted,
  listPodVerbs,
  type RestartRefusal,
  type RestartRequirements,
} from "../../../core/checks/restart/choose-restart.ts";
import { hasEarlierRollout, replacementSeconds } from "../../../core/checks/restart/restart-progress.ts";
import type { Controller } from "../../../core/model/cluster/controller.ts";
import type { CallerRef } from "../../../core/model/cluster/in-cluster.ts";
import type { Workload } from "../../../core/model/cluster/workload.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { isAppError } from "../../../core/model/errors.ts";
import { type Reason, ReasonError, makeReason } from "../../../core/model/reason.ts";
import { withoutReconnectMark } from "../../../core/plan/repair/caller-bundle.ts";
import type { RequiredAccess } from "../../../core/plan/repair/required-access.ts";
import type { BackendRestart, RestartRequest } from "../../../engine/ports/cluster-api.ts";
import type { KubeClient } from "../client/client.ts";
import { changeBundles } from "../reconnect-mark.ts";
import { readController } from "../resources/workloads.ts";
import { handOver } from "./hand-over.ts";
import { restartInPlace } from "./in-place.ts";
import { mayChangePods, podAccess, readWorkloadState } from "./read-state.ts";
import { recreate } from "./recreate.ts";
import { awaitReplacements, deletePods, evictPods } from "./replace-pods.ts";
import { listRetiring, reinstateRetiring } from "./retiring-pods.ts";
import { awaitRollout, markTemplate, restoreStrategy, rollOut } from "./rollout.ts";
import { defaultTimeoutMs, type RestartOptions, type WorkloadRestart } from "./workload-restart.ts";

export const refusalReasons: Readonly<Record<RestartRefusal, Reason>> = {
  "data-in-container": makeReason("restart-loses-data"),
  "data-in-pod": makeReason("empty-dir-added"),
  "data-in-ephemeral-volume": makeReason("ephemeral-volume-unapproved"),
  "writer-offline": makeReason("writer-offline"),
  "last-webhook-pod": makeReason("no-room-for-new-pods"),
};

/**
 * Implements `ClusterApi.restart`.
 * @throws AppError `endpoint-unreachable`, `api-refused` for rejected credentials, or the signal's reason
 */
export async function restartWorkload(
  options: RestartOptions,
  request: RestartRequest,
): Promise<Reason | null> {
  const { client } = options;
  const { workload, backend } = request;
  const reason = await orFailure(async () => {
    // An interrupted rollout may have changed the strategy.
    await restoreStrategy(options, workload);
    const controller = await readController(client, workload);
    if (controller === null && workload.kind !== "pod")
      return restoresService(request) ? makeReason("workload-gone") : null;
    let restart = await prepare(options, request, controller);
    const { budgetFailure, stale } = restart.state;
    if (budgetFailure && stale.length > 0) request.onUnknownBudgets?.(budgetFailure);
    if (!restoresService(request) && hasEarlierRollout(restart.state, request.markedAt)) {
      // If that rollout is stuck, this restart may be what it needs.
      await awaitRollout(restart);
      restart = await prepare(options, request, (await readController(client, workload)) ?? controller);
    }
    return backend && controller
      ? restartBackend(options, restart, { ...backend, controller })
      : execute(restart);
  });
  await changeBundles(client, backend?.callers ?? [], withoutReconnectMark);
  return reason;
}

/** Implements `ClusterApi.listRestartAccess`. */
export async function listRestartAccess(
  client: KubeClient,
  workload: Workload,
  backend: Pick<BackendRestart, "keepsReadyPod">,
): Promise<readonly RequiredAccess[]> {
  const controller = await readController(client, workload);
  const state = await readWorkloadState(client, { workload, pods: null, backend }, controller);
  if (state.stale.length === 0) return [];
  const verbs = listPodVerbs(state, { markedAt: 0, prefersHandover: false, restoresService: true });
  return verbs.map((verb) => podAccess(workload.namespace, verb));
}

/** Implements `ClusterApi.reinstate`. */
export async function reinstateWorkload(
  options: RestartOptions,
  { workload, callers }: { readonly workload: Workload; readonly callers: readonly CallerRef[] },
): Promise<Reason | null> {
  const { client } = options;
  const controller = workload.kind === "deployment" ? await readController(client, workload) : null;
  if (controller !== null) await reinstateRetiring({ client, controller });
  await changeBundles(client, callers, withoutReconnectMark);
  return orFailure(() => restoreStrategy(options, workload).then(() => null));
}

async function orFailure(action: () => Promise<Reason | null>): Promise<Reason | null> {
  try {
    return await action();
  } catch (error) {
    if (error instanceof ReasonError) return error.reason;
    if (isAppError(error, "api-refused") && error.params.status !== 401) return toFailureReason(error);
    throw error;
  }
}

function restoresService({ backend, isControlPlane }: RestartRequest): boolean {
  return backend !== undefined || isControlPlane === true;
}

export function toRequirements(request: RestartRequest, prefersHandover = false): RestartRequirements {
  return { markedAt: request.markedAt, prefersHandover, restoresService: restoresService(request) };
}

async function prepare(
  options: RestartOptions,
  request: RestartRequest,
  controller: Controller | null,
): Promise<WorkloadRestart> {
  const { client, timeoutMs = defaultTimeoutMs, pollMs = request.backend ? 250 : 500 } = options;
  const state = await readWorkloadState(client, request, controller);
  return {
    ...options,
    request,
    state,
    signal: request.backend?.signal ?? options.signal,
    isBudgeted: isBudgeted(state, toRequirements(request)),
    // Most polls list all pods of the workload.
    pollMs: Math.max(pollMs, state.pods.length * 10),
    timeoutMs: timeoutMs + replacementSeconds(state) * 1000,
  };
}

const methods = {
  rollout: rollOut,
  recreate,
  eviction: evictPods,
  deletion: deletePods,
  "in-place": restartInPlace,
};

async function execute(restart: WorkloadRestart): Promise<Reason | null> {
  const { state, request, signal } = restart;
  // A pod that has completed, or that nothing recreates, is not replaced.
  const { kind, owner, runsOnce } = state.workload;
  if (kind === "pod" && (owner === undefined || runsOnce) && state.stale.length === 0) return null;
  const choice = chooseRestart(state, toRequirements(request));
  if ("refusal" in choice) return refusalReasons[choice.refusal];
  if (choice.method === "handover") throw new TypeError("a handover was not requested");
  signal?.throwIfAborted();
  if (state.stale.length > 0 || request.pods === null) await methods[choice.method](restart);
  if (request.isControlPlane) return null;
  return choice.method === "rollout" || choice.method === "recreate"
    ? awaitRollout(restart)
    : awaitReplacements(restart);
}

/** Completes or tries a handover. If new pods cannot run next to the old ones, the backend is restarted like any workload. */
async function restartBackend(
  options: RestartOptions,
  restart: WorkloadRestart,
  backend: BackendRestart & { readonly controller: Controller },
): Promise<Reason | null> {
  const { client, state, request } = restart;
  const { controller } = backend;
  const retiring = await listRetiring({ client, controller });
  const lacksPods = state.pods.length === 0 && !controller.isScaledDown;
  if (state.stale.length === 0 && retiring.length === 0 && !lacksPods) return null;
  backend.onStart();

  const isPermitted = state.mayDeletePods && (await mayChangePods(client, state.workload.namespace, "patch"));
  const choice = chooseRestart(state, toRequirements(request, isPermitted));
  if (retiring.length > 0 || ("method" in choice && choice.method === "handover")) {
    const outcome = await handOver({ ...backend, ...restart });
    if (outcome !== "impossible") return outcome;
    const pods = [...state.stale, ...retiring].map(({ uid }) => uid);
    return execute(await prepare(options, { ...request, pods }, controller));
  }
  // After many rejected pods, a controller waits for minutes before it tries again. A new template makes it try at once.
  if (lacksPods) {
    const mayOverlap =
      controller.workload.kind === "deployment" && controller.workload.stopsFirst !== undefined;
    await (mayOverlap ? recreate : markTemplate)(restart);
  }
  return execute(restart);
}
