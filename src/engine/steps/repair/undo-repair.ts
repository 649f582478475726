// Rolls back a repair. The steps are undone in reverse order, except that pods are reloaded only after their Secret is restored.
// Every `caBundle` then trusts what the pods serve at each moment, as it does in the repair.
import type { Plan } from "../../../core/model/plan.ts";
import type { RepairStep } from "../../../core/model/repair.ts";
import { listRepairSteps } from "../../../core/plan/repair/to-plan.ts";
import { checkSignal, currentRunView, type RunContext } from "../../run/run-context.ts";
import { isBegun } from "../api/object-backups.ts";
import type { UndoCause } from "../step-handler.ts";
import type { UndoReport } from "../../rollback/undo-run.ts";
import { updateCopies } from "../../journal/update-copies.ts";
import { checkRestores, restoreObject } from "./edit-object.ts";
import { removeIssuedKeys } from "./issued-files.ts";
import { reloadRestored } from "./reload-backend.ts";
import {
  findRecord,
  isDone,
  listEdits,
  listSecretWrites,
  pause,
  propagationMs,
  report,
} from "./repair-context.ts";
import { endsConfigurationChange } from "./run-repair.ts";
import { liftSuspension, liftSuspensions, listEndedBy, suspend } from "./suspend.ts";

/**
 * Returns the addresses of the objects that a rollback would restore.
 * @throws AppError `rollback-refused` if another client has changed one, `store-mismatch` for a damaged backup
 */
export async function checkRepairUndo(context: RunContext): Promise<readonly string[]> {
  try {
    return await checkRestores(context);
  } catch (error) {
    // A crashed run may still be suspending webhooks, and a refusal must not leave them so.
    await liftSuspensions(context);
    throw error;
  }
}

/** Idempotent: steps that are undone are skipped. A failure leaves the run open, but no webhook suspended. */
export async function undoRepair(context: RunContext, cause: UndoCause): Promise<UndoReport> {
  const { ports, journal, run, emit } = context;
  const restored = await checkRepairUndo(context);
  if (currentRunView(context).state !== "rolling-back")
    await journal.append({ type: "rollback-started", actor: ports.processes.self(), cause });
  await updateCopies(context);
  await ports.failpoints.hit("rollback.after-started");
  emit({ type: "rollback-started", run, cause });
  try {
    await removeIssuedKeys(context);
    const steps = orderUndo(context.plan).filter((step) => needsUndo(context, step));
    for (const [index, step] of steps.entries()) {
      checkSignal(context);
      await undoStep(context, step);
      if (endsConfigurationChange(step, steps[index + 1])) await pause(context, propagationMs);
    }
  } catch (error) {
    await liftSuspensions(context);
    throw error;
  }
  await ports.failpoints.hit("rollback.before-ended");
  await journal.append({ type: "run-ended", outcome: "rolled-back" });
  emit({ type: "run-ended", run, outcome: "rolled-back" });
  await updateCopies(context);
  return { restored, leftAlone: [], restarted: [] };
}

/** Reverses the steps, and moves each reload behind the restoration of its Secret. */
function orderUndo(plan: Plan): readonly RepairStep[] {
  const steps = listRepairSteps(plan);
  const position = (step: RepairStep): number => {
    const [write] = step.kind === "reload-backend" ? listSecretWrites(plan, step) : [];
    return write === undefined ? steps.indexOf(step) : steps.indexOf(write) - 0.5;
  };
  return steps.toSorted((a, b) => position(b) - position(a));
}

function needsUndo(context: RunContext, step: RepairStep): boolean {
  if (step.kind === "reload-backend") {
    // Pods can load a written Secret on their own, before the reload step begins.
    const writes = listSecretWrites(context.plan, step);
    const mayHaveLoaded = [step, ...writes].some((one) => findRecord(context, one)?.intent === true);
    return mayHaveLoaded && findRecord(context, step)?.undone !== true;
  }
  if (step.kind !== "edit-object" || step.purpose !== "unsuspend")
    return isBegun(context, step) || (step.kind === "approve-csr" && isDone(context, step));
  // The webhooks would block the rollback of the steps that they would have blocked in the repair.
  const reloads = listRepairSteps(context.plan).filter(({ kind }) => kind === "reload-backend");
  return [...listEdits(context.plan, "add-ca", "write-secret"), ...reloads].some((one) =>
    needsUndo(context, one),
  );
}

async function undoStep(context: RunContext, step: RepairStep): Promise<void> {
  if (step.kind === "approve-csr")
    return report(context, { what: "approval-kept", csr: step.name, node: step.node });
  if (step.kind === "reload-backend") return reloadRestored(context, step);
  if (step.kind !== "edit-object") return;
  if (step.purpose === "unsuspend") {
    for (const suspension of listEndedBy(context, step))
      await suspend(context, suspension, { isOptional: true });
  } else if (step.purpose === "suspend") {
    await liftSuspension(context, step);
    await context.journal.append({ type: "undone", step: step.id, sha256: "Fail" });
  } else await restoreObject(context, step);
}
