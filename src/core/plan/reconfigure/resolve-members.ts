// Compares etcd's members with the nodes of an address change, and decides which members it may leave out (ADR 0039). Pure.
import { quorumSize } from "../../checks/nodes/quorum.ts";
import { toEndpointHost } from "../../formats/hosts.ts";
import type { NodeName } from "../../model/address.ts";
import { type MemberStatus, formatMemberId } from "../../model/cluster/quorum.ts";
import { distinct } from "../../model/distinct.ts";
import type { StoredMember } from "../../model/pki/inventory.ts";
import type { NodeMove } from "../../model/plan/reconfiguration.ts";
import { buildPlanCluster } from "../common/arrange.ts";
import { toClusterInput } from "../renew/build.ts";
import { recordsPromotions } from "./etcd-versions.ts";
import { type ReconfigurationInput, findProcess, refuseReconfiguration } from "./input.ts";

export interface Membership {
  readonly voters: number;
  /** The members that the change leaves out. Outdated URLs in etcd's file can make these lists too long. */
  readonly omitted: { readonly names: readonly string[]; readonly peerUrls: readonly string[] } | null;
}

/** A node that was read and has a member. */
export interface MemberHost {
  readonly node: NodeName;
  /** Its old and present addresses. */
  readonly addresses: readonly string[];
  readonly version: string | null;
  readonly status: MemberStatus | null;
  readonly stored: readonly StoredMember[];
}

interface Member {
  readonly label: string;
  readonly node: NodeName | undefined;
  readonly isLearner: boolean;
}

/** @throws AppError `reconfiguration-refused` */
export function resolveMembers(input: ReconfigurationInput, moves: readonly NodeMove[]): Membership {
  const hosts = listMemberHosts(input, moves);
  const members = listLiveMembers(hosts) ?? listStoredMembers(hosts);
  const learners = members.filter(({ isLearner }) => isLearner);
  const moved = moves.find(({ node }) => learners.some((one) => one.node === node));
  if (moved) throw refuseReconfiguration("member-learner", moved.node);

  // A node whose file cannot be read knows the number from its manifest.
  const counts = hosts.some(({ status }) => status)
    ? []
    : input.nodes.map(({ live }) => live.inventory.etcd?.members ?? 0);
  const total = Math.max(members.length, hosts.length, ...counts);
  const voters = total - learners.length;
  if (total === hosts.length) return { voters, omitted: null };

  const unmatched = members.flatMap(({ node, label }) => (node === undefined ? label : []));
  const names = unmatched.length > 0 ? unmatched : input.otherNodes;
  const cluster = toClusterInput(input.frame);
  const peerUrls = hosts.flatMap(({ stored }) =>
    stored.flatMap((one) => (findHost(hosts, one) ? [] : one.peerUrl)),
  );
  if (!cluster.skipsUnreachable || unmatched.length === 0)
    throw refuseReconfiguration("nodes-missing", names.join(", "));
  if (hosts.length - learners.filter(({ node }) => node !== undefined).length < quorumSize(voters))
    throw refuseReconfiguration("member-needed", names.join(", "));
  // A rolling run stops a member only while all others are healthy.
  if (buildPlanCluster(input.facts, cluster).order !== "outage")
    throw refuseReconfiguration("member-removable", names.join(", "));
  return { voters, omitted: { names, peerUrls: distinct(peerUrls) } };
}

export function listMemberHosts(
  { nodes, facts, frame }: ReconfigurationInput,
  moves: readonly NodeMove[],
): readonly MemberHost[] {
  return nodes
    .filter(({ live }) => live.inventory.etcd !== null)
    .map(({ node, live, serverAddresses }) => {
      const answer = frame.clusterInput?.members.find((one) => one.node === node)?.answer;
      const status = answer === undefined || "unreachable" in answer ? null : answer;
      const consumers = facts.inventory.nodes.find((one) => one.node === node)?.consumers ?? [];
      return {
        node,
        addresses: [...serverAddresses, ...moves.flatMap((move) => (move.node === node ? move.from : []))],
        version: status?.version ?? findProcess({ live }, "etcd")?.version ?? null,
        status,
        stored: consumers.flatMap(({ storedMembers = [] }) => storedMembers),
      };
    });
}

/** Returns null if no member responds. Unlike the file, a running member lists no former members. */
function listLiveMembers(hosts: readonly MemberHost[]): readonly Member[] | null {
  const all = hosts.flatMap(({ status }) => status ?? []);
  if (all.length === 0) return null;
  const members =
    all.find(({ readFailure }) => readFailure === null)?.members ??
    findLongest(all.map((one) => one.members));
  return members.map(({ id, name, isLearner }) => ({
    label: name || formatMemberId(id),
    node: hosts.find(({ node, status, stored }) =>
      status ? status.memberId === id : (stored.find(({ isOwn }) => isOwn)?.name || node) === name,
    )?.node,
    isLearner,
  }));
}

function listStoredMembers(hosts: readonly MemberHost[]): readonly Member[] {
  const all = hosts.flatMap(({ stored }) => stored);
  const knowsLearners = hosts.every(({ version }) => version !== null && recordsPromotions(version));
  return findLongest(hosts.map(({ stored }) => stored)).map((member) => ({
    label: member.name === "" ? member.peerUrl : `${member.name} (${member.peerUrl})`,
    node: findHost(hosts, member)?.node,
    // A member that was down has missed the promotion.
    isLearner:
      knowsLearners && all.every(({ peerUrl, isLearner }) => peerUrl !== member.peerUrl || isLearner),
  }));
}

/** A former member may have the name of a present one, so the name counts only if no URL has the node's address. */
function findHost(hosts: readonly MemberHost[], { peerUrl }: StoredMember): MemberHost | undefined {
  return hosts.find(({ addresses, stored }) => {
    const isAtNode = (url: string): boolean => addresses.includes(toEndpointHost(url));
    if (isAtNode(peerUrl)) return true;
    return (
      !stored.some((one) => isAtNode(one.peerUrl)) &&
      stored.some((one) => one.isOwn && one.peerUrl === peerUrl)
    );
  });
}

function findLongest<T>(lists: readonly (readonly T[])[]): readonly T[] {
  return lists.toSorted((a, b) => b.length - a.length)[0] ?? [];
}
