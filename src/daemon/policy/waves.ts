// Orders the automatic renewals of all clusters: in waves, up to a limit at a time, and not after a failure.
import { matchesSelector } from "../../core/model/cluster/labels.ts";
import {
  type ClusterRecord,
  findActiveRun,
  findOpenPlan,
  type Hold,
  type RunRecord,
} from "../model/records.ts";
import type { DaemonSettings, TransitionContext } from "../model/settings.ts";
import { isInVerifiedOutage } from "./approval.ts";
import { findLatestRenewal, listFailedRuns, retryAt } from "./failures.ts";
import { listAutomaticallyDue, hasAutomaticRenewal } from "./renewal.ts";
import { listDuePlans } from "./runs.ts";
import { staleAt } from "./status.ts";

/** Returns the index of the cluster's wave. */
export function findWave({ file }: ClusterRecord, { waves }: DaemonSettings): number {
  const index = waves.findIndex((selector) => matchesSelector(selector, file.labels));
  return index < 0 ? waves.length : index;
}

/** Returns the automatic runs that pause the automatic renewals of all other clusters: they failed, or no scan confirms them. */
export function listBlockingRuns(record: ClusterRecord): readonly RunRecord[] {
  // A healthy control plane has been repaired in another way.
  const isHealthy = record.status.value === "healthy" || record.status.isInCluster === true;
  if (record.isRemoved || isHealthy || record.runs.length === 0) return [];
  const unverified = record.runs
    .slice(0, 1)
    .filter(
      ({ state, isVerified }) => state === "succeeded" && !isVerified && record.status.value !== "running",
    );
  return [...unverified, ...listFailedRuns(record)].filter(
    (run) => isAutomaticRenewal(run) && !run.isAcknowledged,
  );
}

function isAutomaticRenewal(run: RunRecord | undefined): boolean {
  return run?.isAutomatic === true && run.order.request === undefined;
}

/** Returns, for each cluster whose plan is approved automatically, why it has to wait, or null if it may start. */
export function computeHolds(
  clusters: readonly ClusterRecord[],
  context: TransitionContext,
): ReadonlyMap<string, Hold | null> {
  const { now, settings } = context;
  const candidates = clusters.filter((record) => findOpenPlan(record)?.decision?.isAutomatic === true);
  const holds = new Map<string, Hold | null>();
  if (candidates.length === 0) return holds;
  const failed = clusters.filter((record) => listBlockingRuns(record).length > 0);
  const [pending] =
    settings.waves.length === 0
      ? []
      : sortByWave(
          clusters.filter((one) => isPending(one, context)),
          settings,
        );
  let free = settings.maxAutomaticRuns - clusters.filter(isRenewingAutomatically).length;
  const findHold = (record: ClusterRecord): Hold | null => {
    // A cluster that is down has nothing to lose, and must not wait for others.
    if (isInVerifiedOutage(record)) return null;
    // A cluster may retry its own failed run.
    const failure = failed.includes(record) ? undefined : failed[0];
    if (failure !== undefined) return { kind: "failure", cluster: failure.file.id };
    if (pending !== undefined && findWave(pending, settings) < findWave(record, settings))
      return { kind: "wave", cluster: pending.file.id };
    if (!listDuePlans(record, now).some((plan) => plan === record.plan)) return null;
    if (free <= 0) return { kind: "limit" };
    // A cluster whose replicas are down would never use its turn.
    if (!isAbandoned(record, context)) free -= 1;
    return null;
  };
  for (const record of sortByWave(candidates, settings)) holds.set(record.file.id, findHold(record));
  return holds;
}

/** Sorts by wave, then by the earliest expiry in the plan. */
function sortByWave(records: readonly ClusterRecord[], settings: DaemonSettings): readonly ClusterRecord[] {
  const keyed = records.map((record) => ({
    record,
    wave: findWave(record, settings),
    expiry: record.plan?.summary.endsAt ?? Number.MAX_SAFE_INTEGER,
  }));
  return keyed
    .toSorted(
      (a, b) => a.wave - b.wave || a.expiry - b.expiry || (a.record.file.id < b.record.file.id ? -1 : 1),
    )
    .map(({ record }) => record);
}

/** Checks for an automatic run that is in progress, or whose result no scan has verified yet. */
function isRenewingAutomatically(record: ClusterRecord): boolean {
  if (!isAutomaticRenewal(record.runs[0])) return false;
  const isVerifying = record.status.value === "running" && record.scanning.outdatedBy === "run";
  return findActiveRun(record) !== null || isVerifying;
}

/** Checks whether no replica has scanned the cluster for a long time. */
function isAbandoned({ scan, scanning }: ClusterRecord, { now, settings }: TransitionContext): boolean {
  return scan === null ? now > scanning.dueAt + 3 * settings.scanIntervalMs : now >= staleAt(scan, settings);
}

/** Checks whether a cluster has an automatic renewal ahead, which later waves wait for. */
function isPending(record: ClusterRecord, context: TransitionContext): boolean {
  const { file, scan, scanning, planning } = record;
  if (isRenewingAutomatically(record)) return true;
  if (record.isRemoved || file.error !== null) return false;
  if (findOpenPlan(record)?.decision?.isAutomatic === true) return true;
  if (!hasAutomaticRenewal(file.policy)) return false;
  // Until its scan and its plan are done, the cluster may turn out to be due.
  if (scan === null) return scanning.failure === null;
  const isUnsuccessful = scanning.failure !== null || listFailedRuns(record).length > 0;
  const isGivenUp =
    (isUnsuccessful && findLatestRenewal(record)?.isAcknowledged === true) ||
    findOpenPlan(record)?.state === "rejected";
  if (isGivenUp || listAutomaticallyDue(scan, file.policy, context.now).length === 0) return false;
  const isPlanning = scanning.outdatedBy !== null || (planning.dueAt ?? Infinity) <= context.now;
  return isPlanning || context.now < (retryAt(record) ?? 0);
}
