// Step kind `gate`: waits until etcd has the required health. `recover` queries again, so a gate never passes on an old result.
import {
  findEtcdInstability,
  othersInstability,
  checkEtcdQuorum,
  checkSpareVoter,
} from "../../../core/checks/nodes/quorum.ts";
import type { NodeName } from "../../../core/model/address.ts";
import type { MemberReading, EtcdGateProblem } from "../../../core/model/cluster/quorum.ts";
import type { GateStep } from "../../../core/model/plan/live-step.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import { canonicalJson } from "../../../core/plan/common/digest.ts";
import { allSteps, planOfNode } from "../../../core/plan/common/steps.ts";
import { isNodeDone, isTouched } from "../../journal/node-progress.ts";
import { poll } from "../../ports/poll.ts";
import { checkSignal, livePortsForStep, nodeOf, type RunContext } from "../../run/run-context.ts";
import { nothingToUndo, type StepHandler } from "../step-handler.ts";
import { remainingEtcdStartMs } from "./etcd-start.ts";
import { createGateError, readMembers } from "./members.ts";

const pollMs = 300;
const unplannedSeconds = 90;

export const gate: StepHandler<GateStep> = {
  changesLive: false,
  apply: passAll,
  recover: passAll,
  prepareUndo: nothingToUndo,
};

async function passAll(context: RunContext, steps: readonly GateStep[]): Promise<void> {
  for (const step of steps) {
    checkSignal(context);
    await context.ports.failpoints.hit("run.before-gate");
    const readings = await pass(context, step);
    const text = canonicalJson(readings);
    await context.journal.append({
      type: "proof",
      step: step.id,
      sha256: sha256Hex(new TextEncoder().encode(text)),
    });
    const requirement = findEtcdInstability(readings).length === 0 ? step.demand : "quorum";
    context.emit({ type: "gate-passed", step: step.id, demand: requirement, members: readings.length });
    context.emit({ type: "step-done", phase: "gate", step, changed: false });
    await context.ports.failpoints.hit("run.after-gate");
  }
}

/** Waits for a quorum before a step that the plan has not put behind a gate. @throws AppError `gate-refused` */
export async function awaitQuorum(context: RunContext, id: string): Promise<void> {
  const { length: members } = await pass(context, {
    kind: "gate",
    id,
    demand: "quorum",
    timeoutSeconds: unplannedSeconds,
  });
  context.emit({ type: "gate-passed", step: id, demand: "quorum", members });
}

/** Polls the members until the gate passes. @throws AppError `gate-refused` on timeout */
async function pass(context: RunContext, step: GateStep): Promise<readonly MemberReading[]> {
  const { timer } = livePortsForStep(context, step);
  const { last: readings, isTimedOut } = await poll(() => readMembers(context), {
    waitingFor: { kind: "etcd-members" },
    timer,
    signal: context.signal,
    timeoutMs: Math.max(step.timeoutSeconds * 1000, remainingEtcdStartMs(context)),
    intervalMs: pollMs,
    until: (found) => findBlockers(context, step, found).length === 0,
  });
  if (!isTimedOut) return readings;
  throw await createGateError(context, readings, {
    step: step.id,
    node: nodeOf(context, step.id),
    objections: findBlockers(context, step, readings),
  });
}

/**
 * Returns the reasons why the gate cannot pass. Ignores problems of the node's own member while the run is about to fix them: the
 * node is unfinished, and is either partly changed or gets new etcd certificates.
 */
function findBlockers(
  context: RunContext,
  { id, demand }: GateStep,
  readings: readonly MemberReading[],
): readonly EtcdGateProblem[] {
  if (demand === "quorum") return checkEtcdQuorum(readings);
  const node = nodeOf(context, id);
  const isBeingRepaired =
    !isFinished(context, node) && (isTouched(context, node) || renewsEtcd(context, node));
  const blockers = isBeingRepaired ? othersInstability(readings, node) : findEtcdInstability(readings);
  return blockers.length === 0 ? [] : [...blockers, ...checkSpareVoter(readings)];
}

/** Returns true if the plan restarts the node's etcd. The node may have been unreachable when the others were renewed. */
function renewsEtcd({ plan }: RunContext, node: NodeName): boolean {
  return allSteps(planOfNode(plan, node)).some((step) => step.kind === "bounce" && step.consumer === "etcd");
}

function isFinished(context: RunContext, node: NodeName): boolean {
  return planOfNode(context.plan, node).phases.every(
    (phase) => phase.id !== "roll" || phase.nodes.every((each) => isNodeDone(context, each)),
  );
}
