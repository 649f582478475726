// Finds the evidence in a plan that a node cannot work until the run has changed it. Pure.
import type { NodeName } from "../../model/address.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import { isExpired, isNotYetValid } from "../../model/pki/validity.ts";
import type { RenewReason } from "../../model/plan/decision.ts";
import type { Plan } from "../../model/plan/plan.ts";
import { installSteps, issueSteps, listRestartSteps } from "./steps.ts";

const routineReasons: ReadonlySet<string> = new Set<RenewReason["code"]>([
  "expiring",
  "requested",
  "san-added",
  "signed",
  "follows",
]);

/** Returns the certificates and CAs that the plan replaces, and that are missing, damaged, or not valid at `now`. */
export function listDefectiveSlots(plan: Plan, now: number): readonly SlotId[] {
  return [
    ...[...issueSteps(plan), ...installSteps(plan)].filter(
      ({ old }) => old === null || isExpired(old, now) || isNotYetValid(old, now),
    ),
    ...plan.decisions.filter(
      ({ action, reasons }) => action !== "keep" && reasons.some(({ code }) => !routineReasons.has(code)),
    ),
  ].map(({ slot }) => slot);
}

/** Returns a function that checks whether a node's servers may hang or reject its credentials before the run. */
export function findImpairedNodes(plan: Plan, now: number): (node: NodeName) => boolean {
  const { nodes, rotation, reconfiguration, restarts = [] } = plan;
  if (nodes?.order === "outage" || rotation?.record?.keys.some(({ isLost }) => isLost)) return () => true;
  const corrected = [...issueSteps(plan), ...installSteps(plan)].filter(
    ({ correction }) => correction?.subject,
  );
  const slots = [...listDefectiveSlots(plan, now), ...corrected.map(({ slot }) => slot)];
  const failing = restarts.filter(({ reasons }) =>
    reasons.some(({ code }) => code === "dead" || code === "unwell"),
  );
  const moves = reconfiguration?.kind === "address" ? reconfiguration.moves : [];
  return (node) =>
    slots.some((slot) => slot.startsWith(`${node}/`)) ||
    [...failing, ...moves].some((one) => (one.node ?? node) === node);
}

/** Checks whether a plan recovers etcd, or restarts API servers of which none was in service. */
export function isPlannedForOutage(plan: Plan): boolean {
  if (plan.nodes?.order === "outage") return true;
  const rejected = listRestartSteps(plan).filter(({ isOutOfService }) => isOutOfService);
  const servers = plan.restarts?.filter(({ consumer }) => consumer === "kube-apiserver") ?? [];
  return (
    servers.length > 0 &&
    servers.every(
      ({ node, reasons }) =>
        rejected.some(({ id }) => id.startsWith(`${node}/`)) ||
        reasons.some(({ code }) => code === "dead" || code === "unwell"),
    )
  );
}
