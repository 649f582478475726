// Takes a node out of the API's endpoints before its API server stops, and puts it back afterwards (ADR 0044).
import type { NodeName } from "../../../core/model/address.ts";
import type { ApiEndpoint, Expectation } from "../../../core/model/cluster/api-endpoint.ts";
import { hostPort } from "../../../core/model/cluster/live.ts";
import { distinct } from "../../../core/model/distinct.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { isAppError, orError } from "../../../core/model/errors.ts";
import { noReason } from "../../../core/model/reason.ts";
import { findImpairedNodes } from "../../../core/plan/common/known-defects.ts";
import { updateCopies } from "../../journal/update-copies.ts";
import { poll, sleepFor } from "../../ports/poll.ts";
import { checkSignal, livePortsForNode, type RunContext } from "../run-context.ts";
import { awaitEndpoint, listBackends, readApiHealth, readExpectation } from "./backends.ts";
import { stopUnlessAccepted, warnAbout } from "./problems.ts";
import { openApiPort } from "./starting-server.ts";
import { listVirtualIps, moveAway, restartKeepalived } from "./virtual-ip.ts";

/** nginx skips a failed server for this long by default (`fail_timeout`). Each node's proxy counts for itself. */
const localProxySeconds = 10;
/** How long an API server may take to be healthy, if no step has waited for it. */
const healthyMs = 30_000;

/**
 * Moves the node's virtual IPs away and removes it from the load balancer. Does nothing if this process has done so already.
 * @throws AppError `endpoint-not-ready`
 */
export async function leaveEndpoints(context: RunContext, node: NodeName): Promise<void> {
  const { memory, ports, journal } = context;
  if (
    !ports.live ||
    memory.leftEndpoints.has(node) ||
    listBackends(context).every((one) => one.node !== node)
  )
    return;
  if (await isOutOfService(context, node)) return;
  await rejoinOthers(context, node);
  const absent = listAbsentNodes(context);
  memory.leftEndpoints.set(node, { isRestored: false });
  if (!absent.has(node)) {
    const expected: Record<string, Expectation> = {};
    for (const one of listCheckedEndpoints(context))
      expected[hostPort(one.endpoint)] = await readExpectation(context, one, node);
    checkSignal(context);
    await journal.append({ type: "endpoint-left", node, units: [], expected });
  }
  // Another machine that takes the run over must know what to restore.
  if (ports.loadBalancer?.changeBackend) await updateCopies(context);
  // With another node still out, the load balancer could be left without a backend.
  if ([...absent.keys()].every((one) => one === node)) await changeBackend(context, "remove", node);
  for (const own of listVirtualIps(context, node)) await moveAway(context, own);
}

/**
 * Puts a node back if it has left, and waits until the endpoints use it. A node whose API server is not healthy stays out.
 * @throws AppError `endpoint-not-ready`
 */
export async function rejoinEndpoints(context: RunContext, node: NodeName): Promise<void> {
  const absence = listAbsentNodes(context).get(node);
  if (absence === undefined || context.ports.live === undefined) return;
  if (!(await awaitHealthy(context, node)))
    return stopUnlessAccepted(context, {
      problem: "not-healthy",
      node,
      subject: "kube-apiserver",
      reason: noReason,
    });
  await openApiPort(context, node);
  if (!(await restore(context, node, absence.units))) return;
  for (const one of listCheckedEndpoints(context))
    await awaitEndpoint(context, one, { node, expected: absence.expected[hostPort(one.endpoint)] ?? "any" });
  await pause(context, node);
  await context.journal.append({ type: "endpoint-joined", node });
  context.memory.leftEndpoints.delete(node);
}

/** An API server that serves no client need not leave, so nothing here can delay its recovery. */
async function isOutOfService(context: RunContext, node: NodeName): Promise<boolean> {
  const health = await readApiHealth(context, node);
  return (
    health === "bad" ||
    (health === "unknown" && findImpairedNodes(context.plan, context.ports.clock.now())(node))
  );
}

/** Puts back the nodes that an earlier attempt has left out, before a run or a rollback continues with `next`. */
async function rejoinOthers(context: RunContext, next: NodeName): Promise<void> {
  for (const node of listAbsentNodes(context).keys()) if (node !== next) await rejoinEndpoints(context, node);
}

/** Restores what it can when a run stops, and tells the operator what is left. A resumed run still verifies the endpoints. */
export async function cleanUpEndpoints(stopped: RunContext): Promise<void> {
  const context = { ...stopped, signal: undefined };
  for (const [node, { units }] of listAbsentNodes(context)) {
    await openApiPort(context, node);
    const hasCommands = context.ports.loadBalancer?.changeBackend !== undefined;
    if (context.memory.leftEndpoints.get(node)?.isRestored || (units.length === 0 && !hasCommands)) continue;
    const result = (await awaitHealthy(context, node)) && (await orError(restore(context, node, units)));
    if (result === true) continue;
    const isExplained = !isAppError(result) || isAppError(result, "endpoint-not-ready");
    const reason = isExplained ? noReason : toFailureReason(result);
    for (const subject of units) warnAbout(context, { problem: "not-started", node, subject, reason });
    if (hasCommands)
      warnAbout(context, { problem: "not-added", node, subject: "loadBalancer.addBackend", reason });
  }
}

interface Absence {
  /** The units that were stopped. */
  readonly units: readonly string[];
  readonly expected: Readonly<Record<string, Expectation>>;
}

/** Returns the nodes that have left and not rejoined. */
function listAbsentNodes({ journal }: RunContext): ReadonlyMap<NodeName, Absence> {
  const absent = new Map<NodeName, Absence>();
  for (const { body } of journal.entries()) {
    if (body.type === "endpoint-joined") absent.delete(body.node);
    if (body.type !== "endpoint-left") continue;
    const earlier = absent.get(body.node);
    absent.set(body.node, {
      units: distinct([...(earlier?.units ?? []), ...body.units]),
      expected: { ...earlier?.expected, ...body.expected },
    });
  }
  return absent;
}

/** An endpoint that is a node's address needs no check other than that of its API server. */
function listCheckedEndpoints({ plan }: RunContext): readonly ApiEndpoint[] {
  return (plan.nodes?.routing?.endpoints ?? []).filter(
    (one) => one.kind !== "fixed" || one.because !== "node-address",
  );
}

async function awaitHealthy(context: RunContext, node: NodeName): Promise<boolean> {
  if (context.ports.live === undefined) return false;
  const { isTimedOut } = await poll(() => readApiHealth(context, node), {
    waitingFor: { kind: "api-server", node },
    timer: livePortsForNode(context, node).timer,
    signal: context.signal,
    timeoutMs: healthyMs,
    intervalMs: 500,
    until: (health) => health === "good",
  });
  return !isTimedOut;
}

/** Returns false if the operator's command has failed in a rollback. */
async function restore(context: RunContext, node: NodeName, units: readonly string[]): Promise<boolean> {
  for (const own of listVirtualIps(context, node)) {
    if (!units.includes(own.agent.runBy.unit ?? "")) continue;
    await context.lock.fence(node);
    await restartKeepalived(context, own);
  }
  if (!(await changeBackend(context, "add", node))) return false;
  context.memory.leftEndpoints.set(node, { isRestored: true });
  return true;
}

async function changeBackend(
  context: RunContext,
  action: "remove" | "add",
  node: NodeName,
): Promise<boolean> {
  const change = context.ports.loadBalancer?.changeBackend;
  if (change === undefined) return true;
  await context.lock.fence(node);
  const reason = await change(action, node);
  if (reason === null)
    context.emit({ type: "endpoint", state: action === "add" ? "added" : "removed", node });
  else
    stopUnlessAccepted(context, {
      problem: "command-failed",
      node,
      subject: `loadBalancer.${action}Backend`,
      reason,
    });
  return reason === null;
}

async function pause(context: RunContext, node: NodeName): Promise<void> {
  // With three servers, a proxy that still skips this one has another when the next one stops.
  const needsAllProxies =
    listBackends(context).length < 3 &&
    listCheckedEndpoints(context).some(({ kind }) => kind === "local-proxy");
  const seconds = Math.max(
    context.ports.loadBalancer?.pauseSeconds ?? 0,
    needsAllProxies ? localProxySeconds : 0,
  );
  if (seconds === 0) return;
  const { timer } = livePortsForNode(context, node);
  await sleepFor({ kind: "endpoint-pause", subject: `${seconds} s` }, timer, seconds * 1000, context.signal);
  checkSignal(context);
}
