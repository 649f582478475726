// Predicts how many pods of a workload a rollout stops before their replacements are Ready.
import type { Controller } from "../../model/cluster/controller.ts";

/** Checks that a workload's settings let old and new pods run at the same time. */
export function allowsHandover({ workload, isRecreated, allowsSurge, hasClaim }: Controller): boolean {
  return workload.kind === "deployment" && !isRecreated && allowsSurge && !hasClaim && !workload.stopsFirst;
}

/** Checks whether the restart of a backend leaves it without a Ready pod for a while. */
export function hasRestartGap(controller: Controller): boolean {
  if (allowsHandover(controller) && !controller.excludesOwnPods) return false;
  const ready = controller.status.ready ?? controller.replicas;
  return ready > 0 && countStopped(controller) >= ready;
}

/** Checks whether a restart can stop all replicas. A DaemonSet counts only if its restart must forgo the surge that it asks for. */
export function hasDowntime(controller: Controller): boolean {
  const { workload, replicas } = controller;
  if (workload.kind === "daemonset") return workload.stopsFirst !== undefined;
  return countStopped(controller) >= Math.max(replicas, 1);
}

/** Returns the largest number of pods that are unavailable during a rollout. */
export function countStopped(controller: Controller): number {
  const { workload, isRecreated, isPaused, allowsSurge, excludesOwnPods } = controller;
  if (workload.stopsFirst) return 1;
  if (isRecreated) return Number.POSITIVE_INFINITY;
  const needsRoom = workload.kind !== "deployment" || isPaused || !allowsSurge || excludesOwnPods;
  return Math.max(needsRoom ? 1 : 0, countUnavailable(controller));
}

/** Converts `maxUnavailable` to a count. A Deployment rounds a percentage down, and the other controllers round it up. */
export function countUnavailable({ workload, maxUnavailable, replicas }: Controller): number {
  if (typeof maxUnavailable === "number") return maxUnavailable;
  const share = (Number.parseInt(maxUnavailable, 10) * replicas) / 100;
  return workload.kind === "deployment" ? Math.floor(share) : Math.ceil(share);
}
