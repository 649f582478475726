// Derives how a renewal plan affects the Kubernetes API. The plan's page and the cluster's status both use the result.
import { isApiOnly, replacesCertificate } from "../model/plan-summary.ts";
import { findOpenPlan, type PlanRecord } from "../model/records.ts";
import type { ScannedCertificate, ScanResult } from "../model/scan-result.ts";
import { earliest, hasSingleApiServer, listReported } from "./findings.ts";
import { mayBeNeeded } from "./outage.ts";
import { findOutage, listExpiredLeaves } from "./problems.ts";

export interface PlanContext {
  readonly now: number;
  /** The cluster's last scan, advanced to `now`. */
  readonly scan: ScanResult | null;
}

/** Returns the first expiry among the certificates that the plan replaces, and those that processes still present. */
export function findFirstExpiry({ summary }: PlanRecord, scan: ScanResult | null): number | null {
  const served =
    scan?.served.flatMap(({ isStored, notAfter }) => (isStored === false ? [notAfter] : [])) ?? [];
  return earliest([summary.endsAt, ...served]);
}

/** Returns the key of the message that describes the availability of the Kubernetes API during and after the run. */
export function findApiImpact(plan: PlanRecord, { now, scan }: PlanContext) {
  const { summary } = plan;
  if (isApiOnly(summary)) return "apiStays";
  if (scan !== null && findOutage(scan) !== null) {
    const remaining = listStillExpired(plan, scan);
    if (remaining.some((one) => one.kind === "authority" || mayBeNeeded(one, scan))) return "apiStaysDown";
    if ((findFirstExpiry(plan, scan) ?? Infinity) <= now) return "apiReturns";
  }
  if (summary.order === "outage" || summary.mustAllow) return "apiStops";
  if (summary.order !== "rolling") return "apiRestarts";
  // A rolling restart keeps the API available only if another instance takes over.
  if (summary.restarts.includes("kube-apiserver") && scan !== null && hasSingleApiServer(scan))
    return "apiRestarts";
  return summary.restarts.includes("etcd") && summary.members === 1 ? "apiStops" : "apiStays";
}

/** Returns the expired certificates of the scan that the plan does not replace. A later scan says nothing about an old plan. */
export function listStillExpired(plan: PlanRecord, scan: ScanResult): readonly ScannedCertificate[] {
  if (findOpenPlan({ plan }) === null && plan.state !== "running") return [];
  const { authorities } = plan.summary;
  return [
    ...listReported(scan, "authority-expired", ["critical"]).filter(
      ({ name }) => !authorities.includes(name),
    ),
    // A copy is updated with its original, and a kubelet requests its own certificate.
    ...listExpiredLeaves(scan).filter(
      (leaf) =>
        leaf.management !== "copy" &&
        leaf.management !== "kubelet" &&
        !replacesCertificate(plan.summary, leaf),
    ),
  ];
}
