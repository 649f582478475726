// Records that a cluster file was added, edited or removed.
import { type ClusterFile, hashFile, isParsed } from "../model/cluster-file.ts";
import type { ClusterRecord } from "../model/records.ts";
import { requestScan } from "./scans.ts";

const noPlanning = { dueAt: null, isRequested: false, lastAttempt: null } as const;

export function createRecord(file: ClusterFile, site: string, now: number): ClusterRecord {
  return {
    file,
    site,
    isRemoved: false,
    scan: null,
    scanning: {
      dueAt: now,
      isRequested: false,
      requests: 0,
      outdatedBy: null,
      isSlow: false,
      failure: null,
      totalFailures: 0,
    },
    planning: noPlanning,
    plan: null,
    rejection: null,
    operationPlans: [],
    runs: [],
    status: { value: "unknown", since: now },
    notified: { status: "healthy", severity: null },
    reviewAt: null,
  };
}

/** Records the current content of a cluster file. `site` is that of the replica that read it. */
export function recordFile(
  record: ClusterRecord | undefined,
  { file: read, site, now }: { readonly file: ClusterFile; readonly site: string; readonly now: number },
): ClusterRecord {
  if (record === undefined) return createRecord(read, site, now);
  // A file that cannot be parsed keeps its labels, so that the same users see the cluster and the same receivers are notified.
  const file = isParsed(read) ? read : { ...read, labels: record.file.labels };
  if (!record.isRemoved && record.site === site && hashFile(record.file) === hashFile(file)) return record;
  const edited = {
    ...record,
    file,
    site,
    isRemoved: false,
    planning: { ...record.planning, lastAttempt: null },
  };
  // If only the policy or the labels changed, the stored scan still describes this cluster.
  if (!record.isRemoved && record.file.target === file.target) return edited;
  return requestScan({ ...edited, scanning: { ...record.scanning, isSlow: false } }, now, "file");
}

export function recordRemoval(record: ClusterRecord): ClusterRecord {
  const scanning = { ...record.scanning, failure: null };
  return { ...record, isRemoved: true, scan: null, scanning, planning: noPlanning };
}
