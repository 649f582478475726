// Implements `plan` and the planning of `renew`. One snapshot yields the plan and all advice that accompanies it.
import { isFixedByRenewal } from "../../../core/checks/fixed-by-renewal.ts";
import type { CheckResult } from "../../../core/model/checks/check.ts";
import type { NextStep } from "../../../core/model/checks/next-step.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import { withNamedSecrets, withPathsResolved } from "../../../core/plan/common/named.ts";
import { hasChanges } from "../../../core/plan/common/steps.ts";
import { replacedSlots } from "../../../core/plan/copies/stages.ts";
import { findSkippedCertificates } from "../../../core/plan/renew/skipped-certificates.ts";
import { withNextStep } from "../../queries/check/check-result.ts";
import { checkSnapshot, evaluateSnapshot } from "../../queries/check/check.ts";
import { withKubeletRisks } from "../../snapshot/api/kubelet-risks.ts";
import { searchPeers } from "../../snapshot/peers.ts";
import { withSnapshot } from "../../snapshot/read-snapshot.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import type { RecentReads } from "../../target/engine-ports.ts";
import type { Target } from "../../target/target.ts";
import {
  type DraftedPlan,
  type PlanRequest,
  listPlanNeeds,
  planFrom,
  refuseUnreadControlPlane,
  withPlanFacts,
} from "./plan.ts";

export interface RenewalRequest extends PlanRequest {
  /** `next-step` accompanies a plan that is only printed, and `after-run` one that is applied. */
  readonly advice?: "next-step" | "after-run" | undefined;
  /** Determines `mayHaveOtherNodes` even if the plan is not empty. */
  readonly countsNodes?: boolean;
}

export interface PlannedRenewal extends DraftedPlan, SingleNodeAdvice {
  /** The step that `check` would recommend. */
  readonly step?: NextStep | undefined;
  readonly recent: RecentReads | undefined;
  /** Set with the advice `after-run`, if the plan may not resolve every problem of the files. */
  readonly mayLeaveProblems?: boolean;
}

interface SingleNodeAdvice {
  /** The findings that the plan does not resolve, and their next step. Set only if the plan leaves something out. */
  readonly remaining?: CheckResult;
  /** True if the plan omits a CA that is due for renewal and that other nodes also have. */
  readonly isCaShared?: boolean;
  /** True if the plan is empty or `countsNodes` is set, and the node's cluster may have more nodes. */
  readonly mayHaveOtherNodes?: boolean;
}

/**
 * Reads the target and returns a plan. Changes nothing.
 * @throws AppError `refused` if no node could be read; `profiles-differ`, `input-unreadable`, `name-unknown`, `value-invalid`
 */
export function planRenewal(target: Target, asked: RenewalRequest): Promise<PlannedRenewal> {
  const hasStep = asked.advice === "next-step";
  const needs = listPlanNeeds(target, asked);
  const { copies, all } = asked.request;
  const live = { ...needs.live, earlyApi: copies === "none" ? undefined : { expectsKubeletRestarts: all } };
  return withSnapshot(target, { ...needs, live, runs: hasStep }, async (snapshot) => {
    const whole = withPlanFacts(snapshot);
    const request = withNamedSecrets(whole.facts, withPathsResolved(whole.facts, asked.request));
    const { plan, unwritable } = await planFrom(whole, { ...asked, request }).catch((error: unknown) => {
      if (isAppError(error, "name-unknown")) refuseUnreadControlPlane(whole);
      throw error;
    });
    await refuseMovedNodes(snapshot, plan);
    const isRefused = plan.refusals.length > 0;
    const advice =
      isRefused || asked.advice === "after-run" ? await adviseSingleNode(snapshot, plan, asked) : {};
    const checked =
      hasStep && !isRefused
        ? await checkSnapshot(snapshot, { withinMs: request.withinSeconds * 1000 })
        : null;
    // For a marked refusal, the operator is advised to renew all nodes together with a cluster file.
    const refusals = plan.refusals.map((refusal) =>
      refusal.code === "authority-expired" && advice.isCaShared === true
        ? { ...refusal, isShared: true }
        : refusal,
    );
    return {
      plan: await withKubeletRisks(whole, { ...plan, refusals }),
      unwritable,
      ...advice,
      step: checked?.next,
      recent: snapshot.recent,
      mayLeaveProblems:
        asked.advice === "after-run" && !isRefused && hasChanges(plan) && mayLeaveProblems(snapshot, plan),
    };
  });
}

/** Refuses a live renewal that involves a moved node. A moved worker does not hold up the others. @throws AppError `node-moved` */
async function refuseMovedNodes(snapshot: Snapshot, plan: Plan): Promise<void> {
  const planned = new Set(plan.phases.flatMap(({ nodes }) => nodes.map(({ node }) => node)));
  const isAffected = snapshot.nodes.some(({ name, place, facts }) => {
    const [node] = facts.inventory.nodes;
    if (!place.canConnect || node?.lostAddresses === undefined) return false;
    return planned.has(name) || (plan.refusals.length > 0 && node.isWorker !== true);
  });
  if (!isAffected) return;
  const { next } = await checkSnapshot(snapshot, { withinMs: plan.request.withinSeconds * 1000 });
  if (next?.code !== "change-address") return;
  const { lost, authorities, unread } = next;
  throw new AppError("node-moved", { lost, authorities, unread });
}

/** Returns false if the plan replaces every certificate that has a problem, so that remote nodes need not be read again. */
function mayLeaveProblems(snapshot: Snapshot, plan: Plan): boolean {
  if (snapshot.target.kind === "node" || snapshot.nodes.every(({ place }) => place.isLocal)) return true;
  const replaced = replacedSlots(plan);
  return evaluateSnapshot(snapshot, plan.request.withinSeconds * 1000).findings.some(
    (finding) =>
      finding.severity !== "info" &&
      finding.code !== "node-unreachable" &&
      !(isFixedByRenewal(finding) && replaced.has(finding.slot ?? "")),
  );
}

async function adviseSingleNode(
  snapshot: Snapshot,
  plan: Plan,
  asked: RenewalRequest,
): Promise<SingleNodeAdvice> {
  const [node] = snapshot.nodes;
  if (snapshot.target.kind !== "node" || node === undefined) return {};
  const isRefused = plan.refusals.length > 0;
  const isCaDue =
    plan.refusals.some(({ code }) => code === "authority-expired") ||
    plan.notices.some(({ code }) => code === "authority-due");
  const hasSkipped = !isRefused && findSkippedCertificates(plan).length > 0;
  const countsNodes = !isRefused && (asked.countsNodes === true || (!hasSkipped && !hasChanges(plan)));
  if (!isCaDue && !hasSkipped) return searchPeers(node, [], { countsNodes });
  const withinMs = plan.request.withinSeconds * 1000;
  const result = evaluateSnapshot(snapshot, withinMs);
  const replaced = isRefused ? new Set<string>() : replacedSlots(plan);
  const findings = result.findings.filter(({ slot }) => slot === null || !replaced.has(slot));
  const { peers, mayHaveOtherNodes } = await searchPeers(node, findings, { countsNodes });
  const remaining = await withNextStep({ ...result, findings }, { ...snapshot, withinMs, peers });
  const isCaShared = isCaDue && remaining.next?.code === "renew" && remaining.next.peers !== undefined;
  return { ...(hasSkipped && { remaining }), isCaShared, mayHaveOtherNodes };
}
