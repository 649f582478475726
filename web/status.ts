// The order and properties of cluster statuses in the dashboard.
import type { ClusterRow, ClusterStatus } from "../src/daemon/views/documents.ts";

/** The API reports a partly checked cluster as `unreachable` or `healthy`, and a critical one as `due` or `unreachable`. */
export type DisplayStatus = ClusterStatus | "partial" | "critical";

export function toDisplayStatus({
  status,
  isPartlyChecked,
  isCritical,
}: Pick<ClusterRow, "status" | "isPartlyChecked" | "isCritical">): DisplayStatus {
  if (isCritical) return "critical";
  return isPartlyChecked ? "partial" : status;
}

export const statusOrder: readonly DisplayStatus[] = [
  "down",
  "critical",
  "due",
  "running",
  "unreachable",
  "invalid",
  "stale",
  "unknown",
  "partial",
  "healthy",
];

/** Checks whether the dates of a cluster with this status may be out of date. */
export function hasOutdatedScan(status: DisplayStatus): boolean {
  return status === "unreachable" || status === "invalid" || status === "stale";
}

/** Checks whether something in the cluster is failing now. */
export function isUrgent(status: DisplayStatus): boolean {
  return status === "down" || status === "critical";
}
