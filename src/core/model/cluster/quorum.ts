// The status that the members of one etcd cluster report at one point in time.
import type { NodeName } from "../address.ts";
import type { Failure } from "../observation.ts";
import type { Reason } from "../reason.ts";
import type { Container } from "./live.ts";

/** The status that one etcd member reported. IDs and indexes are decimal strings, because they have 64 bits. */
export interface MemberStatus {
  readonly clusterId: string;
  readonly memberId: string;
  readonly version: string;
  /** null if the member knows no leader. */
  readonly leaderId: string | null;
  readonly raftTerm: string;
  readonly raftIndex: string;
  /** null before etcd 3.4, which does not report it. The member's lag is then unknown. */
  readonly appliedIndex: string | null;
  /** The errors that the member reports; empty before etcd 3.4. */
  readonly errors: readonly string[];
  /** The member list as this member reports it. */
  readonly members: readonly {
    readonly id: string;
    readonly name: string;
    readonly isLearner: boolean;
  }[];
  /** The alarms of all members; null if the query failed, as it does without a quorum. */
  readonly alarms: readonly { readonly memberId: string; readonly kind: string }[] | null;
  /** Why a linearizable read through this member failed; null if it succeeded. */
  readonly readFailure: Failure | null;
}

export interface MemberReading {
  readonly node: NodeName;
  readonly answer: MemberStatus | { readonly unreachable: Failure };
  /** Set at planning if no member is healthy, and no other member's database is ahead of this one's. */
  readonly hasNewestData?: true;
}

/** Checks whether a linearizable read through a member succeeded, which shows that it has every write. */
export function servesReads(answer: MemberReading["answer"]): boolean {
  return !("unreachable" in answer) && answer.readFailure === null;
}

/**
 * The settings for running etcdctl on the node of an etcd member. Paths are on that node. If `container` is absent, etcd
 * runs directly on the host.
 */
export interface EtcdClient {
  readonly node: NodeName;
  readonly container?: Container;
  readonly url: string;
  readonly authority: string;
  readonly certificate: string;
  readonly key: string;
}

/** A reason why etcd fails one of a run's health checks. IDs and indexes are decimal strings, as in {@link MemberStatus}. */
export type EtcdGateProblem =
  | { readonly code: "member-unreachable"; readonly node: NodeName; readonly reason: Reason }
  | { readonly code: "member-unhealthy"; readonly node: NodeName; readonly reason: Reason }
  | { readonly code: "no-leader"; readonly node: NodeName }
  | { readonly code: "leaders-differ"; readonly leaders: readonly string[] }
  | { readonly code: "terms-differ"; readonly terms: readonly string[] }
  | { readonly code: "clusters-differ"; readonly clusters: readonly string[] }
  | { readonly code: "behind"; readonly node: NodeName; readonly entries: string }
  /** `on` is the member's node; null if the plan does not include it. */
  | { readonly code: "alarm"; readonly memberId: string; readonly on: NodeName | null; readonly kind: string }
  | { readonly code: "learner"; readonly memberId: string; readonly name: string }
  | { readonly code: "members-differ"; readonly nodes: readonly NodeName[] }
  /** A member of the cluster that is on no node of the plan. */
  | { readonly code: "member-unknown"; readonly memberId: string; readonly name: string }
  /** Exactly a quorum is healthy, so losing one more member stops the cluster. */
  | {
      readonly code: "no-spare-voter";
      readonly voters: number;
      readonly healthy: number;
      readonly needed: number;
    }
  /** Stopping one of the `healthy` members would leave fewer than the `needed` quorum of all `voters`. */
  | {
      readonly code: "too-few-voters";
      readonly voters: number;
      readonly healthy: number;
      readonly needed: number;
    };

/** A voting etcd member that runs on a node that the plan does not include. */
export interface OutsideMember {
  readonly name: string;
  readonly host: string;
  /** True if the member's peer port presents a certificate that has not expired. */
  readonly isAvailable: boolean;
}

/** Returns a member's ID in hexadecimal, as etcdctl prints and accepts it. */
export function formatMemberId(id: string): string {
  return /^\d+$/.test(id) ? BigInt(id).toString(16) : id;
}
