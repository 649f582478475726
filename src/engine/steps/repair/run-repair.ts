// Executes the steps of a repair in plan order. Each step reads the cluster first, so a resumed run uses the same code.
import { isSameObject } from "../../../core/model/api-object.ts";
import type { AppError } from "../../../core/model/errors.ts";
import type { ApproveCsrStep, EditObjectStep, RepairStep } from "../../../core/model/repair.ts";
import { formatApiAddress } from "../../../core/plan/repair/object-values.ts";
import { listRepairSteps } from "../../../core/plan/repair/to-plan.ts";
import { checkSignal, currentRunView, type RunContext } from "../../run/run-context.ts";
import { seal } from "../../run/run-phases.ts";
import { updateCopies } from "../../journal/update-copies.ts";
import { isBegun } from "../api/object-backups.ts";
import { approveCsrs } from "./approve-csr.ts";
import { checkRepair } from "./check-repair.ts";
import { editObject } from "./edit-object.ts";
import { issueServing } from "./issue-serving.ts";
import { removeIssuedKeys } from "./issued-files.ts";
import { reloadBackend } from "./reload-backend.ts";
import { isDone, listEdits, listSecretWrites, pause, propagationMs } from "./repair-context.ts";
import { isEnded, suspend, unsuspend } from "./suspend.ts";
import { isUnverifiable, verifyBackend } from "./verify-backend.ts";

export async function runRepair(context: RunContext): Promise<void> {
  const steps = listRepairSteps(context.plan);
  context.emit({ type: "phase-started", phase: "repair", steps: steps.length });
  for (const [index, step] of steps.entries()) {
    checkSignal(context);
    if (step.kind !== "issue-serving" && !currentRunView(context).allStaged) {
      await checkRepair(context.ports, context.plan);
      await seal(context);
    }
    if (step.kind === "approve-csr") {
      if (steps[index - 1]?.kind !== step.kind) await approveCsrs(context, takeApprovals(steps.slice(index)));
      continue;
    }
    const isSuspension = step.kind === "edit-object" && step.purpose === "suspend";
    if (isSuspension ? !isEnded(context, step) : !isDone(context, step)) {
      await runStep(context, step);
      context.emit({ type: "step-done", phase: "repair", step, changed: step.kind !== "verify-backend" });
      await updateCopies(context);
      if (endsConfigurationChange(step, steps[index + 1])) await pause(context, propagationMs);
    }
    if (step === listEdits(context.plan, "write-secret").at(-1)) await removeIssuedKeys(context);
  }
}

function takeApprovals(steps: readonly RepairStep[]): readonly ApproveCsrStep[] {
  const end = steps.findIndex(({ kind }) => kind !== "approve-csr");
  return steps.slice(0, end === -1 ? undefined : end).filter((step) => step.kind === "approve-csr");
}

function runStep(context: RunContext, step: Exclude<RepairStep, ApproveCsrStep>): Promise<void> {
  switch (step.kind) {
    case "issue-serving":
      return issueServing(context, step);
    case "edit-object":
      return (step.purpose === "suspend" ? suspend : step.purpose === "unsuspend" ? unsuspend : editObject)(
        context,
        step,
      );
    case "reload-backend":
      return reloadBackend(context, step);
    case "verify-backend":
      return verifyBackend(context, step);
  }
}

function editsCaller(step: RepairStep | undefined): step is EditObjectStep {
  return step?.kind === "edit-object" && step.purpose !== "write-secret";
}

/** Returns true if the next step depends on the API servers having seen this step's change of a caller. */
export function endsConfigurationChange(step: RepairStep, next: RepairStep | undefined): boolean {
  return editsCaller(step) && next !== undefined && !editsCaller(next);
}

/** Returns true if a step may have changed something in the cluster. */
export function hasBegunChanges(context: RunContext): boolean {
  return listRepairSteps(context.plan).some((step) => isBegun(context, step));
}

/** Returns the addresses of the objects whose certificates the run has changed. */
export function listChangedObjects(context: RunContext): readonly string[] {
  const done = listEdits(context.plan, "add-ca", "write-secret", "remove-ca").filter((step) =>
    isDone(context, step),
  );
  return [...new Set(done.map(({ object }) => formatApiAddress(object)))];
}

/** Returns the ID of the first step that is not done, or "" if there is none. */
export function findCurrentStep(context: RunContext): string {
  return listRepairSteps(context.plan).find((step) => !isDone(context, step))?.id ?? "";
}

/** Returns true if a rollback would restore a Secret that breaks a working backend as soon as its pods load it. */
function hasReplacedUnusable(context: RunContext): boolean {
  const written = listEdits(context.plan, "write-secret").filter((step) => isBegun(context, step));
  return (context.plan.repair?.backends ?? []).some(
    ({ secret, callers }) =>
      secret !== null &&
      callers.some(({ isLatent }) => isLatent === true) &&
      written.some(({ object }) => isSameObject(object, secret)),
  );
}

/**
 * Returns true if the run must not be rolled back automatically: the failure is no sign that the edits are wrong, or the pods'
 * old certificate was only in their memory, so that the old `caBundle` might reject what they load instead.
 */
export function keepsEdits(context: RunContext, error: AppError): boolean {
  if (isUnverifiable(error) || hasReplacedUnusable(context)) return true;
  const current = findCurrentStep(context);
  return listRepairSteps(context.plan).some((step) =>
    step.kind === "reload-backend"
      ? isBegun(context, step) && listSecretWrites(context.plan, step).length === 0
      : step.kind === "approve-csr" && step.id === current,
  );
}
