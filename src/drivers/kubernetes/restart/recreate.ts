// Restarts a Deployment with the strategy `Recreate`, and then gives it its own strategy back (ADR 0040).
import type { WorkloadState } from "../../../core/checks/restart/choose-restart.ts";
import { replacementSeconds } from "../../../core/checks/restart/restart-progress.ts";
import type { Controller } from "../../../core/model/cluster/controller.ts";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import { makeReason, ReasonError } from "../../../core/model/reason.ts";
import { tryParseJsonBytes } from "../../../core/model/untrusted-json.ts";
import { patchController, readController } from "../resources/workloads.ts";
import { listOwnPods } from "./read-state.ts";
import { isAllowedToStop } from "./replace-pods.ts";
import {
  defaultTimeoutMs,
  pollWorkload,
  restartAnnotations,
  type RestartOptions,
  watchUntil,
  type WorkloadRestart,
} from "./workload-restart.ts";

/** The annotation that holds the Deployment's own `rollingUpdate`, as JSON, while its strategy is `Recreate`. */
const savedRollingUpdate = "perennial/rolling-update";

/** One write changes the strategy and the template, so the controller completes the restart even if Perennial is killed. */
export async function recreate(restart: WorkloadRestart): Promise<void> {
  const { state } = restart;
  for (const pod of state.stale)
    if (!(await watchUntil(restart, () => isAllowedToStop(restart, pod))))
      throw new ReasonError(makeReason("eviction-blocked", { pod: pod.name }));
  if (!(await pollWorkload(restart, () => tryRecreate(restart))))
    throw new ReasonError(makeReason("rollout-not-started"));
  await endRecreation(restart, state);
}

/** Returns false if the Deployment was changed between the read and the write. */
async function tryRecreate({ client, state, request, signal }: WorkloadRestart): Promise<boolean> {
  const deployment = await readController(client, state.workload);
  if (deployment === null) throw new ReasonError(makeReason("workload-gone"));
  const { isRecreated, maxSurge, maxUnavailable } = deployment;
  const marks = isRecreated ? {} : { [savedRollingUpdate]: JSON.stringify({ maxSurge, maxUnavailable }) };
  signal?.throwIfAborted();
  return patchController(client, deployment, {
    metadata: { annotations: marks },
    spec: {
      strategy: { type: "Recreate", rollingUpdate: null },
      template: { metadata: { annotations: restartAnnotations(request) } },
    },
  });
}

/** Checks whether `recreate` has changed the strategy, and it has not been restored. */
export function hasSavedStrategy({ marks }: Controller): boolean {
  return savedRollingUpdate in marks;
}

/**
 * Restores the strategy of a Deployment that `recreate` has changed. It first waits until the old pod has ended, because
 * a rolling update would create the new one at once.
 * @throws ReasonError if the old pod does not end. The strategy then stays `Recreate`.
 */
export async function endRecreation(
  options: RestartOptions,
  state: Pick<WorkloadState, "workload" | "controller">,
): Promise<void> {
  const { client, pollMs = 500, timeoutMs = defaultTimeoutMs } = options;
  const { workload, controller } = state;
  const allowedMs = Math.max(
    timeoutMs,
    (replacementSeconds({ controller, pods: [], hasBudget: false }) + 60) * 1000,
  );
  const isRestored = await watchUntil({ ...options, state, pollMs, timeoutMs: allowedMs }, async () => {
    const current = await readController(client, workload);
    const saved = current?.marks[savedRollingUpdate];
    if (current === null || saved === undefined) return true;
    const { isRecreated, status, template } = current;
    const mayWrite = ({ phase, deletedAt, restartedAt }: Pod): boolean =>
      phase !== "Succeeded" &&
      phase !== "Failed" &&
      (deletedAt !== null || restartedAt !== template.restartedAt);
    if (isRecreated && (!status.isObserved || (await listOwnPods(client, state)).some(mayWrite)))
      return false;
    const strategy = { type: "RollingUpdate", rollingUpdate: tryParseJsonBytes(Buffer.from(saved)) };
    return patchController(client, current, {
      metadata: { annotations: { [savedRollingUpdate]: null } },
      // A strategy that the user has set in the meantime is kept.
      ...(isRecreated && { spec: { strategy } }),
    });
  });
  if (!isRestored) throw new ReasonError(makeReason("strategy-not-restored"));
}
