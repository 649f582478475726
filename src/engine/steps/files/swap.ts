// Step kind `swap`: makes staged bytes live, a key and its certificate back to back.
//
// For each group, it journals the intents in one synced append, renames the key and then the certificate, and journals the
// effects in one synced append.
//
// Over SSH, it journals all intents of the phase, runs one script per node in parallel, and journals the effects of the committed
// objects. Each script swaps its groups in order and stops at the first failure. An abort waits for it (ADR 0016).
//
// After a crash, the live bytes decide, not the journal: staged bytes are done, old bytes are swapped, and any others stop the
// run.
import type { NodeName } from "../../../core/model/address.ts";
import { splitIntoBatches } from "../../../core/model/batches.ts";
import { AppError } from "../../../core/model/errors.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import { isForwardOnly } from "../../../core/model/plan/key-rotation.ts";
import type { SwapStep } from "../../../core/model/plan/plan.ts";
import { makeReason } from "../../../core/model/reason.ts";
import type { StagedFile } from "../../../core/model/run/run.ts";
import { swapGroups } from "../../../core/plan/common/steps.ts";
import type { CommitReport } from "../../ports/store.ts";
import { prepareUndoSwaps } from "../../rollback/undo-swaps.ts";
import { checkSignal, currentRunView, type RunContext } from "../../run/run-context.ts";
import { recordPodsBeforeChange } from "../processes/changed-manifest.ts";
import type { StepHandler } from "../step-handler.ts";
import { linkSwapped } from "./linked-name.ts";

export const swap: StepHandler<SwapStep> = {
  changesLive: true,
  apply: swapAll,
  recover: swapAll,
  prepareUndo: prepareUndoSwaps,
  vetoesRollback: ({ plan }) => isForwardOnly(plan.rotation),
};

interface OpenSwap {
  readonly step: SwapStep;
  readonly staged: StagedFile;
}

/** Swaps one group at a time, or all groups at once if the store can commit them in one round trip. */
async function swapAll(context: RunContext, steps: readonly SwapStep[]): Promise<void> {
  const groups = swapGroups(context.plan, steps);
  const isBatch = context.ports.store.commitAll !== undefined;
  for (const batch of splitIntoBatches(groups, isBatch ? groups.length : 1)) {
    // Check only here, so that an abort never separates a key from its certificate.
    checkSignal(context);
    const open = batch
      .map((group) => group.flatMap((step) => openSwap(context, step)))
      .filter((group) => group.length > 0);
    if (open.length > 0) await swapBatch(context, open);
    const changed = new Set(open.flat().map(({ step }) => step.id));
    for (const step of batch.flat())
      context.emit({ type: "step-done", phase: "swap", step, changed: changed.has(step.id) });
  }
}

/** Returns the pending swap; empty if the journal records it as done or the object is unchanged. */
function openSwap(context: RunContext, step: SwapStep): readonly OpenSwap[] {
  const view = currentRunView(context);
  const staged = view.staged.get(step.object);
  if (!staged) throw new AppError("step-failed", { step: step.id, reason: makeReason("nothing-staged") });
  const isDone = (view.steps.get(step.id)?.effect ?? null) !== null;
  return staged.unchanged || isDone ? [] : [{ step, staged }];
}

async function swapBatch(context: RunContext, groups: readonly (readonly OpenSwap[])[]): Promise<void> {
  const { ports, journal, memory } = context;
  const { failpoints } = ports;
  const open = groups.flat();
  await recordPodsBeforeChange(
    context,
    open.map(({ step }) => step.object),
  );
  await failpoints.hit("run.before-swap");
  await journal.append(...open.map(({ step }) => ({ type: "intent", step: step.id }) as const));
  await failpoints.hit("run.after-swap-intent");
  memory.liveTouched = true;
  const { committed, failure } = await linkAll(context, open, await makeLive(context, groups));
  // Journal the effects before throwing, because a rollback or resume must know what this run has changed.
  const done = new Set(committed.map(({ object }) => object));
  await journal.append(
    ...open
      .filter(({ staged }) => done.has(staged.object))
      .map(({ step, staged }) => ({ type: "effect", step: step.id, sha256: staged.sha256 }) as const),
  );
  if (failure !== null) throw failure.error;
  await failpoints.hit("run.after-effect");
}

/** Creates the symlinks of committed objects. An object whose symlink fails does not count as committed. */
async function linkAll(
  context: RunContext,
  open: readonly OpenSwap[],
  { committed, failure }: CommitReport,
): Promise<CommitReport> {
  const steps = new Map(open.map(({ step }) => [step.object, step]));
  for (const [index, { object }] of committed.entries()) {
    const step = steps.get(object);
    try {
      if (step) await linkSwapped(context, step, false);
    } catch (error) {
      return { committed: committed.toSpliced(index, 1), failure: failure ?? { error } };
    }
  }
  return { committed, failure };
}

async function makeLive(
  { ports, lock, signal }: RunContext,
  groups: readonly (readonly OpenSwap[])[],
): Promise<CommitReport> {
  const { failpoints, store } = ports;
  const objects = groups.map((group) => group.map(({ staged }) => staged));
  const fence = (node: NodeName): Promise<void> => lock.fence(node);
  if (store.commitAll) {
    const report = await store.commitAll(objects, signal ? { fence, signal } : { fence });
    for (const _ of report.committed) await failpoints.hit("run.after-swap");
    return report;
  }
  for (const [index, staged] of objects.flat().entries()) {
    if (index > 0) await failpoints.hit("run.between-pair");
    await store.commit(staged, { fence: () => fence(parseAddress(staged.object).node) });
    await failpoints.hit("run.after-swap");
  }
  return { committed: objects.flat(), failure: null };
}
