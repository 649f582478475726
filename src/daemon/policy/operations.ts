// Records the plans of the operations that users or the daemon request.
import { AppError } from "../../core/model/errors.ts";
import { encodeError } from "../../core/model/run/encode-records.ts";
import type { ProposalOutcome } from "../commands/commands.ts";
import { getPlanId } from "../model/plan-id.ts";
import { summarizeOperation } from "../model/plan-summary.ts";
import {
  type ClusterRecord,
  findActiveRun,
  isOpenPlan,
  isUnattendedPlan,
  type OperationPlanning,
  type PlanRecord,
} from "../model/records.ts";
import { undecided } from "./approval.ts";

/** How long a request for a plan waits for the result. */
export const planTimeoutMs = 11 * 60_000;

/** Returns the request for which a replica has to create a plan, or null. */
export function findPendingOperation(
  { operationPlanning: planning, isRemoved }: ClusterRecord,
  now: number,
): OperationPlanning | null {
  return !isRemoved && planning?.result === null && now < planning.at + planTimeoutMs ? planning : null;
}

/** Records the result of planning. `before` is the record from which it started. The plan replaces that of the same operation. */
export function recordProposal(
  record: ClusterRecord,
  {
    before,
    outcome,
    now,
  }: { readonly before: ClusterRecord; readonly outcome: ProposalOutcome; readonly now: number },
): ClusterRecord {
  const { file, scan, operationPlans } = record;
  const planning = findPendingOperation(record, now);
  // After an edit of the file, the request stays pending and is planned again.
  if (planning === null || planning.at !== before.operationPlanning?.at || before.file.target !== file.target)
    return record;
  const refuse = (error: AppError): ClusterRecord => ({
    ...record,
    operationPlanning: { ...planning, result: { error: encodeError(error) } },
  });
  const subject = { detail: file.id, path: file.path };
  if (findActiveRun(record) !== null) return refuse(new AppError("not-now", { why: "busy", ...subject }));
  if ("refused" in outcome) return refuse(outcome.refused);
  if (outcome.proposal === null) return refuse(new AppError("not-now", { why: "nothing-to-do", ...subject }));
  const [{ digest, preview }, { request, by }] = [outcome.proposal, planning];
  const operation = { ...preview, request, by };
  const summary = summarizeOperation({ operation, digest, madeAt: now, cluster: scan?.cluster ?? file.id });
  const isUnattended = request.isUnattended === true;
  // The daemon's plan is kept next to a user's. The digest is a plan's id, so two plans cannot share one.
  const replaced = operationPlans.filter(
    (one) =>
      one.summary.digest === digest ||
      (one.summary.operation?.request.operation === request.operation &&
        isUnattendedPlan(one) === isUnattended),
  );
  const old = replaced.find((one) => one.summary.digest === digest && isOpenPlan(one));
  if (isUnattended && old !== undefined)
    return refuse(new AppError("not-now", { why: "nothing-to-do", ...subject }));
  // Repeating a request cancels neither a rejection nor an approval.
  const plan: PlanRecord =
    old !== undefined
      ? { ...old, summary }
      : { ...undecided, summary, cluster: file.id, path: file.path, target: file.target, run: null };
  return {
    ...record,
    operationPlans: [...operationPlans.filter((one) => !replaced.includes(one)), plan],
    operationPlanning: { ...planning, result: { plan: getPlanId(plan) } },
  };
}
