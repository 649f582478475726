// Selects the problems and dates inside a cluster that its status reports.
import { isCoverageGap } from "../../core/checks/coverage-gaps.ts";
import type { AnyFinding, Severity } from "../../core/model/checks/finding.ts";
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

/** Returns the expiry dates that need an operator's attention. */
export function listInClusterExpiries({ inCluster }: ScanResult): readonly number[] {
  return [...(inCluster?.certificates ?? []), ...(inCluster?.callers ?? [])].flatMap(({ alarm, notAfter }) =>
    alarm && notAfter !== null ? [notAfter] : [],
  );
}

export function findFirstInClusterExpiry(scan: ScanResult, now: number): number | null {
  return earliest(listInClusterExpiries(scan).filter((at) => at > now));
}
