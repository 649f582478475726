// The prompts and reports with which `resume` and `rollback` handle the operation of a stored run.
import type { Interrupted } from "../../../app/operations/run-operation.ts";
import type { OperationRun } from "../../../app/snapshot/stored-runs.ts";
import type { Target } from "../../../app/target/target.ts";
import type { RunCommandOptions } from "../../operation/run-output.ts";
import type { NodeOptions, PlanningOptions } from "../../options/options.ts";
import type { Io } from "../../terminal/io.ts";

export type StoredRunOptions = NodeOptions &
  RunCommandOptions &
  PlanningOptions & { readonly output: string };

export interface RunCall {
  readonly options: StoredRunOptions;
  readonly io: Io;
  readonly target: Target;
}

/** `resume` and `rollBack` return the exit code. */
export interface OperationCommands {
  /** `isRun` is true if `stored` is the run to resume, and false if the operation stopped between two runs. */
  resume(stored: Interrupted & { readonly isRun: boolean }, call: RunCall): Promise<number>;
  rollBack(stored: OperationRun, call: RunCall): Promise<number>;
  /** Returns how to continue the operation after `renew --resume` has ended only one of its runs. */
  adviseRest?(stored: OperationRun, call: RunCall): Promise<readonly string[]>;
}
