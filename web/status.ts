// The order and properties of cluster statuses in the dashboard.
import type { ClusterRow, ClusterStatus } from "../src/daemon/views/documents.ts";

/** The API reports a partly checked cluster as `unreachable` or `healthy`. */
export type DisplayStatus = ClusterStatus | "partial";

export function toDisplayStatus({ status, isPartlyChecked }: ClusterRow): DisplayStatus {
  return isPartlyChecked ? "partial" : status;
}

export const statusOrder: readonly DisplayStatus[] = [
  "down",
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
