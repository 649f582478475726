// Reports the Deployments of a hosted control plane that a closed run leaves with the strategy `Recreate` (ADR 0040).
import { parseHostedPath } from "../../../core/model/cluster/hosted-path.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { listRestartSteps } from "../../../core/plan/common/steps.ts";
import { currentRunView, livePortsForStep, type RunContext } from "../../run/run-context.ts";

export async function reportChangedStrategies(context: RunContext): Promise<void> {
  for (const step of listRestartSteps(context.plan)) {
    const path = step.workload === undefined ? null : parseHostedPath(step.workload);
    if (path?.kind !== "deployments" || !(await mayHaveChangedStrategy(context, step))) continue;
    context.emit({
      type: "workload",
      workload: { kind: "deployment", namespace: path.namespace, name: path.name, hasEmptyDir: false },
      state: "not-ready",
      reason: makeReason("strategy-not-restored"),
    });
  }
}

/** If the Deployment cannot be read, the plan and the journal decide. */
async function mayHaveChangedStrategy(context: RunContext, step: RestartStep): Promise<boolean> {
  try {
    return (await livePortsForStep(context, step).processes.hasChangedStrategy?.(step.consumer)) === true;
  } catch (error) {
    if (!isAppError(error)) throw error;
  }
  const record = currentRunView(context).steps.get(step.id);
  if (record === undefined || record.undone) return false;
  const isInterrupted = record.undoIntent || (record.instances !== null && record.effect === null);
  const { reasons = [] } = context.plan.restarts?.find(({ consumer }) => consumer === step.consumer) ?? {};
  const codes = new Set(reasons.map(({ code }) => code));
  return isInterrupted && codes.has("stops-first") && !codes.has("in-place");
}
