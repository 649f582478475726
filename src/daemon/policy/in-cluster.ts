// Selects the problems and dates inside a cluster that its status reports.
import { isCoverageGap } from "../../core/checks/coverage-gaps.ts";
import type { AnyFinding, Severity } from "../../core/model/checks/finding.ts";
import { type CallEffect, formatRepairTarget } from "../../core/model/cluster/in-cluster.ts";
import type { OperationRequest } from "../../core/model/plan/operation-request.ts";
import type { ScanResult } from "../model/scan-result.ts";
import { earliest } from "./findings.ts";

export function countInClusterProblems(scan: ScanResult | null, severities: readonly Severity[]): number {
  return (scan?.inCluster?.findingCounts ?? [])
    .filter((one) => severities.includes(one.severity) && !isCoverageGap(one))
    .reduce((sum, { count }) => sum + count, 0);
}

/** Returns the warning or critical problem with the greatest effect. */
export function findWorstInCluster({ inCluster }: ScanResult): AnyFinding | null {
  return inCluster?.findings.find((one) => one.severity !== "info" && !isCoverageGap(one)) ?? null;
}

/** Returns the worst effect of the webhooks and aggregated APIs that the API server cannot call, if requests fail. */
export function findFailingRequests({ inCluster }: ScanResult): CallEffect | null {
  for (const { severity, params } of inCluster?.findings ?? [])
    if (severity === "critical" && "effects" in params) return params.effects[0] ?? null;
  return null;
}

/** Returns the operation that resolves the worst problem inside the cluster, or has to come first; null if there is none. */
export function suggestOperation(scan: ScanResult): OperationRequest | null {
  const finding = findWorstInCluster(scan);
  if (finding?.code === "kubelet-csr-pending") return { operation: "approve-csrs", names: [] };
  // A certificate that is not valid yet indicates a wrong clock.
  if (finding === null || finding.code === "backend-certificate-not-yet-valid") return null;
  const remedy =
    "effects" in finding.params && "remedy" in finding.params ? finding.params.remedy : undefined;
  const repair = remedy?.code === "blocked" ? remedy.first[0] : remedy?.code === "renew" ? remedy : undefined;
  if (repair === undefined) return null;
  const names = [formatRepairTarget(repair.target)];
  return { operation: "repair", names, ...(repair.suspended.length > 0 && { suspendWebhooks: true }) };
}

/** Returns the expiry dates that need an operator's attention. */
export function listInClusterExpiries({ inCluster }: ScanResult): readonly number[] {
  return [...(inCluster?.certificates ?? []), ...(inCluster?.callers ?? [])].flatMap(({ alarm, notAfter }) =>
    alarm && notAfter !== null ? [notAfter] : [],
  );
}

export function findFirstInClusterExpiry(scan: ScanResult, now: number): number | null {
  return earliest(listInClusterExpiries(scan).filter((at) => at > now));
}
