// Chooses how the pods of a workload are restarted. Every operation uses this policy.
import type { Controller } from "../../model/cluster/controller.ts";
import type { EtcdContainer, Pod } from "../../model/cluster/pod.ts";
import { holdsData, keepsPods, type StopFirstMethod, type Workload } from "../../model/cluster/workload.ts";
import type { Reason } from "../../model/reason.ts";
import { allowsHandover, countStopped } from "./restart-gap.ts";
import { chooseStopFirst } from "./stop-first.ts";

/** A workload just before its restart. The method is never taken from a plan, so that resume and rollback are safe too. */
export interface WorkloadState {
  /** The workload as the operator approved it. */
  readonly workload: Workload;
  /** null for a workload of kind `pod`. */
  readonly controller: Controller | null;
  /** Its active pods. For an operator's pod, these are all pods of the same owner. */
  readonly pods: readonly Pod[];
  /** Those of `pods` that have to be restarted. */
  readonly stale: readonly Pod[];
  /** True if a disruption budget may cover a stale pod. */
  readonly hasBudget: boolean;
  /** Why the budgets could not be listed. Set only if a restart cannot apply them either. */
  readonly budgetFailure?: Reason;
  /** The nodes of its pods that are unreachable or that the operator has excluded. */
  readonly offlineNodes: readonly string[];
  /** True if a new pod can only run on the old pod's node. */
  readonly staysOnNode: boolean;
  readonly mayDeletePods: boolean;
  /** Which new pods the API server rejects while no pod of this workload is Ready to serve its webhook. */
  readonly admits: "no-pods" | "other-pods" | "own-pods";
}

export interface RestartRequirements {
  /** Identifies the restart. ms since the epoch. */
  readonly markedAt: number;
  /** True if the API server calls the pods, and a handover is permitted. */
  readonly prefersHandover: boolean;
  /** True if the restart gives a server the certificate without which it cannot work. */
  readonly restoresService: boolean;
}

/**
 * - `rollout`: change the pod template, as `kubectl rollout restart` does. The controller ignores disruption budgets.
 * - `recreate`: a rollout with the strategy `Recreate`, so that the old pod has ended before the new one is created.
 * - `eviction`, `deletion`: remove one pod at a time and wait for its replacement.
 * - `in-place`: restart the containers and keep the pods.
 * - `handover`: start new pods, and move the API server's connections to them before the old pods stop.
 */
export type RestartMethod = "rollout" | "recreate" | "eviction" | "deletion" | "in-place" | "handover";

/**
 * - `data-in-container`: etcd would lose its data in any kind of restart.
 * - `data-in-pod`: the pods have data in an emptyDir, which the approved plan did not show.
 * - `data-in-ephemeral-volume`: the pods have data in a generic ephemeral volume, which the approved plan did not show.
 * - `writer-offline`: a pod with a data volume is on an offline node, so nothing can confirm that it has ended.
 * - `last-webhook-pod`: without the only Ready pod, its own replacement would be rejected.
 */
export type RestartRefusal =
  | "data-in-container"
  | "data-in-pod"
  | "data-in-ephemeral-volume"
  | "writer-offline"
  | "last-webhook-pod";

export type RestartChoice = { readonly method: RestartMethod } | { readonly refusal: RestartRefusal };

export function chooseRestart(state: WorkloadState, requirements: RestartRequirements): RestartChoice {
  const { workload, controller, pods, stale, admits } = state;
  if (hasOnlyUnrestartable(state)) return { refusal: "data-in-container" };
  const stopsFirst = findStopFirst(state);
  if (stopsFirst !== null && stale.some(({ node }) => state.offlineNodes.includes(node)))
    return { refusal: "writer-offline" };
  if (stopsFirst === "in-place" || mustKeepPods(state)) return { method: "in-place" };
  if (!workload.hasEphemeralData && stale.some((pod) => pod.workload.hasEphemeralData))
    return requirements.restoresService ? { method: "in-place" } : { refusal: "data-in-ephemeral-volume" };
  if (!holdsData(workload) && stale.some((pod) => holdsData(pod.workload))) return { refusal: "data-in-pod" };
  const stopsReadyPod = stale.some(({ isReady }) => isReady);
  if (requirements.prefersHandover && stopsReadyPod && controller !== null && allowsHandover(controller))
    return { method: "handover" };
  if (admits === "own-pods" && wouldStopAll(state) && countReady(pods) === 1)
    return stopsFirst === null ? { refusal: "last-webhook-pod" } : { method: "in-place" };
  if (stopsFirst !== null) return { method: stopsFirst };
  // An operator may also guard its pods with a webhook for evictions.
  if (controller === null) return { method: "eviction" };
  if (canRollOut(controller, state, requirements)) return { method: "rollout" };
  return { method: isBudgeted(state, requirements) ? "eviction" : "deletion" };
}

function findStopFirst({ controller, stale }: WorkloadState): StopFirstMethod | null {
  if (controller === null) return stale.some(({ workload }) => workload.stopsFirst) ? "in-place" : null;
  // Replicas do not share a claim if only one of them could ever start, as with ReadWriteOnce on several nodes.
  const writers = stale.filter(
    (pod) => pod.dataVolume !== null && pod.containers.some(({ imageId }) => imageId !== ""),
  );
  const hasSoleWriter = controller.workload.kind === "deployment" && stale.length > 1 && writers.length === 1;
  // The ReplicaSet of an older template replaces its own pods.
  const [method] = [controller.template, ...stale].flatMap((one) => chooseStopFirst(controller, one) ?? []);
  return method ?? (hasSoleWriter ? "in-place" : null);
}

/**
 * Checks whether disruption budgets limit a restart. They do not for a workload that is completely down and needs the restart:
 * nothing is left to disrupt, and the budget would forbid every eviction forever.
 */
export function isBudgeted(
  { hasBudget, controller, pods }: WorkloadState,
  { restoresService }: Pick<RestartRequirements, "restoresService">,
): boolean {
  const isDown = ({ isReady, containers }: Pod): boolean =>
    !isReady && (restoresService || containers.some((one) => one.isCrashLooping));
  return hasBudget && (controller === null || !pods.every(isDown));
}

/** Returns what a restart without a handover does to single pods. Without an eviction, a dry run of one checks the budgets. */
export function listPodVerbs(
  state: WorkloadState,
  requirements: RestartRequirements,
): readonly ("patch" | "delete" | "evict")[] {
  const choice = chooseRestart(state, { ...requirements, prefersHandover: false });
  if ("refusal" in choice || choice.method === "rollout") return [];
  const dryRun = isBudgeted(state, requirements) ? (["evict"] as const) : [];
  if (choice.method === "recreate") return dryRun;
  if (choice.method === "in-place") return ["patch", ...dryRun];
  return [choice.method === "eviction" ? "evict" : "delete"];
}

function canRollOut(
  controller: Controller,
  state: WorkloadState,
  requirements: RestartRequirements,
): boolean {
  const { workload, isPaused, partition, template, replicas } = controller;
  const { pods, stale, offlineNodes, admits, mayDeletePods } = state;
  if (workload.isOnDelete || isPaused || partition > 0) return false;
  // These controllers wait forever for the pod of an offline node.
  if (workload.kind !== "deployment" && offlineNodes.length > 0) return false;
  // Removing pods next to a rollout that an earlier attempt has started would stop two at once.
  if (template.restartedAt === requirements.markedAt) return true;
  if (pods.length === 0 || countStopped(controller) === 0) return true;
  // A rolling update waits forever for a pod that is not Ready.
  if (workload.kind === "statefulset" && countReady(pods) < pods.length) return false;
  if (admits !== "no-pods" && wouldStopAll(state) && countReady(pods) > 1) return false;
  // A rollout would also stop the pods that are already replaced.
  if (stale.length < replicas && mayDeletePods) return false;
  return !isBudgeted(state, requirements);
}

/** Checks whether a rollout, or the eviction of a single pod, can leave the workload without a Ready pod. */
export function wouldStopAll({
  controller,
  pods,
  stale,
}: Pick<WorkloadState, "controller" | "pods" | "stale">): boolean {
  return countReady(stale) > 0 && (controller === null ? 1 : countStopped(controller)) >= countReady(pods);
}

export function countReady(pods: readonly Pod[]): number {
  return pods.filter(({ isReady, isActive }) => isReady && isActive).length;
}

function mustKeepPods(state: WorkloadState): boolean {
  const { workload, pods, staysOnNode } = state;
  if (keepsPods(workload)) return true;
  const etcd = findEtcd(state);
  if (etcd.some(({ lifetime }) => (lifetime === "node" ? !staysOnNode : lifetime !== "persistent")))
    return true;
  // A StatefulSet recreates a pod only when the lower ordinals are Ready, and an etcd member is Ready only with a quorum.
  return workload.kind === "statefulset" && etcd.length > 0 && pods.length - countReady(pods) > 1;
}

type Members = Pick<WorkloadState, "controller" | "pods">;

/** Finds the etcd containers in the template and in the pods, which may have been created from an older template. */
export function findEtcd({ controller, pods }: Members): readonly EtcdContainer[] {
  return [
    ...(controller?.template.etcd ?? []),
    ...pods.flatMap(({ etcd, isActive }) => (isActive ? etcd : [])),
  ];
}

/** Returns the etcd containers that must never be restarted, because their data is not on a volume. */
export function findUnrestartable(members: Members): ReadonlySet<string> {
  return new Set(findEtcd(members).flatMap(({ name, lifetime }) => (lifetime === "container" ? [name] : [])));
}

export function hasOnlyUnrestartable(members: Members): boolean {
  const unrestartable = findUnrestartable(members);
  const names =
    members.controller?.containerNames ??
    members.pods.flatMap(({ containers }) =>
      containers.flatMap(({ name, role }) => (role === "main" ? name : [])),
    );
  return unrestartable.size > 0 && names.every((name) => unrestartable.has(name));
}
