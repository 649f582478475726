// Whether the nodes that can be reached are enough to bring etcd's quorum back. Pure.
import type { LiveFacts } from "../model/live.ts";
import type { PlanCluster } from "../model/live-step.ts";
import type { Refusal } from "../model/refusal.ts";
import { quorumOf, votersIn } from "../policy/quorum.ts";
import type { ManyPart } from "./arrange.ts";

/**
 * A refusal when they are not: every certificate would be renewed, nothing would answer, and the run could neither go on nor be of any use.
 * With `--accept-outage` the operator states that etcd is running on the other nodes.
 */
export function quorumReach({ order, acceptOutage }: PlanCluster, part: ManyPart): readonly Refusal[] {
  const hosts = part.live.filter(({ inventory }) => inventory.etcd !== null);
  const away = part.unreachable.filter(({ node }) => part.workers?.includes(node) !== true);
  if (order !== "outage" || acceptOutage || hosts.length === 0 || away.length === 0) return [];
  const told = hosts.map(({ inventory }) => inventory.etcd?.members ?? 0);
  // Where API servers and members share their nodes, a master that is away has one, too.
  const isStacked = hosts.every(hasApiServer);
  const voters = Math.max(
    ...told,
    votersIn(part.members).voters,
    hosts.length + (isStacked ? away.length : 0),
  );
  const needed = quorumOf(voters);
  if (hosts.length >= needed) return [];
  return [
    {
      code: "quorum-out-of-reach",
      nodes: away.map(({ node }) => node),
      coveredNodes: hosts.map(({ inventory }) => inventory.node),
      needed,
      voters,
    },
  ];
}

/** Refuses a plan whose nodes, together with the other members that are still available, are fewer than a quorum. */
export function membersMissing({
  live,
  outsideMembers = [],
}: Pick<ManyPart, "live" | "outsideMembers">): readonly Refusal[] {
  const hosts = live.filter(({ inventory }) => inventory.etcd !== null);
  const missing = outsideMembers.filter(({ isAvailable }) => !isAvailable);
  const voters = Math.max(0, ...hosts.map(({ inventory }) => inventory.etcd?.members ?? 0));
  const needed = quorumOf(voters);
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
