// Frees a kubelet that does not start etcd because it is waiting for the API server, which in turn is waiting for etcd.
//
// A kubelet that has not reached the API since it started creates a mirror pod before it starts a static pod. An API server
// without etcd accepts that request and does not respond. Stopping the API server makes the request fail, and the kubelet
// continues.
import { hasReached } from "../../../core/model/observation.ts";
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import { listRestartSteps, planOfNode } from "../../../core/plan/common/steps.ts";
import type { LiveNodePorts } from "../../ports/live.ts";
import { nodeOf, type RunContext, currentRunView } from "../../run/run-context.ts";
import type { BackOffClearer } from "./back-off.ts";
import { checkProcessHealth } from "./live-checks.ts";
import { stopIfThere, reportProcessState } from "./replace-process.ts";

/** A kubelet that is not blocked replaces a stopped static pod within about three seconds. */
const blockedAfterMs = 8000;

/**
 * Wraps `help`, which is called while waiting for a restarted process, to resolve a deadlock: the kubelet does not start etcd
 * because it is waiting for the API server, which is waiting for etcd. The wrapper stops the API server so that the kubelet's
 * request fails. It does so only if the API server is unhealthy and the plan may restart it anyway.
 */
export function withKubeletRelease(
  context: RunContext,
  { live, step }: { readonly live: LiveNodePorts; readonly step: RestartStep },
  help: BackOffClearer,
): BackOffClearer {
  if (step.consumer !== "etcd" || !live.processes.restartsAutomatically("etcd")) return help;
  let waitingSince: number | undefined;
  let isTried = false;
  return {
    ...help,
    async seen(instances) {
      await help.seen(instances);
      waitingSince ??= live.timer.elapsedMs();
      if (isTried || live.timer.elapsedMs() - waitingSince < blockedAfterMs) return;
      isTried = true;
      const apiServer = findPendingApiServer(context, step);
      if (apiServer !== undefined) await stopIfHanging(context, live, apiServer);
    },
  };
}

function findPendingApiServer(context: RunContext, etcd: RestartStep): RestartStep | undefined {
  return listRestartSteps(planOfNode(context.plan, nodeOf(context, etcd.id))).find(
    ({ id, consumer, workload }) =>
      consumer === "kube-apiserver" &&
      workload === undefined &&
      (currentRunView(context).steps.get(id)?.effect ?? null) === null,
  );
}

async function stopIfHanging(context: RunContext, live: LiveNodePorts, step: RestartStep): Promise<void> {
  const { id, consumer, health: check } = step;
  // A kubelet of an older version is slow after its own start for a different reason. Stopping the API server then would make its
  // attempt to start etcd fail.
  if (
    !live.processes.restartsAutomatically(consumer) ||
    (await live.processes.isAboutToStart?.("etcd")) === true
  )
    return;
  const { instances } = await live.processes.observe(consumer);
  if (!instances.some(({ state }) => state === "running")) return;
  const failure = await checkProcessHealth(context, live, { consumer, check, access: null });
  if (failure === null || !hasReached(failure)) return;
  // The API server's own step then waits for the successor, and does not restart it again.
  await context.journal.append({ type: "bounce-begun", step: id, instances: instances.map((one) => one.id) });
  await context.lock.fence(nodeOf(context, id));
  reportProcessState(context, step, "stopping");
  await stopIfThere(live, consumer, step.commands?.stop === undefined ? 0 : 1);
}
