// The events that a change of state produces: entries for the audit history, and notifications.
import type { ClusterLabels } from "../../core/model/cluster/labels.ts";
import type { OperationRequest } from "../../core/model/plan/operation-request.ts";
import type { ClusterStatusReason } from "../../report/catalog/serve/cluster-status.ts";
import type { ClusterRow, ClusterStatus, RunRow, PendingChange } from "../views/documents.ts";
import type { Localized, LocalizedText } from "./localized-text.ts";
import type { NotifiedStatus, Urgency } from "./records.ts";

export type UserRequest =
  | "look"
  | "plan"
  | "stop"
  | "undo"
  | "resume"
  | "reopen"
  | "continue"
  | "reject-follow-up";
/** The requests whose refusal is recorded. */
export type RefusedRequest = UserRequest | "approve" | "reject";

/** The content of a history entry. Release 0.1 stored these kinds and fields, so they keep their spelling. */
export type HistoryBody =
  /** The cluster's status changed. */
  | { readonly kind: "standing"; readonly reason: ClusterStatusReason }
  /** Certificates were replaced, but not by a run of the daemon. */
  | { readonly kind: "changed"; readonly names: readonly string[]; readonly nodes: readonly string[] }
  /** Findings appeared or were resolved. `told` has one sentence for each finding code. */
  | { readonly kind: "appeared" | "ended"; readonly told: readonly LocalizedText[] }
  | {
      /** `lapsed`: the time that `by` approved has passed, or is no longer within a maintenance window. */
      readonly kind: "approved" | "rejected" | "lapsed";
      readonly by: string;
      readonly title: LocalizedText;
      readonly note: string;
    }
  | {
      readonly kind: "run";
      readonly by: string;
      /** Set if there are several. The filter by user finds every field that is named `by`. */
      readonly approvers?: readonly { readonly by: string }[];
      readonly stoppedBy?: string;
      readonly title: LocalizedText;
      readonly state: RunRow["state"];
      readonly isIncomplete?: true;
      /** Set for a successful operation other than a renewal. */
      readonly outcome?: "completed" | "paused";
    }
  | {
      readonly kind: "asked";
      readonly what: UserRequest;
      readonly by: string;
      readonly operation?: OperationRequest;
    }
  /** The approvals of `by` no longer count, because the user has lost the required role. */
  | { readonly kind: "revoked"; readonly by: string }
  | {
      readonly kind: "refused";
      readonly what: RefusedRequest;
      readonly by: string;
      readonly reason: LocalizedText;
    }
  /** These entries have an empty cluster. `scope` is the token's role and selector. */
  | {
      readonly kind: "token-created" | "token-revoked";
      readonly by: string;
      readonly id: string;
      readonly name: string;
      readonly scope: string;
    }
  /** The cluster file was removed. */
  | { readonly kind: "removed" };

export interface HistoryEvent {
  readonly cluster: string;
  /** The new status, if it changed. */
  readonly status: ClusterStatus | null;
  readonly run: string | null;
  readonly body: HistoryBody;
}

export interface StoredHistoryEvent extends HistoryEvent {
  readonly id: number;
  readonly at: number;
}

interface NotificationBase {
  readonly cluster: string;
  readonly labels: ClusterLabels;
  readonly at: number;
  /** The cluster as the overview showed it at that time, without its timeline. */
  readonly row: Localized<ClusterRow>;
}

export interface RunFailure {
  readonly cause: LocalizedText | null;
  /** The cluster's problem according to its last scan. */
  readonly problem: LocalizedText | null;
  /** The command that resumes or shows the run; null if the run never started. */
  readonly command: string | null;
}

export type Notification = NotificationBase &
  (
    | {
        /** The cluster needs attention, is healthy again, or its file was removed while it needed attention. */
        readonly kind: "status" | "removed";
        /** Null if the problem is resolved. */
        readonly severity: Urgency | null;
        readonly previous: NotifiedStatus;
      }
    | {
        /** A run failed or was interrupted (`warning`), or an automatic run succeeded (`info`). */
        readonly kind: "run";
        readonly severity: "warning" | "info";
        readonly run: Localized<RunRow>;
        /** Absent after a success, and in older notifications. */
        readonly failure?: RunFailure;
      }
    | {
        /** A user has approved a change that needs another approval. */
        readonly kind: "approval";
        readonly severity: "warning";
        readonly change: Localized<PendingChange>;
        /** Set if the change no longer waits with these approvals. */
        readonly isResolved?: true;
      }
  );
