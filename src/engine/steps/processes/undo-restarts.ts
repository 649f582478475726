// Rolls back `bounce` steps.
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, type ErrorParams } from "../../../core/model/errors.ts";
import { bad } from "../../../core/model/observation.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import { noReason } from "../../../core/model/reason.ts";
import { installSteps, issueSteps, swapSteps } from "../../../core/plan/common/steps.ts";
import { noSuccessor } from "../../journal/derive-run.ts";
import { touchedNodes } from "../../journal/touched-nodes.ts";
import type { LiveNodePorts } from "../../ports/live.ts";
import type { ProcessInstance } from "../../ports/node-processes.ts";
import { poll } from "../../ports/poll.ts";
import { leaveEndpoints } from "../../run/endpoints/membership.ts";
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
import type { PreparedUndo } from "../step-handler.ts";
import { createBackOffClearer } from "./back-off.ts";
import { awaitChangedManifest, isManifestChanged, findStartedByKubelet } from "./changed-manifest.ts";
import { duringShutdown } from "./drain.ts";
import { remainingEtcdStartMs } from "./etcd-start.ts";
import { releasePredecessorLease } from "./leader-election.ts";
import {
  checkProcessHealth,
  checkServedCertificate,
  type FailedLiveCheck,
  healthPolling,
} from "./live-checks.ts";
import { isMovedUnit } from "./moved-unit.ts";
import { isProcessError, findSupervisor } from "./process-errors.ts";
import { guardQuorum } from "./quorum-guard.ts";
import {
  type AroundStop,
  replaceProcess,
  isPodGone,
  restartWithoutRetry,
  reportProcessState,
  restartTimeoutMs,
} from "./replace-process.ts";

/**
 * Prepares the process restarts of a rollback, which make the processes load the restored files. Nothing is restarted if the run
 * wrote no files. A restart does not fail on a health check, because the restored certificates may have expired. If one process
 * fails to start, the others are still restarted, and all failures are reported at the end.
 */
export async function prepareUndoRestarts(
  context: RunContext,
  steps: readonly RestartStep[],
): Promise<PreparedUndo> {
  const view = currentRunView(context);
  const wrote = swapSteps(context.plan).some(({ id }) => view.steps.get(id)?.intent === true);
  const touched = await touchedNodes(context, view);
  // Read this now: restoring the files clears the `reloaded` effect from the run's state.
  const reloaded = new Set(steps.filter(({ id }) => view.steps.get(id)?.effect === "reloaded"));
  const begun = steps.filter((step) => {
    const record = view.steps.get(step.id);
    if (record?.undone === true) return false;
    return (
      touched.has(nodeOf(context, step.id)) ||
      isManifestChanged(context, step) ||
      (wrote && (reloaded.has(step) || (record?.instances ?? null) !== null))
    );
  });
  return {
    restored: [],
    leftAlone: [],
    run: async () => {
      // The kubelet stops an API server as soon as its manifest is restored.
      for (const step of begun)
        if (context.plan.nodes?.routing && step.when === "always" && (await keepsServing(context, step)))
          await leaveEndpoints(context, nodeOf(context, step.id));
    },
    afterRestore: async () => {
      // Restart the kubelet last: it may fail to start with expired certificates, and no static pod starts without it.
      const failures: RestartFailure[] = [];
      // A moved etcd unit comes first, because the restored API server connects to its old address.
      const rank = (step: RestartStep): number =>
        step.consumer === "kubelet" ? 1 : isMovedUnit(step) ? -1 : 0;
      context.memory.beforeKubelet.clear();
      const pending = new Set(begun.toReversed().toSorted((one, other) => rank(one) - rank(other)));
      for (const step of pending) {
        checkSignal(context);
        if (reloaded.has(step) && (await reloadsPreviousFiles(context, step))) continue;
        const restart = (await keepsServing(context, step))
          ? restartApiServer(context, step, pending)
          : tryRestart(context, step, withHandover(context, nodeOf(context, step.id), step.consumer));
        failures.push(...(await restart));
      }
      if (failures.length > 0) throw new AppError("rebounce-failed", { failures });
    },
    discard: async () => {},
  };
}

/**
 * Waits for a process that loaded its new files without a restart to load the restored ones too. Returns false if it needs a
 * restart. An API server before 1.23 takes up to a minute.
 */
async function reloadsPreviousFiles(context: RunContext, step: RestartStep): Promise<boolean> {
  // Do not restart a process that still serves a valid certificate if it would load an expired one.
  if (
    context.ports.live === undefined ||
    failsWithRestoredFiles(context, step) ||
    restoresExpired(context, step)
  )
    return true;
  const live = livePortsForStep(context, step);
  const findRenewed = async (): Promise<FailedLiveCheck | null> => {
    for (const expectation of step.demands.filter(({ slot }) => slot !== null)) {
      const found = await checkServedCertificate(context, live, expectation);
      if (found?.state !== "bad") return found ?? { ...bad(noReason), what: "served", where: expectation.id };
    }
    return null;
  };
  if ((await findRenewed()) === null) return true;
  reportProcessState(context, step, "reloading");
  const { isTimedOut } = await poll(
    findRenewed,
    healthPolling(live, step.reloadSeconds * 1000, context.signal),
  );
  checkSignal(context);
  return !isTimedOut;
}

function restoresExpired({ plan, ports }: RunContext, { demands }: RestartStep): boolean {
  return [...issueSteps(plan), ...installSteps(plan)].some(
    ({ slot, old }) =>
      demands.some((expectation) => expectation.slot === slot) &&
      (old === null || isExpired(old, ports.clock.now())),
  );
}

type RestartFailure = ErrorParams["rebounce-failed"]["failures"][number];

/** Checks whether the step restarts an API server that may be healthy, and that also works with the restored files. */
async function keepsServing(context: RunContext, step: RestartStep): Promise<boolean> {
  if (step.consumer !== "kube-apiserver" || context.ports.live === undefined) return false;
  if (failsWithRestoredFiles(context, step) || restoresExpired(context, step)) return false;
  return step.health.form !== "none" && (await checkHealth(context, step))?.state !== "bad";
}

export function checkHealth(context: RunContext, step: RestartStep): Promise<FailedLiveCheck | null> {
  const { consumer, health: check, access } = step;
  return checkProcessHealth(context, livePortsForStep(context, step), { consumer, check, access });
}

/**
 * Restarts a serving API server as a run does: its etcd, which is removed from `pending`, restarts while it shuts down. The next
 * node waits until it is healthy. If it stays unhealthy, the rollback continues, and its final health check reports that.
 */
async function restartApiServer(
  context: RunContext,
  step: RestartStep,
  pending: Set<RestartStep>,
): Promise<readonly RestartFailure[]> {
  const live = livePortsForStep(context, step);
  const etcd = [...pending].find(({ drains }) => drains === step.id);
  const failures: RestartFailure[] = [];
  const aroundStop: AroundStop | undefined =
    etcd &&
    ((stop) =>
      duringShutdown(live, { step, graceSeconds: step.graceSeconds, stop }, async () => {
        pending.delete(etcd);
        failures.push(...(await tryRestart(context, etcd)));
      }));
  await leaveEndpoints(context, nodeOf(context, step.id));
  await closeApiPort(context, step);
  const own = await tryRestart(context, step, aroundStop);
  failures.push(...own);
  if (failures.length === 0)
    await poll(
      () => checkHealth(context, step),
      healthPolling(
        live,
        remainingEtcdStartMs(context) + (await restartTimeoutMs(live, step)),
        context.signal,
      ),
    );
  await openApiPort(context, nodeOf(context, step.id));
  return failures;
}

/**
 * Restarts a process and returns its failure, if any. A failure is not returned if the process cannot work with its old files or
 * already failed in an earlier attempt. It then no longer keeps the rollback open, and the final health check reports it as down.
 */
async function tryRestart(
  context: RunContext,
  step: RestartStep,
  aroundStop?: AroundStop,
): Promise<readonly RestartFailure[]> {
  const { undoIntent = false, failed = null } = currentRunView(context).steps.get(step.id) ?? {};
  const isLastTry = failsWithRestoredFiles(context, step) || (undoIntent && failed !== null);
  try {
    await restartProcess(context, step, aroundStop);
    return [];
  } catch (error) {
    if (!isProcessError(error)) throw error;
    const { id, consumer } = step;
    await context.journal.append({ type: "failed", step: id, code: error.code, detail: error.message });
    context.emit({
      type: "step-failed",
      step: id,
      code: error.code,
      ...(isLastTry && { staysDown: consumer }),
    });
    if (!isLastTry)
      return [
        {
          consumer,
          reason: toFailureReason(error),
          ...(await findSupervisor(livePortsForStep(context, step), step)),
          ...eventNode(context, step.id),
        },
      ];
    await context.journal.append({ type: "undone", step: id, sha256: noSuccessor });
    return [];
  }
}

/** Returns true if the process cannot work with the restored files. */
function failsWithRestoredFiles(context: RunContext, { id, consumer }: RestartStep): boolean {
  const node = nodeOf(context, id);
  const dead = context.memory.outlook?.dead ?? [];
  return dead.some((each) => each.node === node && each.consumer === consumer);
}

async function restartProcess(
  context: RunContext,
  step: RestartStep,
  aroundStop?: AroundStop,
): Promise<void> {
  const { journal, ports, lock } = context;
  // Without a running node (`--root` without `--probe`), only files are restored.
  if (ports.live === undefined) return;
  const live = livePortsForStep(context, step);
  const node = nodeOf(context, step.id);
  await live.processes.restore();
  await journal.append({ type: "undo-intent", step: step.id });
  await ports.failpoints.hit("rollback.before-rebounce");
  if ((step.isRestartedByKubelet && step.failsAfterRollback) || (await isPodGone(live, step))) {
    await journal.append({ type: "undone", step: step.id, sha256: noSuccessor });
    return;
  }
  await awaitChangedManifest(context, live, step);
  const { instances } = await live.processes.observe(step.consumer);
  const { original = null } = currentRunView(context).steps.get(step.id) ?? {};
  const survivor = instances.find(({ id, state }) => state === "running" && original?.includes(id) === true);
  if (survivor && step.when === "always" && original !== null && !isManifestChanged(context, step)) {
    // The restart was recorded but never happened, so the running instance has only loaded the old files.
    await journal.append({ type: "undone", step: step.id, sha256: survivor.id });
    return;
  }
  const started = findStartedByKubelet(step, instances);
  if (started) {
    await journal.append({ type: "undone", step: step.id, sha256: started.id });
    return acknowledgeSuccessor(context, step, started);
  }
  const isUp = instances.some(({ state }) => state === "running");
  // The operator has accepted that this member stays down. The kubelet would stop a static pod without a check too.
  const isLeftDown = isMovedUnit(step) && step.failsAfterRollback === true;
  if (step.consumer === "etcd" && isUp && !isLeftDown) await guardQuorum(context, step, node);
  await lock.fence(node);
  reportProcessState(context, step, isUp ? "stopping" : "down");
  const successor = await restartAfterRestore(context, live, { step, instances, aroundStop });
  await ports.failpoints.hit("rollback.after-rebounce");
  await journal.append({ type: "undone", step: step.id, sha256: successor?.id ?? noSuccessor });
  if (successor) await acknowledgeSuccessor(context, step, successor);
}

/** Reports that the process is running again, and lets it become leader without waiting for the old lease to expire. */
async function acknowledgeSuccessor(
  context: RunContext,
  step: RestartStep,
  successor: ProcessInstance,
): Promise<void> {
  reportProcessState(context, step, "returned");
  if (!failsWithRestoredFiles(context, step)) await releasePredecessorLease(context, step, successor);
}

interface RestoredProcess {
  readonly step: RestartStep;
  readonly instances: readonly ProcessInstance[];
  readonly aroundStop: AroundStop | undefined;
}

/** Restarts the process. Returns undefined only if it cannot work with its files and does not come back promptly. */
function restartAfterRestore(
  context: RunContext,
  live: LiveNodePorts,
  { step, instances, aroundStop }: RestoredProcess,
): Promise<ProcessInstance | undefined> {
  const replacement = {
    step,
    before: instances.map((instance) => instance.id),
    instances,
    aroundStop,
  };
  return failsWithRestoredFiles(context, step)
    ? restartWithoutRetry(context, live, replacement)
    : replaceProcess(context, live, { ...replacement, help: createBackOffClearer(context, live, step) });
}
