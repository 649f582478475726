// The step runner: executes the phases of a plan, or of one of its stages.
import type { AnyStep, Phase } from "../core/model/plan.ts";
import { verifySet } from "../core/plan/verify-set.ts";
import { groupSteps, isByNode, type StepGroup } from "./phases.ts";
import { roll, runWorkerBatch } from "./roll.ts";
import {
  checkClock,
  checkSignal,
  checkWindow,
  zeroSecrets,
  currentRunView,
  type RunContext,
} from "./run-context.ts";
import { getStepHandler } from "./steps/handlers.ts";
import { guardedBytes } from "./steps/issued-facts.ts";
import type { DriveMode } from "./steps/step-handler.ts";
import { updateCopies } from "./update-copies.ts";

export async function runPhases(context: RunContext, mode: DriveMode): Promise<void> {
  for (const phase of context.plan.phases) await doPhase(context, phase, mode);
}

async function doPhase(context: RunContext, phase: Phase, mode: DriveMode): Promise<void> {
  if (!isByNode(phase)) return runGroups(context, phase, mode);
  if (!currentRunView(context).allStaged) await seal(context);
  await (phase.id === "roll" ? roll : runWorkerBatch)(context, phase, mode);
}

/** Executes a phase by grouping its steps by kind and passing each group to the handler for that kind. */
export async function runGroups(context: RunContext, phase: Phase<AnyStep>, mode: DriveMode): Promise<void> {
  for (const group of groupSteps(phase)) await doGroup(context, group, mode);
  await updateCopies(context);
}

async function doGroup(
  context: RunContext,
  { phase, kind, steps }: StepGroup<AnyStep>,
  mode: DriveMode,
): Promise<void> {
  const handler = getStepHandler(kind);
  if (handler.changesLive && !currentRunView(context).allStaged) await seal(context);
  context.tell({ type: "phase-started", phase, steps: steps.length });
  await handler[mode](context, steps);
}

/**
 * Verifies all staged files together and records `all-staged` in the journal, just before the first file in use is replaced. If
 * the run crashes after that entry, `resume` completes the run from the staged files.
 */
export async function seal(context: RunContext): Promise<void> {
  const { ports, plan, journal, memory } = context;
  checkSignal(context);
  // A run that began to change the nodes in time finishes its later stages too.
  if (context.window && context.stage === undefined) checkWindow(context.window, ports.clock.now());
  checkClock(context);
  await ports.failpoints.hit("run.before-verify-staged");
  const before = guardedBytes(context);
  verifySet({
    plan,
    before,
    objects: new Map([...before, ...memory.composed]),
    issued: currentRunView(context).issued,
  });
  zeroSecrets(context);
  await journal.append({ type: "all-staged" });
  // Without this entry, a node's copy would tell another operator that nothing live was changed.
  await updateCopies(context);
  await ports.failpoints.hit("run.after-all-staged");
}
