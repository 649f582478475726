// Checks whether etcd's members form one healthy cluster, and converts a member's status for `verify`. Pure.
import { fileAddress, type NodeName } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { EtcdReport, ObservationResult, VerificationResult } from "../../model/checks/verification.ts";
import type { EtcdClient, MemberReading, MemberStatus, EtcdGateProblem } from "../../model/cluster/quorum.ts";
import { createFindingFactory } from "../finding-factory.ts";
import {
  findEtcdInstability,
  checkEtcdQuorum,
  countVoters,
  lacksEtcdQuorum,
  findUnknownHealth,
} from "../nodes/quorum.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** etcd problems that show only when the members are compared (`verify` only). */
    "etcd-cluster-unwell": { readonly objections: readonly EtcdGateProblem[]; readonly client?: EtcdClient };
  }
}

/** Problems that are already reported for their node, as `etcd-unwell` or `node-unreachable`. */
const singleMemberProblems: ReadonlySet<EtcdGateProblem["code"]> = new Set([
  "member-unreachable",
  "member-unhealthy",
  "no-leader",
  "alarm",
]);

/** The critical problems: a split cluster or a lost quorum. With any other problem, etcd still serves requests. */
const criticalProblems: ReadonlySet<EtcdGateProblem["code"]> = new Set([
  "too-few-voters",
  "clusters-differ",
  "members-differ",
]);

/**
 * Returns the findings about etcd as a cluster. `readings` has one entry for each node with a member, even an unreachable one.
 */
export function etcdClusterFindings(
  readings: readonly MemberReading[],
  client?: EtcdClient,
): readonly AnyFinding[] {
  const objections = objectionsTo(readings);
  const [first] = readings;
  if (objections.length === 0 || first === undefined) return [];
  const severity = objections.some(({ code }) => criticalProblems.has(code)) ? "critical" : "warning";
  const subject = { id: `${first.node}/etcd`, node: first.node, name: "etcd" };
  return [
    createFindingFactory(subject, fileAddress(first.node, ""))("etcd-cluster-unwell", severity, {
      objections,
      ...(client && { client }),
    }),
  ];
}

/** Returns the verification result for the etcd cluster as a whole. Returns an empty list if no node runs etcd. */
export function etcdClusterProofs(readings: readonly MemberReading[]): readonly VerificationResult[] {
  if (readings.length === 0) return [];
  const [unread] = readings.flatMap((one) => findUnknownHealth(one) ?? []);
  if (unread && objectionsTo(readings).length === 0) {
    const { reason } = unread;
    return [{ kind: "members", subject: "etcd", outcome: "skipped", evidence: { code: "reason", reason } }];
  }
  const isHealthy = findEtcdInstability(readings).length === 0 && checkEtcdQuorum(readings).length === 0;
  const outcome = isHealthy ? "proved" : "failed";
  return [
    { kind: "members", subject: "etcd", outcome, evidence: { code: "members", ...countVoters(readings) } },
  ];
}

function objectionsTo(readings: readonly MemberReading[]): readonly EtcdGateProblem[] {
  return [
    ...findEtcdInstability(readings).filter(({ code }) => !singleMemberProblems.has(code)),
    ...checkEtcdQuorum(readings).filter(({ code }) => code === "too-few-voters" && lacksEtcdQuorum(readings)),
  ];
}

/** Returns the status of a node's etcd member, or `skipped` if the node has none. */
export function buildEtcdReport(
  readings: readonly MemberReading[],
  node: NodeName,
): ObservationResult<EtcdReport> {
  const response = readings.find((each) => each.node === node)?.answer;
  if (response === undefined) return { state: "skipped" };
  if ("unreachable" in response) return response.unreachable;
  return { state: "seen", value: reported(response) };
}

function reported({ version, leaderId, alarms, errors, readFailure }: MemberStatus): EtcdReport {
  return {
    version,
    hasLeader: leaderId !== null,
    alarms: (alarms ?? []).map(({ kind, memberId }) => ({ kind, member: BigInt(memberId).toString(16) })),
    errors,
    readFailure,
  };
}
