// The interface that every step kind implements.
import type { AnyStep } from "../../core/model/plan.ts";
import type { RunContext } from "../run/run-context.ts";

/** What triggered a rollback: an operator's request, or a failure of the run. */
export type UndoCause = "operator" | "failure";

/**
 * How a run is executed: `apply` starts at the plan's first step, and `recover` resumes a run that crashed after all files were
 * staged.
 */
export type DriveMode = "apply" | "recover";

export interface StepHandler<S extends AnyStep = AnyStep> {
  /** True if the kind changes live state. The set is verified and `all-staged` is journalled before the first such kind. */
  readonly changesLive: boolean;
  /** Executes the steps of one phase, in plan order. */
  apply(context: RunContext, steps: readonly S[]): Promise<void>;
  /** Completes the steps in a run resumed after `all-staged`. Reaches the same state as `apply`, however far they had got. */
  recover(context: RunContext, steps: readonly S[]): Promise<void>;
  /**
   * Prepares to roll back the steps, without changing live state. Any refusal must happen here. It works from the journal and the
   * live state, whether the steps were done, undone or interrupted.
   */
  prepareUndo(context: RunContext, steps: readonly S[], cause: UndoCause): Promise<PreparedUndo>;
}

export interface PreparedUndo {
  /** Addresses (`formatAddress`) of the objects that `run` restores. */
  readonly restored: readonly string[];
  /** Objects that other writers changed, and that `run` skips. */
  readonly leftAlone: readonly string[];
  /** Restores the objects. Called once, in reverse phase order. */
  run(): Promise<void>;
  /** Makes processes load the old files. Called once after the objects are restored, in reverse phase order. */
  afterRestore?(): Promise<void>;
  /** Cleans up the prepared files if `run` is not called or fails. */
  discard(): Promise<void>;
}

/** Returns a rollback action that does nothing, for step kinds that have no changes to roll back. */
export async function nothingToUndo(): Promise<PreparedUndo> {
  return { restored: [], leftAlone: [], run: async () => {}, discard: async () => {} };
}
