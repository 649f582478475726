// Restarts a workload through its controller, as `kubectl rollout restart` does.
import { countUnavailable } from "../../../core/checks/restart/restart-gap.ts";
import { describeRollout } from "../../../core/checks/restart/restart-progress.ts";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import type { WorkloadName } from "../../../core/model/cluster/workload.ts";
import { type Reason, ReasonError, makeReason } from "../../../core/model/reason.ts";
import { type Json, tryParseJsonBytes } from "../../../core/model/untrusted-json.ts";
import type { KubeClient } from "../client/client.ts";
import { controllerPath, listSelectedPods, patchController, readController } from "../resources/workloads.ts";
import { listOwnPods } from "./read-state.ts";
import { endRecreation, hasSavedStrategy } from "./recreate.ts";
import {
  awaitPods,
  defaultTimeoutMs,
  pollWorkload,
  restartAnnotations,
  type RestartOptions,
  watchUntil,
  type WorkloadRestart,
} from "./workload-restart.ts";

/** Starts a rollout. Repeating it with the same request changes nothing. */
export async function rollOut(restart: WorkloadRestart): Promise<void> {
  const {
    client,
    state: { workload, controller },
  } = restart;
  await markTemplate(restart);
  const hasStarted = await watchUntil(restart, async () => {
    const current = await readController(client, workload);
    if (current === null) throw new ReasonError(makeReason("workload-gone"));
    return current.status.isObserved;
  });
  if (!hasStarted) throw new ReasonError(makeReason("rollout-not-started"));
  if (workload.kind === "deployment" && controller?.excludesOwnPods && !controller.isRecreated)
    await makeRoom(restart);
}

export async function markTemplate({ client, request }: WorkloadRestart): Promise<void> {
  const metadata = { annotations: restartAnnotations(request) };
  await client.patch(controllerPath(request.workload), { spec: { template: { metadata } } });
}

/** An old pod uses its old certificates while it drains. After this time the restart succeeds, and the pod keeps draining. */
const maxDrainMs = 600_000;

/** Waits until a rollout is complete and its old pods have stopped. Returns null, or what is still missing. */
export async function awaitRollout(restart: WorkloadRestart): Promise<Reason | null> {
  const { client, state, request, timeoutMs } = restart;
  const missing = await awaitPods(restart, async () =>
    describeRollout(await readController(client, state.workload)),
  );
  if (missing !== null) return missing;
  const isDraining = ({ uid, node, deletedAt }: Pod): boolean =>
    deletedAt !== null && (request.pods?.includes(uid) ?? true) && !state.offlineNodes.includes(node);
  await watchUntil(
    { ...restart, timeoutMs: Math.min(timeoutMs, maxDrainMs) },
    async () => !(await listOwnPods(client, state)).some(isDraining),
  );
  return null;
}

/** The annotation that holds the Deployment's original `maxUnavailable`, as JSON, while a rollout runs with another value. */
const savedMaxUnavailable = "perennial/max-unavailable";
const temporaryMaxUnavailable = 1;

/**
 * Allows one unavailable pod during the rollout if the scheduler reports that an old pod blocks its replacement. With up to three
 * replicas, the default strategy removes an old pod only after its replacement is Ready. Without a spare node, anti-affinity or a
 * host port would keep that replacement Pending forever.
 */
async function makeRoom(restart: WorkloadRestart): Promise<void> {
  const { client, state } = restart;
  try {
    await awaitPods(restart, async () => {
      const deployment = await readController(client, state.workload);
      if (deployment === null) return null;
      const { replicas, status, maxUnavailable } = deployment;
      if (status.isObserved && status.total === status.updated && status.updated === replicas) return null;
      if (
        countUnavailable(deployment) === 0 &&
        (await listSelectedPods(client, deployment)).some(isBlockedByPod)
      )
        await patchController(
          client,
          deployment,
          strategyPatch(temporaryMaxUnavailable, JSON.stringify(maxUnavailable)),
        );
      return describeRollout(deployment);
    });
  } finally {
    await restoreStrategy(restart, state.workload);
  }
}

/**
 * Checks whether another pod prevents scheduling. For other causes, such as a cordoned node, removing the old pod would only
 * cause an outage.
 */
function isBlockedByPod(pod: Pod): boolean {
  return /anti-affinity|free ports/.test(pod.schedulingFailure);
}

function strategyPatch(maxUnavailable: unknown, saved: string | null): Json {
  return {
    metadata: { annotations: { [savedMaxUnavailable]: saved } },
    spec: { strategy: { rollingUpdate: { maxUnavailable } } },
  };
}

/**
 * Restores the strategy of a Deployment if Perennial changed it for a rollout. Also works after the Perennial process that
 * changed it was killed. Returns whether it was restored.
 * @throws ReasonError if that is not safe yet
 */
export async function restoreStrategy(options: RestartOptions, workload: WorkloadName): Promise<boolean> {
  if (workload.kind !== "deployment") return false;
  const { client, pollMs = 500, timeoutMs = defaultTimeoutMs } = options;
  const controller = await readController(client, workload);
  if (controller === null) return false;
  const state = { workload: controller.workload, controller };
  if (hasSavedStrategy(controller)) {
    await endRecreation(options, state);
    return true;
  }
  if ((controller.marks[savedMaxUnavailable] ?? "") === "") return false;
  if (await pollWorkload({ ...options, state, pollMs, timeoutMs }, () => tryRestoreLimit(client, workload)))
    return true;
  throw new ReasonError(makeReason("keeps-changing"));
}

/** Returns false if the Deployment was changed between the read and the write. */
async function tryRestoreLimit(client: KubeClient, workload: WorkloadName): Promise<boolean> {
  const deployment = await readController(client, workload);
  const saved = deployment?.marks[savedMaxUnavailable] ?? "";
  if (deployment === null || saved === "") return true;
  const { metadata, spec } = strategyPatch(tryParseJsonBytes(Buffer.from(saved)), null);
  // A strategy that the user has set in the meantime is kept.
  const isOurs = deployment.maxUnavailable === temporaryMaxUnavailable;
  return patchController(client, deployment, { metadata, ...(isOurs && { spec }) });
}
