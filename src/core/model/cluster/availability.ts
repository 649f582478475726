// The pods of some nodes, and the Services and disruption budgets that need them to be ready.
import type { NodeName } from "../address.ts";
import type { Reason } from "../reason.ts";

export interface Availability {
  /** Omits nodes that are not registered. */
  readonly nodes: readonly NodePods[];
  readonly groups: readonly PodGroup[];
  /** Why some groups could not be read. */
  readonly unread?: Reason;
}

export interface NodePods {
  readonly node: NodeName;
  readonly isReady: boolean;
  /** Without the leading `v`. */
  readonly kubeletVersion: string | null;
  /** Omits pods that are terminating or have finished. */
  readonly pods: readonly PodReadiness[];
}

export interface PodReadiness {
  /** `NAMESPACE/NAME` */
  readonly name: string;
  readonly isReady: boolean;
  /** When `isReady` last changed, in ms since the epoch by the node's clock. */
  readonly changedAt: number | null;
  /** The longest time that the startup and readiness probes of a healthy container need to pass; 0 without such probes. */
  readonly probeSeconds: number;
}

/** The endpoints of a Service, or the pods of a disruption budget. Pods are named as in {@link PodReadiness}. */
export interface PodGroup {
  readonly kind: "service" | "poddisruptionbudget";
  /** `NAMESPACE/NAME` */
  readonly name: string;
  readonly ready: ReadonlySet<string>;
  readonly unready: ReadonlySet<string>;
  /** How many of the ready pods may become unready. */
  readonly spare: number;
}

/** A reason why a restart may interrupt a workload. The run continues. */
export type AvailabilityWarning =
  | {
      readonly code: "only-endpoints" | "budget-exceeded" | "pods-not-ready";
      readonly node: NodeName;
      /** The Services, budgets or pods, as `NAMESPACE/NAME`. */
      readonly names: readonly string[];
    }
  | { readonly code: "not-read" | "budgets-unknown"; readonly reason: Reason };
