// Finds the Services and disruption budgets that kubelet restarts put at risk, so that a plan can name them before it is approved.
import { isSlotRefused } from "../../../core/checks/facts.ts";
import { listUnprotected } from "../../../core/checks/restart/kubelet-batches.ts";
import type { NodeName } from "../../../core/model/address.ts";
import type { Availability } from "../../../core/model/cluster/availability.ts";
import { hasHealthyApiServer } from "../../../core/model/cluster/live.ts";
import { distinct } from "../../../core/model/distinct.ts";
import type { EndpointNotice } from "../../../core/model/plan/notice.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { Reason } from "../../../core/model/reason.ts";
import { listNodeSteps } from "../../../core/plan/common/steps.ts";
import type { SnapshotWithFacts } from "../snapshot.ts";
import { openAdminAccess } from "./admin-access.ts";

/** Adds the notices for the kubelets that a rolling plan restarts. */
export async function withKubeletRisks(snapshot: SnapshotWithFacts, plan: Plan): Promise<Plan> {
  const steps = plan.nodes?.order === "rolling" ? listNodeSteps(plan) : [];
  const restarted = steps.flatMap(({ node, step }) =>
    step.kind === "bounce" && step.consumer === "kubelet" ? node : [],
  );
  return { ...plan, notices: [...plan.notices, ...(await readKubeletRisks(snapshot, restarted))] };
}

/** Only a healthy API server is queried, so that this cannot delay a recovery. */
export async function readKubeletRisks(
  snapshot: SnapshotWithFacts,
  restarted: readonly NodeName[],
): Promise<readonly EndpointNotice[]> {
  const { facts, nodes, earlyApi } = snapshot;
  for (const { live, name } of restarted.length === 0 ? [] : nodes) {
    if (!live || !hasHealthyApiServer(live.facts) || isSlotRefused(facts, `${name}/apiserver`)) continue;
    const isReadEarly =
      earlyApi?.server.node === name && nodes.every((node) => restarted.includes(node.name));
    const early = isReadEarly ? await earlyApi.availability : null;
    const found = early ?? (await readPodGroups(snapshot, { through: name, of: restarted }));
    if (found === null) continue;
    if ("failure" in found) return [{ code: "kubelet-risks-unknown", reason: found.failure }];
    return toNotices(found);
  }
  return [];
}

/** Reads the pods of some nodes with their Services and budgets. Returns null if `through` has no access to its API server. */
export async function readPodGroups(
  { facts, nodes, store }: SnapshotWithFacts,
  { through, of }: { readonly through: NodeName; readonly of: readonly NodeName[] },
  signal?: AbortSignal,
): Promise<Availability | { readonly failure: Reason } | null> {
  const live = nodes.find(({ name }) => name === through)?.live;
  const access = live && (await openAdminAccess({ facts, live: live.facts }, { store }));
  if (!live || !access) return null;
  return live.port.api
    .availability({ ...access.proof, nodes: of, scope: "groups" }, signal)
    .finally(() => access.forget());
}

function toNotices(found: Availability): readonly EndpointNotice[] {
  const warnings = found.nodes.flatMap((node) => listUnprotected(node, found.groups));
  const risks = (["only-endpoints", "budget-exceeded"] as const).flatMap((code) => {
    const names = distinct(warnings.flatMap((one) => (one.code === code ? one.names : [])));
    return names.length === 0 ? [] : { code, names: names.toSorted() };
  });
  return found.unread ? [...risks, { code: "kubelet-risks-unknown", reason: found.unread }] : risks;
}
