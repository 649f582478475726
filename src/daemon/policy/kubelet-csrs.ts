// Decides when the daemon requests the approval of kubelet serving CSRs itself. The planner selects the CSRs from fresh facts.
import { kubeletWaitMs } from "../../core/model/pki/kubelet-csr.ts";
import {
  type ClusterRecord,
  findInterruptedRun,
  isOpenPlan,
  isUnattendedPlan,
  type PlanRecord,
} from "../model/records.ts";
import type { TransitionContext } from "../model/settings.ts";
import { daemonUser } from "./approval.ts";
import { hasStarted, retryMs } from "./failures.ts";
import { findUnfinishedRun, listFindings } from "./findings.ts";
import { findPendingOperation } from "./operations.ts";
import { findOutage } from "./problems.ts";

/** The longest scan interval with automatic approval, so that a scan sees each request while its kubelet waits. */
export const csrScanIntervalMs = 10 * 60_000;
/** A scan follows every run, so a node that keeps sending requests could otherwise keep the cluster locked. */
const minPauseMs = 5 * 60_000;

/** Requests a plan if the scan that was just recorded found CSRs with confirmed names. */
export function requestCsrApproval(
  record: ClusterRecord,
  { now, settings }: TransitionContext,
): ClusterRecord {
  const { file, scan, operationPlanning: last, operationPlans } = record;
  if (!file.policy.approvesKubeletCsrs || file.error !== null || !scan?.inCluster?.confirmedCsrs)
    return record;
  const obstacle =
    findOutage(scan) ??
    findUnfinishedRun(scan) ??
    findInterruptedRun(record) ??
    findPendingOperation(record, now);
  if (obstacle !== null || listFindings(scan, "run-locked").length > 0) return record;
  if (last !== undefined && now < last.at + Math.min(minPauseMs, settings.scanIntervalMs)) return record;
  if (hasFailedRecently(record, now) || operationPlans.some((plan) => takesPrecedence(plan, now)))
    return record;
  const request = { operation: "approve-csrs", names: [], isUnattended: true } as const;
  return { ...record, operationPlanning: { request, by: daemonUser, at: now, result: null } };
}

function hasFailedRecently({ runs }: ClusterRecord, now: number): boolean {
  const run = runs.find(({ order }) => order.request?.isUnattended);
  if (run === undefined || (run.inferredState ?? run.state) === "succeeded") return false;
  return hasStarted(run) && now < (run.endedAt ?? now) + retryMs;
}

/** Checks for a rejected CSR plan, or a user's open one whose requests the kubelets may still be waiting for. */
function takesPrecedence(plan: PlanRecord, now: number): boolean {
  const { operation, madeAt } = plan.summary;
  if (operation?.request.operation !== "approve-csrs" || !isOpenPlan(plan)) return false;
  return plan.state === "rejected" || (!isUnattendedPlan(plan) && now < madeAt + kubeletWaitMs);
}
