// Calls the hooks of the step kinds in a plan. The rest of the engine does not know which operation a plan belongs to.
import { distinct } from "../../core/model/distinct.ts";
import { AppError } from "../../core/model/errors.ts";
import type { PlanDifference } from "../../core/model/faults.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { allSteps } from "../../core/plan/common/steps.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import { reinstateWorkloads } from "../stages/reinstate-workloads.ts";
import { loadStepHandler } from "../steps/handlers.ts";
import type { StepHooks } from "../steps/step-handler.ts";
import type { RunContext } from "./run-context.ts";

/** Returns the distinct implementations of a hook, in the order in which their kinds first appear. */
export async function listHooks<Name extends keyof StepHooks>(
  plan: Plan,
  name: Name,
): Promise<readonly NonNullable<StepHooks[Name]>[]> {
  const kinds = distinct(allSteps(plan).map(({ kind }) => kind));
  const handlers: readonly StepHooks[] = await Promise.all(kinds.map(loadStepHandler));
  return distinct(handlers.map((handler) => handler[name]).filter((hook) => hook != null));
}

/** Calls every implementation of a hook, even if one fails, and then throws the first failure. */
export async function callHooks(
  context: RunContext,
  name: "checkReopened" | "setUp" | "cleanUp" | "cleanUpAfterCrash" | "discardWork",
): Promise<void> {
  const failures: unknown[] = [];
  for (const hook of await listHooks(context.plan, name))
    await hook(context).catch((error: unknown) => failures.push(error));
  if (failures.length > 0) throw failures[0];
}

export async function worksOnApi(plan: Plan): Promise<boolean> {
  return (await listHooks(plan, "worksOnApi")).length > 0;
}

export async function lacksApi({ ports, plan }: RunContext): Promise<boolean> {
  return ports.api === undefined && (await worksOnApi(plan));
}

export async function readStepGuards(ports: EnginePorts, plan: Plan): Promise<readonly PlanDifference[]> {
  const differences: PlanDifference[] = [];
  for (const read of await listHooks(plan, "readGuards")) differences.push(...(await read(ports, plan)));
  return differences;
}

/** @throws AppError `plan-stale`, or the error of a precondition */
export async function checkStepGuards(ports: EnginePorts, plan: Plan): Promise<void> {
  const differences = await readStepGuards(ports, plan);
  if (differences.length > 0) throw new AppError("plan-stale", { differences });
}

export async function isRollbackVetoed(context: RunContext, error: AppError): Promise<boolean> {
  for (const vetoes of await listHooks(context.plan, "vetoesRollback"))
    if (await vetoes(context, error)) return true;
  return false;
}

/** Runs `action`, and then the `cleanUp` hooks whatever its outcome. */
export async function withCleanUp<T>(context: RunContext, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } finally {
    await callHooks(context, "cleanUp");
  }
}

/** Cleans up a run that an earlier process left open, and that this process does not continue. */
export async function cleanUpStopped(context: RunContext): Promise<void> {
  await reinstateWorkloads(context);
  if (await lacksApi(context)) return;
  await callHooks(context, "checkReopened");
  await withCleanUp(context, () => callHooks(context, "cleanUpAfterCrash"));
}
