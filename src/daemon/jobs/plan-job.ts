// Creates a plan of one cluster and stores it.
import { AppError, errorMessage, isAppError } from "../../core/model/errors.ts";
import type { PlanOutcome } from "../commands/commands.ts";
import { planId } from "../model/plan-id.ts";
import { findPendingOperation, recordProposal } from "../policy/operations.ts";
import { findNameConflict, needsPlan, recordPlanOutcome } from "../policy/planning.ts";
import { buildPlanRequest } from "../policy/renewal.ts";
import { assess } from "../policy/status.ts";
import { savePlanDocument } from "../store/plans.ts";
import { type JobContext, writeWithRetry } from "./context.ts";

export async function handlePlanJob(context: JobContext, id: string, signal: AbortSignal): Promise<void> {
  const { store, files, commands, clock } = context;
  await store.refresh();
  const before = store.get(id);
  if (!before?.scan || !files.serves(before) || (before.planning.dueAt ?? Infinity) > clock.now()) return;
  const conflict = findNameConflict(before, store.list());
  const wasNeeded = needsPlan(
    before,
    assess(before, { now: clock.now(), settings: context.settings }),
    clock.now(),
  );
  const isEarly = !wasNeeded && before.planning.isRequested && before.planning.isEarly === true;
  const request = {
    ...buildPlanRequest(before.scan, before.file.policy, clock.now()),
    ...(isEarly && { isEarly }),
  };
  const outcome: PlanOutcome =
    conflict === null
      ? await commands.plan(before.file, request, signal).catch(toRefusal)
      : { refused: conflict };
  signal.throwIfAborted();
  await writeWithRetry(context, signal, async ({ get, put, sql, now }) => {
    const record = get(id);
    if (record === undefined) return;
    const next = recordPlanOutcome(record, { before, outcome, now, wasNeeded, isEarly });
    if (next === record) return;
    await put(next);
    if ("summary" in outcome)
      await savePlanDocument(sql, planId({ cluster: id, digest: outcome.summary.digest }), outcome.document);
  });
}

/** Plans the operation that a user has requested. */
export async function handleOperationJob(
  context: JobContext,
  id: string,
  signal: AbortSignal,
): Promise<void> {
  const { store, files, commands, clock } = context;
  await store.refresh();
  const before = store.get(id);
  const pending = before && findPendingOperation(before, clock.now());
  if (!pending || !files.serves(before)) return;
  const outcome = (await commands.propose?.(before.file, pending.request, signal).catch(toRefusal)) ?? {
    proposal: null,
  };
  signal.throwIfAborted();
  await writeWithRetry(context, signal, async ({ get, put, sql, now }) => {
    const record = get(id);
    const next = record && recordProposal(record, { before, outcome, now });
    if (next === undefined || next === record) return;
    await put(next);
    const proposal = "proposal" in outcome ? outcome.proposal : null;
    if (proposal !== null)
      await savePlanDocument(sql, planId({ cluster: id, digest: proposal.digest }), proposal.document);
  });
}

function toRefusal(error: unknown): { readonly refused: AppError } {
  return {
    refused: isAppError(error)
      ? error
      : new AppError("tool-failed", { command: "plan", said: errorMessage(error) }),
  };
}
