// Plans the approval and the verification of the serving certificates that kubelets request. Pure.
import type { Facts } from "../../checks/facts.ts";
import { type NodeName, fileAddress, formatAddress } from "../../model/address.ts";
import type { LiveFacts } from "../../model/cluster/live.ts";
import { distinct } from "../../model/distinct.ts";
import type { Phase, Plan } from "../../model/plan/plan.ts";
import type { AwaitKubeletStep, RequestedServing } from "../../model/plan/reconfiguration.ts";
import { allSteps } from "../common/steps.ts";
import { clusterCaName } from "../copies/select.ts";
import { buildConfigurePhase, isRestartOf, mapNodeSteps } from "./draft.ts";
import { type ConfiguredNode, findProcess } from "./input.ts";

/** Returns null if the node has no kubelet or no cluster CA. */
export function planRequestedServing(
  facts: Facts,
  node: ConfiguredNode,
  { names, identity }: Required<Pick<RequestedServing, "names" | "identity">>,
): RequestedServing | null {
  const endpoint = findProcess(node, "kubelet")?.endpoints[0]?.endpoint;
  const authority = facts.authorities.get(`${node.node}/${clusterCaName}`)?.slot.certificate;
  if (endpoint === undefined || authority === undefined) return null;
  const certificate = formatAddress(fileAddress(node.node, node.rotatedServing));
  return { names: distinct(names), identity, certificate, authority: formatAddress(authority), endpoint };
}

/** Removes the kubelet's listener from what a restart verifies, because it has no certificate until its CSR is approved. */
export function withoutKubeletListener(live: LiveFacts): LiveFacts {
  const processes = live.inventory.processes.map((component) =>
    component.consumer === "kubelet" ? { ...component, endpoints: [] } : component,
  );
  return { ...live, inventory: { ...live.inventory, processes } };
}

/**
 * Adds each node's step after the restart of its kubelet, if the nodes take turns. The other steps come last, because CSRs are signed
 * by the controller-manager, which a recovery starts last.
 */
export function withKubeletSteps(
  { phases, nodes }: Pick<Plan, "phases" | "nodes">,
  byNode: ReadonlyMap<NodeName, AwaitKubeletStep>,
): readonly Phase[] {
  const placed = mapNodeSteps(phases, (steps, node) => {
    const step = byNode.get(node);
    if (step === undefined || nodes?.order !== "rolling" || !steps.some(isRestartOf("kubelet"))) return steps;
    // The kubelet of a node that was down may depend on an endpoint that is not ready yet.
    if (steps.some((one) => one.kind === "bounce" && one.failsAfterRollback)) return steps;
    return steps.toSpliced(steps.findLastIndex(({ kind }) => kind === "bounce") + 1, 0, step);
  });
  const known = new Set(allSteps({ phases: placed }));
  return [...placed, ...buildConfigurePhase([...byNode.values()].filter((step) => !known.has(step)))];
}
