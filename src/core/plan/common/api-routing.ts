// Decides whether a plan needs to know the API's endpoints, and describes what its restarts mean for clients. Pure.
import { findApiBackend } from "../../checks/nodes/api-endpoints.ts";
import type { NodeName } from "../../model/address.ts";
import { type ApiEndpoint, isVirtualIp, type VirtualIp } from "../../model/cluster/api-endpoint.ts";
import { hasHealthyApiServer, hostPort } from "../../model/cluster/live.ts";
import type { PlanCluster, RestartStep } from "../../model/plan/live-step.ts";
import type { EndpointNotice } from "../../model/plan/notice.ts";
import type { Phase, Plan, Step } from "../../model/plan/plan.ts";
import type { ClusterPlanInput } from "./arrange.ts";
import { listNodeSteps } from "./steps.ts";

type RoutingInput = Pick<ClusterPlanInput, "live" | "endpoints" | "loadBalancer" | "isByHand">;

/** Checks whether a step certainly stops an API server that clients can use. */
export function stopsApiServer(step: Step): step is RestartStep {
  return (
    step.kind === "bounce" &&
    step.consumer === "kube-apiserver" &&
    step.when === "always" &&
    !step.isOutOfService
  );
}

/** Returns the endpoints and API servers for a rolling plan that may restart an API server or the holder of a virtual IP. */
export function planRouting(
  { endpoints, live }: RoutingInput,
  phases: readonly Phase[],
): Pick<PlanCluster, "routing"> {
  if (endpoints === undefined) return {};
  const agents = endpoints
    .filter(isVirtualIp)
    .flatMap((one) => one.agents.map(({ runBy }) => runBy.consumer));
  const consumers = new Set(["kube-apiserver", ...agents]);
  if (!listRolledSteps(phases).some(({ step }) => step.kind === "bounce" && consumers.has(step.consumer)))
    return {};
  return {
    routing: { endpoints, backends: live.flatMap(({ inventory }) => findApiBackend(inventory) ?? []) },
  };
}

function listRolledSteps(phases: readonly Phase[]): ReturnType<typeof listNodeSteps> {
  return listNodeSteps({ phases: phases.filter(({ id }) => id === "roll") });
}

/** Lists the nodes whose API server a plan stops. The outage order has its own warning. */
function listStoppedServers(
  { isSingleNode }: Pick<ClusterPlanInput, "isSingleNode">,
  phases: readonly Phase[],
): readonly NodeName[] {
  const steps = isSingleNode ? listNodeSteps({ phases }) : listRolledSteps(phases);
  return steps.flatMap(({ node, step }) => (stopsApiServer(step) ? node : []));
}

/** Describes the endpoints that a plan affects, by stopping API servers or by restarting kube-vip for its kubeconfig. */
export function describePlannedRouting(
  input: ClusterPlanInput,
  phases: readonly Phase[],
): readonly EndpointNotice[] {
  const stopped = listStoppedServers(input, phases);
  if (stopped.length > 0 || input.isByHand) return describeRouting(input, stopped);
  const restarted = new Set(
    listRolledSteps(phases).flatMap(({ step }) => (step.kind === "bounce" ? step.consumer : [])),
  );
  return (input.endpoints ?? [])
    .filter((one) => one.kind === "kube-vip" && one.agents.some(({ runBy }) => restarted.has(runBy.consumer)))
    .flatMap((one) => describeEndpoint(one, [], false));
}

/** Lists the nodes whose API servers the rollback of a rolling plan stops, one at a time. */
export function listRolledServers({ phases }: Plan): readonly NodeName[] {
  return listStoppedServers({}, phases);
}

/** Describes the present endpoints for the rollback of a plan, which can move only the virtual IPs that the plan knows. */
export function describeRollbackRouting(
  { live, endpoints }: RoutingInput,
  plan: Plan,
): readonly EndpointNotice[] {
  const planned = new Set(plan.nodes?.routing?.endpoints.filter(isVirtualIp).map(identify));
  const movable = endpoints?.map((one): ApiEndpoint => {
    if (!isVirtualIp(one) || planned.has(identify(one))) return one;
    const { endpoint, clients, agents } = one;
    return {
      kind: "fixed",
      endpoint,
      clients,
      nodes: agents.map(({ node }) => node),
      because: "changed-since-run",
    };
  });
  return describeRouting({ live, endpoints: movable }, listRolledServers(plan));
}

/** Returns the properties on which the move of a virtual IP depends. */
function identify(vip: VirtualIp): string {
  const election = vip.kind === "kube-vip" ? `${vip.lease.namespace}/${vip.lease.name}` : vip.preempts;
  const agents = vip.agents.map(({ node, runBy }) => `${node}/${runBy.unit ?? runBy.consumer}`);
  return [vip.address, election, ...agents.toSorted()].join(" ");
}

/** Describes how each endpoint is kept available, or why it cannot be, while the API servers of `stopped` restart. */
export function describeRouting(
  input: RoutingInput,
  stopped: readonly NodeName[],
): readonly EndpointNotice[] {
  const { live, endpoints, loadBalancer, isByHand = false } = input;
  const serving = live
    .filter(hasHealthyApiServer)
    .flatMap(({ inventory }) => findApiBackend(inventory)?.node ?? []);
  const nodes = serving.filter((node) => stopped.includes(node));
  if (nodes.length === 0) return [];
  if (endpoints === undefined)
    return [{ code: "api-interrupted", endpoint: null, nodes, because: "single-server" }];
  return [
    ...endpoints.flatMap((one) => describeEndpoint(one, nodes, isByHand)),
    ...(loadBalancer ? [{ code: "load-balancer-settings", ...loadBalancer, isByHand } as const] : []),
  ];
}

function describeEndpoint(
  one: ApiEndpoint,
  stopped: readonly NodeName[],
  isByHand: boolean,
): readonly EndpointNotice[] {
  const endpoint = hostPort(one.endpoint);
  if (one.kind === "fixed") {
    const nodes = one.nodes.filter((node) => stopped.includes(node));
    return nodes.length === 0 ? [] : [{ code: "api-interrupted", endpoint, nodes, because: one.because }];
  }
  if (!isByHand || one.kind === "unknown") return [{ code: "api-endpoint", endpoint, kind: one.kind }];
  return isVirtualIp(one)
    ? [{ code: "api-interrupted", endpoint, nodes: stopped, because: "manual-run" }]
    : [];
}
