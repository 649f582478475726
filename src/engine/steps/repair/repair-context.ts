// Helpers that the steps of a repair share.
import { readPointer } from "../../../core/codec/json-fields.ts";
import { isSameObject, type ObjectRef } from "../../../core/model/cluster/api-object.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { EditObjectStep, ReloadBackendStep, RepairStep } from "../../../core/model/plan/repair.ts";
import type { Reason } from "../../../core/model/reason.ts";
import type { RepairProgress } from "../../../core/model/run/repair-event.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import { withoutReconnectMarks } from "../../../core/plan/repair/caller-bundle.ts";
import { listRepairSteps } from "../../../core/plan/repair/to-plan.ts";
import type { StepRecord } from "../../journal/derive-run.ts";
import { checkSignal, currentRunView, type RunContext } from "../../run/run-context.ts";
import { currentApi } from "../api/current-api.ts";

/** Reads an object without the marks that a restart leaves in a `caBundle`, so that they do not count as changes. */
export async function readObject(context: Pick<RunContext, "ports">, ref: ObjectRef): Promise<Json | null> {
  const object = await currentApi(context).readJson(ref);
  return ref.group === "" || object === null ? object : withoutReconnectMarks(object);
}

export function readVersion(object: Json): string {
  return readPointer(object, "/metadata/resourceVersion") ?? "";
}

export function report({ emit }: RunContext, progress: RepairProgress): void {
  emit({ type: "repair", ...progress });
}

export function stepFailed({ id }: Pick<RepairStep, "id">, reason: Reason): AppError<"step-failed"> {
  return new AppError("step-failed", { step: id, reason });
}

export function findRecord(context: RunContext, { id }: RepairStep): StepRecord | undefined {
  return currentRunView(context).steps.get(id);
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

/** @throws AppError `interrupted` */
export async function pause(context: RunContext, ms: number): Promise<void> {
  await currentApi(context).timer.sleep(ms, context.signal);
  checkSignal(context);
}
