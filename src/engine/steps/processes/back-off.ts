// Clears the kubelet's back-off. A crashed container waits up to five minutes to be restarted while it is still listed.
import { isAppError } from "../../../core/model/errors.ts";
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import type { LiveNodePorts } from "../../ports/live.ts";
import type { ProcessInstance } from "../../ports/node-processes.ts";
import { eventNode, nodeOf, type RunContext } from "../../run/run-context.ts";

/** Longer than the gap between two instances of a healthy process. */
const downThresholdMs = 5000;
/** Limits the attempts, because more restarts do not fix a process that always crashes. */
const maxBackOffClears = 6;
const pollMs = 1000;

export interface BackOffClearer {
  /**
   * Handles the result of a poll. If only exited instances have been listed for a while, removes them, so that the kubelet starts
   * a new one immediately (contract item 4 of `NodeProcesses`).
   */
  seen(instances: readonly ProcessInstance[]): Promise<void>;
  /** Polls the runtime, at most once a second, and passes the result to `seen`. */
  poll(): Promise<void>;
  /** True once etcd has crashed after every attempt. It depends on no other process, so waiting longer does not help. */
  keepsCrashing(): boolean;
}

/** Returns true if there is at least one process instance and all instances have exited. */
export function isDown(instances: readonly ProcessInstance[]): boolean {
  return instances.length > 0 && instances.every(({ state }) => state === "exited");
}

export function createBackOffClearer(
  context: RunContext,
  { processes, timer }: LiveNodePorts,
  { id, consumer, graceSeconds }: Pick<RestartStep, "id" | "consumer" | "graceSeconds">,
): BackOffClearer {
  let left = processes.restartsAutomatically(consumer) ? maxBackOffClears : 0;
  let downSince: number | null = null;
  let removals = 0;
  let keepsCrashing = false;
  const isLastEtcdAttempt = (): boolean => consumer === "etcd" && removals === maxBackOffClears;
  const isWatching = (): boolean => left > 0 || isLastEtcdAttempt();
  let polledAt = Number.NEGATIVE_INFINITY;

  /** Removes exited instances. Returns false if all remain: some runtime tools cannot remove the CRI plugin's containers. */
  async function remove(exited: readonly ProcessInstance[]): Promise<boolean> {
    await context.lock.fence(nodeOf(context, id));
    try {
      await processes.stop(consumer, { graceSeconds });
    } catch (error) {
      // The instances are gone or cannot be removed. The wait that follows has its own timeout.
      if (!isAppError(error, "process-not-found") && !isAppError(error, "process-not-stopped")) throw error;
    }
    const { instances } = await processes.observe(consumer);
    return exited.some((each) => !instances.some((remaining) => remaining.id === each.id));
  }

  async function seen(instances: readonly ProcessInstance[]): Promise<void> {
    if (!isDown(instances) || !isWatching() || context.signal?.aborted === true) {
      downSince = null;
      keepsCrashing = false;
      return;
    }
    downSince ??= timer.elapsedMs();
    if (timer.elapsedMs() - downSince < downThresholdMs) return;
    downSince = null;
    if ((await processes.isAboutToStart?.(consumer)) === true) return;
    keepsCrashing = isLastEtcdAttempt();
    if (keepsCrashing) return;
    const isRemoved = await remove(instances);
    left = isRemoved ? left - 1 : 0;
    if (isRemoved) removals += 1;
    if (isRemoved) context.emit({ type: "process", ...eventNode(context, id), consumer, state: "unblocked" });
  }

  async function poll(): Promise<void> {
    if (!isWatching() || timer.elapsedMs() - polledAt < pollMs) return;
    polledAt = timer.elapsedMs();
    try {
      await seen((await processes.observe(consumer)).instances);
    } catch (error) {
      // Nothing can be removed while the runtime does not respond.
      if (!isAppError(error, "process-unknowable")) throw error;
    }
  }

  return { seen, poll, keepsCrashing: () => keepsCrashing };
}
