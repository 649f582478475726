// Tries the means that a run, a resume or a rollback needs to restart and verify processes. It changes nothing.
//
// A server that is down or hangs is no reason to refuse, because the run may be about to repair it. Where that is expected, only
// the supervisor and the connection are tried, so that a recovery waits for no response.
import type { NodeName } from "../../core/model/address.ts";
import { splitIntoBatches } from "../../core/model/batches.ts";
import { hostPort } from "../../core/model/cluster/live.ts";
import { distinct, distinctBy } from "../../core/model/distinct.ts";
import { AppError, type ErrorParams, isAppError, attempt } from "../../core/model/errors.ts";
import { groupBy } from "../../core/model/group-by.ts";
import { type Failure, isFailure, hasReached } from "../../core/model/observation.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { Step } from "../../core/model/plan/plan.ts";
import { joinReasons, makeReason } from "../../core/model/reason.ts";
import { type AdminActions, listAdminActions, listCopyActions } from "../../core/plan/common/admin-access.ts";
import { findImpairedNodes } from "../../core/plan/common/known-defects.ts";
import { notStartable } from "../../core/plan/common/not-startable.ts";
import { listPlannedEndpoints } from "../../core/plan/common/planned-endpoints.ts";
import { listNodeSteps } from "../../core/plan/common/steps.ts";
import { isTouched } from "../journal/node-progress.ts";
import { poll } from "../ports/poll.ts";
import { asAdmin } from "../steps/processes/admin-api.ts";
import { withEtcdTarget } from "../steps/processes/etcd-target.ts";
import { orUnreachable } from "../steps/processes/members.ts";
import { mapInParallel } from "./batches.ts";
import { checkSignal, currentRunView, livePortsForNode, type RunContext } from "./run-context.ts";

type Preflight = Pick<RunContext, "ports" | "plan" | "signal">;
type NodeSteps = ReturnType<typeof listNodeSteps>;
type Obstacle = Omit<ErrorParams["preflight-failed"], "nodes"> & { readonly node: NodeName };

const concurrentNodes = 32;
/** The pause before a failed probe is repeated. One lost connection must not refuse a run. */
const retryMs = 300;

/** @throws AppError `preflight-failed`, `tunnel-refused`, or `refused` if a process could not be started again */
export async function preflightRun(context: Preflight): Promise<void> {
  if (context.ports.live === undefined) return;
  const steps = listNodeSteps(context.plan);
  await mapInParallel(
    [tryMeans(context, steps, () => false, listCopyActions(context.plan)), checkStartable(context, steps)],
    (check) => check,
  );
}

/**
 * Tries the means for the rest of an open run, or for its rollback. A worker fails on its own, so it does not keep the control
 * plane half changed.
 * @throws AppError `preflight-failed`, `tunnel-refused`
 */
export async function preflightReopened(context: RunContext, direction: "forward" | "back"): Promise<void> {
  const { steps, adopted, allStaged } = currentRunView(context);
  // Before `all-staged`, a rollback has only temporary files to remove.
  if (context.ports.live === undefined || (direction === "back" && !allStaged)) return;
  const isChanged = (node: NodeName): boolean => adopted || isTouched(context, node);
  const phases = context.plan.phases.filter(({ id }) => id !== "workers");
  const pending = listNodeSteps({ phases }).filter(({ node, step }) => {
    const { effect = null, proof = null, undone = false } = steps.get(step.id) ?? {};
    if (direction === "forward") return effect === null && proof === null;
    return step.kind === "bounce" && !undone && isChanged(node);
  });
  await tryMeans(context, pending, isChanged);
}

async function tryMeans(
  context: Preflight,
  steps: NodeSteps,
  isChanged: (node: NodeName) => boolean,
  stageActions: readonly AdminActions[] = [],
): Promise<void> {
  const isImpaired = findImpairedNodes(context.plan, context.ports.clock.now());
  const shouldRespond = ({ node }: { readonly node: NodeName }): boolean =>
    !isImpaired(node) && !isChanged(node);
  const [, supervisors] = await Promise.all([
    checkTunnels(context),
    onEachNode(steps, (node, own) => trySupervisors(context, node, own)),
  ]);
  refuse(context, supervisors);
  const servers = await Promise.all([
    onEachNode(steps.filter(shouldRespond), async (node, own) => {
      const ownSteps = own.map(({ step }) => step);
      return (
        await Promise.all([tryListeners(context, node, ownSteps), tryEtcd(context, node, ownSteps)])
      ).flat();
    }),
    ...[...listAdminActions(steps), ...stageActions]
      .filter(({ api }) => shouldRespond(api) && isOpened(context, api.node))
      .map((one) => tryPermissions(context, one)),
  ]);
  refuse(context, servers.flat());
}

/** Reports the first obstacle, with all nodes that share it. */
function refuse(context: Preflight, obstacles: readonly Obstacle[]): void {
  // A cancelled probe looks like a failed one.
  checkSignal(context);
  if (obstacles[0] === undefined) return;
  const { means, subject, reason } = obstacles[0];
  const same = obstacles.filter(
    (one) => one.subject === subject && JSON.stringify(one.reason) === JSON.stringify(reason),
  );
  throw new AppError("preflight-failed", {
    nodes: distinct(same.map(({ node }) => node)),
    means,
    subject,
    reason,
  });
}

async function onEachNode<T extends { readonly node: NodeName }, R>(
  items: readonly T[],
  action: (node: NodeName, own: readonly T[]) => Promise<readonly R[]>,
): Promise<readonly R[]> {
  const results: R[] = [];
  for (const batch of splitIntoBatches([...groupBy(items, ({ node }) => node)], concurrentNodes))
    results.push(...(await mapInParallel(batch, ([node, own]) => action(node, own))).flat());
  return results;
}

/** A plan also lists API servers on nodes that are only read, and whose processes are not accessible. */
function isOpened(context: Preflight, node: NodeName): boolean {
  return !isAppError(attempt(() => livePortsForNode(context, node)));
}

async function checkTunnels(context: Preflight): Promise<void> {
  const { plan, signal } = context;
  const endpoints = listPlannedEndpoints(plan).filter(({ node }) => isOpened(context, node));
  const nodes = await onEachNode(endpoints, async (node, own) => {
    const live = livePortsForNode(context, node);
    const refusals = await mapInParallel(own, async ({ endpoint }) => live.refusesTunnel?.(endpoint, signal));
    return refusals.includes(true) ? [node] : [];
  });
  if (nodes.length > 0) throw new AppError("tunnel-refused", { nodes });
}

function listRestarted(steps: NodeSteps): readonly string[] {
  return distinct(steps.flatMap(({ step }) => (step.kind === "bounce" ? step.consumer : [])));
}

/** Queries the container runtime, systemd, the workload or the status command of each process that may be restarted. */
async function trySupervisors(
  context: Preflight,
  node: NodeName,
  steps: NodeSteps,
): Promise<readonly Obstacle[]> {
  const found = await mapInParallel(listRestarted(steps), async (subject): Promise<readonly Obstacle[]> => {
    try {
      await livePortsForNode(context, node).processes.observe(subject);
      return [];
    } catch (error) {
      if (!isAppError(error, "process-unknowable")) throw error;
      return [{ node, means: "supervisor", subject, reason: joinReasons(error.params.tried) }];
    }
  });
  return found.flat();
}

async function checkStartable(context: Preflight, steps: NodeSteps): Promise<void> {
  const found = await onEachNode(steps, (node, own) =>
    mapInParallel(listRestarted(own), async (consumer) => {
      const startability = await livePortsForNode(context, node).processes.startability(consumer);
      return startability.state === "cannot" ? [notStartable({ node, consumer, ...startability })] : [];
    }),
  );
  const refusals = found.flat();
  if (refusals.length > 0) throw new AppError("refused", { refusals });
}

async function tryListeners(
  context: Preflight,
  node: NodeName,
  steps: readonly Step[],
): Promise<readonly Obstacle[]> {
  const checked = steps.filter((step) => step.kind === "bounce" || step.kind === "prove-live");
  if (checked.length === 0) return [];
  const { probes } = livePortsForNode(context, node);
  const handshakes = checked
    .flatMap(({ demands }) => demands)
    .map(({ endpoint }) => ({
      subject: hostPort(endpoint),
      probe: () =>
        probes.served(endpoint, context.signal).then((served) => (isFailure(served) ? served : null)),
    }));
  const healthChecks = checked
    .flatMap((step) => (step.kind === "bounce" ? [step.health] : step.health.map(({ check }) => check)))
    .filter((check) => check.form === "http")
    .map(({ endpoint, path }) => ({
      subject: hostPort(endpoint) + path,
      probe: () => probes.checkHealth(endpoint, path, context.signal),
    }));
  const all = distinctBy([...handshakes, ...healthChecks], ({ subject }) => subject);
  const found = await mapInParallel(all, ({ subject, probe }) =>
    tryProbe(context, { node, means: "listener", subject }, probe),
  );
  return found.flat();
}

async function tryEtcd(
  context: Preflight,
  node: NodeName,
  steps: readonly Step[],
): Promise<readonly Obstacle[]> {
  const [access] = steps.flatMap((step) =>
    step.kind === "bounce" || step.kind === "prove-live" ? (step.access ?? []) : [],
  );
  if (access === undefined) return [];
  const { etcd } = livePortsForNode(context, node);
  return tryProbe(
    context,
    { node, means: "etcd", subject: access.endpoints.map(hostPort).join(", ") },
    async () => {
      const answer = await orUnreachable(() =>
        withEtcdTarget(context.ports, access, (target) => etcd.readStatus(target, context.signal)),
      );
      return "unreachable" in answer ? answer.unreachable : null;
    },
  );
}

async function tryProbe(
  context: Preflight,
  tried: Omit<Obstacle, "reason">,
  probe: () => Promise<Failure | null>,
): Promise<readonly Obstacle[]> {
  const { last } = await poll(probe, {
    timer: livePortsForNode(context, tried.node).timer,
    timeoutMs: Infinity,
    intervalMs: retryMs,
    until: (failure, progress) => failure === null || hasReached(failure) || progress.attempt === 2,
  });
  return last !== null && !hasReached(last) ? [{ ...tried, reason: last.reason }] : [];
}

async function tryPermissions(
  context: Preflight,
  { api, actions }: AdminActions,
): Promise<readonly Obstacle[]> {
  const { node, user, kubeconfig } = api;
  const denied = await asAdmin(context, api, async (login) =>
    livePortsForNode(context, node).api.listDenied?.({ ...login, actions }, context.signal),
  );
  if (denied == null || denied.length === 0) return [];
  const names = distinct(denied.map(({ verb, resource }) => `${verb} ${resource}`)).join(", ");
  const reason = makeReason("actions-denied", { user, actions: names });
  return [{ node, means: "api", subject: parseAddress(kubeconfig).path, reason }];
}
