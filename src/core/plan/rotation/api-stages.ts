// Adds to the run of a key rotation the stages that make the API and the running processes follow its files. Pure.
import type { Facts } from "../../checks/facts.ts";
import type { RotationMark } from "../../model/plan/key-rotation.ts";
import type { Plan, RenewRequest } from "../../model/plan/plan.ts";
import type { Stage } from "../../model/plan/stage.ts";
import { digestOfPlan } from "../common/digest.ts";
import { findServers, replacedSlots, type StageInput } from "../copies/stages.ts";
import { buildPlanHeader, type PlanFrame } from "../renew/build.ts";

/** Long enough for a leader election, and for an API server to reload its CA files. */
const gate = { path: "/readyz", timeoutSeconds: 180, otherwise: "stop" } as const;

/** Without an admin kubeconfig, only the listeners are tested. */
export function withKeyStages(
  plan: Plan,
  { facts, live }: Pick<StageInput, "facts" | "live">,
  testsListeners = true,
): Plan {
  const servers = findServers({ facts, live, replaced: replacedSlots(plan) });
  const node = servers[0]?.node ?? facts.inventory.nodes[0]?.node ?? "";
  const place = { id: "cluster", servers } as const;
  const ids = servers.length === 0 ? [] : (["key-objects", "key-workloads"] as const);
  // The API comes first, because schedulers and controller-managers also trust the CAs that it publishes.
  const stages: readonly Stage[] = [
    ...ids.map((id) => ({ id, node, place, gate })),
    ...(testsListeners ? [{ id: "key-listeners", node } as const] : []),
  ];
  return { ...plan, stages, digest: digestOfPlan({ ...plan, stages }) };
}

/** Returns the plan of a run that changes no file, to which {@link withKeyStages} adds the work. */
export function planWithoutFiles(
  facts: Facts,
  frame: PlanFrame,
  {
    mark,
    request,
    isCluster,
  }: { readonly mark: RotationMark; readonly request: RenewRequest; readonly isCluster: boolean },
): Plan {
  const plan = {
    ...buildPlanHeader(facts, frame),
    request,
    rotation: mark,
    decisions: [],
    notices: [],
    refusals: [],
    guards: [],
    phases: [],
    ...(isCluster && { nodes: { order: "rolling", members: [], acceptOutage: false } as const }),
  };
  return { ...plan, digest: digestOfPlan(plan) };
}
