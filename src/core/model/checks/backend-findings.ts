// A webhook or aggregated API that a finding is about, and the planner's verdict on its repair. Times are ms since the epoch.
import type { ObjectRef } from "../cluster/api-object.ts";
import type {
  BackendAddress,
  CallEffect,
  CallerRef,
  CertificateOwner,
  RepairTarget,
  TlsFault,
} from "../cluster/in-cluster.ts";
import type { Workload } from "../cluster/workload.ts";
import type { RepairRefusal } from "../plan/repair.ts";

/** A repair that the planner has accepted. It needs `--suspend-webhooks` unless `suspended` is empty. */
export interface AcceptedRepair {
  readonly target: RepairTarget;
  readonly suspended: readonly CallerRef[];
}

/** The planner's verdict on repairing a backend. */
export type BackendRemedy =
  | ({ readonly code: "renew" } & AcceptedRepair)
  /** These failing webhooks would reject the repair. `first` lists those that Perennial can repair now. */
  | {
      readonly code: "blocked";
      readonly webhooks: readonly CallerRef[];
      readonly first: readonly AcceptedRepair[];
    }
  | { readonly code: "refused"; readonly refusal: RepairRefusal };

export interface AffectedBackend {
  readonly backend: BackendAddress;
  /** The argument of `renew` that selects the most important caller. */
  readonly target: RepairTarget;
  /** The affected callers, the most important first. */
  readonly callers: readonly CallerRef[];
  /** The effects on all these callers, the most important first. */
  readonly effects: readonly CallEffect[];
  readonly owner: CertificateOwner | null;
  /** The Secret with the serving certificate; null if it is unknown. */
  readonly secret: ObjectRef | null;
  readonly workloads: readonly Workload[];
}

export interface RepairableBackend extends AffectedBackend {
  /** What has to change: the certificate, the `caBundle`, or the pods that have not loaded the Secret. */
  readonly cause: "certificate" | "bundle" | "stale-pod";
  /** Absent until the planner has run. */
  readonly remedy?: BackendRemedy;
}

export interface RejectedBackend extends RepairableBackend {
  readonly fault: TlsFault;
  /** With `bundle`, only the `caBundle` could be read. */
  readonly seenIn: "pod" | "secret" | "bundle";
  /** True if calls still succeed, and will fail once the pods restart. */
  readonly isLatent: boolean;
}

/** Why nothing receives the calls to a backend. */
export type BackendOutage = "service-missing" | "port-missing" | "no-ready-pods";
