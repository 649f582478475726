// Verifies that the scheduler and the controller-manager have a leader. Without one, no pod is scheduled or replaced.
//
// A lease has a leader if it is renewed after the first read. A restarted process becomes leader once its predecessor's lease is
// released or has expired, which takes 15 s. The check fails after two lease durations plus a margin.
import { findConsumerKind } from "../../../core/checks/nodes/consumers.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { RestartStep, VerifyLiveStep } from "../../../core/model/plan/live-step.ts";
import { type Reason, makeReason } from "../../../core/model/reason.ts";
import { listRestartSteps } from "../../../core/plan/common/steps.ts";
import type { LeaderLease, LeasesRequest } from "../../ports/live.ts";
import type { ProcessInstance } from "../../ports/node-processes.ts";
import { poll } from "../../ports/poll.ts";
import { livePortsForStep, nodeOf, type RunContext } from "../../run/run-context.ts";
import { adminAccessFor, asAdmin } from "./admin-api.ts";

const retryMs = 500;
/** Short, because an old cluster stores the lock in an Endpoints object, which is not watched. */
const watchMs = 3000;
/**
 * Added to two lease durations: 30 s for an API server that has just started, and 60 s for a scheduler that kept running without it.
 * A scheduler fills its caches before it asks for the lease, and client-go's reflectors back off for up to 60 s.
 */
const marginMs = 90_000;

/**
 * Waits until each leader-elected component that this run restarts has a leader. Does nothing without API access.
 * @throws AppError `live-proof-failed`, `interrupted`
 */
export async function verifyLeaders(context: RunContext, step: VerifyLiveStep): Promise<void> {
  const consumers = [
    ...new Set(
      listRestartSteps(context.plan).flatMap(({ consumer }) =>
        findConsumerKind(consumer)?.usesLeaderElection === true ? [consumer] : [],
      ),
    ),
  ];
  const { timer, api } = livePortsForStep(context, step);
  if (consumers.length === 0 || step.api === null || api.leases === undefined) return;
  const first = new Map<string, LeaderLease>();
  const findLate = (leases: readonly LeaderLease[]): readonly LeaderLease[] => {
    for (const lease of leases) if (!first.has(lease.consumer)) first.set(lease.consumer, lease);
    return leases.filter((lease) => !isRenewed(lease, first.get(lease.consumer)));
  };
  const { last, isTimedOut } = await poll(
    async () => {
      const response = await readLeases(context, step, {
        consumers,
        wait: { until: (leases) => findLate(leases).length === 0, timeoutMs: watchMs },
      });
      const leases = "failure" in response ? [] : response.leases;
      return { response, leases, late: findLate(leases) };
    },
    {
      waitingFor: { kind: "leaders", subject: consumers.join(", ") },
      timer,
      signal: context.signal,
      timeoutMs: ({ leases }) =>
        Math.max(0, ...leases.map(({ durationSeconds }) => durationSeconds * 2000)) + marginMs,
      intervalMs: retryMs,
      until: ({ response, late }) => !("failure" in response) && late.length === 0,
    },
  );
  if (isTimedOut) throw notLed(last.response, last.late);
  if (last.leases.length > 0)
    context.emit({ type: "leading", consumers: last.leases.map(({ consumer }) => consumer) });
}

type QueryResult = { readonly leases: readonly LeaderLease[] } | { readonly failure: Reason };

async function readLeases(
  context: RunContext,
  step: VerifyLiveStep,
  request: Pick<LeasesRequest, "consumers" | "wait">,
): Promise<QueryResult> {
  const { api } = livePortsForStep(context, step);
  if (step.api === null) return { leases: [] };
  const response = await asAdmin(
    context,
    step.api,
    async (login) => (await api.leases?.({ ...login, ...request }, context.signal)) ?? { leases: [] },
  );
  return response ?? { failure: makeReason("does-not-exist", { name: step.api.kubeconfig }) };
}

/**
 * Releases the leader election Lease that a restarted component still holds from before its restart, so that a new leader is
 * elected sooner. Errors are ignored, because the Lease expires anyway.
 */
export async function releasePredecessorLease(
  context: RunContext,
  step: RestartStep,
  { startedAt }: ProcessInstance,
): Promise<void> {
  const { consumer, workload } = step;
  if (findConsumerKind(consumer)?.usesLeaderElection !== true || workload !== undefined || startedAt === null)
    return;
  const access = adminAccessFor(context, step);
  if (access === null) return;
  const { api } = livePortsForStep(context, step);
  const predecessor = { consumer, node: nodeOf(context, step.id), successorStartedAt: startedAt };
  await asAdmin(context, access, async (login) =>
    api.releaseLease?.({ ...login, ...predecessor }, context.signal),
  );
}

/** Returns true if the lease has changed since the first poll. This avoids comparing the clocks of two machines. */
function isRenewed({ holder, renewed }: LeaderLease, first: LeaderLease | undefined): boolean {
  return holder !== "" && first !== undefined && renewed !== first.renewed;
}

function notLed(response: QueryResult, [first]: readonly LeaderLease[]): AppError<"live-proof-failed"> {
  if ("failure" in response)
    return new AppError("live-proof-failed", { where: "kube-apiserver", reason: response.failure });
  const { consumer = "", renewed = "", holder = "" } = first ?? {};
  const reason = makeReason("no-leader", { time: renewed, holder });
  return new AppError("live-proof-failed", { where: consumer, reason });
}
