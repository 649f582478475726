// The parts that the handlers of all repair steps share.
import { formatObjectName } from "../../../core/model/cluster/api-object.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { PlanDifference } from "../../../core/model/faults.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { RepairStep } from "../../../core/model/plan/repair.ts";
import { csrRef, readCsrState } from "../../../core/plan/repair/csr-state.ts";
import {
  compareWithGuard,
  formatApiAddress,
  isPlannedObject,
} from "../../../core/plan/repair/object-values.ts";
import { listRequiredAccess } from "../../../core/plan/repair/required-access.ts";
import { listRepairSteps } from "../../../core/plan/repair/to-plan.ts";
import { updateCopies } from "../../journal/update-copies.ts";
import type { EnginePorts } from "../../ports/engine-ports.ts";
import { checkSignal, type RunContext, currentRunView } from "../../run/run-context.ts";
import { currentApi } from "../api/current-api.ts";
import type { StepHandler } from "../step-handler.ts";
import { isDone, pause, readObject } from "./repair-context.ts";

/** API servers learn of a changed configuration through a watch, and do not report when they have applied it. */
const propagationMs = 2000;

/** Adds the preconditions of a repair to a handler. Each step reads the cluster first, so `apply` also resumes it. */
export function defineRepairStep<S extends RepairStep>(own: Omit<StepHandler<S>, "recover">): StepHandler<S> {
  return {
    worksOnApi: true,
    readGuards: readRepairGuards,
    checkReopened: requireSameCluster,
    recover: own.apply,
    ...own,
  };
}

/** Returns an `apply` that performs each step that is not done. */
export function eachPending<S extends RepairStep>(
  action: (context: RunContext, step: S) => Promise<void>,
): StepHandler<S>["apply"] {
  return async (context, steps) => {
    for (const step of steps) if (!isDone(context, step)) await perform(context, step, action);
  };
}

export async function perform<S extends RepairStep>(
  context: RunContext,
  step: S,
  action: (context: RunContext, step: S) => Promise<void>,
): Promise<void> {
  checkSignal(context);
  await awaitCallers(context, step);
  await action(context, step);
  context.emit({ type: "step-done", phase: "repair", step, changed: step.kind !== "verify-backend" });
  await updateCopies(context);
}

/** Called before a step is applied or undone. After a series of edits of callers, gives the API servers time to see them. */
export async function awaitCallers(context: RunContext, step: RepairStep): Promise<void> {
  const editsCaller = step.kind === "edit-object" && step.purpose !== "write-secret";
  if (context.memory.hasEditedCaller && !editsCaller) await pause(context, propagationMs);
  context.memory.hasEditedCaller = editsCaller;
}

/**
 * Returns the objects that differ from the plan's guards, and the CSRs that are no longer pending.
 * @throws AppError `api-refused` if a permission is missing
 */
async function readRepairGuards(ports: EnginePorts, plan: Plan): Promise<readonly PlanDifference[]> {
  const api = currentApi({ ports });
  const steps = listRepairSteps(plan);
  await api.requireAccess(listRequiredAccess(steps));
  for (const { workloads, keepsReadyPod = false } of steps.filter((one) => one.kind === "reload-backend"))
    for (const workload of workloads)
      await api.requireAccess(await api.listRestartAccess(workload, { keepsReadyPod }));
  const differences: PlanDifference[] = [];
  for (const guard of plan.repair?.guards ?? [])
    differences.push(...compareWithGuard(guard, await readObject({ ports }, guard.object)));
  for (const step of steps.filter((one) => one.kind === "approve-csr")) {
    const found = readCsrState(step, await readObject({ ports }, csrRef(step)));
    if (found !== "pending")
      differences.push({ address: formatApiAddress(csrRef(step)), what: "bytes", planned: "pending", found });
  }
  return differences;
}

/**
 * Checks that the API belongs to the run's cluster, because pods are restarted by name. One object with its planned UID proves
 * that. Until the run is sealed, it checks all of its guards anyway.
 * @throws AppError `repair-other-cluster`
 */
async function requireSameCluster(context: RunContext): Promise<void> {
  const { guards = [], server = "" } = context.plan.repair ?? {};
  if (guards.length === 0 || !currentRunView(context).allStaged) return;
  for (const guard of guards) if (isPlannedObject(await readObject(context, guard.object), guard)) return;
  const objects = guards.map(({ object }) => formatObjectName(object));
  throw new AppError("repair-other-cluster", { run: context.run, server, objects });
}
