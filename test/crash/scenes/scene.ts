// What step-kinds.test.ts needs to crash a run and to check the result.
import type { Plan } from "../../../src/core/model/plan/plan.ts";
import type { RunOptions } from "../../../src/engine/run/run-context.ts";
import type { MemoryProcess, ProcessOptions } from "../../support/memory-world.ts";

/** A cluster, a plan for it, and the states in which that plan may leave it. */
export interface Scene {
  readonly plan: Plan;
  readonly options?: RunOptions;
  /** Starts a process of the tool. */
  spawn(options?: ProcessOptions): MemoryProcess;
  kill(process: MemoryProcess): void;
  /** Lets the cluster run without the tool, if it changes by itself. */
  advance?(ms: number): void;
  /** Returns everything that a rollback has to restore. */
  snapshot(): unknown;
  /** Does what the operation does after the engine's rollback. */
  finishRollback?(): Promise<void>;
  /** Returns the losses of the quorum, cold copies and kills so far. */
  listDisruptions?(): readonly string[];
  expectApplied(): void | Promise<void>;
  /** Checks what a restored snapshot does not show. */
  expectRolledBack(): void;
}

export type CreateScene = () => Scene | Promise<Scene>;

/** Returns a function that calls `create` only the first time. */
export function once<T>(create: () => Promise<T>): () => Promise<T> {
  let created: Promise<T> | undefined;
  return () => (created ??= create());
}
