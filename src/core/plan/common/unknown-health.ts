// Decides what a plan does about the processes and etcd members that could not be checked (ADR 0041). Pure.
import type { Facts } from "../../checks/facts.ts";
import { neededBy } from "../../checks/nodes/consumers.ts";
import {
  assessQuorum,
  hasFailedServer,
  hasFailureEvidence,
  listUnexplainedMembers,
} from "../../checks/nodes/failure-evidence.ts";
import { findUnknownHealth } from "../../checks/nodes/quorum.ts";
import type { NodeName } from "../../model/address.ts";
import type { LiveFacts, ProcessSlot } from "../../model/cluster/live.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { type ClusterPlanInput, mayBeHung } from "./arrange.ts";
import type { LiveSteps } from "./live-steps.ts";
import { listUnreadManifests, toUnreadRefusal } from "./unread-files.ts";

export interface ObservedCluster {
  readonly facts: Facts;
  readonly part: ClusterPlanInput;
  readonly isOutage: boolean;
}

interface PlannedCluster extends ObservedCluster {
  readonly steps: ReadonlyMap<NodeName, LiveSteps>;
  /** The processes that must load new keys or settings. */
  readonly forced: readonly Pick<ProcessSlot, "node" | "consumer">[];
}

/** etcd has no health check of its own in a snapshot. Adds the failure of each member that the operator has declared to be down. */
export function withDeclaredOutage({ facts, part, isOutage }: ObservedCluster, live: LiveFacts): LiveFacts {
  const etcd = live.processes.get("etcd");
  if (!isOutage || etcd?.state !== "running" || !part.acceptOutage || assessQuorum(facts, part) !== "unknown")
    return live;
  const member = part.members.find(({ node }) => node === live.inventory.node);
  const failure = member && findUnknownHealth(member);
  return failure
    ? { ...live, processes: new Map(live.processes).set("etcd", { ...etcd, healthFailure: failure }) }
    : live;
}

/** Returns the silent processes that count as unhealthy, because of other evidence or because the operator has decided so. */
export function findHungProcesses(
  { facts, part, isOutage }: ObservedCluster,
  live: LiveFacts,
): ReadonlySet<string> {
  const hung = live.inventory.processes.filter((component) => {
    const failure = live.processes.get(component.consumer)?.healthFailure;
    if (failure?.state !== "unknown" || failure.isSilent !== true) return false;
    return (
      part.restartsSilent === true ||
      hasFailureEvidence(facts, live, component.consumer) ||
      (neededBy(component) === "etcd" && (isOutage || hasFailureEvidence(facts, live, "etcd")))
    );
  });
  return new Set(hung.map(({ consumer }) => consumer));
}

/** Refuses a plan whose order or restarts depend on something that could not be checked. */
export function refuseUnobserved(cluster: PlannedCluster): readonly Refusal[] {
  const members = refuseUnknownQuorum(cluster);
  if (members.length > 0) return members;
  const { facts, part } = cluster;
  const manifests = facts.inventory.nodes
    .flatMap(listUnreadManifests)
    .filter(({ address }) =>
      part.live.some((live) => live.inventory.node === address.node && !hasFailedServer(facts, live)),
    );
  if (manifests.length > 0 && restartsPods(cluster) && !cluster.isOutage)
    return manifests.map(toUnreadRefusal);
  return part.live.flatMap((live) =>
    live.inventory.processes.flatMap((component): readonly Refusal[] => {
      const { node, consumer, isOther, manifest, isInPod } = component;
      const { state, healthFailure: failure } = live.processes.get(consumer) ?? {};
      if (failure?.state !== "unknown" || isOther === true) return [];
      const isNeeded =
        state === "unknown" ? needsState(cluster, live, component) : needsHealth(cluster, live, component);
      const { reason, isSilent = false } = failure;
      const needsRuntime = state === "unknown" && manifest !== null && isInPod !== true;
      return isNeeded
        ? [
            {
              code: "not-observed",
              slots: [`${node}/${consumer}`],
              reason,
              mayBeHung: isSilent,
              ...(needsRuntime && { needsRuntime }),
            },
          ]
        : [];
    }),
  );
}

/** Refuses to replace `slots` if a process that reads one of them could not be found, and would keep the old certificate. */
export function refuseUnobservedReaders(
  live: readonly LiveFacts[],
  slots: readonly string[],
): readonly Refusal[] {
  return live.flatMap(({ inventory, processes }) =>
    inventory.processes.flatMap(({ node, consumer, isOther, reads }): readonly Refusal[] => {
      const { state, healthFailure: failure } = processes.get(consumer) ?? {};
      const isReader = isOther !== true && reads.some((id) => slots.includes(id));
      return isReader && state === "unknown" && failure?.state === "unknown"
        ? [{ code: "not-observed", slots: [`${node}/${consumer}`], reason: failure.reason, mayBeHung: false }]
        : [];
    }),
  );
}

function refuseUnknownQuorum({ facts, part, isOutage }: ObservedCluster): readonly Refusal[] {
  if (isOutage || assessQuorum(facts, part) !== "unknown") return [];
  return listUnexplainedMembers(facts, part).flatMap((member): readonly Refusal[] => {
    const { answer } = member;
    const reason = ("unreachable" in answer ? answer.unreachable : answer.readFailure)?.reason;
    return reason
      ? [{ code: "not-observed", slots: [`${member.node}/etcd`], reason, mayBeHung: mayBeHung(part) }]
      : [];
  });
}

/**
 * A process that cannot be found is left for the operator to restart. That is unsafe for a forced restart, and if the run restarts other
 * pods of a working control plane: it could stop etcd without draining its API server. A recovery goes ahead, unless it has to start
 * that node's kubelet, which fails without a container runtime.
 */
function needsState(
  cluster: PlannedCluster,
  live: LiveFacts,
  { node, consumer, manifest }: ProcessSlot,
): boolean {
  if (cluster.forced.some((one) => one.node === node && one.consumer === consumer)) return true;
  return manifest !== null && restartsPods(cluster) && (!cluster.isOutage || startsKubelet(cluster, live));
}

function restartsPods({ part, steps }: PlannedCluster): boolean {
  return part.live
    .flatMap(({ inventory }) => inventory.processes)
    .some((one) => one.manifest !== null && hasRestartStep(steps, one));
}

function startsKubelet({ steps }: PlannedCluster, { inventory, processes }: LiveFacts): boolean {
  const kubelet = processes.get("kubelet");
  const isDown = kubelet?.state !== "running" || kubelet.healthFailure?.state === "bad";
  return isDown && hasRestartStep(steps, { node: inventory.node, consumer: "kubelet" });
}

/** A restart step checks its process again, and a recovery must not wait for the processes that hang because of the outage. */
function needsHealth(
  { facts, steps, isOutage }: PlannedCluster,
  live: LiveFacts,
  component: ProcessSlot,
): boolean {
  if (isOutage || hasRestartStep(steps, component) || hasFailedServer(facts, live)) return false;
  const busy = [...steps].flatMap(([node, { proof }]) => (proof.length > 0 ? node : []));
  // A node without work does not hold up the others. An empty plan would suggest that nothing is wrong.
  return busy.length === 0 || busy.includes(component.node);
}

function hasRestartStep(
  steps: PlannedCluster["steps"],
  { node, consumer }: Pick<ProcessSlot, "node" | "consumer">,
): boolean {
  return steps.get(node)?.restartSteps.some((step) => step.consumer === consumer) === true;
}
