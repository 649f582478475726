// The stored state of a cluster. Every change is a pure function from one record to the next (see ../policy).
// Timestamps are in ms since the epoch.
import type { CodedError } from "../../core/model/errors.ts";
import type { OperationRequest } from "../../core/model/plan/operation-request.ts";
import type { StoredError } from "../../core/model/run/encode-records.ts";
import type { ClusterStatus, PlanState, Role } from "../views/documents.ts";
import type { ClusterFile } from "./cluster-file.ts";
import type { LocalizedText } from "./localized-text.ts";
import type { PlanSummary } from "./plan-summary.ts";
import type { RunOrder, RunProcess, RunState } from "./run.ts";
import type { ScanResult } from "./scan-result.ts";

export interface ClusterRecord {
  readonly file: ClusterFile;
  /** The formatted selector of the replicas that scan and renew this cluster. */
  readonly site: string;
  /** True if the cluster file was removed. The record remains for the cluster's runs. */
  readonly isRemoved: boolean;
  /** The result of the last successful scan. */
  readonly scan: ScanResult | null;
  readonly scanning: ScanState;
  readonly planning: PlanningState;
  /** Set while the replicas have different copies of the file, or only some have it. */
  readonly hasFileConflict?: boolean;
  /** The latest renewal plan, in any state. */
  readonly plan: PlanRecord | null;
  /** The rejection of a renewal. It applies to every renewal plan until it expires or a user withdraws it. */
  readonly rejection: Decision | null;
  /** The latest plan of each operation that users have requested, and of the daemon's own CSR approval, in any state. */
  readonly operationPlans: readonly PlanRecord[];
  readonly operationPlanning?: OperationPlanning;
  /** The request to resume or roll back a run, while it lacks approvals. */
  readonly followUp?: FollowUp | null;
  /** The users whose approvals were last revoked, because they had lost their role. */
  readonly revokedApprovers?: readonly string[];
  /** The latest runs, newest first. */
  readonly runs: readonly RunRecord[];
  /**
   * The status when the record was written, and the time at which it began. `isInCluster` is set if the control plane is
   * healthy, and only certificates inside the cluster need attention.
   */
  readonly status: { readonly value: ClusterStatus; readonly since: number; readonly isInCluster?: true };
  /** The status of the last notification. */
  readonly notified: NotifiedStatus;
  /** The next time at which the record may have to change without an event; null if there is none. */
  readonly reviewAt: number | null;
}

export type Urgency = "critical" | "warning";

export interface NotifiedStatus {
  readonly status: ClusterStatus;
  readonly severity: Urgency | null;
}

export interface ScanState {
  readonly dueAt: number;
  /** True if a user or an event requested the scan, which then precedes the periodic ones. */
  readonly isRequested: boolean;
  /** The number of requests so far. A scan satisfies only the requests that were made before it started. */
  readonly requests: number;
  /** The event after which the stored scan may be wrong: an edit of the cluster file, or a run. */
  readonly outdatedBy: "file" | "run" | null;
  /** True if the last scan took long. Slow clusters are scanned separately, so that they do not delay the others. */
  readonly isSlow: boolean;
  /** The consecutive failures since the last successful scan. */
  readonly failure: { readonly since: number; readonly count: number; readonly reason: LocalizedText } | null;
  readonly totalFailures: number;
}

export interface PlanningState {
  /** When a plan has to be created; null if none is needed. */
  readonly dueAt: number | null;
  readonly isRequested: boolean;
  /** True if the request also covers a cluster in which nothing is due. */
  readonly isEarly?: boolean;
  readonly lastAttempt: {
    /** A hash of the scan for which the plan was attempted. */
    readonly basis: string;
    readonly at: number;
    readonly failure: { readonly error: CodedError; readonly reason: LocalizedText } | null;
  } | null;
}

/** The latest request to plan an operation. */
export interface OperationPlanning {
  readonly request: OperationRequest;
  readonly by: string;
  readonly at: number;
  /** Null until a replica has handled the request. */
  readonly result: { readonly plan: string } | { readonly error: StoredError } | null;
}

export interface PlanRecord {
  readonly summary: PlanSummary;
  readonly cluster: string;
  /** The path of the cluster file. */
  readonly path: string;
  /** The `target` of the cluster file that the plan was created from. */
  readonly target: string | null;
  readonly state: PlanState;
  readonly decision: Decision | null;
  /** The users' approvals. The plan is approved when enough of them agree on the start. Absent in older records. */
  readonly approvals?: readonly Approval[];
  /** Why an automatic run of this plan has to wait for other clusters; null if it does not. */
  readonly hold: Hold | null;
  /** The id of the plan's latest run. */
  readonly run: string | null;
  /** Set if the cluster needed the plan when it was created. Such a plan is withdrawn when the need ends. */
  readonly wasNeeded?: boolean;
}

export interface Approval extends Pick<Decision, "by" | "at" | "ticket"> {
  /** Identifies the user, whichever session or token was used. */
  readonly account: string;
  /** `now`, or the start of a maintenance window. */
  readonly start: string;
  /** The role that the change requires. Absent in older records. */
  readonly role?: Role;
  /** The groups that an OIDC user had at the time. Absent in older records. */
  readonly groups?: readonly string[];
}

/** A request to resume or roll back a run. */
export interface FollowUp {
  readonly what: "resume" | "rollback";
  readonly journalId: string;
  /** The id of the run; null if it was started from the command line. */
  readonly run: string | null;
  readonly approvals: readonly Approval[];
}

/** An approval or a rejection of a plan. */
export interface Decision {
  readonly by: string;
  readonly at: number;
  /** True if the cluster's renewal policy approved the plan, not a user. */
  readonly isAutomatic: boolean;
  readonly ticket: string;
  readonly reason: string;
  /** The earliest start of the run; null for a rejection. */
  readonly startAt: number | null;
  /** The end of the approved maintenance window, or of the rejection. Null for an approval to start immediately. */
  readonly untilAt: number | null;
}

export type Hold =
  /** An automatic run of `cluster` failed. */
  | { readonly kind: "failure"; readonly cluster: string }
  /** `cluster` is in an earlier wave, and has not been renewed yet. */
  | { readonly kind: "wave"; readonly cluster: string }
  /** The maximum number of automatic runs is in progress. */
  | { readonly kind: "limit" };

export interface RunRecord {
  readonly order: RunOrder;
  readonly isAutomatic: boolean;
  /** The approvals that authorize the run. Absent for an automatic run, and in older records. */
  readonly approvals?: readonly Approval[];
  /** `running` from the moment the run is queued until its process exits. */
  readonly state: RunState;
  /** The last time at which the replica that runs the process reported; null while the run is queued. */
  readonly heartbeatAt: number | null;
  readonly process: RunProcess | null;
  readonly endedAt: number | null;
  /** True if its replica stopped reporting, so that the output is incomplete. */
  readonly isLost: boolean;
  readonly isStopRequested: boolean;
  /** The user who requested the stop. Absent in older records. */
  readonly stoppedBy?: string;
  /** True if a user let the automatic renewals of other clusters continue after this run failed. */
  readonly isAcknowledged: boolean;
  /** For a successful run: true once a later scan has found no outage. */
  readonly isVerified: boolean;
  /** For an interrupted run that was finished from the command line: the outcome in its journal. */
  readonly inferredState: "succeeded" | "rolled-back" | "unknown" | null;
  /** Null for a rollback, and for a resumed run that was started from the command line. */
  readonly scope: RunScope | null;
  readonly progress: RunProgress;
}

/** The parts of a plan that are needed to list and evaluate its run. */
export interface RunScope extends Pick<PlanSummary, "certificates" | "authorities" | "isEarly"> {
  readonly nodes: number;
  readonly isApiOnly: boolean;
  /** The names of the processes that are restarted. Absent in older records. */
  readonly restarts?: readonly string[];
  /** The name and old expiry date of each certificate that is replaced. */
  readonly replaces: readonly { readonly name: string; readonly was: number | null }[];
}

/** A summary of a run's output. */
export interface RunProgress {
  /** The number of lines that are stored. */
  readonly lines: number;
  /** The latest journal. A staged operation has one for each stage. */
  readonly journalId: string | null;
  /** The journal of the last stage that succeeded. */
  readonly completedJournalId?: string;
  /** Set if the operation waits for another request. */
  readonly isPaused?: true;
  readonly nodesDone: number;
  readonly errorCodes: readonly string[];
  /** The message of the first error, if there was one. */
  readonly cause?: LocalizedText;
  readonly hasResult: boolean;
  /** True if selected changes to Kubernetes API objects were not made. */
  readonly isIncomplete: boolean;
}

type Plans = Pick<ClusterRecord, "plan" | "operationPlans">;

export function listPlans({ plan, operationPlans }: Plans): readonly PlanRecord[] {
  return plan === null ? operationPlans : [...operationPlans, plan];
}

export function mapPlans(record: ClusterRecord, change: (plan: PlanRecord) => PlanRecord): ClusterRecord {
  return {
    ...record,
    plan: record.plan && change(record.plan),
    operationPlans: record.operationPlans.map(change),
  };
}

export function updatePlan(
  record: ClusterRecord,
  plan: PlanRecord,
  change: Partial<PlanRecord>,
): ClusterRecord {
  return mapPlans(record, (one) => (one === plan ? { ...one, ...change } : one));
}

/** Checks whether a plan can still be approved, started or reopened. */
export function isOpenPlan({ state }: PlanRecord): boolean {
  return state === "waiting" || state === "approved" || state === "rejected";
}

/** Checks for a CSR approval that the daemon has requested itself. */
export function isUnattendedPlan({ summary }: PlanRecord): boolean {
  return summary.operation?.request.isUnattended === true;
}

/** Checks for the renewal of due certificates. Only such a plan follows the renewal policy, and is created again automatically. */
export function isRegularRenewal({ summary }: PlanRecord): boolean {
  return summary.operation === undefined && summary.isEarly !== true;
}

/** Returns the rejection in a plan. Earlier releases stored it only there. */
export function findPlanRejection(plan: PlanRecord | null): Decision | null {
  return plan?.decision?.startAt === null ? plan.decision : null;
}

/** Returns the renewal plan if it is open. */
export function findOpenPlan({ plan }: Pick<ClusterRecord, "plan">): PlanRecord | null {
  return plan !== null && isOpenPlan(plan) ? plan : null;
}

export function findActiveRun({ runs: [latest] }: Pick<ClusterRecord, "runs">): RunRecord | null {
  return latest?.state === "running" ? latest : null;
}

/** Returns the latest run if it was interrupted and has not been finished since. */
export function findInterruptedRun({ runs: [latest] }: Pick<ClusterRecord, "runs">): RunRecord | null {
  return latest?.state === "stopped" && latest.inferredState === null ? latest : null;
}

export function updateLatestRun(record: ClusterRecord, change: Partial<RunRecord>): ClusterRecord {
  const [latest, ...older] = record.runs;
  return latest === undefined ? record : { ...record, runs: [{ ...latest, ...change }, ...older] };
}
