// A cluster's renewal policy for `perennial serve`: the `upkeep` section of its cluster file.
import { dayMs } from "../duration.ts";

/**
 * A weekly maintenance window. `from` and `to` are minutes since midnight; if `to` is less than `from`, the window ends on
 * the next day.
 */
export interface WeeklyWindow {
  /** The days of the week, where 0 is Sunday. */
  readonly days: readonly number[];
  readonly from: number;
  readonly to: number;
  /** The IANA time zone; null means that of the daemon's machine. */
  readonly zone: string | null;
}

export interface RenewalPolicy {
  /** Whether leaf certificates are renewed after an approval (`ask`) or automatically (`alone`). */
  readonly leaves: "ask" | "alone";
  /** The CAs that are renewed without an approval. */
  readonly authorities: readonly string[];
  /** How long before expiry a certificate is due: a duration in ms, or a fraction of its lifetime. */
  readonly before: { readonly ms: number } | { readonly share: number };
  /** The maintenance windows. If there are none, a run may start at any time. */
  readonly windows: readonly WeeklyWindow[];
  /** What the daemon does with an interrupted run. */
  readonly afterCrash: "resume" | "wait";
  /** Set if the daemon approves the kubelet serving CSRs whose names an independent source confirms. */
  readonly approvesKubeletCsrs?: true;
}

/** A lifetime must exceed this, whatever the renewal threshold. It is the shortest `before`, and the daemon's pause after a failure. */
export const minLifetimeSeconds = 3600;

export const defaultRenewalPolicy: RenewalPolicy = {
  leaves: "ask",
  authorities: [],
  before: { ms: 30 * dayMs },
  windows: [],
  afterCrash: "wait",
};
