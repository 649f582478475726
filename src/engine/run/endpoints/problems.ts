// Decides whether a problem with an API endpoint stops a run.
import type { EndpointProblem } from "../../../core/model/cluster/api-endpoint.ts";
import { AppError } from "../../../core/model/errors.ts";
import { currentRunView, type RunContext } from "../run-context.ts";

export function warnAbout({ emit }: RunContext, problem: EndpointProblem): void {
  emit({ type: "endpoint", state: "warning", ...problem });
}

/**
 * Stops the run, which stays open. Only warns in a rollback, and if the operator has accepted the interruption, either with
 * `--accept-outage` or by resuming after the same problem. A failed command cannot be accepted, because it can be corrected.
 * @throws AppError `endpoint-not-ready`
 */
export function stopUnlessAccepted(context: RunContext, problem: EndpointProblem): void {
  const step = `${problem.node}/endpoint/${problem.problem}`;
  const { rollback, steps } = currentRunView(context);
  const isAccepted = context.plan.nodes?.acceptOutage === true || steps.get(step)?.failed != null;
  if (rollback === null && (!isAccepted || problem.problem === "command-failed"))
    throw new AppError("endpoint-not-ready", { step, ...problem });
  warnAbout(context, problem);
}
