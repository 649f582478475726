// Moves a virtual IP between nodes. The old node keeps serving the address until the new one has announced it.
import type { NodeName } from "../../../core/model/address.ts";
import { isVirtualIp, type VipAgent, type VirtualIp } from "../../../core/model/cluster/api-endpoint.ts";
import { orError } from "../../../core/model/errors.ts";
import { noReason } from "../../../core/model/reason.ts";
import { isTouched } from "../../journal/node-progress.ts";
import { updateCopies } from "../../journal/update-copies.ts";
import { poll } from "../../ports/poll.ts";
import { queryAsAdmin } from "../../steps/processes/admin-api.ts";
import { isStopped } from "../../steps/processes/outage.ts";
import { type AroundStop, stopIfThere } from "../../steps/processes/replace-process.ts";
import { listPlanApis } from "../kubelets/availability-reader.ts";
import { currentRunView, livePortsForNode, type RunContext } from "../run-context.ts";
import { readApiHealth } from "./backends.ts";
import { stopUnlessAccepted } from "./problems.ts";

/** A standby reads kube-vip's Lease every 2 to 4.4 s by default. */
const leaseTakeoverMs = 8000;
/**
 * Time for clients to follow the announcement, and for the old node to send its last responses. The old kube-vip may have announced
 * the address after the new one, which repeats that every 3 s by default.
 */
const overlapMs = { keepalived: 500, "kube-vip": 4000 } as const;
const retainSeconds = 60;
const processSeconds = 30;
const pollMs = 200;

export interface VipOnNode {
  readonly vip: VirtualIp;
  readonly agent: VipAgent;
}

export function listVirtualIps({ plan }: RunContext, node: NodeName): readonly VipOnNode[] {
  return (plan.nodes?.routing?.endpoints ?? [])
    .filter(isVirtualIp)
    .flatMap((vip) => vip.agents.flatMap((agent) => (agent.node === node ? { vip, agent } : [])));
}

/** @throws the node's errors */
async function isHeld(context: RunContext, { vip, agent }: VipOnNode): Promise<boolean> {
  return (await livePortsForNode(context, agent.node).addresses?.holds(vip.address)) === true;
}

/** For the pod of kube-vip or keepalived, returns a wrapper of its stop that hands the address over. */
export function withHandover(context: RunContext, node: NodeName, consumer: string): AroundStop | undefined {
  const own = listVirtualIps(context, node).find(
    ({ agent: { runBy } }) => runBy.consumer === consumer && runBy.unit === undefined,
  );
  return own && (async (stop) => ((await moveAway(context, own, stop)) ? undefined : stop()));
}

/**
 * Moves the address to a node with a healthy API server, by stopping the agent. A pod returns as a standby, and a unit stays
 * stopped. Returns whether the address was moved.
 * @throws AppError `endpoint-not-ready` if no other node takes it
 */
export async function moveAway(
  context: RunContext,
  own: VipOnNode,
  stop = () => stopAgent(context, own.agent),
): Promise<boolean> {
  const { vip, agent } = own;
  const { node } = agent;
  if (!(await isHeld(context, own))) {
    // An interrupted attempt may have retained the address.
    await livePortsForNode(context, node).addresses?.release(vip.address, vip.endpoint.port);
    return false;
  }
  const standbys = await listStandbys(context, own);
  await context.lock.fence(node);
  const isMoved = await whileRetained(context, own, async () => {
    if (standbys.length === 0 || !(await offerLease(context, own, standbys))) return undefined;
    await stop();
    const holder = await awaitHolder(context, vip, standbys);
    if (holder !== undefined && !(await isHeld(context, own))) return holder;
    await startAgent(context, agent);
    await awaitHolder(context, vip, [agent]);
    return undefined;
  });
  // Keeping the address on an API server that has failed interrupts nothing.
  if (!isMoved && (await readApiHealth(context, node)) !== "bad")
    stopUnlessAccepted(context, { problem: "not-moved", node, subject: vip.address, reason: noReason });
  return isMoved;
}

/** Starts keepalived again. If it has the highest priority, it takes the address back, which must end before the next node starts. */
export async function restartKeepalived(context: RunContext, { vip, agent }: VipOnNode): Promise<void> {
  const holder = await findHolder(context, vip, vip.agents);
  if (vip.kind !== "keepalived" || !vip.preempts || holder === undefined || holder === agent)
    return startAgent(context, agent);
  await whileRetained(context, { vip, agent: holder }, async () => {
    await startAgent(context, agent);
    return awaitHolder(context, vip, [agent]);
  });
}

async function stopAgent(context: RunContext, { node, runBy }: VipAgent): Promise<void> {
  if (runBy.unit !== undefined) {
    await context.journal.append({ type: "endpoint-left", node, units: [runBy.unit] });
    // Another machine that takes the run over must start the unit again.
    await updateCopies(context);
  }
  await stopIfThere(livePortsForNode(context, node), runBy.consumer, processSeconds);
}

async function startAgent(context: RunContext, { node, runBy: { consumer, unit } }: VipAgent): Promise<void> {
  const { processes } = livePortsForNode(context, node);
  if (
    unit !== undefined &&
    (await processes.observe(consumer)).instances.every(({ state }) => state !== "running")
  )
    await processes.revive(consumer, { timeoutSeconds: processSeconds });
}

/** Runs `move`, which returns the new holder, while the old one keeps accepting connections. Returns whether there is a new one. */
async function whileRetained(
  context: RunContext,
  { vip: { kind, address, endpoint }, agent: { node } }: VipOnNode,
  move: () => Promise<VipAgent | undefined>,
): Promise<boolean> {
  const { addresses, timer } = livePortsForNode(context, node);
  await addresses?.retain(address, retainSeconds);
  const holder = await move();
  if (holder !== undefined) {
    context.emit({ type: "endpoint", state: "moved", node, address, to: holder.node });
    await timer.sleep(overlapMs[kind]);
  }
  await addresses?.release(address, endpoint.port);
  return holder !== undefined;
}

/** Lists the agents that can take over. Finished nodes are first, because the address need not leave them again. */
async function listStandbys(context: RunContext, { vip, agent }: VipOnNode): Promise<readonly VipAgent[]> {
  const others = vip.agents.filter((one) => one !== agent).toReversed();
  const usable = await Promise.all(
    others.map(
      async ({ node, runBy }) =>
        (await readApiHealth(context, node)) === "good" && !(await isStopped(context, node, runBy.consumer)),
    ),
  );
  const isRollback = currentRunView(context).rollback !== null;
  const rank = ({ node }: VipAgent): number => (isTouched(context, node) === isRollback ? 1 : 0);
  return others.filter((_, index) => usable[index]).toSorted((one, other) => rank(one) - rank(other));
}

/**
 * Writes one standby after another into kube-vip's Lease, until one adds the address. A released Lease would leave the address
 * unannounced for seconds, and the restarted pod could win it again. Returns false if no standby has reacted. If the Lease cannot
 * be written, returns true, because kube-vip also releases it on SIGTERM.
 */
async function offerLease(
  context: RunContext,
  { vip, agent }: VipOnNode,
  standbys: readonly VipAgent[],
): Promise<boolean> {
  if (vip.kind !== "kube-vip") return true;
  const transfer = async (from: VipAgent, to: VipAgent): Promise<boolean> => {
    // kube-vip identifies itself by the node name if its manifest passes that, and otherwise by the host name.
    const successors = new Map([
      [from.hostName, to.hostName],
      [from.hostName.toLowerCase(), to.hostName.toLowerCase()],
      [from.node, to.node],
    ]);
    for (const access of listPlanApis(context.plan)) {
      const result = await queryAsAdmin(context, access, async (api, login) =>
        api.transferLease?.({ ...login, lease: vip.lease, successors }),
      );
      if (result === true) return true;
    }
    return false;
  };
  let holder = agent;
  for (const standby of standbys) {
    if (!(await transfer(holder, standby))) return true;
    if ((await awaitHolder(context, vip, standbys)) !== undefined) return true;
    holder = standby;
  }
  await transfer(holder, agent);
  return false;
}

async function findHolder(
  context: RunContext,
  vip: VirtualIp,
  agents: readonly VipAgent[],
): Promise<VipAgent | undefined> {
  const held = await Promise.all(agents.map((agent) => orError(isHeld(context, { vip, agent }))));
  return agents[held.indexOf(true)];
}

/** Waits for one of `agents` to have the address. A cancellation does not end the wait, because a move must not stop halfway. */
async function awaitHolder(
  context: RunContext,
  vip: VirtualIp,
  agents: readonly VipAgent[],
): Promise<VipAgent | undefined> {
  const { last } = await poll(() => findHolder(context, vip, agents), {
    waitingFor: { kind: "virtual-ip", subject: vip.address },
    timer: livePortsForNode(context, agents[0]?.node ?? "").timer,
    // A VRRP backup takes over after less than four intervals (RFC 5798, 6.1). keepalived needs time to start, too.
    timeoutMs: vip.kind === "kube-vip" ? leaseTakeoverMs : (4 * vip.advertSeconds + 3) * 1000,
    intervalMs: pollMs,
    until: Boolean,
  });
  return last;
}
