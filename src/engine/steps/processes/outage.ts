// Decides whether the outage that a plan was made for still exists. Without evidence of it, a run protects etcd's quorum.
import { countVoters, findUnknownHealth, quorumSize } from "../../../core/checks/nodes/quorum.ts";
import type { NodeName } from "../../../core/model/address.ts";
import type { MemberReading } from "../../../core/model/cluster/quorum.ts";
import { isAppError, orError } from "../../../core/model/errors.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import type { GateMember, RestartStep } from "../../../core/model/plan/live-step.ts";
import { listDefectiveSlots } from "../../../core/plan/common/known-defects.ts";
import {
  listRestartSteps,
  planOfNode,
  isAuthorityStep,
  issueSteps,
} from "../../../core/plan/common/steps.ts";
import { isTouched } from "../../journal/node-progress.ts";
import { mapInParallel } from "../../run/batches.ts";
import {
  currentRunView,
  livePortsForNode,
  livePortsForStep,
  nodeOf,
  type RunContext,
} from "../../run/run-context.ts";
import { checkProcessHealth } from "./live-checks.ts";
import { plannedEtcdMembers, readMembers } from "./members.ts";

export async function observeOutage(context: RunContext): Promise<void> {
  context.memory.isOutageOver = await isOutageOver(context);
}

/** Checks whether a planned outage lacks evidence by now. The members are queried last, because without a quorum they hang. */
export async function isOutageOver(context: RunContext): Promise<boolean> {
  const { plan, ports } = context;
  const members = plannedEtcdMembers(context);
  if (plan.nodes?.order !== "outage" || ports.live === undefined || members.length < 2) return false;
  const isLost = (up: readonly unknown[], voters = members.length): boolean => up.length < quorumSize(voters);
  const usable = members.filter((member) => !hasUnusableFiles(context, member));
  if (isLost(usable)) return false;
  const stopped = await mapInParallel(usable, ({ node }) => isStopped(context, node, "etcd"));
  const running = usable.filter((_, index) => stopped[index] === false);
  if (isLost(running)) return false;
  const readings = await readMembers(context);
  const states = await mapInParallel(running, (member) => findMemberState(context, member, readings));
  // `--accept-outage` is the only way to recover members that hang for an unknown reason.
  const { acceptOutage } = plan.nodes;
  const up = states.filter((state) => state === "up" || (state === "unknown" && !acceptOutage));
  return !isLost(up, countVoters(readings).voters);
}

/** Returns the steps whose process is known to serve no client, so that restarting it takes nothing away. */
export async function listOutOfService(
  context: RunContext,
  steps: readonly RestartStep[],
): Promise<readonly RestartStep[]> {
  const readings = steps.some(({ consumer }) => consumer === "etcd") ? await readMembers(context) : [];
  const results = await mapInParallel(steps, async (step) => {
    const { id, consumer, health: check, access } = step;
    const node = nodeOf(context, id);
    if (await isStopped(context, node, consumer)) return true;
    const member = plannedEtcdMembers(context).find((one) => one.node === node);
    if (consumer === "etcd" && member) return (await findMemberState(context, member, readings)) === "down";
    const [failure, isRejected] = await Promise.all([
      checkProcessHealth(context, livePortsForStep(context, step), { consumer, check, access }),
      servesExpired(context, step),
    ]);
    if (isRejected || failure?.state === "bad") return true;
    return failure?.isSilent === true && step.isOutOfService === true;
  });
  return steps.filter((_, index) => results[index]);
}

/** A member that holds an expired certificate counts as down even if it responds, because no restarted peer can connect to it. */
async function findMemberState(
  context: RunContext,
  member: GateMember,
  readings: readonly MemberReading[],
): Promise<"up" | "down" | "unknown"> {
  const own = readings.filter(({ node }) => node === member.node);
  const step = findRestart(context, member);
  if (own.some((reading) => findUnknownHealth(reading) !== null)) {
    const isExplained =
      hadDefect(context, member) ||
      (countVoters(readings).healthy === 0 && heldReplacedFiles(context, member));
    return isExplained && isPending(context, step) ? "down" : "unknown";
  }
  return countVoters(own).healthy === 0 || (step && (await servesExpired(context, step))) ? "down" : "up";
}

/** Checks whether a member's files keep it from joining its peers. In a rollback, these are the files that will be restored. */
function hasUnusableFiles(context: RunContext, member: GateMember): boolean {
  const { rollback, adopted } = currentRunView(context);
  const step = findRestart(context, member);
  // Its peers know a moved member by its old address.
  if (step?.changedManifest !== undefined && (rollback !== null || isPending(context, step))) return true;
  return hadDefect(context, member) && (rollback !== null || !(adopted || isTouched(context, member.node)));
}

function hadDefect(context: RunContext, member: GateMember): boolean {
  const { plan, ports } = context;
  const { node, access } = member;
  const authorities = issueSteps(plan).filter(
    (step) => isAuthorityStep(step) && step.authorityCertificate === access.authorityCertificate,
  );
  const served = findRestart(context, member)?.demands ?? [];
  const own = new Set([
    access.server,
    `${node}/etcd-peer`,
    ...[...authorities, ...served].map(({ slot }) => slot),
  ]);
  return listDefectiveSlots(plan, ports.clock.now()).some((slot) => own.has(slot));
}

/** A member whose expired CA or certificate was replaced without a restart rejects every client, although its files are valid. */
function heldReplacedFiles({ plan: { restarts = [] } }: RunContext, member: GateMember): boolean {
  const own = restarts.find(({ node, consumer }) => node === member.node && consumer === "etcd");
  return own?.reasons.some(({ code }) => code === "started-before") === true;
}

function findRestart({ plan }: RunContext, { node }: GateMember): RestartStep | undefined {
  return listRestartSteps(planOfNode(plan, node)).find(({ consumer }) => consumer === "etcd");
}

export function isPending(context: RunContext, step: RestartStep | undefined): boolean {
  return step !== undefined && currentRunView(context).steps.get(step.id)?.effect == null;
}

export async function isStopped(context: RunContext, node: NodeName, consumer: string): Promise<boolean> {
  const found = await orError(livePortsForNode(context, node).processes.observe(consumer));
  return !isAppError(found) && found.instances.every(({ state }) => state !== "running");
}

async function servesExpired(context: RunContext, step: RestartStep): Promise<boolean> {
  const { probes } = livePortsForStep(context, step);
  const served = await mapInParallel(step.demands, ({ endpoint }) => probes.served(endpoint, context.signal));
  return served.some((one) => one.state === "served" && isExpired(one, context.ports.clock.now()));
}
