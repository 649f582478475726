// Progress events of a run. They are shown to the user, or printed as JSON with `-o json`.
import type { NodeName } from "../address.ts";
import type { EndpointEvent } from "../cluster/api-endpoint.ts";
import type { ObjectRef } from "../cluster/api-object.ts";
import type { AvailabilityWarning } from "../cluster/availability.ts";
import type { ReadyCount } from "../cluster/readiness.ts";
import type { Workload } from "../cluster/workload.ts";
import type { NodeFailureOutcome } from "../faults.ts";
import type { PhaseId, Step } from "../plan/plan.ts";
import type { Stage } from "../plan/stage.ts";
import type { Reason } from "../reason.ts";
import type { RepairEvent } from "./repair-event.ts";
import type { RunId, RunOutcome } from "./run-state.ts";
import type { Archive, IssuedCertificateInfo, Snapshot } from "./run.ts";

export type RunEvent =
  | { readonly type: "run-started"; readonly run: RunId; readonly steps: number }
  | { readonly type: "run-resumed"; readonly run: RunId }
  | { readonly type: "phase-started"; readonly phase: PhaseId; readonly steps: number }
  | { readonly type: "step-done"; readonly phase: PhaseId; readonly step: Step; readonly changed: boolean }
  | { readonly type: "issued"; readonly name: string; readonly issued: IssuedCertificateInfo }
  | { readonly type: "proved"; readonly name: string; readonly issued: IssuedCertificateInfo }
  /** `node` is the node of the etcd member, in a multi-node plan. */
  | { readonly type: "snapshot-taken"; readonly snapshot: Snapshot; readonly node?: NodeName }
  | { readonly type: "archived"; readonly archive: Archive; readonly recipients: number }
  | {
      readonly type: "process";
      /** Set in a multi-node plan. */
      readonly node?: NodeName;
      readonly consumer: string;
      readonly state: ProcessState;
      /** With the state `stopping`: set if no instance of the process is running. */
      readonly isDown?: true;
      /** With the state `well`: set if the plan has no health check for the process. */
      readonly isUnverified?: true;
    }
  | {
      readonly type: "node-started" | "node-done";
      readonly node: NodeName;
      /** With `node-done`: set in a stage of a key rotation that renews no certificate. */
      readonly renewsNothing?: true;
    }
  | {
      readonly type: "gate-passed";
      readonly step: string;
      readonly demand: "stable" | "quorum";
      readonly members: number;
    }
  | { readonly type: "nodes-ready"; readonly step: string; readonly count: ReadyCount }
  /** The run waits until the pods of restarted kubelets are ready endpoints again. */
  | { readonly type: "pods-awaited"; readonly nodes: readonly NodeName[]; readonly pods: number }
  | { readonly type: "availability-warning"; readonly warning: AvailabilityWarning }
  | EndpointEvent
  /** A worker failed. The other workers of its batch continue. */
  | {
      readonly type: "worker-failed";
      readonly node: NodeName;
      readonly code: string;
      /** Absent in the output of older versions. */
      readonly reason?: Reason;
      readonly outcome: NodeFailureOutcome;
    }
  | { readonly type: "leader-moved"; readonly from: NodeName; readonly to: NodeName }
  /**
   * A run that another machine started was resumed from the journal copy on the node `from`. If `hasSnapshot` is true, the
   * etcd snapshot remains on `host`.
   */
  | {
      readonly type: "run-adopted";
      readonly run: RunId;
      readonly from: NodeName;
      readonly host: string;
      readonly hasSnapshot: boolean;
    }
  /** Nodes on which the copies of plan and journal are not up to date. */
  | { readonly type: "copies-missed"; readonly nodes: readonly NodeName[] }
  /**
   * The running node was verified. `served` lists the IDs of the checked endpoints. `wrote` is true if a test object was
   * created and deleted.
   */
  | {
      readonly type: "live-proved";
      /** Set in a multi-node plan. */
      readonly node?: NodeName;
      readonly served: readonly string[];
      readonly wrote: boolean;
    }
  /** Each of these components has an elected leader again. */
  | { readonly type: "leading"; readonly consumers: readonly string[] }
  | { readonly type: "stage-entered"; readonly stage: Stage["id"] }
  /** `reason` is why the object was not changed, or null if it was updated and verified. */
  | { readonly type: "object-updated"; readonly object: ObjectRef; readonly reason: Reason | null }
  | { readonly type: "object-restored"; readonly object: ObjectRef }
  | {
      readonly type: "workload";
      readonly workload: Workload;
      readonly state: "restarting" | "ready" | "not-ready";
      readonly reason?: Reason;
    }
  | RepairEvent
  /** `name` is the new peer URL, the ConfigMap, the workload, the CSR or the node. */
  | {
      readonly type: "reconfigured";
      readonly what:
        | "member"
        | "object"
        | "proxy"
        | "stale-proxy"
        | "csr"
        | "stale-csr"
        | "kubelet"
        | "learner"
        | "skipped-proxy";
      readonly name: string;
      readonly reason?: Reason;
    }
  | { readonly type: "swept"; readonly paths: readonly string[] }
  /** `staysDown` names a process that the rollback could not start. The rollback continues. */
  | {
      readonly type: "step-failed";
      readonly step: string;
      readonly code: string;
      readonly staysDown?: string;
    }
  | { readonly type: "rollback-started"; readonly run: RunId; readonly cause: "operator" | "failure" }
  | { readonly type: "undone"; readonly step: string; readonly object: string }
  /** An earlier run was closed, because it was interrupted before it changed anything. */
  | { readonly type: "untouched-ended"; readonly run: RunId }
  | { readonly type: "lock-not-released"; readonly code: string }
  | { readonly type: "run-ended"; readonly run: RunId; readonly outcome: RunOutcome };

/** The progress of a process restart. */
export type ProcessState = "reloading" | "reloaded" | "stopping" | "unblocked" | "returned" | "well";
