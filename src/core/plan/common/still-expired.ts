// Finds the certificates that remain expired or damaged after a plan. The plan does not require them to be served, or their
// processes to be healthy.
import { findLoadFault } from "../../checks/certificates/damaged-files.ts";
import { type Facts, isSlotExpired } from "../../checks/facts.ts";
import { isKubeletSlot, neededBy } from "../../checks/nodes/consumers.ts";
import { rootCaIdentity } from "../../codec/anchors.ts";
import type { LiveFacts, ProcessSlot, RestartReason } from "../../model/cluster/live.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import { loadedSlots } from "./kubelet-pair.ts";

/** The names of the certificates that can expire without failing the health check of the process that loads them. */
export const nonVitalSlotNames: readonly string[] = [
  "kubelet-server",
  "etcd-healthcheck-client",
  "apiserver-kubelet-client",
  "front-proxy-client",
];

/** The current state of a node and the changes that a plan makes to it. */
export interface PlannedNodeState {
  readonly facts: Facts;
  readonly live: LiveFacts;
  /** The IDs of the certificates whose files the plan changes. */
  readonly changed: ReadonlySet<SlotId>;
  /** Expiry date of the new certificates, ms since the epoch; absent where nothing is renewed. */
  readonly renewedUntil?: number | undefined;
  /** The processes that must restart, and why. Not set in a renewal. */
  readonly forced?: ReadonlyMap<string, RestartReason> | undefined;
  /** True if an API server of the plan started before its service account keys were replaced. */
  readonly hasStaleIssuer?: boolean | undefined;
  /** The processes whose health check has timed out, and that count as unhealthy. */
  readonly hung?: ReadonlySet<string> | undefined;
}

/** Checks whether a certificate has expired and the plan does not replace it. */
export function staysExpired({ facts, changed }: PlannedNodeState, slot: SlotId): boolean {
  return !changed.has(slot) && isSlotExpired(facts, slot) && !isRenewedAuthority(facts, slot);
}

/** Checks whether a slot holds a copy of a renewed CA's certificate, which is replaced together with the CA. */
function isRenewedAuthority({ slots, authorities }: Facts, id: SlotId): boolean {
  const certificate = slots.get(id)?.certificate;
  const key = certificate?.state === "present" ? rootCaIdentity(certificate.value.leaf) : null;
  if (key === null) return false;
  return [...authorities.values()].some(
    ({ signing, plannedIssue }) =>
      plannedIssue?.isRenewed === true && signing !== null && rootCaIdentity(signing) === key,
  );
}

/**
 * Returns the ID of a certificate that the process loads at startup, and whose certificate or key will still be unusable after
 * the plan is applied. Returns undefined if there is none.
 */
export function findUnusableSlot(outcome: PlannedNodeState, component: ProcessSlot): SlotId | undefined {
  const { facts, changed } = outcome;
  return component.reads.find((id) => {
    const found = facts.slots.get(id);
    if (found === undefined || changed.has(id)) return false;
    const { slot } = found;
    // A kubelet may fall back to another certificate or request a new one, so a restart is worth trying unless it is healthy.
    const isNeeded =
      (slot.management === "renew" && !slot.optional) ||
      (isKubeletSlot(slot) && mayBeHealthy(outcome, component));
    return isNeeded && findLoadFault(found) !== null;
  });
}

/** Returns the IDs of the certificates that must be valid for the process to pass its health check. */
export function vitalSlots({ reads }: ProcessSlot): readonly SlotId[] {
  return reads.filter((slot) => !nonVitalSlotNames.some((name) => slot.endsWith(`/${name}`)));
}

/** Checks whether a process, or a process that it depends on, will still be unhealthy after the plan is applied. */
export function staysUnhealthy(outcome: PlannedNodeState, component: ProcessSlot): boolean {
  if (findUnusableSlot(outcome, component) !== undefined && !mayBeHealthy(outcome, component)) return true;
  const vital = vitalSlots(component);
  const isUsed = (rotated: SlotId): boolean => !staysExpired(outcome, rotated);
  if (loadedSlots(component.consumer, vital, isUsed).some((slot) => staysExpired(outcome, slot))) return true;
  const needed = outcome.live.inventory.processes.find(({ consumer }) => consumer === neededBy(component));
  return needed !== undefined && staysUnhealthy(outcome, needed);
}

/** Returns true if the process runs and passed its health check when the plan was made. */
export function isHealthy({ live }: PlannedNodeState, { consumer }: ProcessSlot): boolean {
  const running = live.processes.get(consumer);
  return running?.state === "running" && running.healthFailure === null;
}

/** Returns true if the process runs and nothing shows that it is unhealthy. */
export function mayBeHealthy({ live, hung }: PlannedNodeState, { consumer }: ProcessSlot): boolean {
  const running = live.processes.get(consumer);
  return (
    running?.state === "running" && running.healthFailure?.state !== "bad" && hung?.has(consumer) !== true
  );
}
