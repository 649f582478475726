// Checks whether the reachable nodes are enough to restore etcd's quorum. Pure.
import { quorumSize, countVoters } from "../../checks/nodes/quorum.ts";
import type { LiveFacts } from "../../model/cluster/live.ts";
import type { PlanCluster } from "../../model/plan/live-step.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import type { ClusterPlanInput } from "./arrange.ts";

/**
 * Refuses an outage recovery if too few etcd nodes are reachable, because the run would renew the certificates and then
 * fail while waiting for etcd's quorum. The operator can override this with `--accept-outage`, which asserts that etcd is
 * running on the unreachable nodes.
 */
export function refuseUnreachableQuorum(
  { order, acceptOutage }: PlanCluster,
  part: ClusterPlanInput,
  isQuorumUnknown = false,
): readonly Refusal[] {
  const hosts = part.live.filter(({ inventory }) => inventory.etcd !== null);
  const unreachableControlPlanes = part.unreachable.filter(
    ({ node }) => part.workers?.includes(node) !== true,
  );
  if (
    (order !== "outage" && !isQuorumUnknown) ||
    acceptOutage ||
    hosts.length === 0 ||
    unreachableControlPlanes.length === 0
  )
    return [];
  const memberCounts = hosts.map(({ inventory }) => inventory.etcd?.members ?? 0);
  // With stacked etcd, an unreachable control-plane node also has a member.
  const isStacked = hosts.every(hasApiServer);
  const voters = Math.max(
    ...memberCounts,
    countVoters(part.members).voters,
    hosts.length + (isStacked ? unreachableControlPlanes.length : 0),
  );
  const needed = quorumSize(voters);
  if (hosts.length >= needed) return [];
  return [
    {
      code: "quorum-out-of-reach",
      nodes: unreachableControlPlanes.map(({ node }) => node),
      coveredNodes: hosts.map(({ inventory }) => inventory.node),
      needed,
      voters,
    },
  ];
}

/** Refuses a plan if the etcd members on its nodes and the available members on other nodes together are too few for a quorum. */
export function refuseMissingMembers({
  live,
  outsideMembers = [],
}: Pick<ClusterPlanInput, "live" | "outsideMembers">): readonly Refusal[] {
  const hosts = live.filter(({ inventory }) => inventory.etcd !== null);
  const missing = outsideMembers.filter(({ isAvailable }) => !isAvailable);
  const voters = Math.max(0, ...hosts.map(({ inventory }) => inventory.etcd?.members ?? 0));
  const needed = quorumSize(voters);
  if (missing.length === 0 || voters - missing.length >= needed) return [];
  return [
    {
      code: "members-missing",
      missingMembers: missing.map(({ name, host }) => ({ name, host })),
      coveredNodes: hosts.map(({ inventory }) => inventory.node),
      needed,
      voters,
    },
  ];
}

function hasApiServer({ inventory: { processes } }: LiveFacts): boolean {
  return processes.some(({ consumer }) => consumer === "kube-apiserver");
}
