// Rolls back one node and leaves the run open.
import type { NodeName } from "../../core/model/address.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { Plan, StageStep, SwapStep } from "../../core/model/plan/plan.ts";
import { plannedAttributes } from "../../core/model/run/file-record.ts";
import { planOfNode, stageSteps, swapSteps } from "../../core/plan/common/steps.ts";
import { stepsByKind } from "../run/phases.ts";
import { currentRunView, type RunContext } from "../run/run-context.ts";
import { revisionOf } from "../steps/files/revision.ts";
import { loadStepHandler } from "../steps/handlers.ts";
import type { PreparedUndo } from "../steps/step-handler.ts";

/**
 * Rolls back one node: restores its old files and restarts its processes. Keeps the new certificates in temporary files, so that
 * the run can be resumed.
 * @throws AppError the errors of a rollback. `resume` and `rollback` can continue from the partly restored node.
 */
export async function undoNode(context: RunContext, node: NodeName): Promise<void> {
  const part = planOfNode(context.plan, node);
  const renewed = await newBytes(context, part);
  const undos: PreparedUndo[] = [];
  try {
    for (const { kind, steps } of stepsByKind(part))
      if (kind === "swap" || kind === "bounce")
        undos.push(await (await loadStepHandler(kind)).prepareUndo(context, steps, "failure"));
    for (const undo of undos.toReversed()) await undo.run();
    // Stage before restarting processes, so that a resume finds its files even if a restart fails.
    await stageAgain(context, renewed);
    for (const undo of undos) await undo.afterRestore?.();
  } catch (error) {
    for (const undo of undos) await undo.discard();
    throw error;
  } finally {
    for (const { bytes } of renewed) bytes.fill(0);
  }
}

interface RenewedFile {
  readonly step: StageStep;
  readonly bytes: Uint8Array;
}

/** Reads the files that this run made live on the node. They include keys, and stay in memory until they are staged again. */
async function newBytes({ ports, ...context }: RunContext, part: Plan): Promise<readonly RenewedFile[]> {
  const { staged } = currentRunView(context);
  const stages = new Map(stageSteps(part).map((step) => [step.object, step]));
  const found = await Promise.all(
    swapSteps(part).map(async ({ object }: SwapStep): Promise<readonly RenewedFile[]> => {
      const step = stages.get(object);
      const observation = await ports.store.read(parseAddress(object));
      const isOurs =
        observation.state === "present" && revisionOf(observation) === staged.get(object)?.sha256;
      return step && isOurs ? [{ step, bytes: observation.bytes }] : [];
    }),
  );
  return found.flat();
}

async function stageAgain(context: RunContext, renewed: readonly RenewedFile[]): Promise<void> {
  const { ports, journal, run, lock } = context;
  const { images } = currentRunView(context);
  for (const { step, bytes } of renewed) {
    const attributes = plannedAttributes(step, ports.clock.now());
    const expect = images.get(step.object)?.sha256 ?? "absent";
    const staged = await ports.store.stage(parseAddress(step.object), bytes, {
      expect,
      attributes,
      run,
      token: lock.token,
    });
    await journal.append({ type: "staged", step: step.id, staged });
  }
}
