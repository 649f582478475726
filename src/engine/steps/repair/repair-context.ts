// Helpers that the steps of a repair share.
import { isSameObject } from "../../../core/model/api-object.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { Reason } from "../../../core/model/reason.ts";
import type { RepairProgress } from "../../../core/model/repair-event.ts";
import type { EditObjectStep, ReloadBackendStep, RepairStep } from "../../../core/model/repair.ts";
import { listRepairSteps } from "../../../core/plan/repair/to-plan.ts";
import type { Plan } from "../../../core/model/plan.ts";
import type { StepRecord } from "../../journal/derive-run.ts";
import type { EnginePorts } from "../../ports/engine-ports.ts";
import type { RepairApi } from "../../ports/repair-api.ts";
import { checkSignal, currentRunView, type RunContext } from "../../run/run-context.ts";

/** @throws AppError `step-failed` if the command has access only to files */
export function repairApi({ ports }: { readonly ports: Pick<EnginePorts, "repairApi"> }): RepairApi {
  if (ports.repairApi) return ports.repairApi;
  throw new AppError("step-failed", { step: "repair", reason: "this command works on files only" });
}

export function report({ emit }: RunContext, progress: RepairProgress): void {
  emit({ type: "repair", ...progress });
}

export function stepFailed({ id }: RepairStep, reason: Reason): AppError<"step-failed"> {
  return new AppError("step-failed", { step: id, reason });
}

export function findRecord(context: RunContext, { id }: RepairStep): StepRecord | undefined {
  return currentRunView(context).steps.get(id);
}

/** Returns true if the step may have changed something that has not been rolled back. */
export function isBegun(context: RunContext, step: RepairStep): boolean {
  const record = findRecord(context, step);
  return record?.intent === true && !record.undone;
}

/** A repair records each finished step as an `effect`, because undoing one step clears the `proof` of others. */
export function isDone(context: RunContext, step: RepairStep): boolean {
  return findRecord(context, step)?.effect != null;
}

export function listEdits(
  plan: Plan,
  ...purposes: readonly EditObjectStep["purpose"][]
): readonly EditObjectStep[] {
  return listRepairSteps(plan).flatMap((step) =>
    step.kind === "edit-object" && purposes.includes(step.purpose) ? [step] : [],
  );
}

/** Returns the steps that write the Secret of a `reload-backend` step. There are none if the pods had only not loaded it. */
export function listSecretWrites(plan: Plan, { certificate }: ReloadBackendStep): readonly EditObjectStep[] {
  return listEdits(plan, "write-secret").filter(({ object }) => isSameObject(object, certificate.secret));
}

/** The limit on write conflicts. Each conflict means that another client changed an unrelated field of the object. */
export const maxAttempts = 10;

/** API servers learn of a changed configuration through a watch, and do not report when they have applied it. */
export const propagationMs = 2000;

/** @throws AppError `interrupted` */
export async function pause(context: RunContext, ms: number): Promise<void> {
  await repairApi(context).timer.sleep(ms, context.signal);
  checkSignal(context);
}

/** Calls `read` until its result is final or the time is up, and returns the last result. @throws AppError `interrupted` */
export async function poll<T>(
  context: RunContext,
  { seconds, everyMs = 1000 }: { readonly seconds: number; readonly everyMs?: number },
  read: () => Promise<T>,
  isFinal: (result: T) => boolean,
): Promise<T> {
  const { timer } = repairApi(context);
  const deadline = timer.elapsedMs() + seconds * 1000;
  for (;;) {
    const result = await read();
    if (isFinal(result) || timer.elapsedMs() >= deadline) return result;
    await pause(context, everyMs);
  }
}
