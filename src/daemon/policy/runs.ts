// The life cycle of a run: queued, claimed by a replica, reporting its output, and ended or lost.
import { isIncomplete } from "../../report/catalog/stages/advice.ts";
import type { Journal } from "../commands/commands.ts";
import { bareDigest } from "../model/plan-id.ts";
import { isApiOnly, type PlanSummary } from "../model/plan-summary.ts";
import {
  type ClusterRecord,
  findActiveRun,
  findInterruptedRun,
  type PlanRecord,
  type RunProgress,
  type RunRecord,
  type RunScope,
  listPlans,
  mapPlans,
  updateLatestRun,
  type Approval,
} from "../model/records.ts";
import {
  deriveRunState,
  findJournalId,
  listStageOutcomes,
  type RunLine,
  type RunOrder,
  findCompletedJournalId,
  findDependants,
  findTraits,
  hasStoppedUntouched,
} from "../model/run.ts";
import { daemonUser, startNowMs, undecided } from "./approval.ts";
import { countFailures, maxFailures } from "./failures.ts";
import { closePlanOfRun, hasFinalState, recordJournals } from "./journals.ts";
import { requestScan } from "./scans.ts";

/** The number of runs that are kept for each cluster. The history keeps the outcome of older ones. */
export const maxRuns = 20;

export interface NewRun {
  readonly id: string;
  readonly now: number;
}

export function toRunScope(summary: PlanSummary): RunScope {
  const { certificates, authorities, nodes, changes, restarts, isEarly } = summary;
  const replaces = changes.map(({ name, was }) => ({ name, was }));
  return {
    certificates,
    authorities,
    nodes: nodes.length,
    isApiOnly: isApiOnly(summary),
    replaces,
    restarts,
    ...(isEarly && { isEarly }),
  };
}

export function createRun(order: RunOrder, scope: RunScope | null, isAutomatic: boolean): RunRecord {
  return {
    order,
    isAutomatic,
    state: "running",
    heartbeatAt: null,
    process: null,
    endedAt: null,
    isLost: false,
    isStopRequested: false,
    isAcknowledged: false,
    isVerified: false,
    inferredState: null,
    scope,
    progress: {
      lines: 0,
      journalId: null,
      nodesDone: 0,
      errorCodes: [],
      hasResult: false,
      isIncomplete: false,
    },
  };
}

function createOrder({ file }: ClusterRecord, by: string, { id, now }: NewRun) {
  return { key: id, cluster: file.id, path: file.path, by, ticket: "", window: null, startedAt: now };
}

function withApprovals(run: RunRecord, approvals: readonly Approval[] | undefined): RunRecord {
  if (approvals === undefined || run.isAutomatic) return run;
  const approvers = approvals.map(({ by }) => by);
  return { ...run, approvals, order: { ...run.order, ...(approvers.length > 1 && { approvers }) } };
}

/** Adds a run, and marks the plan that it executes as running. */
function addRun(record: ClusterRecord, run: RunRecord): ClusterRecord {
  const { runs, planning } = record;
  // Routine CSR approvals must not push out the renewals that count as failures or can be rolled back.
  const dropped =
    runs.length < maxRuns
      ? undefined
      : runs.findLast(({ order, state }) => order.request?.isUnattended && state !== "stopped");
  const added = {
    ...record,
    runs: [run, ...runs.filter((one) => one !== dropped)].slice(0, maxRuns),
    planning: { ...planning, isRequested: false },
    // The approvers of a pending request have not seen this run.
    ...(!run.order.request?.isUnattended && { followUp: null }),
  };
  return mapPlans(added, (plan) =>
    bareDigest(plan.summary.digest) === run.order.plan
      ? { ...plan, state: "running", hold: null, run: run.order.key }
      : plan,
  );
}

/** Returns the approved plans whose start time has come, unless something about this cluster prevents a run. */
export function listDuePlans(record: ClusterRecord, now: number): readonly PlanRecord[] {
  const { file, scan, scanning } = record;
  if (file.error !== null || scan === null || findActiveRun(record) !== null) return [];
  return listPlans(record).filter(
    ({ state, decision }) =>
      state === "approved" &&
      (decision?.startAt ?? Infinity) <= now &&
      !(decision?.isAutomatic && scanning.outdatedBy !== null),
  );
}

/** Queues the run of the approved plan with this digest. Does nothing if the plan is not due. */
export function queueApply(record: ClusterRecord, digest: string, run: NewRun): ClusterRecord {
  const plan = listDuePlans(record, run.now).find(({ summary }) => summary.digest === digest);
  if (!plan?.decision) return record;
  const { by, ticket, startAt, untilAt, isAutomatic } = plan.decision;
  const order: RunOrder = {
    ...createOrder(record, by, run),
    what: "apply",
    plan: bareDigest(plan.summary.digest),
    run: null,
    ticket,
    window: untilAt === null || startAt === null ? null : { fromAt: startAt, toAt: untilAt },
    ...(plan.summary.operation && { request: plan.summary.operation.request }),
  };
  return addRun(
    record,
    withApprovals(createRun(order, toRunScope(plan.summary), isAutomatic), plan.approvals),
  );
}

/** Returns the fields that a run takes from the run that it resumes or rolls back. */
function continueOrder(
  { file }: ClusterRecord,
  { order, state, process }: RunRecord,
): Pick<RunOrder, "replaces" | "request" | "sameReplicaAs"> {
  return {
    ...(state === "stopped" && process && { replaces: process }),
    ...(order.request && { request: order.request }),
    ...(file.isScanOnly && { sameReplicaAs: order.key }),
  };
}

/** Queues a run that resumes the journal `journalId`. `by` is null if the policy resumes it. */
export function queueResume(
  record: ClusterRecord,
  {
    journalId,
    by,
    window,
    approvals,
    ...run
  }: NewRun &
    Pick<RunOrder, "window"> &
    Pick<RunRecord, "approvals"> & { readonly journalId: string; readonly by: string | null },
): ClusterRecord {
  const before = record.runs.find(
    ({ state, progress }) => state === "stopped" && progress.journalId === journalId,
  );
  const order: RunOrder = {
    ...createOrder(record, by ?? daemonUser, run),
    what: "resume",
    plan: before?.order.plan ?? null,
    run: journalId,
    window,
    ...(before && continueOrder(record, before)),
  };
  return addRun(record, withApprovals(createRun(order, before?.scope ?? null, by === null), approvals));
}

export function queueRollback(
  record: ClusterRecord,
  {
    of,
    by,
    approvals,
    ...run
  }: NewRun & Pick<RunRecord, "approvals"> & { readonly of: RunRecord; readonly by: string },
): ClusterRecord {
  const order: RunOrder = {
    ...createOrder(record, by, run),
    what: "rollback",
    plan: null,
    run: findJournalToUndo(of),
    ...continueOrder(record, of),
  };
  return addRun(record, withApprovals(createRun(order, null, false), approvals));
}

/** Returns the journal that `afterCrash: resume` resumes, or null. It applies only to renewals that no user stopped. */
export function findCrashedJournal(record: ClusterRecord): string | null {
  const run = findInterruptedRun(record);
  if (run === null || run.progress.hasResult || run.isStopRequested || run.order.what === "rollback")
    return null;
  if (run.order.request !== undefined) return null;
  const { file, isRemoved, scanning } = record;
  if (isRemoved || file.error !== null || scanning.outdatedBy === "file") return null;
  return file.policy.afterCrash === "resume" && countFailures(record) < maxFailures
    ? run.progress.journalId
    : null;
}

export function findQueuedRun(record: ClusterRecord): RunRecord | null {
  const run = findActiveRun(record);
  return run?.heartbeatAt === null ? run : null;
}

/** Returns the time at which a run that no replica has claimed is cancelled. */
export function queuedRunEnd({ order }: RunRecord): number {
  return order.startedAt + startNowMs;
}

/** Removes the queued run. Its plan keeps the approval, for a review before the next attempt, unless a user stopped the run. */
export function unqueueRun(record: ClusterRecord): ClusterRecord {
  const run = findQueuedRun(record);
  if (run === null) return record;
  const runs = record.runs.slice(1);
  return mapPlans({ ...record, runs }, (plan) => {
    if (plan.run !== run.order.key) return plan;
    if (run.order.what !== "apply") return { ...plan, state: "failed", run: runs[0]?.order.key ?? null };
    return { ...plan, state: "approved", ...(run.isStopRequested && undecided), run: null };
  });
}

/** Checks whether a run may still report output: it is the latest one, and its process has not been seen to exit. */
export function isAwaitingOutput({ runs: [latest] }: ClusterRecord, id: string): boolean {
  return latest?.order.key === id && (latest.state === "running" || latest.isLost);
}

export interface RunOutput {
  /** All lines from the start of the run. */
  readonly lines: readonly RunLine[];
  readonly nodesDone: number;
  readonly now: number;
}

/** Records the output of the latest run. A run that was considered lost counts as running again. */
export function recordOutput(record: ClusterRecord, { lines, nodesDone, now }: RunOutput): ClusterRecord {
  const [run] = record.runs;
  if (run === undefined) return record;
  const progress = summarizeOutput(lines, nodesDone);
  const exit = lines.find((line) => "gone" in line);
  const alive = { progress, heartbeatAt: now, isLost: false, inferredState: null };
  // The journals have given the result already, so the late output only completes the log.
  if (run.isLost && hasFinalState(run))
    return updateLatestRun(record, {
      progress: { ...progress, journalId: run.progress.journalId },
      isLost: exit === undefined,
    });
  if (exit === undefined) return updateLatestRun(record, { ...alive, state: "running", endedAt: null });
  const isCancelled = run.isStopRequested && hasStoppedUntouched(run.order, lines);
  const state = isCancelled ? "cancelled" : deriveRunState(run.order, lines);
  return endRun(updateLatestRun(record, { ...alive, state, endedAt: exit.at }), now);
}

export function summarizeOutput(lines: readonly RunLine[], nodesDone: number): RunProgress {
  const completedJournalId = findCompletedJournalId(lines);
  const cause = lines.find((line) => "error" in line)?.error.message;
  return {
    ...(cause && { cause }),
    lines: lines.length,
    journalId: findJournalId(lines),
    ...(completedJournalId !== undefined && { completedJournalId }),
    ...(findDependants(lines) && { isPaused: true }),
    nodesDone,
    errorCodes: lines.flatMap((line) => ("error" in line ? [line.error.code] : [])),
    hasResult: lines.some((line) => "result" in line),
    isIncomplete: listStageOutcomes(lines).some(isIncomplete),
  };
}

/** Records that the replica of the active run has stopped reporting. `journals` is null unless they show the run's result. */
export function recordLostRun(
  record: ClusterRecord,
  now: number,
  journals: readonly Journal[] | null = null,
): ClusterRecord {
  const run = findActiveRun(record);
  if (run === null) return record;
  const state = run.progress.journalId === null ? "failed" : "stopped";
  const lost = updateLatestRun(record, { state, isLost: true, endedAt: now });
  return endRun(journals === null ? lost : recordJournals(lost, journals), now);
}

function endRun(record: ClusterRecord, now: number): ClusterRecord {
  return closePlanOfRun(
    requestScan({ ...record, planning: { ...record.planning, lastAttempt: null } }, now, "run"),
  );
}

/** Returns the later run that resumed or rolled back `run`, or null. */
export function findSuccessor({ runs }: Pick<ClusterRecord, "runs">, run: RunRecord): RunRecord | null {
  const { journalId, completedJournalId } = run.progress;
  if (journalId === null) return null;
  return (
    runs.slice(0, runs.indexOf(run)).findLast(
      ({ order, state, progress }) =>
        (order.run === journalId || order.run === completedJournalId) &&
        // A refused attempt has changed nothing, and can be repeated.
        !(state === "failed" && progress.journalId === null),
    ) ?? null
  );
}

/** Returns the journal that a rollback starts from, or null if the run has left nothing to undo. */
export function findJournalToUndo({ order, state, inferredState, progress }: RunRecord): string | null {
  const traits = findTraits(order);
  if (state === "stopped" && inferredState === null) return progress.journalId;
  if (traits?.rollback === "impossible") return null;
  if (state === "succeeded") return progress.journalId;
  // The stages before a failure stay in place.
  if (traits?.goal === undefined || state === "running" || state === "rolled-back") return null;
  return progress.completedJournalId ?? order.run;
}

export function canRollBack(record: Pick<ClusterRecord, "runs">, run: RunRecord): boolean {
  return findJournalToUndo(run) !== null && findSuccessor(record, run) === null;
}
