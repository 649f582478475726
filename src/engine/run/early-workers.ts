// Repairs the kubelets of the plan's `earlyWorkers` while the control plane starts, so that they report even if it stalls or fails.
//
// This part prints nothing and waits for no API. The `workers` phases still follow: they skip the steps that are done, repeat those
// that failed, wait for the nodes and report them.
import { splitIntoBatches } from "../../core/model/batches.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { Phase, Step } from "../../core/model/plan/plan.ts";
import { isRunStopError } from "../rollback/roll-back-node.ts";
import { loadStepHandler } from "../steps/handlers.ts";
import type { DriveMode } from "../steps/step-handler.ts";
import { mapInParallel } from "./batches.ts";
import { runsOfKind } from "./phases.ts";
import type { RunContext } from "./run-context.ts";

/** Runs `startControlPlane` and the early repairs at the same time. Neither cancels the other, and both have ended when this settles. */
export async function withEarlyWorkers(
  context: RunContext,
  mode: DriveMode,
  startControlPlane: () => Promise<void>,
): Promise<void> {
  const repair = (): Promise<void> => repairKubelets({ ...context, emit: () => undefined }, mode);
  await mapInParallel([startControlPlane, repair], (part) => part());
}

async function repairKubelets(context: RunContext, mode: DriveMode): Promise<void> {
  const { earlyWorkers = [], workers } = context.plan.nodes ?? {};
  const nodes = context.plan.phases
    .flatMap((phase) => (phase.id === "workers" ? phase.nodes : []))
    .filter(({ node }) => earlyWorkers.includes(node));
  for (const batch of splitIntoBatches(nodes, workers?.batch ?? 1))
    await mapInParallel(batch, (each) => repairKubelet(context, each, mode));
}

async function repairKubelet(
  context: RunContext,
  { steps }: Phase["nodes"][number],
  mode: DriveMode,
): Promise<void> {
  const untilKubelet = steps.slice(0, steps.findIndex(restartsKubelet) + 1);
  try {
    for (const { kind, steps: own } of runsOfKind(untilKubelet))
      await (await loadStepHandler(kind))[mode](context, own);
  } catch (error) {
    if (!isAppError(error) || isRunStopError(error)) throw error;
  }
}

function restartsKubelet(step: Step): boolean {
  return step.kind === "bounce" && step.consumer === "kubelet";
}
