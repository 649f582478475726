// Determines what a successful run has not verified. Pure.
import type { NodeName } from "../../model/address.ts";
import type { Plan } from "../../model/plan/plan.ts";
import { allSteps, isUnverified } from "./steps.ts";

/** Returns the processes that the plan restarts without a health check or an expected certificate. */
export function listUnverifiedProcesses({
  phases,
}: Plan): readonly { readonly node: NodeName; readonly name: string }[] {
  return phases
    .flatMap(({ nodes }) => nodes)
    .flatMap(({ node, steps }) =>
      steps.flatMap((step) =>
        step.kind === "bounce" && isUnverified(step) ? { node, name: step.consumer } : [],
      ),
    );
}

/** Checks whether the plan covers an API server, but makes no test write. */
export function lacksWriteTest(plan: Plan): boolean {
  const steps = allSteps(plan).filter((step) => step.kind === "prove-live");
  return (
    steps.some(({ health }) => health.some(({ consumer }) => consumer === "kube-apiserver")) &&
    steps.every(({ api }) => api === null)
  );
}
