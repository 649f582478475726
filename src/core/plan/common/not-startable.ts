// Refuses a plan that would stop a process that Perennial cannot start again. Pure.
import { findSigningAuthority, isExternallyManaged } from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import type { BudgetName, LiveFacts, NotStartable } from "../../model/cluster/live.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { locateRefusedSlot } from "../renew/refusals.ts";
import { loadedSlots } from "./kubelet-pair.ts";
import type { LiveSteps } from "./live-steps.ts";
import { isHealthy, type PlannedNodeState, staysExpired, vitalSlots } from "./still-expired.ts";

/**
 * Returns a refusal for each planned restart of a process that could not be started again. For example, a stopped static pod
 * cannot start if the kubelet is not running.
 */
export function startRefusals(
  { restartSteps }: LiveSteps,
  { inventory, processes }: LiveFacts,
): readonly Refusal[] {
  return restartSteps.flatMap(({ consumer, workload }) => {
    const startability = processes.get(consumer)?.startability;
    if (startability?.state === "reload-only")
      return [notStartable({ node: inventory.node, consumer, workload, why: "data-in-container" })];
    if (startability?.state !== "cannot") return [];
    return [notStartable({ node: inventory.node, consumer, workload, ...startability })];
  });
}

/**
 * Refuses to restart static pods if the kubelet is down and the key of its CA is missing. A kubelet exits at startup while its
 * client certificate is expired, so the run would wait for the pods until it fails.
 */
export function refuseWithoutKubelet(
  outcome: PlannedNodeState,
  restarted: readonly string[],
): readonly Refusal[] {
  const { facts, live } = outcome;
  const { processes } = live.inventory;
  const kubelet = processes.find(({ consumer }) => consumer === "kubelet");
  const needsKubelet = processes.some(
    ({ consumer, manifest, isInPod }) =>
      consumer !== "kubelet" && manifest !== null && isInPod !== true && restarted.includes(consumer),
  );
  if (!kubelet || !needsKubelet || !restarted.includes("kubelet") || isHealthy(outcome, kubelet)) return [];
  const loaded = loadedSlots("kubelet", vitalSlots(kubelet), (id) => !staysExpired(outcome, id));
  return loaded.flatMap((id): readonly Refusal[] => {
    const slot = facts.slots.get(id)?.slot;
    const authority = slot && staysExpired(outcome, id) ? findSigningAuthority(facts, slot) : null;
    if (!slot || !authority || !isExternallyManaged(authority)) return [];
    const location = locateRefusedSlot(slot, formatAddress(authority.slot.key));
    return [{ code: "externally-managed", ...location, authority: authority.slot.name }];
  });
}

export function notStartable({
  node,
  consumer,
  workload = consumer,
  why,
  budget,
}: {
  readonly node: string;
  readonly consumer: string;
  /** The path of the workload whose pods run the process. */
  readonly workload?: string | undefined;
  readonly why: NotStartable;
  readonly budget?: BudgetName;
}): Refusal {
  return {
    code: "process-not-startable",
    slots: [`${node}/${consumer}`],
    subject: workload,
    because: why,
    ...(budget && { budget }),
  };
}

/**
 * Returns notices about processes that will be started from a command line that an earlier run recorded. That command line
 * may be outdated.
 */
export function startNotices({ restartSteps }: LiveSteps, { processes }: LiveFacts): readonly Notice[] {
  return restartSteps.flatMap(({ consumer }): readonly Notice[] => {
    const startability = processes.get(consumer)?.startability;
    if (startability?.state !== "recorded") return [];
    const { command, recordedAt } = startability;
    return [{ code: "process-from-record", consumer, command, recordedAt }];
  });
}

/** Returns one notice if any workload is restarted although its disruption budgets could not be read. */
export function budgetNotices({ restartSteps }: LiveSteps, { processes }: LiveFacts): readonly Notice[] {
  const [reason] = restartSteps.flatMap(({ consumer }) => {
    const startability = processes.get(consumer)?.startability;
    return startability?.state === "can" ? (startability.budgetFailure ?? []) : [];
  });
  return reason ? [{ code: "budgets-unknown", reason }] : [];
}
