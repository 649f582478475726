// Counts failed runs, which limit automatic renewals.
import { type ClusterRecord, type RunRecord, findInterruptedRun } from "../model/records.ts";

/** After this many failures, the cluster is renewed only with a user's approval. */
export const maxFailures = 2;
/** The pause after an unsuccessful run or plan, before the daemon tries again. */
export const retryMs = 3_600_000;

/** With these errors, the run attempted nothing: the cluster had changed, or another run was in progress. */
const codesBeforeStart: ReadonlySet<string> = new Set([
  "plan-stale",
  "plan-done",
  "locked",
  "outside-window",
  "run-unfinished",
]);

const safetyCodes: ReadonlySet<string> = new Set(["gate-refused", "endpoint-not-ready"]);

/** Returns the renewals that failed or were interrupted since the last successful one, newest first. */
export function listFailedRuns({ runs }: Pick<ClusterRecord, "runs">): readonly RunRecord[] {
  const renewals = runs.filter(
    ({ order, state }) =>
      order.request === undefined &&
      order.what !== "rollback" &&
      state !== "running" &&
      state !== "cancelled",
  );
  const success = renewals.findIndex(({ state, inferredState }) => (inferredState ?? state) === "succeeded");
  const openJournal = findInterruptedRun({ runs })?.progress.journalId;
  // A failed early renewal must not pause the regular one months later. It counts only until its journal is closed.
  return (success < 0 ? renewals : renewals.slice(0, success)).filter(
    (run) => hasStarted(run) && (!run.scope?.isEarly || run.progress.journalId === openJournal),
  );
}

/** Returns false for a run that was refused before it attempted anything. */
export function hasStarted({ progress }: RunRecord): boolean {
  return !progress.errorCodes.some((code) => codesBeforeStart.has(code));
}

/** Counts the failures since the last successful run. A run that a safety check stopped is never retried, so it counts fully. */
export function countFailures(record: Pick<ClusterRecord, "runs">): number {
  return listFailedRuns(record).reduce(
    (sum, { progress }) =>
      sum + (progress.errorCodes.some((code) => safetyCodes.has(code)) ? maxFailures : 1),
    0,
  );
}

/** Returns the end of the pause after the latest renewal or its rollback, or null if it succeeded. */
export function retryAt(record: Pick<ClusterRecord, "runs">): number | null {
  const latest = findLatestRenewal(record);
  if (latest === undefined || (latest.inferredState ?? latest.state) === "succeeded") return null;
  return latest.endedAt === null ? null : latest.endedAt + retryMs;
}

export function findLatestRenewal({ runs }: Pick<ClusterRecord, "runs">): RunRecord | undefined {
  return runs.find(({ order }) => order.request === undefined);
}
