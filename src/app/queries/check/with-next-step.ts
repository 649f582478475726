// Adds the recommended next step to the result of a check. The planner is loaded only if there is something to plan.
import type { CheckResult } from "../../../core/model/check.ts";
import type { NextStepInput } from "./next-step.ts";

export async function withNextStep(result: CheckResult, input: NextStepInput): Promise<CheckResult> {
  const isWorker = input.facts?.inventory.nodes.some((node) => node.isWorker === true) === true;
  const { outage } = input;
  if (!isWorker && outage === undefined && (result.worst === null || result.worst === "info"))
    return { ...result, next: { code: "none" } };
  const { decideNextStep } = await import("./next-step.ts");
  return { ...result, ...(outage && { outage }), ...(await decideNextStep(result.findings, input)) };
}
