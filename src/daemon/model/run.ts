// A run as the daemon starts and observes it. Timestamps are in ms since the epoch.
import {
  type OperationRequest,
  type OperationTraits,
  operationTraits,
} from "../../core/model/plan/operation-request.ts";
import type { StageOutcome } from "../../core/model/plan/stage.ts";
import type { RunEvent } from "../../core/model/run/event.ts";
import type { Action } from "../../report/catalog/action.ts";
import type { TimeWindow } from "../policy/windows.ts";
import type { RunRow } from "../views/documents.ts";
import type { Localized, LocalizedText } from "./localized-text.ts";
import type { ShownDependant } from "./proposal.ts";

/** Identifies the process of a run as the lock on the nodes does. */
export interface RunProcess {
  readonly host: string;
  readonly pid: number;
}

/** Specifies the command that a run executes. It is stored in the format of release 0.1. */
export interface RunOrder {
  /** The id of the run in the daemon and in URLs. */
  readonly key: string;
  readonly cluster: string;
  /** The path of the cluster file. */
  readonly path: string;
  readonly what: "apply" | "resume" | "rollback";
  /** The digest of the approved plan, without `sha256:`. */
  readonly plan: string | null;
  /** For `resume` and `rollback`: the id of the journal, or null for the unfinished one. */
  readonly run: string | null;
  /** The user who gave the last approval. */
  readonly by: string;
  /** All approvers, if there are several. */
  readonly approvers?: readonly string[];
  readonly ticket: string;
  /** The run changes nothing outside this window. */
  readonly window: TimeWindow | null;
  readonly startedAt: number;
  /** The process of the interrupted run. If it still holds the lock, this run takes the lock over. */
  readonly replaces?: RunProcess;
  /** The operation that is applied, resumed or rolled back. Absent for a renewal. */
  readonly request?: OperationRequest;
  /** Set if only the replica of this earlier run has the journal. */
  readonly sameReplicaAs?: string;
}

export function listApprovers({
  by,
  approvers = [by],
}: Pick<RunOrder, "by" | "approvers">): readonly string[] {
  return approvers;
}

export function findTraits({ request }: Pick<RunOrder, "request">): OperationTraits | undefined {
  return request && operationTraits[request.operation];
}

/** One line of a run's output. */
export type RunLine =
  | { readonly at: number; readonly event: RunEvent }
  | { readonly at: number; readonly result: RunResultLine }
  /** The progress of a staged operation, between the events of its runs. */
  | { readonly at: number; readonly note: LocalizedText }
  /** The error of a result, or the error with which the run exited before it had a result. */
  | {
      readonly at: number;
      readonly error: {
        readonly code: string;
        readonly message: LocalizedText;
        readonly next: Localized<readonly string[]>;
        /** The advice of `next` as data. Simulated runs have none. */
        readonly actions?: readonly Action[];
      };
    }
  /** The outcomes of the stages that change Kubernetes API objects. This line follows the result. */
  | { readonly at: number; readonly stages: readonly StageOutcome[] }
  /** The process has exited. If there was no result, the run was interrupted. */
  | { readonly at: number; readonly gone: true };

export interface RunResultLine {
  /** Absent in the result of a staged operation. */
  readonly run?: string;
  readonly outcome: string;
  readonly rolledBack: boolean;
  /** Set if the operation has paused: what still depends on the old state. */
  readonly dependants?: readonly ShownDependant[];
}

/** `stopped` means interrupted: the run has to be resumed or rolled back. */
export type RunState = Exclude<RunRow["state"], "ended">;

/** Derives the state of a run from its output. */
export function deriveRunState({ what }: Pick<RunOrder, "what">, lines: readonly RunLine[]): RunState {
  const result = lines.findLast((line) => "result" in line)?.result;
  if (result !== undefined) {
    const { outcome, rolledBack } = result;
    if (outcome === "interrupted") return "stopped";
    // The rollback of one failed stage leaves the earlier stages in place.
    const isPartial =
      result.run !== undefined && (findCompletedJournalId(lines) ?? result.run) !== result.run;
    if (outcome === "rolled-back" || rolledBack) return isPartial ? "failed" : "rolled-back";
    if (outcome !== "succeeded") return "failed";
    return what === "rollback" ? "rolled-back" : "succeeded";
  }
  if (!lines.some((line) => "gone" in line)) return "running";
  // Without a result, the run either never started or was killed.
  return findJournalId(lines) === null || lines.some((line) => "error" in line) ? "failed" : "stopped";
}

/** Checks whether a run that was asked to stop did so before it had changed anything. */
export function hasStoppedUntouched({ what }: Pick<RunOrder, "what">, lines: readonly RunLine[]): boolean {
  if (what !== "apply" || findCompletedJournalId(lines) !== undefined) return false;
  if (lines.some((line) => "error" in line && line.error.code !== "interrupted")) return false;
  const result = lines.findLast((line) => "result" in line)?.result;
  return result === undefined ? findJournalId(lines) === null : result.outcome === "abandoned";
}

/** Returns the id that the command line uses for the latest run, or null if the run has not reported one. */
export function findJournalId(lines: readonly RunLine[]): string | null {
  for (const line of lines.toReversed()) {
    if ("result" in line && line.result.run !== undefined) return line.result.run;
    if ("event" in line && "run" in line.event && line.event.type !== "untouched-ended")
      return line.event.run;
  }
  return null;
}

export function findCompletedJournalId(lines: readonly RunLine[]): string | undefined {
  return lines
    .flatMap((line) =>
      "event" in line && line.event.type === "run-ended" && line.event.outcome === "succeeded"
        ? line.event.run
        : [],
    )
    .at(-1);
}

/** Returns the dependants of an operation that has paused, or undefined if it has not. */
export function findDependants(lines: readonly RunLine[]): readonly ShownDependant[] | undefined {
  return lines.findLast((line) => "result" in line)?.result.dependants;
}

export function listStageOutcomes(lines: readonly RunLine[]): readonly StageOutcome[] {
  return lines.flatMap((line) => ("stages" in line ? line.stages : []));
}

/** Returns a run id that sorts by start time. `random` is from 0 to 1. */
export function createRunId(now: number, random: number): string {
  const suffix = Math.floor(random * 0x1000000).toString(16);
  return `${new Date(now).toISOString().replace(/[-:]|\.\d+/g, "")}-${suffix.padStart(6, "0")}`;
}
