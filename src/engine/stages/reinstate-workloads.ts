// Gives Deployments their own update strategy back after the restarts of a stage were interrupted.
import type { Workload } from "../../core/model/cluster/workload.ts";
import type { ApiStage } from "../../core/model/plan/stage.ts";
import { makeReason, type Reason } from "../../core/model/reason.ts";
import type { StageView } from "../journal/derive-run.ts";
import { stepsOf } from "../run/phases.ts";
import { currentRunView, type RunContext } from "../run/run-context.ts";
import { pollApi } from "./poll-api.ts";

/** An API that does not respond is reported. It must not keep a run from being rolled back or closed. */
export async function reinstateWorkloads(context: RunContext): Promise<void> {
  for (const stage of context.plan.stages ?? []) {
    const begun = currentRunView(context).stages.get(stage.id);
    if (begun === undefined || !("place" in stage)) continue;
    for (const workload of listInterruptedRestarts(begun)) {
      const reason = await reinstate(context, stage, workload);
      if (reason !== null) context.emit({ type: "workload", workload, state: "not-ready", reason });
    }
  }
}

/** Returns the Deployments whose restart has begun and not succeeded, in the run or in its rollback. */
export function listInterruptedRestarts({ plan, view }: StageView): readonly Workload[] {
  return plan.phases.flatMap(stepsOf).flatMap((step) => {
    const record = view.steps.get(step.id);
    if (step.kind !== "restart-workload" || step.workload.kind !== "deployment" || !record?.intent) return [];
    return !record.undone && (record.proof === null || record.instances !== null) ? step.workload : [];
  });
}

async function reinstate(context: RunContext, stage: ApiStage, workload: Workload): Promise<Reason | null> {
  await context.lock.fence(undefined, { allowUnreachable: true });
  const once = { ...stage, gate: { ...stage.gate, timeoutSeconds: 0 } };
  const outcome = await pollApi(context, (api) => api.reinstate({ workload, callers: [] }), once);
  if ("value" in outcome) return outcome.value;
  return workload.stopsFirst === "recreate" ? makeReason("strategy-not-restored") : null;
}
