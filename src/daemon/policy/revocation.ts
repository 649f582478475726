// Revokes the approvals of users who were removed or have lost their role.
import type { ClusterLabels } from "../../core/model/cluster/labels.ts";
import type { OperationRequest } from "../../core/model/plan/operation-request.ts";
import { type Approval, type ClusterRecord, isOpenPlan, mapPlans } from "../model/records.ts";
import type { Role } from "../views/documents.ts";
import { undecided } from "./approval.ts";
import { getRequiredRole, hasEnoughApprovals } from "./authorization.ts";
import { findQueuedRun, findSuccessor, unqueueRun } from "./runs.ts";

/** Checks whether a user currently has a role for the clusters with these labels. */
export type RoleCheck = (
  user: Pick<Approval, "account" | "groups">,
  role: Role,
  labels: ClusterLabels,
) => boolean;

/** Returns the same record if every approval that could still authorize a run is valid. A run that has started continues. */
export function revokeApprovals(current: ClusterRecord, hasRole: RoleCheck): ClusterRecord {
  const { file, followUp } = current;
  const revoked = new Set<string>();
  const keepValid = <T extends { readonly approvals?: readonly Approval[] }>(
    change: T,
    request?: OperationRequest,
  ): T => {
    const { approvals = [] } = change;
    const invalid = approvals.filter(
      (one) => !hasRole(one, one.role ?? getRequiredRole(request), file.labels),
    );
    for (const { by } of invalid) revoked.add(by);
    return invalid.length === 0
      ? change
      : { ...change, approvals: approvals.filter((one) => !invalid.includes(one)) };
  };
  const queued = findQueuedRun(current);
  const isCancelled = queued !== null && keepValid(queued, queued.order.request) !== queued;
  const record = mapPlans(isCancelled ? unqueueRun(current) : current, (plan) => {
    const kept = isOpenPlan(plan) ? keepValid(plan, plan.summary.operation?.request) : plan;
    if (kept === plan || plan.decision?.isAutomatic || hasEnoughApprovals(file, kept.approvals)) return kept;
    return { ...plan, ...undecided, approvals: kept.approvals ?? [] };
  });
  const runs = record.runs.map((run) => {
    const isResumable =
      run.state === "stopped" && run.inferredState === null && findSuccessor(record, run) === null;
    return isResumable ? keepValid(run, run.order.request) : run;
  });
  const next = { ...record, runs, followUp: followUp ? keepValid(followUp) : null };
  return revoked.size === 0 ? current : { ...next, revokedApprovers: [...revoked] };
}
