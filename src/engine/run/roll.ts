// Executes the phases that work node by node.
//
// `roll` finishes and verifies one node at a time, etcd's leader last: gate, swap, verify, restart, gate. If a node fails, only
// that node is rolled back (never to expired certificates). The phase then stops and the run stays open.
//
// `workers` processes one batch of nodes in parallel: swap, verify, restart the kubelet, verify it, wait until Ready. A failed
// worker is rolled back and reported. More failures than the plan tolerates stop the run with `workers-failed`.
import { leaderNode } from "../../core/checks/nodes/quorum.ts";
import type { NodeName } from "../../core/model/address.ts";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { isRenewing } from "../../core/model/plan/operation-kind.ts";
import type { Phase } from "../../core/model/plan/plan.ts";
import { makeReason, type Reason } from "../../core/model/reason.ts";
import { stopsApiServer } from "../../core/plan/common/api-routing.ts";
import { planOfNode } from "../../core/plan/common/steps.ts";
import { isNodeDone, isTouched } from "../journal/node-progress.ts";
import { updateCopies } from "../journal/update-copies.ts";
import { isRunStopError, rollBackNode } from "../rollback/roll-back-node.ts";
import { loadStepHandler } from "../steps/handlers.ts";
import { plannedEtcdMembers, readMembers } from "../steps/processes/members.ts";
import { isPending } from "../steps/processes/outage.ts";
import { isRestartUndecided } from "../steps/processes/restart-evidence.ts";
import type { DriveMode } from "../steps/step-handler.ts";
import { mapInParallel } from "./batches.ts";
import { leaveEndpoints, rejoinEndpoints } from "./endpoints/membership.ts";
import { findStepInProgress, findFailedStep } from "./failed-step.ts";
import { inKubeletBatches, preparePacing } from "./kubelets/in-batches.ts";
import { groupSteps } from "./phases.ts";
import { checkSignal, type RunContext, currentRunView } from "./run-context.ts";
import { asAppError, withCause } from "./run-result.ts";

type RollNode = Phase["nodes"][number];

/**
 * Renews the control-plane nodes of a plan one at a time (the `roll` phase).
 * @throws AppError `node-failed` with the failure as its cause; `gate-refused` if a precondition check fails because of another
 *   node; `endpoint-not-ready`, `interrupted`, `lock-lost`
 */
export async function roll(context: RunContext, phase: Phase, mode: DriveMode): Promise<void> {
  await preparePacing(context);
  const nodes = await inOrder(context, phase.nodes);
  const finished = phase.nodes.filter((each) => !nodes.includes(each));
  for (const { node } of finished) await rejoinEndpoints(context, node);
  for (const each of nodes) {
    checkSignal(context);
    await inKubeletBatches(context, [each.node], async () => {
      context.emit({ type: "node-started", node: each.node });
      await rollOne(context, { phase, each, mode });
      await rejoinEndpoints(context, each.node);
      await updateCopies(context);
      reportNodeDone(context, each.node);
    });
  }
}

/**
 * Orders the unfinished nodes. A partly changed node is first, because the other nodes' gates wait for it. The leader is last.
 * Finished nodes are skipped, since their gates would only check other nodes.
 */
async function inOrder(context: RunContext, all: readonly RollNode[]): Promise<readonly RollNode[]> {
  const nodes = all.filter((each) => !isNodeDone(context, each));
  const leader = plannedEtcdMembers(context).length < 2 ? null : leaderNode(await readMembers(context));
  const rank = ({ node }: RollNode): number => (isTouched(context, node) ? 0 : node === leader ? 2 : 1);
  return nodes.toSorted((a, b) => rank(a) - rank(b));
}

interface NodeTask {
  readonly phase: Phase;
  readonly each: RollNode;
  readonly mode: DriveMode;
}

async function rollOne(context: RunContext, { phase, each, mode }: NodeTask): Promise<void> {
  const groups = groupSteps({ ...phase, nodes: [each] });
  const leaves = each.steps.some((step) => stopsApiServer(step) && isPending(context, step));
  const firstChange = groups.findIndex(({ kind }) => kind !== "gate");
  try {
    for (const [index, { kind, steps, phase: id }] of groups.entries()) {
      // Leave before the first write, because the kubelet stops an API server as soon as its manifest changes.
      if (leaves && index === firstChange) await leaveEndpoints(context, each.node);
      context.emit({ type: "phase-started", phase: id, steps: steps.length });
      await (await loadStepHandler(kind))[mode](context, steps);
    }
  } catch (error) {
    throw await failedNode(context, phase, { node: each.node, error: asAppError(error) });
  }
}

interface Failure {
  readonly node: NodeName;
  readonly error: AppError;
}

/**
 * Rolls back a failed node and returns the error to throw. Earlier nodes stay renewed. The error describes the node's state, its
 * cause is the original failure, and that failure's cause is the rollback's error, if any.
 */
async function failedNode(context: RunContext, phase: Phase, { node, error }: Failure): Promise<AppError> {
  if (
    isRunStopError(error) ||
    isRestartUndecided(error) ||
    isAppError(error, "endpoint-not-ready") ||
    context.signal?.aborted === true ||
    isCausedByOtherNodes(context, { node, error })
  )
    return error;
  const view = currentRunView(context);
  const part = planOfNode(context.plan, node);
  const done = phase.nodes
    .filter((each) => each.node !== node && isNodeDone(context, each))
    .map((each) => each.node);
  const inRoll = new Set(phase.nodes.flatMap(({ steps }) => steps.map(({ id }) => id)));
  const step =
    findFailedStep(part, view, error) || findStepInProgress(part, view, ({ id }) => inRoll.has(id));
  const { outcome, failure } = await rollBackNode(context, node, error);
  return new AppError(
    "node-failed",
    { node, step, outcome, done },
    { cause: failure === null ? error : withCause(error, failure) },
  );
}

/** Returns true if a gate failed because of other nodes, or before this node was changed. */
function isCausedByOtherNodes(context: RunContext, { node, error }: Failure): boolean {
  if (!isAppError(error, "gate-refused")) return false;
  if (!isTouched(context, node)) return true;
  const { step, objections } = error.params;
  const isGate = step.startsWith(`${node}/gate/`);
  return isGate && !objections.some((blocker) => "node" in blocker && blocker.node === node);
}

/**
 * Processes one planned batch of workers, as many in parallel as their Services and disruption budgets allow.
 * @throws AppError `workers-failed` if more fail than the plan tolerates; `interrupted`, `lock-lost`
 */
export async function runWorkerBatch(context: RunContext, phase: Phase, mode: DriveMode): Promise<void> {
  checkSignal(context);
  const busy = phase.nodes.filter((each) => !isNodeDone(context, each));
  const names = busy.map(({ node }) => node);
  await inKubeletBatches(context, names, async (batch) => {
    const own = busy.filter(({ node }) => batch.includes(node));
    await mapInParallel(own, (each) => workOne(context, { phase, each, mode }));
    const others = listWorkers(context).flatMap(({ node }) => (names.includes(node) ? [] : node));
    await updateCopies(context, new Set(others));
    const { tolerated = 0 } = context.plan.nodes?.workers ?? {};
    if (context.memory.failedWorkers.length > tolerated) throw workersFailed(context);
  });
}

/**
 * Throws if the renewal failed on any worker node. Called after all batches of workers have been processed.
 * @throws AppError `workers-failed`
 */
export function checkWorkers(context: RunContext): void {
  if (context.memory.failedWorkers.length > 0) throw workersFailed(context);
}

function listWorkers({ plan }: RunContext): readonly RollNode[] {
  return plan.phases.filter(({ id }) => id === "workers").flatMap(({ nodes }) => nodes);
}

function workersFailed(context: RunContext): AppError<"workers-failed"> {
  const failures = context.memory.failedWorkers;
  const nodes = listWorkers(context);
  const left = nodes.filter((each) => !isNodeDone(context, each)).map(({ node }) => node);
  return new AppError("workers-failed", {
    failures,
    of: nodes.length,
    left: left.filter((node) => !failures.some((failure) => failure.node === node)),
    ...(currentRunView(context).resumes > 0 && { resumedRun: context.run }),
  });
}

async function workOne(context: RunContext, { phase, each, mode }: NodeTask): Promise<void> {
  const { node } = each;
  context.emit({ type: "node-started", node });
  try {
    for (const { kind, steps } of groupSteps({ ...phase, nodes: [each] }))
      await (await loadStepHandler(kind))[mode](context, steps);
  } catch (error) {
    return failedWorker(context, { node, error: asAppError(error) });
  }
  reportNodeDone(context, node);
}

async function failedWorker(
  context: RunContext,
  { node, error }: { readonly node: NodeName; readonly error: AppError },
): Promise<void> {
  if (isRunStopError(error) || context.signal?.aborted === true) throw error;
  const { code } = error;
  await context.journal.append({ type: "failed", step: `${node}/`, code, detail: error.message });
  const { outcome } = await rollBackNode(context, node, error);
  const failure = { node, code, reason: describeWorkerError(error), outcome };
  context.memory.failedWorkers.push(failure);
  context.emit({ type: "worker-failed", ...failure });
}

function describeWorkerError(error: AppError): Reason {
  const reason = toFailureReason(error);
  return isAppError(error, "bounce-failed")
    ? makeReason("restart-failed", { name: error.params.consumer, cause: reason })
    : reason;
}

function reportNodeDone({ plan, emit }: RunContext, node: NodeName): void {
  const renewsNothing = !isRenewing(plan);
  emit({ type: "node-done", node, ...(renewsNothing && { renewsNothing }) });
}
