// Takes the result of a run from the cluster's journals, if its process did not report one.
import type { Journal } from "../commands/commands.ts";
import { bareDigest } from "../model/plan-id.ts";
import {
  type ClusterRecord,
  findInterruptedRun,
  mapPlans,
  type RunRecord,
  updateLatestRun,
  isUnattendedPlan,
} from "../model/records.ts";
import { findTraits } from "../model/run.ts";
import type { ScanResult } from "../model/scan-result.ts";
import { undecided } from "./approval.ts";
import { listFindings } from "./findings.ts";

/** How long a locked run may write nothing to its journal before it counts as interrupted. A resumed run takes its lock. */
const maxQuietMs = { resume: 20_000, wait: 5 * 60_000 };
const outdatedPlanCodes: ReadonlySet<string> = new Set(["plan-stale", "digest-differs"]);

export function hasFinalState({ state }: RunRecord): boolean {
  return state === "succeeded" || state === "rolled-back";
}

/** Checks whether the result of the latest run is unknown. */
export function needsJournals(record: ClusterRecord): boolean {
  const [run] = record.runs;
  return findInterruptedRun(record) !== null || (run?.isLost === true && run.progress.journalId === null);
}

/** Checks whether the latest run, whose replica is silent, still holds the lock and writes its journal. */
export function isStillWorking({ file, runs: [run] }: ClusterRecord, scan: ScanResult): boolean {
  const afterCrash = run?.order.request === undefined ? file.policy.afterCrash : "wait";
  return listFindings(scan, "run-locked").some(
    ({ params }) => scan.at - params.heardAt < maxQuietMs[afterCrash],
  );
}

/** Returns the journals of a run, newest first. A staged operation may have begun more of them than it reported. */
function selectJournals(
  { order, process, progress, endedAt }: RunRecord,
  journals: readonly Journal[],
): readonly Journal[] {
  return journals.filter(({ run, startedAt, actor, planDigest }) => {
    if (run === (progress.journalId ?? order.run)) return true;
    if (startedAt < order.startedAt) return false;
    if (process !== null) return actor.host === process.host && actor.pid === process.pid;
    return startedAt <= (endedAt ?? 0) && bareDigest(planDigest) === order.plan;
  });
}

/** `hasAllNodes` is true if no node was unreachable, so that a missing journal does not exist. */
export function recordJournals(
  record: ClusterRecord,
  journals: readonly Journal[],
  hasAllNodes = false,
): ClusterRecord {
  const [run] = record.runs;
  if (run === undefined || !needsJournals(record)) return record;
  const own = selectJournals(run, journals);
  const open = own.find(({ state }) => state === "running-or-crashed" || state === "rolling-back");
  const journal = open ?? own[0];
  if (journal === undefined) {
    // Only ended runs are pruned. Without nodes, however, the journal may be on another replica.
    const isPruned = hasAllNodes && run.state === "stopped" && !record.file.isScanOnly;
    return isPruned ? updateLatestRun(record, { inferredState: "unknown" }) : record;
  }
  const completedJournalId = own.find(({ state }) => state === "succeeded")?.run;
  const progress = {
    ...run.progress,
    journalId: journal.run,
    ...(journal.state === "succeeded" && journal.reaches === "pause" && { isPaused: true as const }),
    ...(completedJournalId !== undefined && { completedJournalId }),
  };
  const result = open === undefined ? toResult(run, journal) : ({ state: "stopped" } as const);
  return closePlanOfRun(updateLatestRun(record, { ...result, progress }));
}

function toResult({ order, isLost }: RunRecord, { state, reaches }: Journal): Partial<RunRecord> {
  const traits = findTraits(order);
  const hasReachedGoal = state === "succeeded" && order.what !== "rollback" && reaches === traits?.goal;
  // An operation that ended between two stages has no open run, and is continued with a new plan.
  if (traits?.goal !== undefined && !hasReachedGoal) return { state: "stopped", inferredState: "unknown" };
  if (!isLost) return { inferredState: state === "succeeded" || state === "rolled-back" ? state : "unknown" };
  if (state === "rolled-back" || (state === "succeeded" && order.what !== "rollback")) return { state };
  return { state: "failed" };
}

/** Gives the plan of the latest run the state that follows from the run's result. */
export function closePlanOfRun(record: ClusterRecord): ClusterRecord {
  const [run] = record.runs;
  if (run === undefined) return record;
  if (run.state === "cancelled")
    return mapPlans(record, (plan) => {
      if (plan.run !== run.order.key) return plan;
      // The policy would approve the daemon's own CSR plan again immediately.
      return isUnattendedPlan(plan) ? { ...plan, state: "stale" } : { ...plan, ...undecided, run: null };
    });
  const failure = run.progress.errorCodes.some((code) => outdatedPlanCodes.has(code)) ? "stale" : "failed";
  const state = run.state === "succeeded" ? "done" : failure;
  return mapPlans(record, (plan) =>
    plan.run === run.order.key && plan.state !== state ? { ...plan, state } : plan,
  );
}
