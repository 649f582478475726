// Checks and cleans up a repair that an earlier process left behind.
import { formatObjectName } from "../../../core/model/api-object.ts";
import { AppError } from "../../../core/model/errors.ts";
import { isPlannedObject } from "../../../core/plan/repair/object-values.ts";
import { listRepairSteps } from "../../../core/plan/repair/to-plan.ts";
import { currentRunView, type RunContext } from "../../run/run-context.ts";
import { currentApi } from "../api/current-api.ts";
import { listRoutes } from "./reload-backend.ts";
import { findRecord, readObject } from "./repair-context.ts";
import { liftSuspensions } from "./suspend.ts";

/**
 * Checks that the API belongs to the run's cluster, because pods are restarted by name. One object with its planned UID proves
 * that. Until the run is sealed, it checks all of its guards anyway.
 * @throws AppError `repair-other-cluster`
 */
export async function requireSameCluster(context: RunContext): Promise<void> {
  const { guards = [], server = "" } = context.plan.repair ?? {};
  if (guards.length === 0 || !currentRunView(context).allStaged) return;
  for (const guard of guards) if (isPlannedObject(await readObject(context, guard.object), guard)) return;
  const objects = guards.map(({ object }) => formatObjectName(object));
  throw new AppError("repair-other-cluster", { run: context.run, server, objects });
}

/**
 * Ends what may last only while a process works on the run: gives retiring pods back to their ReplicaSet, and lifts suspensions.
 * The pods come first, because a failing webhook may reject their update.
 */
export async function releaseRepair(context: RunContext): Promise<void> {
  await requireSameCluster(context);
  try {
    for (const step of listRepairSteps(context.plan)) {
      if (step.kind !== "reload-backend" || findRecord(context, step) === undefined) continue;
      const { callers } = listRoutes(context, step);
      await context.lock.fence(undefined, { allowUnreachable: true });
      for (const workload of step.workloads) await currentApi(context).reinstate({ workload, callers });
    }
  } finally {
    await liftSuspensions(context);
  }
}
