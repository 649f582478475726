// Replaces a process with a new instance. Used by the step kind `bounce` and by its rollback.
import type { ServedFacts } from "../../../core/model/cluster/live.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import { makeReason } from "../../../core/model/reason.ts";
import type { ProcessState } from "../../../core/model/run/event.ts";
import { isUnverified } from "../../../core/plan/common/steps.ts";
import type { LiveNodePorts } from "../../ports/live.ts";
import type { ProcessInstance } from "../../ports/node-processes.ts";
import { poll } from "../../ports/poll.ts";
import { eventNode, type RunContext } from "../../run/run-context.ts";
import { type BackOffClearer, isDown } from "./back-off.ts";
import { isMovedUnit } from "./moved-unit.ts";
import { findManifestCopies, findSupervisor } from "./process-errors.ts";

/** The kubelet checks its pods every second and its manifests every 20 s. If it takes longer, `revive` is needed. */
const returnMs = 25_000;
/** Timeout for a kubelet that is slow until the API server responds: it admits pods one at a time, 10 s each. */
const slowReturnMs = 90_000;
/** A kubelet that has just started has no back-off, and starts its static pods within this time unless they are disturbed. */
const kubeletStartsPodsMs = 10_000;
/** The CRI has no events for a second client: containerd would take them from the kubelet. */
const pollMs = 250;

export function reportProcessState(
  context: RunContext,
  step: RestartStep,
  state: ProcessState | "down",
): void {
  const progress = state === "down" ? ({ state: "stopping", isDown: true } as const) : { state };
  const unverified = state === "well" && isUnverified(step) && ({ isUnverified: true } as const);
  context.emit({
    type: "process",
    ...eventNode(context, step.id),
    consumer: step.consumer,
    ...progress,
    ...unverified,
  });
}

interface ProcessReplacement {
  readonly step: Pick<
    RestartStep,
    | "id"
    | "consumer"
    | "unit"
    | "workload"
    | "commands"
    | "graceSeconds"
    | "timeoutSeconds"
    | "demands"
    | "health"
    | "isOutOfService"
    | "reloadsUnit"
    | "changedManifest"
  >;
  /** The instances from the latest poll. `before` may also have ids from an earlier one. */
  readonly instances: readonly ProcessInstance[];
  readonly before: readonly string[];
  readonly help: BackOffClearer;
  /** The IDs of the instances that hold an expired certificate. */
  readonly expiredInstances?: readonly string[] | undefined;
  /** Wraps the call that stops the process, to do other work during its shutdown. */
  readonly aroundStop?: AroundStop | undefined;
}

/** Returns the timeout of a wait for a restarted process. A workload also gets the time that its own settings allow. */
export async function restartTimeoutMs(
  { processes }: LiveNodePorts,
  { consumer, timeoutSeconds }: ProcessReplacement["step"],
): Promise<number> {
  const extra = await processes.restartSeconds?.(consumer).catch((error: unknown) => {
    // The wait itself reports a workload that cannot be read.
    if (isAppError(error, "process-unknowable")) return 0;
    throw error;
  });
  return (timeoutSeconds + (extra ?? 0)) * 1000;
}

export type AroundStop = (stop: () => Promise<void>) => Promise<void>;

/** How long to wait for a process that is expected to fail. Longer than a kubelet needs to start it once. */
const briefWaitMs = 10_000;

/**
 * Stops a process and returns the new instance that replaces it. Starts the new instance if none appears automatically.
 * @throws AppError `bounce-failed` on timeout
 */
export async function replaceProcess(
  context: RunContext,
  live: LiveNodePorts,
  replacement: ProcessReplacement,
): Promise<ProcessInstance> {
  const { consumer, timeoutSeconds } = replacement.step;
  const returns = live.processes.restartsAutomatically(consumer);
  if (isDown(replacement.instances) && (await live.processes.isAboutToStart?.(consumer)) === true) {
    const started = await untilReturned(context, live, { ...replacement, timeoutMs: slowReturnMs });
    if (started) return started;
  }
  const kubeletUpMs = context.memory.beforeKubelet.get(replacement.step.id)?.kubeletUpMs;
  if (kubeletUpMs !== undefined && !replacement.instances.some(({ state }) => state === "running")) {
    const timeoutMs = kubeletUpMs + kubeletStartsPodsMs - live.timer.elapsedMs();
    const started = await untilReturned(context, live, {
      step: replacement.step,
      before: replacement.before,
      timeoutMs,
    });
    if (started) return started;
  }
  const { aroundStop = (stop) => stop() } = replacement;
  await aroundStop(() => stopOrRevive(context, live, replacement));
  const first = await untilReturned(context, live, {
    ...replacement,
    timeoutMs: returns ? returnMs : await restartTimeoutMs(live, replacement.step),
  });
  if (first) return first;
  if (returns) {
    await context.lock.fence();
    await live.processes.revive(consumer, { timeoutSeconds });
  }
  const second = await untilReturned(context, live, { ...replacement, timeoutMs: timeoutSeconds * 1000 });
  if (second) return second;
  throw new AppError("bounce-failed", {
    consumer,
    stage: "return",
    where: consumer,
    reason: makeReason("no-new-process"),
    ...(await findSupervisor(live, replacement.step)),
    ...(returns && { isStaticPod: true }),
    ...findManifestCopies(context, replacement.step),
    ...eventNode(context, replacement.step.id),
  });
}

/**
 * Restarts a process that will probably not start, because a rollback restored unusable certificate files (for example, expired
 * ones). Waits briefly and does not retry. Returns undefined if no new instance appears.
 */
export async function restartWithoutRetry(
  context: RunContext,
  live: LiveNodePorts,
  replacement: Omit<ProcessReplacement, "help">,
): Promise<ProcessInstance | undefined> {
  await stopOrRevive(context, live, replacement);
  return untilReturned(context, live, { ...replacement, timeoutMs: briefWaitMs });
}

async function stopOrRevive(
  context: RunContext,
  live: LiveNodePorts,
  { step, instances, expiredInstances }: Omit<ProcessReplacement, "help">,
): Promise<void> {
  const { consumer, timeoutSeconds } = step;
  const isStopped = instances.length > 0 && live.processes.restartsAutomatically(consumer);
  const graceSeconds = isStopped ? await gracePeriod(context, live, step) : null;
  // The lock may have been taken over during the waits and probes since the caller checked it.
  await context.lock.fence();
  if (graceSeconds === null)
    await live.processes.revive(consumer, {
      timeoutSeconds,
      ...(expiredInstances && { expiredInstances }),
      ...(step.reloadsUnit && { reloadsUnit: true }),
      // Open watches keep an API server running for a minute after it has closed its port.
      ...(consumer === "kube-apiserver" && step.unit !== undefined && { graceSeconds: step.graceSeconds }),
      // etcd notifies systemd only once it has a quorum, for which it may need the later steps of a recovery.
      ...(isMovedUnit(step) && step.health.form === "none" && { skipsReadiness: true }),
    });
  else await stopIfThere(live, consumer, graceSeconds);
  await context.ports.failpoints.hit("run.after-stop");
}

/**
 * Returns the seconds to wait between SIGTERM and SIGKILL. The grace period is skipped if clients reject the server or none of
 * its endpoints is reachable: such a server has no requests to finish, and an API server that waits for etcd ignores SIGTERM for
 * up to 20 s. etcd always gets its full grace period, because it has data to write.
 */
export async function gracePeriod(
  context: RunContext,
  live: LiveNodePorts,
  { consumer, graceSeconds, demands, health, commands, isOutOfService }: ProcessReplacement["step"],
): Promise<number> {
  if (consumer === "etcd" || demands.length === 0) return graceSeconds;
  if (isOutOfService !== true) {
    const { shortTimeoutProbes: probes = live.probes } = live;
    const [served, healthFailure] = await Promise.all([
      Promise.all(demands.map(({ endpoint }) => probes.served(endpoint, context.signal))),
      health.form === "http" ? probes.checkHealth(health.endpoint, health.path, context.signal) : undefined,
    ]);
    const mayHang = isRecovery(context) && healthFailure !== null;
    const isOut = (one: ServedFacts): boolean =>
      one.state === "bad" || (one.state === "unknown" && one.isSilent === true && mayHang);
    if (!served.every(isOut)) return graceSeconds;
  }
  // For an operator's custom stop command, the grace period is its timeout.
  return commands?.stop === undefined ? 0 : Math.min(graceSeconds, 1);
}

/** Checks whether the plan has evidence of an outage. Otherwise, a listener that misses a short timeout may only be busy. */
function isRecovery({ plan: { nodes, decisions }, memory }: RunContext): boolean {
  if (nodes !== undefined) return nodes.order === "outage" && !memory.isOutageOver;
  return decisions.some(({ reasons }) => reasons.some(({ code }) => code === "expired"));
}

/** Stops a process, and ignores the error if the process does not exist. */
export async function stopIfThere(
  { processes }: LiveNodePorts,
  consumer: string,
  graceSeconds: number,
): Promise<void> {
  try {
    await processes.stop(consumer, { graceSeconds });
  } catch (error) {
    if (!isAppError(error, "process-not-found")) throw error;
  }
}

interface SuccessorWait extends Pick<ProcessReplacement, "step" | "before"> {
  readonly help?: BackOffClearer;
  readonly timeoutMs: number;
}

/** Waits a limited time for the kubelet to replace a static pod that was just stopped. */
export async function awaitSuccessor(
  context: RunContext,
  live: LiveNodePorts,
  replacement: Pick<ProcessReplacement, "step" | "before">,
): Promise<void> {
  if (live.processes.restartsAutomatically(replacement.step.consumer))
    await untilReturned(context, live, { ...replacement, timeoutMs: returnMs });
}

/** Waits for a successor. @throws the signal's reason; the supervisor or the next command then starts the stopped process */
async function untilReturned(
  context: RunContext,
  { processes, timer }: LiveNodePorts,
  { step, before, help, timeoutMs }: SuccessorWait,
): Promise<ProcessInstance | undefined> {
  const { last } = await poll(
    async ({ waitedMs }) => {
      const { instances } = await processes.observe(step.consumer);
      const successor = findRunningSuccessor(instances, before);
      if (!successor && waitedMs < timeoutMs) await help?.seen(instances);
      return successor;
    },
    {
      timer,
      signal: context.signal,
      timeoutMs: () => (help?.keepsCrashing() ? 0 : timeoutMs),
      intervalMs: pollMs,
      until: Boolean,
    },
  );
  return last;
}

/** Checks whether the step's pod was deleted after planning. If so, no container of that pod will start again. */
export async function isPodGone(
  { processes }: LiveNodePorts,
  { consumer, pod }: RestartStep,
): Promise<boolean> {
  return pod?.namespace !== undefined && (await processes.observe(consumer)).instances.length === 0;
}

/**
 * Returns a running instance of a restarted process. `before` holds the ids of the instances from before the restart, which are
 * ignored.
 */
export function findRunningSuccessor(
  instances: readonly ProcessInstance[],
  before: readonly string[],
): ProcessInstance | undefined {
  return instances.find(({ id, state }) => state === "running" && !before.includes(id));
}
