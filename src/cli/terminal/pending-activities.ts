// Keeps the list of the activities that have started and not yet ended.
import type { Activity, ActivityEvent } from "../../core/model/activity.ts";

const startTimes = new Map<Activity, number>();
/** A shorter activity is usually one read of a longer one. */
const slowMs = 2000;

export function recordActivity({ type, activity }: ActivityEvent): void {
  if (type === "start") startTimes.set(activity, performance.now());
  else startTimes.delete(activity);
}

/** Returns the slow activities, oldest first. If there are none, returns the oldest one: many quick calls also make a long wait. */
export function listAwaited(): readonly Activity[] {
  const slow = [...startTimes.values()].filter((at) => performance.now() - at >= slowMs);
  return [...startTimes.keys()].slice(0, Math.max(1, slow.length));
}
