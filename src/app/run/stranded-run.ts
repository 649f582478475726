// Detects an open run that failed waiting for etcd and has too few nodes for a quorum. Resuming it would fail again.
import { refusedNames } from "../../core/model/refusal.ts";
import { AppError } from "../../core/model/errors.ts";
import type { Plan } from "../../core/model/plan.ts";
import { membersMissing } from "../../core/plan/quorum-reach.ts";
import { allSteps } from "../../core/plan/steps.ts";
import { systemClock } from "../../drivers/shared/world.ts";
import type { RunView } from "../../engine/derive-run.ts";
import { storeOfNodes } from "../session/node-ports.ts";
import { probeOutsideMembers } from "../plan/outside-members.ts";
import { factsOf } from "../read/read-places.ts";
import { readEtcd, readRunning } from "../read/read-running.ts";
import type { Session } from "../session/session.ts";
import { nodesOf, withStores, worldPorts } from "../session/session-ports.ts";

/**
 * Rejects a run whose nodes cannot form a quorum. It reads them only if the run failed at etcd. @throws AppError
 * `run-lacks-quorum`
 */
export async function refuseStrandedRun(
  session: Session,
  { run, plan, view }: { readonly run: string; readonly plan: Plan; readonly view: RunView },
): Promise<void> {
  if (view.state === "rolling-back" || !hasFailedAtEtcd(plan, view)) return;
  const all = await readRunning(session, { at: systemClock.now(), commands: {} });
  const nodes = nodesOf(plan);
  // A node of the plan that cannot be read is reported by the run itself.
  if (all.unread.some(({ name }) => nodes.includes(name))) return;
  const places = { ...all, read: all.read.filter(({ name }) => nodes.includes(name)), unread: [] };
  const facts = factsOf(session, places);
  if (facts === null) return;
  const outsideMembers = await probeOutsideMembers(facts, places.read, () =>
    withStores(places.read, (stores) =>
      readEtcd({ ...worldPorts(), store: storeOfNodes(stores) }, facts, places),
    ),
  );
  const live = places.read.flatMap((place) => place.live?.facts ?? []);
  const [refusal] = membersMissing({ live, outsideMembers });
  if (refusal !== undefined)
    throw new AppError("run-lacks-quorum", { run, members: refusedNames(refusal).join(", ") });
}

function hasFailedAtEtcd(plan: Plan, { steps }: RunView): boolean {
  return allSteps(plan)
    .filter((step) => step.kind === "gate" || (step.kind === "bounce" && step.consumer === "etcd"))
    .some(({ id }) => (steps.get(id)?.failed ?? null) !== null);
}
