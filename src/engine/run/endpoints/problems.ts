// Decides whether a problem with an API endpoint stops a run.
import type { EndpointProblem } from "../../../core/model/cluster/api-endpoint.ts";
import { AppError } from "../../../core/model/errors.ts";
import { currentRunView, type RunContext } from "../run-context.ts";

export function warnAbout({ emit }: RunContext, problem: EndpointProblem): void {
  emit({ type: "endpoint", state: "warning", ...problem });
}

/**
 * Stops the run, which stays open. Only warns in a rollback and with `--accept-outage`. That flag does not cover a failed command,
 * which can be corrected.
 * @throws AppError `endpoint-not-ready`
 */
export function stopUnlessAccepted(context: RunContext, problem: EndpointProblem): void {
  const isAccepted = context.acceptsInterruption && problem.problem !== "command-failed";
  if (currentRunView(context).rollback === null && !isAccepted)
    throw new AppError("endpoint-not-ready", {
      step: `${problem.node}/endpoint/${problem.problem}`,
      ...problem,
    });
  warnAbout(context, problem);
}
