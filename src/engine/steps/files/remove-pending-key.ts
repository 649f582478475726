// Step kind `forget`: removes pending/NODE/NAME.{json,key} from the state directory once the certificate has been verified. The
// CSR record is removed first, because a key without one is ignored.
import type { RemovePendingKeyStep } from "../../../core/model/plan/certificate-step.ts";
import type { PhaseId, Plan } from "../../../core/model/plan/plan.ts";
import { stepsOf } from "../../run/phases.ts";
import { checkSignal, type RunContext } from "../../run/run-context.ts";
import { nothingToUndo, type StepHandler } from "../step-handler.ts";
import { removePending } from "./pending-keys.ts";

export const removePendingKeyHandler: StepHandler<RemovePendingKeyStep> = {
  changesLive: false,
  apply: forgetAll,
  recover: forgetAll,
  // A rollback also removes the installed key. The signed certificate is then unusable, and a new CSR is needed.
  prepareUndo: nothingToUndo,
};

async function forgetAll(context: RunContext, steps: readonly RemovePendingKeyStep[]): Promise<void> {
  const { ports, plan, emit: tell } = context;
  for (const step of steps) {
    checkSignal(context);
    await context.lock.fence();
    await ports.failpoints.hit("pending.before-remove");
    await removePending(ports, step.file);
    tell({ type: "step-done", phase: phaseOf(plan, step), step, changed: true });
  }
}

/** Returns the phase that contains the step, which is the plan's last phase. */
function phaseOf(plan: Plan, step: RemovePendingKeyStep): PhaseId {
  return plan.phases.find((phase) => stepsOf(phase).includes(step))?.id ?? "prove";
}
