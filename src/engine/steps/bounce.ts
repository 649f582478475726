// Step kind `bounce`: restarts a process. The step is done when a new instance is healthy and serves the expected certificates.
//
// 1. Record the current instances in `bounce-begun`, and stop them.
// 2. Wait for a new instance. If none appears in time, call `revive`.
// 3. Wait until it is healthy and serving, and record the effect.
//
// After a crash, any instance that the journal does not list is a successor. After a recorded failure the step starts over,
// because that successor was unhealthy.
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { BounceStep } from "../../core/model/live-step.ts";
import { noSuccessor } from "../derive-run.ts";
import type { Live } from "../ports/live.ts";
import type { ProcessInstance } from "../ports/node-processes.ts";
import { supervisorOf } from "../process-errors.ts";
import { guardQuorum } from "../quorum-guard.ts";
import { checkSignal, liveOf, nodeOf, type RunContext, viewOf } from "../run-context.ts";
import { type AdminLogin, adminAccessFor, asAdmin } from "./admin-api.ts";
import { type BackOffHelp, backOffHelp } from "./back-off.ts";
import { withKubeletRelease } from "./blocked-kubelet.ts";
import { isClient, isOneByOne } from "../../core/policy/consumers.ts";
import { changeLife, isPodGone, runningOf, tellProcess } from "./change-life.ts";
import { healthShortfall, type Shortfall, servedShortfall, untilSatisfied } from "./demands.ts";
import { whileDrained } from "./drain.ts";
import { notingStaticPods } from "./kubelet-restart.ts";
import { releasePredecessorLease } from "./leading.ts";
import { noteHeartbeats } from "./ready.ts";
import { prepareRebounce } from "./rebounce.ts";
import type { StepHandler } from "./step-handler.ts";

export const bounce: StepHandler<BounceStep> = {
  changesLive: true,
  apply: bounceAll,
  recover: bounceAll,
  prepareUndo: prepareRebounce,
};

/** Runs the restart steps, nodes in parallel. Nodes take turns instead if other replicas can keep serving during a restart. */
async function bounceAll(context: RunContext, steps: readonly BounceStep[]): Promise<void> {
  const nodes = [...new Set(steps.map(({ id }) => nodeOf(context, id)))];
  if (steps.some(({ consumer }) => isClient(consumer))) await noteHeartbeats(context);
  const isAlone = nodes.length < 2 || (await isAnyAnswering(context, steps));
  if (isAlone) return bounceInTurn(context, steps);
  const ends = await Promise.allSettled(
    nodes.map((node) =>
      bounceInTurn(
        context,
        steps.filter(({ id }) => nodeOf(context, id) === node),
      ),
    ),
  );
  for (const end of ends) if (end.status === "rejected") throw end.reason;
}

/**
 * Returns true if a process that is restarted one node at a time is healthy. If none is, taking turns keeps no service up. A
 * process without a health check counts as healthy while it runs.
 */
async function isAnyAnswering(context: RunContext, steps: readonly BounceStep[]): Promise<boolean> {
  const answers = steps
    .filter(({ consumer, isOutOfService }) => isOneByOne(consumer) && isOutOfService !== true)
    .map(async ({ health, access, consumer, ...step }) => {
      const live = liveOf(context, step);
      if (health.form !== "none")
        return (await healthShortfall(context, live, { consumer, check: health, access })) === null;
      const { instances } = await live.processes.look(consumer);
      return instances.some(({ state }) => state === "running");
    });
  return (await Promise.all(answers)).includes(true);
}

/** Runs the steps in order, independent ones in parallel. Throws the first failure after all parallel steps have settled. */
async function bounceInTurn(context: RunContext, steps: readonly BounceStep[]): Promise<void> {
  for (const wave of wavesOf(steps)) {
    checkSignal(context);
    const ends = await Promise.allSettled(wave.map((step) => bounceUnlessDone(context, step)));
    for (const end of ends) if (end.status === "rejected") throw end.reason;
  }
}

async function bounceUnlessDone(context: RunContext, step: BounceStep): Promise<void> {
  const isDone = (viewOf(context).steps.get(step.id)?.effect ?? null) !== null;
  const changed = !isDone && (await bounceOne(context, step));
  context.tell({ type: "step-done", phase: "restart", step, changed });
}

/** Groups consecutive steps that can run in parallel. */
function wavesOf(steps: readonly BounceStep[]): readonly (readonly BounceStep[])[] {
  const waves: BounceStep[][] = [];
  for (const step of steps) {
    const last = waves.at(-1);
    if (last?.every(({ consumer }) => isClient(consumer)) === true && isClient(step.consumer))
      last.push(step);
    else waves.push([step]);
  }
  return waves;
}

/** Restarts one process. Returns false if it reloaded the new certificate without a restart, or its pod is gone. */
async function bounceOne(context: RunContext, step: BounceStep): Promise<boolean> {
  const { journal, ports } = context;
  const live = liveOf(context, step);
  await ports.failpoints.hit("run.before-bounce");
  if (step.when === "if-needed" && !isBegun(context, step)) {
    tellProcess(context, step, "reloading");
    const shortfall = await untilWell(context, step, step.reloadSeconds * 1000);
    if (shortfall === null && !(await isRejectedByKubelet(context, step))) {
      tellProcess(context, step, "reloaded");
      await journal.append({ type: "effect", step: step.id, sha256: "reloaded" });
      return false;
    }
    checkSignal(context);
  }
  if (!isBegun(context, step) && (await isPodGone(live, step))) {
    await journal.append({ type: "effect", step: step.id, sha256: noSuccessor });
    return false;
  }
  const help = withKubeletRelease(context, { live, step }, backOffHelp(context, live, step));
  const restart = (): Promise<ProcessInstance> => replace(context, live, { step, help });
  const instance = await (step.consumer === "kubelet"
    ? notingStaticPods(context, { live, kubelet: step }, restart)
    : restart());
  tellProcess(context, step, "returned");
  await releasePredecessorLease(context, step, instance);
  await ports.failpoints.hit("run.after-return");
  const shortfall = await untilWell(context, step, step.timeoutSeconds * 1000, help);
  checkSignal(context);
  if (shortfall !== null) throw await failure(live, step, shortfall);
  await journal.append({ type: "effect", step: step.id, sha256: await lastLife(live, step, instance) });
  tellProcess(context, step, "well");
  await ports.failpoints.hit("run.after-bounce");
  return true;
}

/**
 * Checks whether the node's kubelet rejects the API server, which then must be restarted. An API server that has reloaded its
 * files keeps its connections to kubelets for up to five minutes, authenticated with the expired certificate. One new connection
 * makes it close all of them.
 */
async function isRejectedByKubelet(context: RunContext, step: BounceStep): Promise<boolean> {
  const { api } = liveOf(context, step);
  const access = step.isOutOfService === true ? adminAccessFor(context, step) : null;
  if (access === null) return false;
  const node = nodeOf(context, step.id);
  const ask = async (login: AdminLogin): Promise<boolean | undefined> =>
    api.isRejectedByKubelet?.({ ...login, node }, context.signal);
  return (await asAdmin(context, access, ask)) === true;
}

/** Returns the id of the running instance. The first successor may have crashed and been replaced. */
async function lastLife(live: Live, { consumer }: BounceStep, first: ProcessInstance): Promise<string> {
  const { instances } = await live.processes.look(consumer).catch((error: unknown) => {
    // The process is known to be healthy, even if the runtime cannot list it now.
    if (isAppError(error, "process-unknowable")) return { instances: [first] };
    throw error;
  });
  return (instances.find(({ state }) => state === "running") ?? first).id;
}

function isBegun(context: RunContext, { id }: BounceStep): boolean {
  return (viewOf(context).steps.get(id)?.instances ?? null) !== null;
}

/** Stops the running instance, unless that happened before a crash, and waits for its successor. */
async function replace(
  context: RunContext,
  live: Live,
  { step, help }: { readonly step: BounceStep; readonly help: BackOffHelp },
): Promise<ProcessInstance> {
  const { journal, ports, lock } = context;
  const { consumer } = step;
  // First restore any manifest that an interrupted run moved away. Without it, the process cannot start.
  await live.processes.restore();
  const found = await live.processes.look(consumer);
  const record = viewOf(context).steps.get(step.id);
  const known = record?.failed === null ? record.instances : null;
  const before =
    known ?? context.memory.beforeKubelet.get(step.id)?.instances ?? found.instances.map(({ id }) => id);
  if (known === null) await journal.append({ type: "bounce-begun", step: step.id, instances: before });
  await ports.failpoints.hit("run.after-bounce-intent");
  const successor = runningOf(found.instances, before);
  // The pods of a workload restart one at a time: if an interrupted run left an old one, the restart begins again.
  const isPartial =
    step.workload !== undefined &&
    found.instances.some(({ id, state }) => state === "running" && before.includes(id));
  if (successor && !isPartial) return successor;
  const node = nodeOf(context, step.id);
  const isUp = found.instances.some(({ state }) => state === "running");
  if (consumer === "etcd" && isUp) await guardQuorum(context, step, node);
  await lock.fence(node);
  context.memory.liveTouched = true;
  return whileDrained(context, { live, etcd: step }, () => {
    tellProcess(context, step, isUp ? "stopping" : "down");
    return changeLife(context, live, { step, before, instances: found.instances, help });
  });
}

/**
 * Waits until the process is healthy and serves the expected certificates. Clears the kubelet's back-off meanwhile, because the
 * process may crash until its dependencies are up.
 */
function untilWell(
  context: RunContext,
  step: BounceStep,
  timeoutMs: number,
  help?: BackOffHelp,
): Promise<Shortfall | null> {
  const live = liveOf(context, step);
  const { consumer, health, access, demands } = step;
  const ask = async (): Promise<Shortfall | null> => {
    const shortfall = await fallsShort();
    if (shortfall) await help?.look();
    return shortfall;
  };
  const fallsShort = async (): Promise<Shortfall | null> => {
    const unwell = await healthShortfall(context, live, { consumer, check: health, access });
    if (unwell) return unwell;
    for (const demand of demands) {
      const shortfall = await servedShortfall(context, live, demand);
      if (shortfall) return shortfall;
    }
    return null;
  };
  return untilSatisfied(live, timeoutMs, ask, context.signal);
}

async function failure(live: Live, step: BounceStep, { what, where, reason }: Shortfall): Promise<AppError> {
  const runBy = await supervisorOf(live, step);
  return new AppError("bounce-failed", { consumer: step.consumer, stage: what, where, reason, ...runBy });
}
