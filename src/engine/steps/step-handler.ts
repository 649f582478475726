// The interface that every step kind implements.
import type { AppError } from "../../core/model/errors.ts";
import type { PlanDifference } from "../../core/model/faults.ts";
import type { AnyStep, Plan } from "../../core/model/plan/plan.ts";
import type { ExpiredBackupCertificate } from "../../core/model/run/rollback-impact.ts";
import type { RunView } from "../journal/derive-run.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import type { RunContext, StoredRun } from "../run/run-context.ts";

/** What triggered a rollback: an operator's request, or a failure of the run. */
export type UndoCause = "operator" | "failure";

/**
 * How a run is executed: `apply` starts at the plan's first step, and `recover` resumes a run that crashed after all files were
 * staged.
 */
export type DriveMode = "apply" | "recover";

export interface StepHandler<S extends AnyStep = AnyStep> extends StepHooks {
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

/**
 * How a step kind takes part in the run as a whole. Hooks apply to the kinds in the plan's own phases, not to those of a stage. A
 * function that several kinds share is called once.
 */
export interface StepHooks {
  /** Set if the kind works on `ports.api` instead of a node's files and processes. */
  readonly worksOnApi?: true;
  /**
   * Returns what differs from the state that the steps were planned for, and throws if another precondition fails. Called before
   * the run starts, and again before its first live change.
   */
  readonly readGuards?: (ports: EnginePorts, plan: Plan) => Promise<readonly PlanDifference[]>;
  /** Throws if this process must not work on a run that an earlier process started. */
  readonly checkReopened?: (context: RunContext) => Promise<void>;
  /**
   * Starts what `cleanUp` ends. Called after `all-staged`, before the first live change of a run, a resume or a rollback. It must
   * be idempotent and fence its writes.
   */
  readonly setUp?: (context: RunContext) => Promise<void>;
  /**
   * Ends what may last only while a process works on the run. Called whenever the run or its rollback stops after a live change,
   * whatever the outcome. It must be idempotent, fence its writes, and work if the journal cannot be written.
   */
  readonly cleanUp?: (context: RunContext) => Promise<void>;
  /** Reverts what an interrupted step has left half done. Called before `cleanUp` if the run is not continued. */
  readonly cleanUpAfterCrash?: (context: RunContext) => Promise<void>;
  /** Removes what only a resume would need, such as private keys. Called when the run succeeds, is abandoned or is closed. */
  readonly discardWork?: (context: RunContext) => Promise<void>;
  /** Returns true if neither the run nor one of its nodes may be rolled back automatically after this failure. */
  readonly vetoesRollback?: (context: RunContext, error: AppError) => boolean | Promise<boolean>;
  /** Returns the expired certificates that a rollback would restore in API objects. It needs neither the lock nor the API. */
  readonly findExpired?: (stored: StoredRun, view: RunView) => Promise<readonly ExpiredBackupCertificate[]>;
  /** Returns the addresses that the run's result lists as changed, in place of the staged files. */
  readonly listChanged?: (context: RunContext) => readonly string[];
}

export interface PreparedUndo {
  /** Addresses (`formatAddress`) of the objects that `run` restores. */
  readonly restored: readonly string[];
  /** Objects that other writers changed, and that `run` skips. */
  readonly leftAlone: readonly string[];
  /** Restores the objects. Called once, in reverse phase order. */
  run(): Promise<void>;
  /**
   * Actions that interleave with those of other kinds in a phase of the plan that is not executed node by node. They follow `run`,
   * in the reverse order of the steps whose IDs are in `at`. At the same step, the kind that appears first in the phase is first.
   */
  readonly inOrder?: readonly { readonly at: string; readonly run: () => Promise<void> }[];
  /** Makes processes load the old files. Called once after the objects are restored, in reverse phase order. */
  afterRestore?(): Promise<void>;
  /** Cleans up the prepared files if `run` is not called or fails. */
  discard(): Promise<void>;
}

/** Returns a rollback action that does nothing, for step kinds that have no changes to roll back. */
export async function nothingToUndo(): Promise<PreparedUndo> {
  return { restored: [], leftAlone: [], run: async () => {}, discard: async () => {} };
}
