// Determines which of its two client certificates a kubelet uses.
import { findConsumerKind } from "../policy/consumers.ts";
import type { SlotId } from "../model/inventory.ts";

/**
 * Returns the slots that a process loads. A kubelet with a rotated certificate ignores the one embedded in kubelet.conf
 * (kubeadm#1753); `isUsed` decides whether the rotated one counts. Other processes load all of `slots`.
 */
export function loadedSlots(
  consumer: string,
  slots: readonly SlotId[],
  isUsed: (rotated: SlotId) => boolean,
): readonly SlotId[] {
  if (findConsumerKind(consumer)?.rotates !== true) return slots;
  const rotated = slots.find((slot) => slot.endsWith("/kubelet-client"));
  return rotated !== undefined && isUsed(rotated)
    ? slots.filter((slot) => !slot.endsWith("/kubelet.conf"))
    : slots;
}
