// The loop that approves, applies, resumes and rolls back every operation.
import type { RunId } from "../../core/model/run/run-state.ts";
import { checkSignal } from "../../engine/run/run-context.ts";
import type { RunResult } from "../../engine/run/run-result.ts";
import type { OperationRun } from "../snapshot/stored-runs.ts";
import type { Target } from "../target/target.ts";
import type { ExecutedRun, Next, Operation, PlannedRun } from "./operation.ts";
import { applyPlan, type ApplyOptions } from "./run/apply.ts";
import { resume, type ResumeOptions, rollback } from "./run/runs.ts";

export interface Interrupted extends OperationRun {
  /** The run that the operator named, or null for the unfinished one. */
  readonly run: RunId | null;
}

export interface OperationControls<Preview> {
  readonly run: ApplyOptions & ResumeOptions;
  /** Throws to stop the command. */
  readonly approve?: ((preview: Preview) => Promise<void>) | undefined;
  /** The run to complete first. */
  readonly interrupted?: Interrupted | undefined;
  readonly onResumed?: ((result: RunResult) => void) | undefined;
  /** Set to undo the operation instead of continuing it. */
  readonly rollback?: { readonly acceptExpired: boolean };
}

export type OperationResult<Status> =
  | { readonly outcome: "paused"; readonly status: Status }
  | { readonly outcome: "finished" | "rolled-back"; readonly runs: readonly ExecutedRun[] }
  /** A run did not reach its goal. */
  | ({ readonly outcome: "stopped" } & ExecutedRun);

type Move<Preview> =
  | PlannedRun<Preview>
  | ({ readonly type: "resume" } & Interrupted)
  | ({ readonly type: "undo" } & OperationRun);

/** @throws AppError the refusals of the operation, the errors from before a run starts, and the failed gate of a run that has ended */
export async function runOperation<Snapshot, Preview, Status>(
  target: Target,
  operation: Operation<Snapshot, Preview, Status>,
  controls: OperationControls<Preview>,
): Promise<OperationResult<Status>> {
  const { interrupted, rollback: isUndoing } = controls;
  const runs: ExecutedRun[] = [];
  let toUndo: OperationRun[] | undefined;
  const decide = async (): Promise<Move<Preview> | Next<Preview, Status>> => {
    if (!isUndoing) return operation.withSnapshot((snapshot) => operation.next(snapshot, runs));
    toUndo ??= [...(await operation.listRunsToUndo())];
    const first = await operation.beforeUndo?.(toUndo, runs);
    if (first) return first;
    const newest = toUndo.shift();
    return newest ? { type: "undo", ...newest } : { type: "end" };
  };
  let move = interrupted ? ({ type: "resume", ...interrupted } as const) : await decide();
  for (; move.type !== "end"; move = await decide()) {
    if (move.type === "pause") return { outcome: "paused", status: move.status };
    let run: ExecutedRun | null;
    try {
      if (runs.length > 0) checkSignal({ signal: controls.run.signal });
      run = await execute(target, operation, move, controls);
    } finally {
      if (move.type === "plan") for (const bytes of move.supplied?.values() ?? []) bytes.fill(0);
    }
    if (run === null) continue;
    if (!canContinue(run, controls)) return { outcome: "stopped", ...run };
    if (run.action === "resume") controls.onResumed?.(run.result);
    operation.afterRun?.(run);
    if (run.result.outcome === "succeeded" && run.result.error !== null) throw run.result.error;
    runs.push(run);
    if (move.type === "plan" && move.isLast === true) break;
  }
  return { outcome: isUndoing ? "rolled-back" : "finished", runs };
}

/** Returns null if another operator has completed the interrupted run meanwhile. */
async function execute<Preview>(
  target: Target,
  operation: Pick<Operation<unknown, Preview, unknown>, "beforeRun">,
  move: Move<Preview>,
  controls: OperationControls<Preview>,
): Promise<ExecutedRun | null> {
  const run = { action: move.type === "plan" ? "apply" : move.type, plan: move.plan } as const;
  const start = (): typeof controls.run => ({ ...controls.run, ...operation.beforeRun?.(run) });
  if (move.type === "resume") {
    const resumed = await resume(target, move.run, start(), move);
    return resumed && { ...run, ...resumed };
  }
  if (move.type === "undo") {
    const acceptExpired = controls.rollback?.acceptExpired === true;
    return { ...run, result: await rollback(target, move.view.run, { ...start(), acceptExpired }) };
  }
  const { plan, preview, recent, supplied = new Map<string, Uint8Array>() } = move;
  if (preview !== undefined) await controls.approve?.(preview);
  return {
    ...run,
    result: await applyPlan(target, plan, { ...start(), supplied, ...(recent && { recent }) }),
  };
}

function canContinue(
  { action, result }: ExecutedRun,
  controls: Pick<OperationControls<unknown>, "rollback" | "run">,
): boolean {
  // A resumed run is abandoned if its content was only in memory. The operation then plans it again.
  if (result.outcome === "abandoned") return action === "resume" && controls.run.signal?.aborted !== true;
  if (result.outcome === "rolled-back") return controls.rollback !== undefined && result.error === null;
  return result.outcome === "succeeded";
}
