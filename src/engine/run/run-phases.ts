// The step runner: executes the phases of a plan, or of one of its stages.
import type { AnyStep, Phase } from "../../core/model/plan/plan.ts";
import { listDeferredPhases } from "../../core/plan/common/defer-certificates.ts";
import { updateCopies } from "../journal/update-copies.ts";
import { loadStepHandler } from "../steps/handlers.ts";
import { noteHeartbeats } from "../steps/processes/ready.ts";
import type { DriveMode, StepHandler } from "../steps/step-handler.ts";
import { prepareDeferred, verifyStaged } from "./deferred.ts";
import { withEarlyWorkers } from "./early-workers.ts";
import { runOverlapped } from "./overlap.ts";
import { groupSteps, isByNode, type StepGroup, isSequence, runsOfKind, stepsOf } from "./phases.ts";
import { checkWorkers, roll, runWorkerBatch } from "./roll.ts";
import { checkSignal, checkWindow, zeroSecrets, currentRunView, type RunContext } from "./run-context.ts";
import { checkStepGuards, callHooks } from "./step-hooks.ts";

/** The nodes' copies of the journal are not updated after these phases, because a run that is taken over can repeat them. */
const repeatablePhases = new Set<Phase["id"]>(["issue", "stage", "gate", "ready"]);

export async function runPhases(context: RunContext, mode: DriveMode): Promise<void> {
  const deferred = listDeferredPhases(context.plan);
  const prepare = async (own: RunContext): Promise<void> => {
    for (const phase of deferred) await runGroups(own, phase, "apply");
  };
  const done = mode === "apply" ? await prepareDuringSnapshot(context) : 0;
  const runInOrder = async (phases: readonly Phase[]): Promise<void> => {
    for (const phase of phases) {
      if (phase === deferred[0]) await prepareDeferred(context, prepare);
      else if (!deferred.includes(phase)) await doPhase(context, phase, mode);
    }
  };
  const { phases, nodes } = context.plan;
  const start = phases.findIndex(({ id }) => id === "restart" || id === "gate");
  const workers = phases.findIndex(({ id }) => id === "workers");
  if (nodes?.earlyWorkers === undefined || start < 0 || start > workers)
    return runInOrder(phases.slice(done));
  await runInOrder(phases.slice(done, start));
  if (!currentRunView(context).allStaged) await seal(context);
  await withEarlyWorkers(context, mode, () => runInOrder(phases.slice(start, workers)));
  await runInOrder(phases.slice(workers));
}

/** In an outage, backs up, issues and stages files while etcd's data is saved. Returns the number of phases that it has run. */
async function prepareDuringSnapshot(context: RunContext): Promise<number> {
  const [snapshot, ...rest] = context.plan.phases;
  const count = rest.findIndex(({ id }) => id !== "back-up" && id !== "issue" && id !== "stage");
  if (context.plan.nodes?.order !== "outage" || snapshot?.id !== "snapshot" || count < 1) return 0;
  await runOverlapped(
    context,
    async (own) => {
      for (const group of groupSteps(snapshot)) await doGroup(own, group, "apply");
    },
    async (own) => {
      for (const phase of rest.slice(0, count)) await runGroups(own, phase, "apply");
    },
  );
  return 1 + count;
}

async function doPhase(context: RunContext, phase: Phase, mode: DriveMode): Promise<void> {
  // A worker that failed may still need the files.
  if (phase.id === "remove") checkWorkers(context);
  if (isSequence(phase)) return runSequence(context, phase, mode);
  if (!isByNode(phase)) return runGroups(context, phase, mode);
  if (!currentRunView(context).allStaged) await seal(context);
  // Every API server has been restarted by now, so the wait for the control plane's kubelets can overlap with the workers.
  if (phase.id === "workers") await noteHeartbeats(context, ({ of }) => of === "cluster");
  await (phase.id === "roll" ? roll : runWorkerBatch)(context, phase, mode);
}

/**
 * Executes one phase of a plan. Groups the phase's steps by kind, such as `issue` or `swap`, and passes each group to the handler
 * for that kind.
 */
export async function runGroups(context: RunContext, phase: Phase<AnyStep>, mode: DriveMode): Promise<void> {
  for (const group of groupSteps(phase)) await doGroup(context, group, mode);
  if (!repeatablePhases.has(phase.id)) await updateCopies(context);
}

async function doGroup(
  context: RunContext,
  { phase, kind, steps }: StepGroup<AnyStep>,
  mode: DriveMode,
): Promise<void> {
  const handler = await enterKind(context, kind);
  context.emit({ type: "phase-started", phase, steps: steps.length });
  await handler[mode](context, steps);
}

async function runSequence(context: RunContext, phase: Phase, mode: DriveMode): Promise<void> {
  context.emit({ type: "phase-started", phase: phase.id, steps: stepsOf(phase).length });
  for (const { kind, steps } of runsOfKind(stepsOf(phase)))
    await (await enterKind(context, kind))[mode](context, steps);
}

/** Returns the handler of a kind, and seals the run if that kind is the first to change live state. */
async function enterKind(context: RunContext, kind: AnyStep["kind"]): Promise<StepHandler> {
  const handler = await loadStepHandler(kind);
  if (handler.changesLive && !currentRunView(context).allStaged) await seal(context);
  return handler;
}

/**
 * Verifies that the new certificates and keys in the temporary files are consistent, and records `all-staged` in the journal.
 * Called just before the first file in use is replaced. If the run crashes after this point, `resume` completes it from the
 * temporary files.
 */
export async function seal(context: RunContext): Promise<void> {
  const { ports, plan, journal } = context;
  checkSignal(context);
  await checkStepGuards(ports, plan);
  // The change window is not checked again for the later stages, so a run that started in time can finish.
  if (context.window && context.stage === undefined) checkWindow(context.window, ports.clock.now());
  const deferred = listDeferredPhases(plan);
  await verifyStaged({
    ...context,
    plan: { ...plan, phases: plan.phases.filter((one) => !deferred.includes(one)) },
  });
  zeroSecrets(context);
  await journal.append({ type: "all-staged" });
  // Update the nodes' copies of the journal. Without this entry, another operator would conclude that no file in use was changed.
  await updateCopies(context);
  await ports.failpoints.hit("run.after-all-staged");
  await callHooks(context, "setUp");
}
