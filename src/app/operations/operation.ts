// The interface of everything that changes a cluster. An operation decides which runs are needed, and `runOperation` executes them.
import type { Plan } from "../../core/model/plan/plan.ts";
import type { RunOptions } from "../../engine/run/run-context.ts";
import type { RunResult } from "../../engine/run/run-result.ts";
import type { OperationRun } from "../snapshot/stored-runs.ts";
import type { RecentReads } from "../target/engine-ports.ts";

export interface PlannedRun<Preview = never> {
  readonly type: "plan";
  readonly plan: Plan;
  /** What the operator must approve before this run. Absent if an earlier approval covers it. */
  readonly preview?: Preview | undefined;
  /** The bytes of the plan's `supplied` contents. They are zeroed after the run. */
  readonly supplied?: ReadonlyMap<string, Uint8Array>;
  /** What the run can take over from the plan's snapshot. */
  readonly recent?: RecentReads | undefined;
  /** True if the operation ends with this run, so that the cluster need not be read again. */
  readonly isLast?: boolean;
}

export type Next<Preview, Status> =
  | PlannedRun<Preview>
  | { readonly type: "pause"; readonly status: Status }
  | { readonly type: "end" };

/** A run that the current command has executed. */
export interface ExecutedRun {
  readonly action: "apply" | "resume" | "undo";
  readonly plan: Plan;
  readonly result: RunResult;
}

export interface Operation<Snapshot, Preview, Status> {
  /** Reads the cluster. The snapshot may hold private keys, so it is valid only during `use`. */
  withSnapshot<T>(use: (snapshot: Snapshot) => Promise<T>): Promise<T>;
  /** Returns the next plan, a pause or the end. Throws to refuse. */
  next(snapshot: Snapshot, done: readonly ExecutedRun[]): Promise<Next<Preview, Status>>;
  /** Returns the stored runs that a rollback undoes, newest first. */
  listRunsToUndo(): Promise<readonly OperationRun[]>;
  /**
   * Called before the first of the `pending` runs is undone, and when none is left. Returns a plan that must be applied first, after
   * which it is called again. Throws to refuse.
   */
  beforeUndo?(pending: readonly OperationRun[], done: readonly ExecutedRun[]): Promise<PlannedRun | null>;
  /** Called before each run. Returns the options that this run needs in addition to those of the command. */
  beforeRun?(run: Omit<ExecutedRun, "result">): RunOptions;
  afterRun?(run: ExecutedRun): void;
}
