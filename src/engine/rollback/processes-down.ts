// Checks the health of every process in the plan after a rollback has restored the old files.
import { sortByRestartOrder } from "../../core/checks/nodes/consumers.ts";
import type { HealthCheck } from "../../core/model/cluster/live.ts";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { EtcdAccess } from "../../core/model/plan/live-step.ts";
import { type Reason, noReason } from "../../core/model/reason.ts";
import type { DownProcess, NodeProcess, RollbackImpact } from "../../core/model/run/rollback-impact.ts";
import { allSteps } from "../../core/plan/common/steps.ts";
import type { LiveNodePorts } from "../ports/live.ts";
import { poll } from "../ports/poll.ts";
import { livePortsForNode, nodeOf, type RunContext } from "../run/run-context.ts";
import { remainingEtcdStartMs } from "../steps/processes/etcd-start.ts";
import { checkProcessHealth, healthPolling } from "../steps/processes/live-checks.ts";

/** An API server that has just started needs time to become healthy. */
const maxWaitMs = 60_000;

interface ProcessToCheck extends NodeProcess {
  readonly check: HealthCheck;
  readonly access: EtcdAccess | null;
}

/**
 * Returns the processes that are down after a rollback, or null if the run only changes files. Waits in parallel for the
 * processes that are expected to recover, and checks the remaining processes once. If the run is aborted during the wait,
 * processes that are still unhealthy are reported as down.
 */
export async function findDownProcesses(context: RunContext): Promise<readonly DownProcess[] | null> {
  if (!context.ports.live) return null;
  const { outlook } = context.memory;
  const toCheck = listProcessesToCheck(context);
  const order = sortByRestartOrder([...new Set(toCheck.map(({ consumer }) => consumer))]);
  const down = await Promise.all(toCheck.map((each) => checkProcess(context, each, outlook)));
  return down.flat().toSorted((a, b) => order.indexOf(a.consumer) - order.indexOf(b.consumer));
}

/** Returns each process once. The `prove-live` steps also list those that are not restarted. */
function listProcessesToCheck(context: RunContext): readonly ProcessToCheck[] {
  const all = allSteps(context.plan).flatMap((step): readonly ProcessToCheck[] => {
    if (step.kind === "bounce") {
      const { consumer, health: check, access } = step;
      return [{ node: nodeOf(context, step.id), consumer, check, access }];
    }
    if (step.kind !== "prove-live") return [];
    const node = nodeOf(context, step.id);
    return step.health.map(({ consumer, check }) => ({ node, consumer, check, access: step.access }));
  });
  return [...new Map(all.map((each) => [`${each.node} ${each.consumer}`, each])).values()];
}

async function checkProcess(
  context: RunContext,
  { node, consumer, check, access }: ProcessToCheck,
  impact: RollbackImpact | null,
): Promise<readonly DownProcess[]> {
  const isExpected = (impact?.dead ?? []).some((each) => each.node === node && each.consumer === consumer);
  const reason = await awaitProcessHealth(context, { node, consumer, check, access }, isExpected);
  // A process with an expired certificate may respond to Perennial, which pins its key, but fail for every other client.
  return reason === null && !isExpected ? [] : [{ node, consumer, reason: reason ?? noReason, isExpected }];
}

async function awaitProcessHealth(
  context: RunContext,
  { node, consumer, check, access }: ProcessToCheck,
  isExpected: boolean,
): Promise<Reason | null> {
  try {
    const live = livePortsForNode(context, node);
    const { shortTimeoutProbes: probes = live.probes } = live;
    const probePorts: LiveNodePorts = isExpected ? { ...live, probes } : live;
    const etcdMs = consumer === "etcd" || consumer === "kube-apiserver" ? remainingEtcdStartMs(context) : 0;
    const { last: failure } = await poll(
      () => checkProcessHealth(context, probePorts, { consumer, check, access }),
      {
        waitingFor: { kind: "healthy", node, subject: consumer },
        ...healthPolling(live, isExpected ? 0 : etcdMs + maxWaitMs),
        // The rollback has finished, so a signal only shortens this wait.
        until: (found) => found === null || context.signal?.aborted === true,
      },
    );
    return failure?.reason ?? null;
  } catch (error) {
    // Report an unreachable node instead of throwing: the rollback itself has finished.
    if (isAppError(error)) return toFailureReason(error);
    throw error;
  }
}
