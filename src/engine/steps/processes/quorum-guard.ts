// Protects etcd's quorum before a member is stopped, and moves leadership away from that member.
import {
  lacksEtcdQuorum,
  leaderNode,
  othersInstability,
  stopObjections,
  chooseNextLeader,
  checkEtcdQuorum,
  countVoters,
  quorumSize,
} from "../../../core/checks/nodes/quorum.ts";
import type { NodeName } from "../../../core/model/address.ts";
import type { MemberReading } from "../../../core/model/cluster/quorum.ts";
import { isAppError } from "../../../core/model/errors.ts";
import { isEtcdDenial } from "../../../core/model/etcd-denial.ts";
import { listRestartSteps, planOfNode } from "../../../core/plan/common/steps.ts";
import { poll } from "../../ports/poll.ts";
import { livePortsForNode, type RunContext, currentRunView } from "../../run/run-context.ts";
import { remainingEtcdStartMs } from "./etcd-start.ts";
import { withEtcd } from "./etcd-target.ts";
import { createGateError, plannedEtcdMembers, readMembers } from "./members.ts";

/** A member that has just started needs time to catch up with the others. */
const maxWaitMs = 30_000;
const leaderTransferMs = 15_000;
const pollMs = 300;

/**
 * Waits until the etcd member on `node` can be stopped without losing quorum. If that member is the leader, transfers leadership
 * to another member. Does not wait if the cluster has no quorum to protect or the operator has accepted an outage.
 * @throws AppError `gate-refused`
 */
export async function guardQuorum(
  context: RunContext,
  step: { readonly id: string },
  node: NodeName,
): Promise<void> {
  if (plannedEtcdMembers(context).length === 0 || context.memory.revivesExpired) return;
  const readings = await until(context, { step, node, objectionsTo: stopObjections });
  if (leaderNode(readings) === node) await transferLeadership(context, readings, node);
}

/** Transfers leadership to another member if the one on `node` is the leader. */
export async function handOverLeadership(context: RunContext, node: NodeName): Promise<void> {
  const readings = await readMembers(context);
  if (leaderNode(readings) === node) await transferLeadership(context, readings, node);
}

/**
 * Before a node is rolled back, waits until the etcd members on all other nodes are healthy. Does not wait if the member on `node`
 * is not running or the cluster has no quorum to protect.
 * @throws AppError `gate-refused`
 */
export async function guardUndo(context: RunContext, node: NodeName): Promise<void> {
  if (plannedEtcdMembers(context).length === 0 || context.memory.revivesExpired) return;
  const { instances } = await livePortsForNode(context, node).processes.observe("etcd");
  if (!instances.some(({ state }) => state === "running")) return;
  await until(context, { step: { id: `${node}/rollback` }, node, objectionsTo: othersInstability });
}

interface QuorumCheck {
  readonly step: { readonly id: string };
  readonly node: NodeName;
  readonly objectionsTo: typeof stopObjections;
}

async function until(
  context: RunContext,
  { step, node, objectionsTo }: QuorumCheck,
): Promise<readonly MemberReading[]> {
  const { timer } = livePortsForNode(context, node);
  const findBlockers = (readings: readonly MemberReading[]): ReturnType<typeof objectionsTo> =>
    objectionsTo(readings, node).filter((one) => !("node" in one && isLeftDown(context, one.node)));
  const { last, isTimedOut } = await poll(() => readMembers(context), {
    waitingFor: { kind: "etcd-members" },
    timer,
    signal: context.signal,
    timeoutMs: Math.max(maxWaitMs, remainingEtcdStartMs(context, node)),
    intervalMs: pollMs,
    until: (readings) => findBlockers(readings).length === 0 || isExcused(context, readings, node),
  });
  if (!isTimedOut) return last;
  throw await createGateError(context, last, { step: step.id, node, objections: findBlockers(last) });
}

/** Checks whether a member may be stopped although the others are not all healthy. */
function isExcused(
  { plan, memory }: RunContext,
  readings: readonly MemberReading[],
  node: NodeName,
): boolean {
  const { order, acceptOutage = false } = plan.nodes ?? {};
  if (!memory.isOutageOver)
    // Members that started without a quorum never respond. `observeOutage` has found other evidence of the outage.
    return (
      acceptOutage ||
      lacksEtcdQuorum(readings) ||
      (order === "outage" && checkEtcdQuorum(readings).length > 0)
    );
  const needed = quorumSize(countVoters(readings).voters);
  const others = readings.filter((one) => one.node !== node);
  // The recovery may still have to repair other members, and the operator's consent covers only an unavoidable outage.
  return countVoters(others).healthy >= needed || (acceptOutage && others.length < needed);
}

/** Checks whether a rollback leaves a node's member with settings with which it cannot start. Waiting for it would never end. */
function isLeftDown(context: RunContext, node: NodeName): boolean {
  return listRestartSteps(planOfNode(context.plan, node)).some(({ id, consumer, failsAfterRollback }) => {
    const { rollback, steps } = currentRunView(context);
    return rollback !== null && consumer === "etcd" && failsAfterRollback && steps.get(id)?.effect == null;
  });
}

/**
 * Transfers leadership away from the node's member, if possible. Members before 3.3 lack MoveLeader, and recent ones with
 * `auth enable` reserve it for root. They transfer leadership on SIGTERM, or an election is held.
 */
async function transferLeadership(
  context: RunContext,
  readings: readonly MemberReading[],
  node: NodeName,
): Promise<void> {
  const nextLeader = chooseNextLeader(readings, node, (each) => isDone(context, each));
  const member = plannedEtcdMembers(context).find((each) => each.node === node);
  if (!nextLeader || !member) return;
  const live = livePortsForNode(context, node);
  try {
    await withEtcd(context, member.access, (target) =>
      live.etcd.moveLeader(target, nextLeader.memberId, context.signal),
    );
  } catch (error) {
    if (isAppError(error, "etcd-not-supported") || isEtcdDenial(error)) return;
    throw error;
  }
  context.emit({ type: "leader-moved", from: node, to: nextLeader.node });
  await poll(() => readMembers(context), {
    timer: live.timer,
    signal: context.signal,
    timeoutMs: leaderTransferMs,
    intervalMs: pollMs,
    until: (found) => leaderNode(found) !== node,
  });
}

/** Returns true if this run has already restarted the node's member, so it will not be stopped again. */
function isDone({ plan, ...context }: RunContext, node: NodeName): boolean {
  const { steps } = currentRunView(context);
  return plan.phases.some(({ nodes }) =>
    nodes.some(
      (each) =>
        each.node === node &&
        each.steps.some(
          (step) =>
            step.kind === "bounce" &&
            step.consumer === "etcd" &&
            (steps.get(step.id)?.effect ?? null) !== null,
        ),
    ),
  );
}
