// Step kind `ready`: waits until enough kubelets report to the API server, and records their number.
//
// A node counts if it is Ready and has sent a heartbeat since the last restart, so the step never passes on old status. It passes
// when all nodes count, or when enough do after the settle time. It does not wait that long for workers that have already failed.
// Otherwise it fails at the timeout.
import { isClient } from "../../../core/checks/nodes/consumers.ts";
import { countRequiredNodes, evaluateNodeReadiness } from "../../../core/checks/nodes/readiness.ts";
import type { NodeReport, Readiness, ReadyCount } from "../../../core/model/cluster/readiness.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { ReadyStep } from "../../../core/model/plan/live-step.ts";
import { type Reason, joinReasons, makeReason, noReason } from "../../../core/model/reason.ts";
import { allSteps, listNodeSteps } from "../../../core/plan/common/steps.ts";
import type { Wait } from "../../ports/live.ts";
import { poll } from "../../ports/poll.ts";
import {
  checkSignal,
  livePortsForStep,
  nodeOf,
  type RunContext,
  currentRunView,
} from "../../run/run-context.ts";
import { nothingToUndo, type StepHandler } from "../step-handler.ts";
import { queryAsAdmin } from "./admin-api.ts";

/** The nodes are listed again after this time, in case a watch has stalled. */
const watchMs = 15_000;
/** The pause before the nodes are listed again. */
const retryMs = (nodes: number): number => (nodes > 50 ? 1500 : 500);

export const ready: StepHandler<ReadyStep> = {
  changesLive: false,
  apply: passAll,
  recover: passRest,
  prepareUndo: nothingToUndo,
};

/**
 * Records the latest kubelet heartbeat of each node, once the API servers have restarted. The run later waits for newer
 * heartbeats as evidence that the kubelets can reach the API server. Recording them early shortens that wait.
 */
export async function noteHeartbeats(
  context: RunContext,
  isAwaited: (step: ReadyStep) => boolean,
): Promise<void> {
  const { firstHeartbeats } = context.memory;
  const step = allSteps(context.plan).find((each) => each.kind === "ready" && isAwaited(each));
  if (step?.kind === "ready" && firstHeartbeats.size === 0)
    await pollReadiness(context, step, firstHeartbeats);
}

/** Resumes the `ready` steps. Skips those for a single node that have already passed, but repeats the cluster-wide ones. */
async function passRest(context: RunContext, steps: readonly ReadyStep[]): Promise<void> {
  const view = currentRunView(context);
  await passAll(
    context,
    steps.filter(({ id, of }) => of === "cluster" || (view.steps.get(id)?.proof ?? null) === null),
  );
}

async function passAll(context: RunContext, steps: readonly ReadyStep[]): Promise<void> {
  for (const step of steps) {
    checkSignal(context);
    await context.ports.failpoints.hit("run.before-ready");
    const count = await pass(context, step);
    await context.journal.append({ type: "nodes-ready", step: step.id, count });
    context.emit({ type: "nodes-ready", step: step.id, count });
    context.emit({ type: "step-done", phase: "ready", step, changed: false });
    await context.ports.failpoints.hit("run.after-ready");
  }
}

/** Waits until enough nodes report. @throws AppError `nodes-not-ready` on timeout */
async function pass(context: RunContext, step: ReadyStep): Promise<ReadyCount> {
  const { timer } = livePortsForStep(context, step);
  const first = step.of === "node" ? new Map<string, string>() : context.memory.firstHeartbeats;
  const begin = timer.elapsedMs();
  const until = (readiness: Readiness): boolean =>
    isPassed(
      context,
      step,
      { readiness, problem: null },
      { count: countOf(context, step, readiness), waitedMs: timer.elapsedMs() - begin },
    );
  const { last, isTimedOut } = await poll(
    async ({ waitedMs }) => {
      // The result can change without an event when the settle time or the timeout is reached.
      const limits = [step.settleSeconds, step.timeoutSeconds].map((seconds) => seconds * 1000 - waitedMs);
      const timeoutMs = Math.min(watchMs, Math.max(...limits), ...limits.filter((ms) => ms > 0));
      const polled = await pollReadiness(context, step, first, { until, timeoutMs });
      return { polled, count: countOf(context, step, polled.readiness) };
    },
    {
      waitingFor: { kind: "kubelets", subject: step.id },
      timer,
      signal: context.signal,
      timeoutMs: step.timeoutSeconds * 1000,
      intervalMs: ({ count }) => retryMs(count.of),
      until: ({ polled, count }, { waitedMs }) => isPassed(context, step, polled, { count, waitedMs }),
    },
  );
  if (isTimedOut) throw refusal(step, last.polled, last.count);
  // The final count need not wait for yet another heartbeat of this node.
  for (const [node, heartbeat] of first) context.memory.firstHeartbeats.set(node, heartbeat);
  return last.count;
}

interface ReadinessPoll {
  readonly readiness: Readiness;
  /** Why no API server could be queried; null if one responded. */
  readonly problem: Reason | null;
}

function isPassed(
  { memory }: RunContext,
  { settleSeconds, timeoutSeconds }: ReadyStep,
  { readiness: { ready: reported, silent }, problem }: ReadinessPoll,
  { count, waitedMs }: { readonly count: ReadyCount; readonly waitedMs: number },
): boolean {
  if (problem === null && silent.length === 0 && reported.length > 0) return true;
  const failed = new Set(memory.failedWorkers.map(({ node }) => node));
  const awaitsOnlyFailed = silent.length > 0 && silent.every(({ node }) => failed.has(node));
  const isSettled = awaitsOnlyFailed || waitedMs >= Math.min(settleSeconds, timeoutSeconds) * 1000;
  // Without a required number, any count passes. Without a response from an API server, there is no count.
  return isSettled && problem === null && count.ready >= (count.needed ?? (count.of === 0 ? 1 : 0));
}

function countOf({ minReady }: RunContext, step: ReadyStep, readiness: Readiness): ReadyCount {
  const total = readiness.ready.length + readiness.silent.length;
  const need = step.need !== null && minReady !== undefined ? minReady : step.need;
  const ofCluster = need === null ? null : countRequiredNodes(need, total);
  return {
    ready: readiness.ready.length,
    of: total,
    needed: step.of === "node" ? total : ofCluster,
    silent: readiness.silent,
  };
}

function refusal(
  step: ReadyStep,
  { problem }: ReadinessPoll,
  { ready: reported, of, needed, silent }: ReadyCount,
): AppError {
  return new AppError("nodes-not-ready", {
    step: step.id,
    ready: reported,
    of,
    needed: needed ?? of,
    silent,
    problem: problem ?? noReason,
  });
}

/** Queries the API servers until one responds. Records each node's first observed heartbeat in `first`. */
async function pollReadiness(
  context: RunContext,
  step: ReadyStep,
  first: Map<string, string>,
  wait?: Wait<Readiness>,
): Promise<ReadinessPoll> {
  const problems: Reason[] = [];
  const node = step.of === "node" ? nodeOf(context, step.id) : null;
  const isUndisturbed = findUndisturbed(context, step);
  const evaluate = (reports: readonly NodeReport[]): Readiness => {
    for (const { name, heartbeat } of reports) if (!first.has(name)) first.set(name, heartbeat);
    return withMissing(context, step, evaluateNodeReadiness(first, reports, step.without, isUndisturbed));
  };
  for (const api of step.apis) {
    const response = await queryAsAdmin(context, api, (server, login) =>
      server.nodeReports(
        {
          ...login,
          name: node,
          wait: wait && { ...wait, until: (reports) => wait.until(evaluate(reports)) },
        },
        context.signal,
      ),
    );
    if ("failure" in response) {
      problems.push(makeReason("with-subject", { subject: api.node, cause: response.failure }));
      continue;
    }
    return { readiness: evaluate(response.nodes), problem: null };
  }
  return { readiness: { ready: [], silent: [] }, problem: joinReasons(problems) };
}

/**
 * Returns a function that checks whether a node's earlier heartbeat still shows that it can report. That is the case if the run
 * has restarted no API server, and either nothing that the node's kubelet may need, or has seen the node report afterwards.
 */
function findUndisturbed(context: RunContext, { of }: ReadyStep): (node: string) => boolean {
  const { steps, adopted } = currentRunView(context);
  // An adopted journal may lack restarts.
  if (of === "node" || adopted) return () => false;
  const disturbed = new Set<string>();
  for (const { node, step } of listNodeSteps(context.plan)) {
    const { instances = null, proof = null } = steps.get(step.id) ?? {};
    if (step.kind === "ready" && step.of === "node" && proof !== null) disturbed.delete(node);
    if (step.kind !== "bounce" || instances === null || isClient(step.consumer)) continue;
    if (step.consumer === "kube-apiserver") return () => false;
    disturbed.add(node);
  }
  return (node) => !disturbed.has(node);
}

/** Reports an awaited node that the API server does not know as `no-such-node`, instead of omitting it. */
function withMissing(
  context: RunContext,
  step: ReadyStep,
  { ready: reported, silent }: Readiness,
): Readiness {
  if (step.of === "cluster" || reported.length + silent.length > 0) return { ready: reported, silent };
  return { ready: reported, silent: [{ node: nodeOf(context, step.id), why: "no-such-node", reason: "" }] };
}
