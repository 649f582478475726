// Keeps node-local proxies away from a starting API server. It listens seconds before it serves, and denies requests until it has
// loaded RBAC. nginx has no health check, and tries the next server only if a connection fails (ADR 0044).
import { findConsumerKind } from "../../../core/checks/nodes/consumers.ts";
import type { NodeName } from "../../../core/model/address.ts";
import { orError } from "../../../core/model/errors.ts";
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import { livePortsForNode, nodeOf, type RunContext } from "../run-context.ts";
import { listBackends } from "./backends.ts";

/** How long after its grace period a server stays closed if this process dies. */
const startSeconds = 60;

/** Makes the node refuse connections from other hosts. Call it just before its API server is stopped. A failure is ignored. */
export async function closeApiPort(
  context: RunContext,
  { id, consumer, graceSeconds }: RestartStep,
): Promise<void> {
  const node = nodeOf(context, id);
  const port = findProxiedPort(context, node);
  if (port === undefined || !context.memory.leftEndpoints.has(node)) return;
  // The server keeps listening during its `--shutdown-delay-duration`, which the grace period includes.
  const fromSeconds = Math.max(0, graceSeconds - (findConsumerKind(consumer)?.graceSeconds ?? 0));
  const { addresses } = livePortsForNode(context, node);
  if (addresses)
    await orError(addresses.closePort(port, { fromSeconds, untilSeconds: graceSeconds + startSeconds }));
}

/** Ends {@link closeApiPort}, also that of an earlier process. After a failure, it ends by itself. */
export async function openApiPort(context: RunContext, node: NodeName): Promise<void> {
  const port = findProxiedPort(context, node);
  if (port === undefined) return;
  const { addresses } = livePortsForNode(context, node);
  if (addresses) await orError(addresses.openPort(port));
}

function findProxiedPort(context: RunContext, node: NodeName): number | undefined {
  const hasProxies = context.plan.nodes?.routing?.endpoints.some(({ kind }) => kind === "local-proxy");
  if (!hasProxies || context.ports.live === undefined) return undefined;
  return listBackends(context).find((one) => one.node === node)?.endpoint.port;
}
