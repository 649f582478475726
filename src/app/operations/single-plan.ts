// The operation that consists of one plan: a renewal, a repair or a reconfiguration.
import type { Plan } from "../../core/model/plan/plan.ts";
import type { RunView } from "../../engine/journal/derive-run.ts";
import type { RunOptions } from "../../engine/run/run-context.ts";
import type { RunResult } from "../../engine/run/run-result.ts";
import type { OperationRun } from "../snapshot/stored-runs.ts";
import type { Target } from "../target/target.ts";
import type { Operation } from "./operation.ts";
import { type Interrupted, type OperationControls, runOperation } from "./run-operation.ts";
import type { ResumeOptions } from "./run/runs.ts";

/**
 * Applies `plan` after its approval, or resumes or rolls back its run if `view` is given. Returns null if another operator has
 * completed that run meanwhile.
 */
async function runSinglePlan(
  target: Target,
  { plan, view }: { readonly plan: Plan; readonly view?: RunView },
  controls: OperationControls<Plan>,
): Promise<RunResult | null> {
  const operation: Operation<null, Plan, never> = {
    withSnapshot: (use) => use(null),
    next: async () => (view ? { type: "end" } : { type: "plan", plan, preview: plan, isLast: true }),
    listRunsToUndo: async () => (view ? [{ plan, view }] : []),
  };
  const end = await runOperation(target, operation, controls);
  if (end.outcome === "stopped") return end.result;
  return "runs" in end ? (end.runs[0]?.result ?? null) : null;
}

export async function applySinglePlan(
  target: Target,
  plan: Plan,
  controls: Pick<OperationControls<Plan>, "run" | "approve">,
): Promise<RunResult> {
  return requireResult(await runSinglePlan(target, { plan }, controls));
}

export function resumeSinglePlan(
  target: Target,
  interrupted: Interrupted,
  run: ResumeOptions,
): Promise<RunResult | null> {
  return runSinglePlan(target, interrupted, { run, interrupted });
}

/** The caller has confirmed the rollback, including any expired certificates that it restores. */
export async function rollBackSinglePlan(
  target: Target,
  stored: OperationRun,
  run: RunOptions,
): Promise<RunResult> {
  return requireResult(await runSinglePlan(target, stored, { run, rollback: { acceptExpired: true } }));
}

function requireResult(result: RunResult | null): RunResult {
  if (result === null) throw new TypeError("the operation executed no run");
  return result;
}
