// Step kind `remove`: deletes a file that has a backup. A file whose content differs from its backup is never deleted.
import { AppError } from "../../../core/model/errors.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import type { RemoveStep } from "../../../core/model/plan/plan.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { prepareUndoRemovals } from "../../rollback/undo-swaps.ts";
import { checkSignal, currentRunView, type RunContext } from "../../run/run-context.ts";
import type { StepHandler } from "../step-handler.ts";

export const removeHandler: StepHandler<RemoveStep> = {
  changesLive: true,
  apply: removeAll,
  recover: removeAll,
  prepareUndo: prepareUndoRemovals,
};

async function removeAll(context: RunContext, steps: readonly RemoveStep[]): Promise<void> {
  for (const step of steps) {
    checkSignal(context);
    const isDone = (currentRunView(context).steps.get(step.id)?.effect ?? null) !== null;
    if (!isDone) await removeOne(context, step);
    context.emit({ type: "step-done", phase: "remove", step, changed: !isDone });
  }
}

async function removeOne(context: RunContext, { id, object }: RemoveStep): Promise<void> {
  const { ports, journal, lock } = context;
  const image = currentRunView(context).images.get(object);
  if (!image) throw new AppError("step-failed", { step: id, reason: makeReason("object-not-read") });
  const address = parseAddress(object);
  await journal.append({ type: "intent", step: id });
  await ports.failpoints.hit("run.after-remove-intent");
  context.memory.liveTouched = true;
  await ports.store.remove(address, { expect: image.sha256, fence: () => lock.fence(address.node) });
  await ports.failpoints.hit("run.after-remove");
  await journal.append({ type: "effect", step: id, sha256: "absent" });
}
