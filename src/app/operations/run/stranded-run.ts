// Detects an unfinished run that failed waiting for etcd and has too few nodes for a quorum. Resuming it would fail again.
import { AppError } from "../../../core/model/errors.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import { refusedNames } from "../../../core/model/plan/refusal.ts";
import { refuseMissingMembers } from "../../../core/plan/common/quorum-refusals.ts";
import { allSteps } from "../../../core/plan/common/steps.ts";
import type { RunView } from "../../../engine/journal/derive-run.ts";
import { readSnapshot } from "../../snapshot/read-snapshot.ts";
import { listAffectedNodes, systemPorts } from "../../target/engine-ports.ts";
import type { Target } from "../../target/target.ts";

/**
 * Refuses to continue a run if the etcd members on its nodes cannot form a quorum.
 * The nodes are read only if the run failed at an etcd step.
 * @throws AppError `run-lacks-quorum`
 */
export async function refuseStrandedRun(
  target: Target,
  { run, plan, view }: { readonly run: string; readonly plan: Plan; readonly view: RunView },
): Promise<void> {
  if (view.state === "rolling-back" || !hasFailedAtEtcd(plan, view)) return;
  const names = listAffectedNodes(plan);
  const places = target.places.filter(
    ({ nodeName = "" }) => target.kind !== "cluster" || names.includes(nodeName),
  );
  const { nodes, unread, live, outsideMembers } = await readSnapshot(
    { ...target, places },
    {
      at: systemPorts().clock.now(),
      requiresRenewable: true,
      live: { processes: "probed", outsideMembers: true },
    },
  );
  const isUnprobed = live.some(({ served }) =>
    [...served.values()].some((one) => one.state === "unknown" && !one.isSilent),
  );
  // A node of the plan that cannot be read or probed is reported by the run itself.
  if (unread.length > 0 || isUnprobed || !nodes.some(({ name }) => names.includes(name))) return;
  const [refusal] = refuseMissingMembers({ live, outsideMembers });
  if (refusal !== undefined)
    throw new AppError("run-lacks-quorum", { run, members: refusedNames(refusal).join(", ") });
}

function hasFailedAtEtcd(plan: Plan, { steps }: RunView): boolean {
  return allSteps(plan)
    .filter((step) => step.kind === "gate" || (step.kind === "bounce" && step.consumer === "etcd"))
    .some(({ id }) => (steps.get(id)?.failed ?? null) !== null);
}
