// Step kind `drain`. The kubelet restarts etcd as soon as its manifest is replaced, so the quorum must be checked and the API server
// taken out of service before that, instead of in etcd's restart step.
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import type { SwapStep } from "../../../core/model/plan/plan.ts";
import type { DrainStep } from "../../../core/model/plan/reconfiguration.ts";
import { poll } from "../../ports/poll.ts";
import { leaveEndpoints } from "../../run/endpoints/membership.ts";
import {
  type RunContext,
  currentRunView,
  livePortsForStep,
  nodeOf,
  checkSignal,
} from "../../run/run-context.ts";
import { isBegun } from "../api/object-backups.ts";
import { swap } from "../files/swap.ts";
import { isManifestChanged } from "../processes/changed-manifest.ts";
import { whileDrained } from "../processes/drain.ts";
import { remainingEtcdStartMs } from "../processes/etcd-start.ts";
import { healthPolling } from "../processes/live-checks.ts";
import { guardQuorum, handOverLeadership } from "../processes/quorum-guard.ts";
import { reportProcessState, stopIfThere } from "../processes/replace-process.ts";
import { restartHandler } from "../processes/restart.ts";
import { checkHealth } from "../processes/undo-restarts.ts";
import { nothingToUndo } from "../step-handler.ts";
import { defineReconfigurationStep, forEachStep } from "./define-step.ts";

/** Time for load balancers to notice the API server of the previous node, and for the requests that an election has delayed. */
const settleMs = 10_000;

export const drainHandler = defineReconfigurationStep<DrainStep>(replaceWhileDrained, {
  async prepareUndo(context, steps) {
    const due = steps.filter(
      (step) =>
        step.isForRollback &&
        context.ports.live &&
        isManifestChanged(context, findNodeSteps(context, step).etcd),
    );
    return {
      ...(await nothingToUndo()),
      run: forEachStep(context, due, stopBeforeRestore),
      afterRestore: forEachStep(context, due, awaitApiServer),
    };
  },
});

interface NodeSteps {
  readonly swaps: readonly SwapStep[];
  readonly etcd: RestartStep;
  /** Undefined if the API server has other etcd endpoints and keeps running. */
  readonly apiServer: RestartStep | undefined;
}

/** Returns the other steps of the node in the same phase. */
function findNodeSteps({ plan }: RunContext, { id }: DrainStep): NodeSteps {
  const own =
    plan.phases.flatMap(({ nodes }) => nodes).find(({ steps }) => steps.some((step) => step.id === id))
      ?.steps ?? [];
  const restarts = own.filter((step) => step.kind === "bounce").filter(({ when }) => when === "always");
  const etcd = restarts.find(({ consumer }) => consumer === "etcd");
  if (etcd === undefined) throw new TypeError(`${id} belongs to no restart of etcd`);
  return {
    etcd,
    swaps: own.filter((step) => step.kind === "swap"),
    apiServer: restarts.find(({ consumer }) => consumer === "kube-apiserver"),
  };
}

/** Replaces the node's files and restarts etcd. The steps that follow find this work in the journal. */
async function replaceWhileDrained(context: RunContext, step: DrainStep): Promise<void> {
  const { swaps, etcd, apiServer } = findNodeSteps(context, step);
  const [live, node] = [livePortsForStep(context, step), nodeOf(context, step.id)];
  const { instances } = await live.processes.observe("etcd");
  if (
    currentRunView(context).steps.get(etcd.id)?.effect != null ||
    !instances.some(({ state }) => state === "running")
  )
    return;
  await settle(context, step);
  await guardQuorum(context, step, node);
  if (apiServer === undefined || etcd.failsAfterRollback) return;
  await context.lock.fence(node);
  await whileDrained(context, { live, etcd: { ...etcd, drains: apiServer.id } }, async () => {
    // Another member may have failed while the API server was finishing its requests.
    await guardQuorum(context, step, node);
    await swap.apply(context, swaps);
    await restartHandler.apply(context, [etcd]);
  });
}

async function settle(context: RunContext, step: DrainStep): Promise<void> {
  await handOverLeadership(context, nodeOf(context, step.id));
  await livePortsForStep(context, step).timer.sleep(settleMs, context.signal);
  checkSignal(context);
}

async function stopBeforeRestore(context: RunContext, step: DrainStep): Promise<void> {
  const { swaps, etcd, apiServer } = findNodeSteps(context, step);
  const node = nodeOf(context, step.id);
  if (!swaps.some((one) => one.object === etcd.changedManifest && isBegun(context, one))) return;
  await settle(context, step);
  if (apiServer === undefined || (await checkHealth(context, apiServer))?.state === "bad") return;
  await leaveEndpoints(context, node);
  await context.lock.fence(node);
  reportProcessState(context, apiServer, "stopping");
  await stopIfThere(livePortsForStep(context, step), apiServer.consumer, apiServer.graceSeconds);
  await guardQuorum(context, step, node);
}

/** Delays the next node of a rollback. If the API server stays unhealthy, the final health check reports that. */
async function awaitApiServer(context: RunContext, step: DrainStep): Promise<void> {
  const { apiServer } = findNodeSteps(context, step);
  if (apiServer === undefined || apiServer.failsAfterRollback) return;
  await poll(
    () => checkHealth(context, apiServer),
    healthPolling(
      livePortsForStep(context, step),
      remainingEtcdStartMs(context) + apiServer.timeoutSeconds * 1000,
      context.signal,
    ),
  );
}
