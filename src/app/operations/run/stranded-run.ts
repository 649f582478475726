// Detects an unfinished run that failed waiting for etcd and has too few nodes for a quorum. Resuming it would fail again.
import { refusedNames } from "../../../core/model/refusal.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { Plan } from "../../../core/model/plan.ts";
import { refuseMissingMembers } from "../../../core/plan/quorum-refusals.ts";
import { allSteps } from "../../../core/plan/steps.ts";
import { systemClock } from "../../../drivers/shared/system-ports.ts";
import type { RunView } from "../../../engine/journal/derive-run.ts";
import { storeOfNodes } from "../../target/node-ports.ts";
import { probeOutsideMembers } from "../../snapshot/probes/outside-members.ts";
import { mergePlaceFacts } from "../../snapshot/snapshot.ts";
import { readEtcd, readRunning } from "../../snapshot/live.ts";
import type { Session } from "../../target/target.ts";
import { listAffectedNodes, withStores, systemPorts } from "../../target/engine-ports.ts";

/**
 * Refuses to continue a run if the etcd members on its nodes cannot form a quorum.
 * The nodes are read only if the run failed at an etcd step.
 * @throws AppError `run-lacks-quorum`
 */
export async function refuseStrandedRun(
  session: Session,
  { run, plan, view }: { readonly run: string; readonly plan: Plan; readonly view: RunView },
): Promise<void> {
  if (view.state === "rolling-back" || !hasFailedAtEtcd(plan, view)) return;
  const all = await readRunning(session, { at: systemClock.now(), commands: {} });
  const nodes = listAffectedNodes(plan);
  // A node of the plan that cannot be read is reported by the run itself.
  if (all.unread.some(({ name }) => nodes.includes(name))) return;
  const places = { ...all, read: all.read.filter(({ name }) => nodes.includes(name)), unread: [] };
  const facts = mergePlaceFacts(session, places);
  if (facts === null) return;
  const outsideMembers = await probeOutsideMembers(facts, places.read, () =>
    withStores(places.read, (stores) =>
      readEtcd({ ...systemPorts(), store: storeOfNodes(stores) }, facts, places),
    ),
  );
  const live = places.read.flatMap((place) => place.live?.facts ?? []);
  const [refusal] = refuseMissingMembers({ live, outsideMembers });
  if (refusal !== undefined)
    throw new AppError("run-lacks-quorum", { run, members: refusedNames(refusal).join(", ") });
}

function hasFailedAtEtcd(plan: Plan, { steps }: RunView): boolean {
  return allSteps(plan)
    .filter((step) => step.kind === "gate" || (step.kind === "bounce" && step.consumer === "etcd"))
    .some(({ id }) => (steps.get(id)?.failed ?? null) !== null);
}
