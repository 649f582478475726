// Decides whether a restart must end an old process before it starts the new one, to protect a data volume (ADR 0040).
import type { Controller } from "../../model/cluster/controller.ts";
import type { PodTemplate } from "../../model/cluster/pod.ts";
import type { StopFirstMethod, Workload } from "../../model/cluster/workload.ts";

/**
 * Returns how to restart a controller's pods without a second writer, or null if every method is safe. `maxSurge: 0` does not
 * make a Deployment safe, and neither does an eviction: a ReplicaSet does not count terminating pods.
 */
export function chooseStopFirst(
  { workload, replicas, allowsSurge, isPaused, isRecreated, isReconciled }: Controller,
  { dataVolume }: Pick<PodTemplate, "dataVolume">,
): StopFirstMethod | null {
  if (dataVolume === null || workload.kind === "statefulset") return null;
  if (workload.kind === "daemonset") return allowsSurge ? "in-place" : null;
  // Several replicas already share their claims, but each can have its own hostPath directory.
  if (replicas > 1) return dataVolume === "node" ? "in-place" : null;
  return isPaused || (isReconciled && !isRecreated) ? "in-place" : "recreate";
}

/** Returns the risk that the operator has to approve. There is none if the Deployment's own strategy is used. */
export function findControllerRisk(controller: Controller): Pick<Workload, "stopsFirst"> {
  const stopsFirst = chooseStopFirst(controller, controller.template);
  return stopsFirst === null || (stopsFirst === "recreate" && controller.isRecreated) ? {} : { stopsFirst };
}

/** These owners have no rollout, and replace a pod as soon as it begins to terminate. */
const eagerOwners = new Set(["ReplicaSet", "ReplicationController", "Job"]);

/** Returns the risks of a pod that no Deployment, DaemonSet or StatefulSet controls. Its owner may have no other replica. */
export function findOwnerRisk(
  { owner }: Pick<Workload, "owner">,
  { dataVolume }: PodTemplate,
): Pick<Workload, "stopsFirst" | "hasDowntime"> {
  return dataVolume !== null && eagerOwners.has(owner?.kind ?? "")
    ? { stopsFirst: "in-place", hasDowntime: true }
    : {};
}
