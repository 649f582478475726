// What a run tells its audience while it works: progress for people and, with `-o json`, for programs.
import type { NodeName } from "./address.ts";
import type { ObjectRef } from "./api-object.ts";
import type { Workload } from "./ca-copies.ts";
import type { ReasonOrText } from "./reason.ts";
import type { Stage } from "./stage.ts";
import type { TakenBack } from "./faults.ts";
import type { PhaseId, Step } from "./plan.ts";
import type { ReadyCount } from "./readiness.ts";
import type { Archive, Issued, RunId, RunOutcome, Snapshot } from "./run.ts";

export type RunEvent =
  | { readonly type: "run-started"; readonly run: RunId; readonly steps: number }
  | { readonly type: "run-resumed"; readonly run: RunId }
  | { readonly type: "phase-started"; readonly phase: PhaseId; readonly steps: number }
  | { readonly type: "step-done"; readonly phase: PhaseId; readonly step: Step; readonly changed: boolean }
  | { readonly type: "issued"; readonly name: string; readonly issued: Issued }
  | { readonly type: "proved"; readonly name: string; readonly issued: Issued }
  /** `node`: whose member it is, in a plan over several. */
  | { readonly type: "snapshot-taken"; readonly snapshot: Snapshot; readonly node?: NodeName }
  | { readonly type: "archived"; readonly archive: Archive; readonly recipients: number }
  | {
      readonly type: "process";
      /** Given where there are several. */
      readonly node?: NodeName;
      readonly consumer: string;
      readonly state: ProcessState;
      /** With `stopping`: none of its instances runs. */
      readonly isDown?: true;
      /** With `well`: the plan has no health check for it. */
      readonly isUnverified?: true;
    }
  | { readonly type: "node-started" | "node-done"; readonly node: NodeName }
  | {
      readonly type: "gate-passed";
      readonly step: string;
      readonly demand: "stable" | "quorum";
      readonly members: number;
    }
  | { readonly type: "nodes-ready"; readonly step: string; readonly count: ReadyCount }
  /** A worker that did not come through; the others of its batch go on. */
  | {
      readonly type: "worker-failed";
      readonly node: NodeName;
      readonly code: string;
      readonly outcome: TakenBack;
    }
  | { readonly type: "leader-moved"; readonly from: NodeName; readonly to: NodeName }
  /** A run of another machine was taken over from its copy on a node; `hasSnapshot`: etcd's snapshot stays on `host`. */
  | {
      readonly type: "run-adopted";
      readonly run: RunId;
      readonly from: NodeName;
      readonly host: string;
      readonly hasSnapshot: boolean;
    }
  /** Nodes on which the copies of plan and journal are not up to date. */
  | { readonly type: "copies-missed"; readonly nodes: readonly NodeName[] }
  /** Ids of the endpoints that were compared, and whether an object was created and deleted. */
  | {
      readonly type: "live-proved";
      /** Of several; absent for the only one. */
      readonly node?: NodeName;
      readonly served: readonly string[];
      readonly wrote: boolean;
    }
  /** Somebody leads as each of these again. */
  | { readonly type: "leading"; readonly consumers: readonly string[] }
  | { readonly type: "stage-entered"; readonly stage: Stage["id"] }
  /** `reason` says why the object stays as it is; null if it was updated and verified. */
  | { readonly type: "object-updated"; readonly object: ObjectRef; readonly reason: ReasonOrText | null }
  | { readonly type: "object-restored"; readonly object: ObjectRef }
  | {
      readonly type: "workload";
      readonly workload: Workload;
      readonly state: "restarting" | "ready" | "not-ready";
      readonly reason?: ReasonOrText;
    }
  | { readonly type: "swept"; readonly paths: readonly string[] }
  /** `staysDown` names a process that a rollback gives up on; the rollback goes on. */
  | {
      readonly type: "step-failed";
      readonly step: string;
      readonly code: string;
      readonly staysDown?: string;
    }
  | { readonly type: "rollback-started"; readonly run: RunId; readonly cause: "operator" | "failure" }
  | { readonly type: "undone"; readonly step: string; readonly object: string }
  /** An earlier run that was cut off before it touched anything. */
  | { readonly type: "untouched-ended"; readonly run: RunId }
  | { readonly type: "lock-not-released"; readonly code: string }
  | { readonly type: "run-ended"; readonly run: RunId; readonly outcome: RunOutcome };

/** How far the restart of a process has come. */
export type ProcessState = "reloading" | "reloaded" | "stopping" | "unblocked" | "returned" | "well";
