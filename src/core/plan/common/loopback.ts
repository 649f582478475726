// Handles the loopback certificate, which an API server generates at startup for requests to itself. It exists only in memory, so
// only a restart replaces it.
import { isAtLeast } from "../../checks/restart/reloads.ts";
import type { ProcessFacts, ProcessSlot, RestartReason } from "../../model/cluster/live.ts";
import { dayMs } from "../../model/duration.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { PlannedNodeState } from "./still-expired.ts";

/** The lifetime of the loopback certificate before Kubernetes 1.33 (kubernetes/kubernetes#86552). */
const oneYearMs = 365 * dayMs;
const dueWithinMs = 30 * dayMs;

/**
 * Returns a reason to restart an API server if its in-memory loopback certificate is due for renewal or would expire before the
 * server's renewed certificates.
 */
export function loopbackReasons(
  outcome: PlannedNodeState,
  component: ProcessSlot,
  running: ProcessFacts,
): readonly RestartReason[] {
  const notAfter = loopbackExpiry(outcome, component, running);
  if (notAfter === null) return [];
  const isDue = notAfter - dueWithinMs <= outcome.facts.at || expiresFirst(outcome, component, notAfter);
  return isDue ? [{ code: "loopback-certificate", startedAt: running.startedAt ?? 0, notAfter }] : [];
}

/**
 * Warns if the new loopback certificate that an API server generates on restart would still expire before the renewed
 * certificates.
 */
export function loopbackNotices(outcome: PlannedNodeState, component: ProcessSlot): readonly Notice[] {
  const running = outcome.live.processes.get(component.consumer);
  if (running === undefined || component.consumer !== "kube-apiserver") return [];
  const current = loopbackExpiry(outcome, component, running);
  const observed = current === null || running.startedAt === null ? null : current - running.startedAt;
  const lifetime = observed ?? (hasOneYearLoopback(component) ? oneYearMs : Number.POSITIVE_INFINITY);
  const notAfter = outcome.facts.at + lifetime;
  return expiresFirst(outcome, component, notAfter) ? [{ code: "loopback-expires-first", notAfter }] : [];
}

/** Checks whether `notAfter` is over a day before the new certificates expire. A smaller difference is not worth a restart. */
function expiresFirst(
  { changed, renewedUntil }: PlannedNodeState,
  { reads }: ProcessSlot,
  notAfter: number,
): boolean {
  return (
    renewedUntil !== undefined && notAfter + dayMs < renewedUntil && reads.some((slot) => changed.has(slot))
  );
}

/**
 * Returns the loopback certificate's expiry date. Null for other processes, or if it is neither served nor implied by the
 * version.
 */
function loopbackExpiry(
  { live }: PlannedNodeState,
  component: ProcessSlot,
  { startedAt }: ProcessFacts,
): number | null {
  if (component.consumer !== "kube-apiserver") return null;
  const own = component.endpoints.find(({ endpoint }) => endpoint.serverName === "apiserver-loopback-client");
  const served = own && live.served.get(own.id);
  if (served?.state === "served") return served.notAfter;
  return hasOneYearLoopback(component) && startedAt !== null ? startedAt + oneYearMs : null;
}

function hasOneYearLoopback({ version }: ProcessSlot): boolean {
  return !isAtLeast(version, 1, 33);
}
