// Checks the preconditions of a repair, without changing anything.
import { AppError } from "../../../core/model/errors.ts";
import type { PlanDifference } from "../../../core/model/faults.ts";
import type { Plan } from "../../../core/model/plan.ts";
import { csrRef, readCsrState } from "../../../core/plan/repair/csr-state.ts";
import { compareWithGuard, formatApiAddress } from "../../../core/plan/repair/object-values.ts";
import { listRequiredAccess } from "../../../core/plan/repair/required-access.ts";
import { listRepairSteps } from "../../../core/plan/repair/to-plan.ts";
import type { EnginePorts } from "../../ports/engine-ports.ts";
import { currentApi } from "../api/current-api.ts";
import { readObject } from "./repair-context.ts";

/**
 * Returns the objects that differ from the plan's guards, and the CSRs that are no longer pending.
 * @throws AppError `api-refused` if a permission is missing
 */
export async function readRepairGuards(ports: EnginePorts, plan: Plan): Promise<readonly PlanDifference[]> {
  const api = currentApi({ ports });
  const steps = listRepairSteps(plan);
  await api.requireAccess(listRequiredAccess(steps));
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

/** @throws AppError `plan-stale`; `api-refused` if a permission is missing */
export async function checkRepair(ports: EnginePorts, plan: Plan): Promise<void> {
  const differences = await readRepairGuards(ports, plan);
  if (differences.length > 0) throw new AppError("plan-stale", { differences });
}
