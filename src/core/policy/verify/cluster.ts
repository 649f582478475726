// Checks whether etcd's members form one healthy cluster, and converts a member's status for `verify`. Pure.
import { fileAddress, type NodeName } from "../../model/address.ts";
import type { AnyFinding } from "../../model/finding.ts";
import type { EtcdClient, MemberReading, MemberStatus, Objection } from "../../model/quorum.ts";
import type { EtcdReport, Looked, Proof } from "../../model/verification.ts";
import { findingOf } from "../finding-of.ts";
import { instability, quorumLack, votersIn } from "../quorum.ts";

/** Objections that are already reported for their node, as `etcd-unwell` or `node-unreachable`. */
const ofOneMember: ReadonlySet<Objection["code"]> = new Set([
  "member-unreachable",
  "member-unhealthy",
  "no-leader",
  "alarm",
]);

/** Critical objections: a split cluster or a lost quorum. With any other, etcd still serves requests. */
const grave: ReadonlySet<Objection["code"]> = new Set([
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
  const severity = objections.some(({ code }) => grave.has(code)) ? "critical" : "warning";
  const subject = { id: `${first.node}/etcd`, node: first.node, name: "etcd" };
  return [
    findingOf(subject, fileAddress(first.node, ""))("etcd-cluster-unwell", severity, {
      objections,
      ...(client && { client }),
    }),
  ];
}

/** Returns the verification result for etcd as a cluster, or an empty list without etcd. */
export function etcdClusterProofs(readings: readonly MemberReading[]): readonly Proof[] {
  if (readings.length === 0) return [];
  const isWell = instability(readings).length === 0 && quorumLack(readings).length === 0;
  const outcome = isWell ? "proved" : "failed";
  return [
    { kind: "members", subject: "etcd", outcome, evidence: { code: "members", ...votersIn(readings) } },
  ];
}

function objectionsTo(readings: readonly MemberReading[]): readonly Objection[] {
  return [
    ...instability(readings).filter(({ code }) => !ofOneMember.has(code)),
    ...quorumLack(readings).filter(({ code }) => code === "too-few-voters"),
  ];
}

/** Returns the status of a node's etcd member, or `skipped` if the node has none. */
export function etcdReportOf(readings: readonly MemberReading[], node: NodeName): Looked<EtcdReport> {
  const answer = readings.find((each) => each.node === node)?.answer;
  if (answer === undefined) return { state: "skipped" };
  if ("unreachable" in answer) return { state: "failed", reason: answer.unreachable };
  return { state: "seen", value: reported(answer) };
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
