// Decides from the status of etcd's members whether a run may continue and whether a member may be stopped. Pure.
import type { NodeName } from "../../model/address.ts";
import type { MemberReading, MemberStatus, EtcdGateProblem } from "../../model/cluster/quorum.ts";
import { distinct } from "../../model/distinct.ts";
import type { Unknown } from "../../model/observation.ts";
import { foreignText } from "../../model/reason.ts";

/** The number of entries that a healthy member may lag behind during writes. etcd's own warning starts at 5,000. */
const maxBehind = 1000n;

/** Returns the number of voters that form a quorum: (n/2)+1 (etcd, Documentation/faq). */
export function quorumSize(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/**
 * Returns the reasons why etcd is not stable. It is stable if all members respond, agree and are up to date, and there is no
 * alarm or learner. `readings` has one entry for each node with a member.
 */
export function findEtcdInstability(readings: readonly MemberReading[]): readonly EtcdGateProblem[] {
  const seen = respondingMembers(readings);
  return [
    ...readings.flatMap(unreachable),
    ...seen.flatMap(unhealthy),
    ...disagreements(seen.map(({ status }) => status)),
    ...laggingMembers(seen),
    ...alarms(seen),
    ...membership(readings, seen),
  ];
}

/** Returns the reasons why etcd has no quorum. Empty if a quorum of voters has a leader and serves linearizable reads. */
export function checkEtcdQuorum(readings: readonly MemberReading[]): readonly EtcdGateProblem[] {
  const voters = votersOf(readings);
  const healthy = healthyVoters(readings).length;
  const needed = quorumSize(voters);
  if (healthy >= needed) return [];
  return [...readings.flatMap(unreachable), { code: "too-few-voters", voters, healthy, needed }];
}

/** Counts all voters and the healthy ones. */
export function countVoters(readings: readonly MemberReading[]): {
  readonly healthy: number;
  readonly voters: number;
} {
  return { healthy: healthyVoters(readings).length, voters: votersOf(readings) };
}

/**
 * Reports a problem if an etcd voting member is unhealthy and the failure of one more member would lose the quorum.
 * Returns an empty list if all voting members are healthy or etcd can tolerate another failure.
 */
export function checkSpareVoter(readings: readonly MemberReading[]): readonly EtcdGateProblem[] {
  const { voters, healthy } = countVoters(readings);
  const needed = quorumSize(voters);
  if (healthy === voters || healthy > needed) return [];
  return [{ code: "no-spare-voter", voters, healthy, needed }];
}

/**
 * Returns the reasons why the etcd member on `node` must not be stopped now. The other healthy voting members must form a quorum.
 * They must also be stable, because one of them may crash while this member is stopped.
 */
export function stopObjections(
  readings: readonly MemberReading[],
  node: NodeName,
): readonly EtcdGateProblem[] {
  const voters = votersOf(readings);
  const healthy = healthyVoters(readings);
  const remaining = healthy.filter((each) => each !== node).length;
  const needed = quorumSize(voters);
  const short: readonly EtcdGateProblem[] =
    remaining >= needed ? [] : [{ code: "too-few-voters", voters, healthy: remaining, needed }];
  return [...short, ...othersInstability(readings, node)];
}

/**
 * Returns the stability problems of all etcd members except the member on `node`. That member's own problems must not prevent its
 * restart.
 */
export function othersInstability(
  readings: readonly MemberReading[],
  node: NodeName,
): readonly EtcdGateProblem[] {
  return findEtcdInstability(readings).filter(
    (objection) => !("node" in objection) || objection.node !== node,
  );
}

/** Returns why a member's health is unknown, or null if it is known. A member that reports no leader is known to be unhealthy. */
export function findUnknownHealth({ answer }: MemberReading): Unknown | null {
  if ("unreachable" in answer) return answer.unreachable.state === "unknown" ? answer.unreachable : null;
  return answer.leaderId !== null && answer.readFailure?.state === "unknown" ? answer.readFailure : null;
}

/** Checks whether etcd is known to have lost its quorum, in which case stopping a member does not cause an outage. */
export function lacksEtcdQuorum(readings: readonly MemberReading[]): boolean {
  const { healthy, voters } = countVoters(readings);
  return healthy + readings.filter((one) => findUnknownHealth(one) !== null).length < quorumSize(voters);
}

/**
 * Returns the node of the etcd leader that a quorum of members agrees on. Returns null if there is no such leader or the plan
 * does not include its node.
 */
export function leaderNode(readings: readonly MemberReading[]): NodeName | null {
  const seen = respondingMembers(readings);
  const votes = new Map<string, number>();
  for (const { status } of seen)
    if (status.leaderId !== null) votes.set(status.leaderId, (votes.get(status.leaderId) ?? 0) + 1);
  const needed = quorumSize(votersOf(readings));
  const [leader] = [...votes].find(([, count]) => count >= needed) ?? [];
  return seen.find(({ status }) => status.memberId === leader)?.node ?? null;
}

/**
 * Chooses the etcd member that takes over leadership from the member on `node`. It is another healthy voting member,
 * preferably one that has already been renewed.
 */
export function chooseNextLeader(
  readings: readonly MemberReading[],
  node: NodeName,
  isDone: (node: NodeName) => boolean,
): { readonly node: NodeName; readonly memberId: string } | null {
  const healthy = new Set(healthyVoters(readings));
  const candidates = respondingMembers(readings).filter(
    (each) => each.node !== node && healthy.has(each.node),
  );
  const best = candidates.find((each) => isDone(each.node)) ?? candidates[0];
  return best ? { node: best.node, memberId: best.status.memberId } : null;
}

interface RespondingMember {
  readonly node: NodeName;
  readonly status: MemberStatus;
}

function hasResponded({ answer }: MemberReading): boolean {
  return !("unreachable" in answer);
}

function respondingMembers(readings: readonly MemberReading[]): readonly RespondingMember[] {
  return readings.flatMap(({ node, answer }) => ("unreachable" in answer ? [] : [{ node, status: answer }]));
}

/** Returns the number of voters in the members' lists, and at least the number of members that were queried. */
function votersOf(readings: readonly MemberReading[]): number {
  const lists = respondingMembers(readings).map(
    ({ status }) => status.members.filter(({ isLearner }) => !isLearner).length,
  );
  return Math.max(readings.length, ...lists);
}

function healthyVoters(readings: readonly MemberReading[]): readonly NodeName[] {
  return respondingMembers(readings)
    .filter(({ status }) => status.leaderId !== null && status.readFailure === null && isVoter(status))
    .map(({ node }) => node);
}

function isVoter({ memberId, members }: MemberStatus): boolean {
  return members.some(({ id, isLearner }) => id === memberId && !isLearner);
}

function unreachable({ node, answer }: MemberReading): readonly EtcdGateProblem[] {
  return "unreachable" in answer
    ? [{ code: "member-unreachable", node, reason: answer.unreachable.reason }]
    : [];
}

function unhealthy({ node, status }: RespondingMember): readonly EtcdGateProblem[] {
  if (status.leaderId === null) return [{ code: "no-leader", node }];
  const reasons = [
    ...(status.readFailure === null ? [] : [status.readFailure.reason]),
    ...status.errors.map(foreignText),
  ];
  return reasons.map((reason) => ({ code: "member-unhealthy", node, reason }));
}

function disagreements(all: readonly MemberStatus[]): readonly EtcdGateProblem[] {
  const leaders = sortedDistinct(all.flatMap(({ leaderId }) => leaderId ?? []));
  const terms = sortedDistinct(all.map(({ raftTerm }) => raftTerm));
  const clusters = sortedDistinct(all.map(({ clusterId }) => clusterId));
  return [
    ...(leaders.length > 1 ? [{ code: "leaders-differ" as const, leaders }] : []),
    ...(terms.length > 1 ? [{ code: "terms-differ" as const, terms }] : []),
    ...(clusters.length > 1 ? [{ code: "clusters-differ" as const, clusters }] : []),
  ];
}

/**
 * Reports members that lag behind the highest index seen. The members are not queried at the same moment, so the limit is
 * generous.
 */
function laggingMembers(seen: readonly RespondingMember[]): readonly EtcdGateProblem[] {
  const highest = seen.reduce((max, { status }) => bigger(max, BigInt(status.raftIndex)), 0n);
  return seen.flatMap(({ node, status }) => {
    // etcd before 3.4 does not report the applied index, so the raft index is used instead.
    const entries = highest - BigInt(status.appliedIndex ?? status.raftIndex);
    return entries > maxBehind ? [{ code: "behind" as const, node, entries: entries.toString() }] : [];
  });
}

function alarms(seen: readonly RespondingMember[]): readonly EtcdGateProblem[] {
  const nodes = new Map(seen.map(({ node, status }) => [status.memberId, node]));
  const raised = seen.flatMap(({ status }) => status.alarms ?? []);
  const byName = new Map(raised.map((alarm) => [`${alarm.memberId} ${alarm.kind}`, alarm]));
  return [...byName.values()].map(({ memberId, kind }) => ({
    code: "alarm",
    memberId,
    on: nodes.get(memberId) ?? null,
    kind,
  }));
}

function membership(
  readings: readonly MemberReading[],
  seen: readonly RespondingMember[],
): readonly EtcdGateProblem[] {
  const [first] = seen;
  if (!first) return [];
  const lists = seen.map(({ status }) =>
    status.members
      .map(({ id }) => id)
      .toSorted()
      .join(" "),
  );
  const other = seen.filter((_, index) => lists[index] !== lists[0]);
  const known = new Set(seen.map(({ status }) => status.memberId));
  const { members } = first.status;
  const allResponded = readings.every(hasResponded);
  return [
    ...(other.length > 0
      ? [{ code: "members-differ" as const, nodes: [first.node, ...other.map(({ node }) => node)] }]
      : []),
    ...members
      .filter(({ isLearner }) => isLearner)
      .map(({ id, name }) => ({ code: "learner" as const, memberId: id, name })),
    // While a node does not respond, any unmatched member could be that node's.
    ...(allResponded ? members.filter(({ id, isLearner }) => !isLearner && !known.has(id)) : []).map(
      ({ id, name }) => ({ code: "member-unknown" as const, memberId: id, name }),
    ),
  ];
}

function sortedDistinct(values: readonly string[]): readonly string[] {
  return distinct(values).toSorted();
}

function bigger(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}
