// Step kind `bounce`: restarts a process. The step is done when a new instance is healthy and serves the expected certificates.
//
// 1. Record the current instances in `bounce-begun`, and stop them.
// 2. Wait for a new instance. If none appears in time, call `revive`.
// 3. Wait until it is healthy and serving, and record the effect.
//
// After a crash, any instance that the journal does not list is a successor. After a recorded failure the step starts over,
// because that successor was unhealthy.
import { isClient, restartsSerially } from "../../../core/checks/nodes/consumers.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { hasReached } from "../../../core/model/observation.ts";
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import { noSuccessor } from "../../journal/derive-run.ts";
import type { LiveNodePorts } from "../../ports/live.ts";
import type { ProcessInstance } from "../../ports/node-processes.ts";
import { poll } from "../../ports/poll.ts";
import { cleanUpEndpoints, leaveEndpoints } from "../../run/endpoints/membership.ts";
import { closeApiPort, openApiPort } from "../../run/endpoints/starting-server.ts";
import { withHandover } from "../../run/endpoints/virtual-ip.ts";
import {
  eventNode,
  checkSignal,
  livePortsForStep,
  nodeOf,
  type RunContext,
  currentRunView,
} from "../../run/run-context.ts";
import type { StepHandler } from "../step-handler.ts";
import { type AdminLogin, adminAccessFor, asAdmin } from "./admin-api.ts";
import { type BackOffClearer, createBackOffClearer } from "./back-off.ts";
import { withKubeletRelease } from "./blocked-kubelet.ts";
import { awaitChangedManifest, findStartedByKubelet } from "./changed-manifest.ts";
import { whileDrained } from "./drain.ts";
import { remainingEtcdStartMs } from "./etcd-start.ts";
import { withStaticPodsRecorded } from "./kubelet-restart.ts";
import { releasePredecessorLease } from "./leader-election.ts";
import {
  checkProcessHealth,
  type FailedLiveCheck,
  checkServedCertificate,
  healthPolling,
} from "./live-checks.ts";
import { isStartedBySystemd } from "./moved-unit.ts";
import { observeOutage } from "./outage.ts";
import { findManifestCopies, findSupervisor } from "./process-errors.ts";
import { guardQuorum } from "./quorum-guard.ts";
import { noteHeartbeats } from "./ready.ts";
import {
  replaceProcess,
  restartTimeoutMs,
  isPodGone,
  findRunningSuccessor,
  reportProcessState,
} from "./replace-process.ts";
import { isExpectedToFail, requireRestartEvidence } from "./restart-evidence.ts";
import { restartInTurns } from "./restart-in-turns.ts";
import { prepareUndoRestarts } from "./undo-restarts.ts";

/** Long enough for a lost SSH connection to be opened again. */
const unknownHealthMs = 30_000;

export const restartHandler: StepHandler<RestartStep> = {
  changesLive: true,
  apply: restartAll,
  recover: restartAll,
  prepareUndo: prepareUndoRestarts,
  setUp: observeOutage,
  cleanUp: cleanUpEndpoints,
};

/** Runs the restart steps, nodes in parallel. Nodes take turns instead if other replicas can keep serving during a restart. */
async function restartAll(context: RunContext, steps: readonly RestartStep[]): Promise<void> {
  const nodes = [...new Set(steps.map(({ id }) => nodeOf(context, id)))];
  if (steps.some(({ consumer }) => isClient(consumer)))
    await noteHeartbeats(context, ({ need }) => need !== null);
  if (context.memory.isOutageOver && !isOnWorkers(context, nodes))
    return restartInTurns(context, steps, (own) => restartInWaves(context, own));
  const isAlone = nodes.length < 2 || (await isAnyHealthy(context, steps));
  if (isAlone) return restartInWaves(context, steps);
  const outcomes = await Promise.allSettled(
    nodes.map((node) =>
      restartInWaves(
        context,
        steps.filter(({ id }) => nodeOf(context, id) === node),
      ),
    ),
  );
  for (const end of outcomes) if (end.status === "rejected") throw end.reason;
}

function isOnWorkers({ plan }: RunContext, names: readonly string[]): boolean {
  return plan.phases.some(
    ({ id, nodes }) => id === "workers" && nodes.some(({ node }) => names.includes(node)),
  );
}

/**
 * Returns true if a process that is restarted one node at a time may be healthy. If none is, taking turns keeps no service up. A
 * process without a health check counts as healthy while it runs.
 */
async function isAnyHealthy(context: RunContext, steps: readonly RestartStep[]): Promise<boolean> {
  const responses = steps
    .filter(({ consumer, isOutOfService }) => restartsSerially(consumer) && isOutOfService !== true)
    .map(async ({ health, access, consumer, ...step }) => {
      const live = livePortsForStep(context, step);
      if (health.form !== "none") {
        const found = await checkProcessHealth(context, live, { consumer, check: health, access });
        return found === null || !hasReached(found);
      }
      const { instances } = await live.processes.observe(consumer);
      return instances.some(({ state }) => state === "running");
    });
  return (await Promise.all(responses)).includes(true);
}

/** Runs the steps in order, independent ones in parallel. Throws the first failure after all parallel steps have settled. */
async function restartInWaves(context: RunContext, steps: readonly RestartStep[]): Promise<void> {
  for (const wave of wavesOf(steps)) {
    checkSignal(context);
    const outcomes = await Promise.allSettled(wave.map((step) => restartUnlessDone(context, step)));
    for (const end of outcomes) if (end.status === "rejected") throw end.reason;
  }
}

async function restartUnlessDone(context: RunContext, step: RestartStep): Promise<void> {
  const isDone = (currentRunView(context).steps.get(step.id)?.effect ?? null) !== null;
  const changed = !isDone && (await restartOne(context, step));
  context.emit({ type: "step-done", phase: "restart", step, changed });
}

/** Groups consecutive steps that can run in parallel. */
function wavesOf(steps: readonly RestartStep[]): readonly (readonly RestartStep[])[] {
  const isParallel = (step: RestartStep): boolean => step.isParallel === true || isClient(step.consumer);
  const waves: RestartStep[][] = [];
  for (const step of steps) {
    const last = waves.at(-1);
    const isIndependent = (other: RestartStep): boolean =>
      isParallel(other) && (step.workload === undefined || other.workload !== step.workload);
    if (last?.every(isIndependent) === true && isParallel(step)) last.push(step);
    else waves.push([step]);
  }
  return waves;
}

/** Restarts one process. Returns false if it reloaded the new certificate without a restart, or its pod is gone. */
async function restartOne(context: RunContext, step: RestartStep): Promise<boolean> {
  const { journal, ports } = context;
  const live = livePortsForStep(context, step);
  await ports.failpoints.hit("run.before-bounce");
  if (step.when === "if-needed" && !isBegun(context, step)) {
    // A leader whose files do not change is only checked.
    const reloads = step.reloadSeconds > 0 || !isClient(step.consumer);
    if (reloads) reportProcessState(context, step, "reloading");
    const failedCheck = await awaitReload(context, step);
    if (failedCheck === null && !(await isRejectedByKubelet(context, step))) {
      if (reloads) reportProcessState(context, step, "reloaded");
      await journal.append({ type: "effect", step: step.id, sha256: "reloaded" });
      return false;
    }
    checkSignal(context);
  }
  if (!isBegun(context, step) && (await isPodGone(live, step))) {
    await journal.append({ type: "effect", step: step.id, sha256: noSuccessor });
    return false;
  }
  const help = withKubeletRelease(context, { live, step }, createBackOffClearer(context, live, step));
  const restart = (): Promise<ProcessInstance> => replace(context, live, { step, help });
  const instance = await (step.consumer === "kubelet"
    ? withStaticPodsRecorded(context, { live, kubelet: step }, restart)
    : restart());
  reportProcessState(context, step, "returned");
  await releasePredecessorLease(context, step, instance);
  await ports.failpoints.hit("run.after-return");
  // A quorum does not show that this API server's own member has started.
  const etcdMs = step.consumer === "kube-apiserver" ? remainingEtcdStartMs(context) : 0;
  const healthProblem = await awaitHealthy(
    context,
    step,
    etcdMs + (await restartTimeoutMs(live, step)),
    help,
  );
  if (step.consumer === "kube-apiserver") await openApiPort(context, nodeOf(context, step.id));
  checkSignal(context);
  if (healthProblem !== null) throw await failure(context, live, step, healthProblem);
  await journal.append({
    type: "effect",
    step: step.id,
    sha256: await currentInstanceId(live, step, instance),
  });
  reportProcessState(context, step, "well");
  await ports.failpoints.hit("run.after-bounce");
  return true;
}

/**
 * Waits for a process to reload its files. Returns why it needs a restart, or null. Unless the plan expects it to hang, a check
 * without a result is repeated for longer.
 * @throws AppError `step-failed` if nothing shows whether it needs a restart
 */
async function awaitReload(context: RunContext, step: RestartStep): Promise<FailedLiveCheck | null> {
  const first = await awaitHealthy(context, step, step.reloadSeconds * 1000);
  if (first?.state !== "unknown" || isExpectedToFail(context, step)) return first;
  const last = await awaitHealthy(context, step, unknownHealthMs);
  if (last?.state === "unknown") await requireRestartEvidence(context, step, last);
  return last;
}

/**
 * Checks whether the node's kubelet rejects the API server, which then must be restarted. An API server that has reloaded its
 * files keeps its connections to kubelets for up to five minutes, authenticated with the expired certificate. One new connection
 * makes it close all of them.
 */
async function isRejectedByKubelet(context: RunContext, step: RestartStep): Promise<boolean> {
  const { api } = livePortsForStep(context, step);
  const access = step.isOutOfService === true ? adminAccessFor(context, step) : null;
  if (access === null) return false;
  const node = nodeOf(context, step.id);
  const check = async (login: AdminLogin): Promise<boolean | undefined> =>
    api.isRejectedByKubelet?.({ ...login, node }, context.signal);
  return (await asAdmin(context, access, check)) === true;
}

/** Returns the id of the running instance. The first successor may have crashed and been replaced. */
async function currentInstanceId(
  live: LiveNodePorts,
  { consumer }: RestartStep,
  first: ProcessInstance,
): Promise<string> {
  const { instances } = await live.processes.observe(consumer).catch((error: unknown) => {
    // The process is known to be healthy, even if the runtime cannot list it now.
    if (isAppError(error, "process-unknowable")) return { instances: [first] };
    throw error;
  });
  return (instances.find(({ state }) => state === "running") ?? first).id;
}

function isBegun(context: RunContext, { id }: RestartStep): boolean {
  return (currentRunView(context).steps.get(id)?.instances ?? null) !== null;
}

/** Stops the running instance, unless that happened before a crash, and waits for its successor. */
async function replace(
  context: RunContext,
  live: LiveNodePorts,
  { step, help }: { readonly step: RestartStep; readonly help: BackOffClearer },
): Promise<ProcessInstance> {
  const { journal, ports, lock } = context;
  const { consumer } = step;
  // First restore the manifest if an interrupted run moved it away. Without it, the process cannot start.
  await live.processes.restore(consumer);
  // A drained API server has begun its restart before its manifest is replaced.
  if (!isBegun(context, step) || step.isRestartedByKubelet) await awaitChangedManifest(context, live, step);
  const found = await live.processes.observe(consumer);
  const record = currentRunView(context).steps.get(step.id);
  const known = record?.failed === null ? record.instances : null;
  const started = findStartedByKubelet(step, found.instances);
  const before = step.isRestartedByKubelet
    ? found.instances.filter((one) => one !== started).map(({ id }) => id)
    : (known ?? context.memory.beforeKubelet.get(step.id)?.instances ?? found.instances.map(({ id }) => id));
  if (known === null) await journal.append({ type: "bounce-begun", step: step.id, instances: before });
  await ports.failpoints.hit("run.after-bounce-intent");
  const successor = findRunningSuccessor(
    found.instances,
    (await isStartedBySystemd(context, live, step)) ? [] : before,
  );
  // The pods of a workload restart one at a time: if an interrupted run left an old one, the restart begins again.
  const isPartial =
    step.workload !== undefined &&
    found.instances.some(({ id, state }) => state === "running" && before.includes(id));
  if (successor && !isPartial) return successor;
  const node = nodeOf(context, step.id);
  const isUp = found.instances.some(({ state }) => state === "running");
  const needsQuorum = consumer === "etcd" && isUp;
  if (needsQuorum) await guardQuorum(context, step, node);
  // The node has not left yet if the API server was expected to reload its files.
  if (consumer === "kube-apiserver" && isUp && !step.isOutOfService) await leaveEndpoints(context, node);
  await lock.fence(node);
  context.memory.liveTouched = true;
  if (consumer === "kube-apiserver") await closeApiPort(context, step);
  return whileDrained(context, { live, etcd: step }, async () => {
    // Draining can take minutes, in which another member may have failed.
    if (needsQuorum && step.drains !== undefined) await guardQuorum(context, step, node);
    reportProcessState(context, step, isUp ? "stopping" : "down");
    // The instances that an earlier attempt has started have the new certificate.
    const expiredInstances = step.hasExpired && (record?.original ?? before);
    return replaceProcess(context, live, {
      step,
      before,
      instances: found.instances,
      help,
      expiredInstances,
      aroundStop: withHandover(context, node, consumer),
    });
  });
}

/**
 * Waits until the process is healthy and serves the expected certificates. Clears the kubelet's back-off meanwhile, because the
 * process may crash until its dependencies are up.
 */
async function awaitHealthy(
  context: RunContext,
  step: RestartStep,
  timeoutMs: number,
  help?: BackOffClearer,
): Promise<FailedLiveCheck | null> {
  const live = livePortsForStep(context, step);
  const { consumer, health, access, demands } = step;
  const check = async (): Promise<FailedLiveCheck | null> => {
    const failedCheck = await fallsShort();
    if (failedCheck) await help?.poll();
    return failedCheck;
  };
  const fallsShort = async (): Promise<FailedLiveCheck | null> => {
    const healthFailure = await checkProcessHealth(context, live, { consumer, check: health, access });
    if (healthFailure) return healthFailure;
    for (const expectation of demands) {
      const failedCheck = await checkServedCertificate(context, live, expectation);
      if (failedCheck) return failedCheck;
    }
    return null;
  };
  const limit = (): number => (help?.keepsCrashing() ? 0 : timeoutMs);
  return (await poll(check, healthPolling(live, limit, context.signal))).last;
}

async function failure(
  context: RunContext,
  live: LiveNodePorts,
  step: RestartStep,
  { what, where, reason }: FailedLiveCheck,
): Promise<AppError> {
  const runBy = await findSupervisor(live, step);
  return new AppError("bounce-failed", {
    consumer: step.consumer,
    stage: what,
    where,
    reason,
    ...runBy,
    ...findManifestCopies(context, step),
    ...eventNode(context, step.id),
  });
}
