// The reasons and details of a cluster's status, which the daemon derives and the messages describe.
import type { CallEffect } from "../../../core/model/cluster/in-cluster.ts";
import type { OperationRequest } from "../../../core/model/plan/operation-request.ts";
import type { Language } from "../../language.ts";

export interface ExpiringCertificates {
  readonly count: number;
  /** The number of copies, which `count` does not include. */
  readonly copies?: number;
  /** The first expiry. */
  readonly at: number;
  /** Set if some expire after the day of `at`. */
  readonly hasLater?: true;
}

/** The main reason for a cluster's status. Timestamps are in ms since the epoch. `isPartial` is set if the scan has optional gaps. */
export type ClusterStatusReason =
  /** Stored certificates have expired. */
  | ({ readonly code: "ended" } & ExpiringCertificates)
  | { readonly code: "authority-ended"; readonly name: string; readonly at: number }
  | { readonly code: "served-ended"; readonly subject: string; readonly node: string; readonly at: number }
  | { readonly code: "process-down"; readonly names: readonly string[] }
  | { readonly code: "etcd-unwell" }
  | { readonly code: "api-unwell" }
  | { readonly code: "run-open"; readonly run: string }
  /** The certificate on disk was renewed, but a process still uses the old one. */
  | { readonly code: "not-restarted"; readonly names: readonly string[] }
  | { readonly code: "copies-differ"; readonly count: number }
  /** Objects in the API or running pods hold an outdated certificate. */
  | { readonly code: "api-outdated" }
  /** The control plane is healthy, but webhooks, aggregated APIs or other certificates inside the cluster need attention. */
  | { readonly code: "in-cluster"; readonly count: number; readonly effect?: CallEffect }
  | { readonly code: "broken"; readonly count: number; readonly name: string }
  | ({ readonly code: "ends" } & ExpiringCertificates)
  | { readonly code: "authority-ends"; readonly name: string; readonly at: number }
  | { readonly code: "held"; readonly by: string; readonly since: number }
  | { readonly code: "renewing"; readonly done: number; readonly nodes: number }
  | { readonly code: "operating"; readonly request: OperationRequest }
  /** Something that the status depends on could not be checked. */
  | { readonly code: "partly-checked"; readonly area: "nodes" | "api" }
  | { readonly code: "undoing" }
  /** A run has ended, and the scan that verifies its result is pending. */
  | { readonly code: "verifying" }
  /** The last scan is too old, or predates a change of the cluster file. */
  | { readonly code: "scan-outdated"; readonly at: number }
  /** No certificate is due, and the daemon renews none of them. */
  | { readonly code: "valid-until"; readonly at: number; readonly isPartial?: true }
  /** The cluster could not be scanned. The detail `said` has the error message. */
  | { readonly code: "no-answer"; readonly since: number }
  | { readonly code: "node-silent"; readonly nodes: readonly string[] }
  | { readonly code: "file-broken"; readonly path: string }
  | { readonly code: "not-read-yet" }
  | {
      readonly code: "renews-itself";
      readonly at: number;
      readonly endsAt: number;
      readonly isPartial?: true;
    }
  | { readonly code: "asks-later"; readonly at: number; readonly endsAt: number; readonly isPartial?: true }
  | { readonly code: "no-certificates" };

export type ClusterStatusDetail =
  | { readonly code: "pods-go-on" }
  /** Certificates have expired, but the control plane works without them. */
  | { readonly code: "not-in-use" }
  | { readonly code: "restart-only" }
  /** A run without options does not renew these certificates. */
  | { readonly code: "not-selected" }
  | { readonly code: "rolling" }
  | { readonly code: "outage" }
  /** The error message that explains why the cluster could not be scanned. */
  | { readonly code: "said"; readonly text: Readonly<Record<Language, string>> }
  /** Why no plan can be made. */
  | { readonly code: "no-plan"; readonly text: Readonly<Record<Language, string>> }
  | { readonly code: "once-more" }
  /** A user stopped the last run before it changed anything. `retryAt` is null unless the policy tries again. */
  | { readonly code: "cancelled"; readonly by: string; readonly retryAt: number | null }
  /** Automatic renewal waits, because a user rolled back a run. */
  | { readonly code: "after-rollback"; readonly by: string; readonly until: number }
  /** The automatic renewal waits for other clusters. */
  | {
      readonly code: "held";
      readonly hold:
        | { readonly kind: "failure" | "wave"; readonly cluster: string }
        | { readonly kind: "limit" };
    }
  | { readonly code: "rejected"; readonly by: string; readonly until: number }
  /** The next maintenance window starts at `at`, after the certificates expire. */
  | { readonly code: "window-too-late"; readonly at: number }
  /** The node is unreachable, and was last read at `at`. */
  | { readonly code: "last-known"; readonly node: string; readonly at: number }
  /** Runs failed in a cluster that is not renewed automatically. */
  | { readonly code: "run-failed"; readonly failures: number }
  | { readonly code: "paused"; readonly failures: number }
  /** The plan is approved for a future maintenance window. */
  | { readonly code: "starts"; readonly at: number }
  | { readonly code: "warnings"; readonly count: number }
  | { readonly code: "rotation-open" }
  | { readonly code: "resume-or-undo" }
  | { readonly code: "run-first"; readonly run: string };

export function rejectsNewPods({
  operations,
  resources,
}: Extract<CallEffect, { readonly operations: unknown }>): boolean {
  return (
    operations.some((one) => one === "CREATE" || one === "*") &&
    resources.some((one) => one === "pods" || one === "*")
  );
}
