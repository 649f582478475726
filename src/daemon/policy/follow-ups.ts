// Finds what can be resumed or rolled back, and what a rollback would break.
import { distinct } from "../../core/model/distinct.ts";
import { type ClusterRecord, findInterruptedRun, type FollowUp, type RunRecord } from "../model/records.ts";
import { findTraits } from "../model/run.ts";
import { listOfferedWindows, listValidApprovals } from "./authorization.ts";
import { findResumableRun, findUnfinishedRun } from "./findings.ts";
import { mayBeNeeded } from "./outage.ts";
import { canRollBack } from "./runs.ts";

export type RollbackRisk =
  | { readonly code: "trusts-old-keys" | "reverts-repair" }
  | { readonly code: "restores-expired"; readonly names: readonly string[]; readonly isOutage: boolean };

export function findRollbackRisk(
  { runs, scan }: Pick<ClusterRecord, "runs" | "scan">,
  { order, progress }: RunRecord,
  now: number,
): RollbackRisk | null {
  if (findTraits(order)?.rollback === "trusts-old-keys") return { code: "trusts-old-keys" };
  if (order.request?.operation === "repair") return { code: "reverts-repair" };
  // An interrupted rollback has the scope of the run that it rolls back.
  const scope = runs.find(
    (one) => one.scope !== null && one.progress.journalId === progress.journalId,
  )?.scope;
  const names = distinct(
    (scope?.replaces ?? []).flatMap(({ name, was }) => (was !== null && was <= now ? name : [])),
  );
  if (names.length === 0) return null;
  const isOutage =
    scan === null ||
    scan.certificates.some(
      (one) => names.includes(one.name) && (one.kind === "authority" || mayBeNeeded(one, scan)),
    );
  return { code: "restores-expired", names, isOutage };
}

/** Returns the cluster's interrupted run. `run` is undefined if it was started from the command line. */
export function findRunToResume(
  record: ClusterRecord,
): { readonly journalId: string; readonly run: RunRecord | undefined } | null {
  const { scan, runs } = record;
  // After a refused attempt, the interrupted run is no longer the latest one.
  const open = scan && findUnfinishedRun(scan)?.run;
  const run =
    findInterruptedRun(record) ??
    runs.find(({ state, progress }) => state === "stopped" && progress.journalId === open);
  const journalId = run?.progress.journalId ?? (scan && findResumableRun(scan));
  return journalId === null ? null : { journalId, run };
}

/** Returns the pending request without its expired approvals, or null if it has none left or is no longer possible. */
export function reviewFollowUp(record: ClusterRecord, now: number): FollowUp | null {
  const { followUp, runs, file } = record;
  if (!followUp || record.isRemoved) return null;
  const isPossible =
    followUp.what === "resume"
      ? findRunToResume(record)?.journalId === followUp.journalId
      : runs.some((run) => run.order.key === followUp.run && canRollBack(record, run));
  const approvals = listValidApprovals(followUp, listOfferedWindows(file.policy, now), now);
  return isPossible && approvals.length > 0 ? { ...followUp, approvals } : null;
}
