// Lists the listeners to which a run connects. Pure.
import type { NodeName } from "../../model/address.ts";
import { type Endpoint, type HealthCheck, hostPort } from "../../model/cluster/live.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { Plan, Step } from "../../model/plan/plan.ts";
import { isCopyStage } from "../../model/plan/stage.ts";
import { listNodeSteps } from "./steps.ts";

export interface NodeEndpoint {
  /** The node from which the connection is made. */
  readonly node: NodeName;
  readonly endpoint: Endpoint;
}

export function listPlannedEndpoints(plan: Plan): readonly NodeEndpoint[] {
  const all = [
    ...(plan.nodes?.members ?? []).flatMap(({ node, access }) =>
      access.endpoints.map((endpoint) => ({ node, endpoint })),
    ),
    ...listNodeSteps(plan).flatMap(({ node, step }) => [
      ...listOwnEndpoints(step).map((endpoint) => ({ node, endpoint })),
      ...("apis" in step ? step.apis : []),
    ]),
    ...(plan.stages ?? [])
      .filter(isCopyStage)
      .flatMap(({ place }) => (place.id === "cluster" ? place.servers : [])),
  ];
  return distinctBy(all, ({ node, endpoint }) => `${node} ${hostPort(endpoint)}`);
}

function listOwnEndpoints(step: Step): readonly Endpoint[] {
  if (step.kind === "await-kubelet") return step.serving ? [step.serving.endpoint] : [];
  if (step.kind !== "bounce" && step.kind !== "prove-live") return [];
  const checks: readonly HealthCheck[] =
    step.kind === "bounce" ? [step.health] : step.health.map(({ check }) => check);
  return [...step.demands, ...checks.filter((check) => check.form === "http")].map(
    ({ endpoint }) => endpoint,
  );
}
