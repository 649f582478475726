// Decides whether a process whose health is unknown gets a restart that the plan allows only if it is needed (ADR 0041).
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { hasReached, type Unknown } from "../../../core/model/observation.ts";
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import { hasReason, makeReason } from "../../../core/model/reason.ts";
import { findImpairedNodes } from "../../../core/plan/common/known-defects.ts";
import { mapInParallel } from "../../run/batches.ts";
import { checkSignal, livePortsForStep, nodeOf, type RunContext } from "../../run/run-context.ts";
import { checkServedCertificate } from "./live-checks.ts";
import { isStopped } from "./outage.ts";

/** Checks whether the plan has evidence that the step's node cannot work. An outage that has ended is none. */
export function isExpectedToFail(context: RunContext, { id }: RestartStep): boolean {
  const { plan, ports, memory } = context;
  const { nodes: _, ...withoutOrder } = plan;
  return findImpairedNodes(memory.isOutageOver ? withoutOrder : plan, ports.clock.now())(nodeOf(context, id));
}

/**
 * Returns if the process has stopped, fails a handshake, serves the wrong certificate, or hangs in a plan with `--accept-outage`.
 * @throws AppError `step-failed` otherwise
 */
export async function requireRestartEvidence(
  context: RunContext,
  step: RestartStep,
  health: Unknown,
): Promise<void> {
  const { id, consumer, demands } = step;
  const live = livePortsForStep(context, step);
  const served = await mapInParallel(demands, (one) => checkServedCertificate(context, live, one));
  if (served.some((failure) => failure?.state === "bad")) return;
  const isReached = [health, ...served].some((failure) => failure === null || hasReached(failure));
  if (isReached && context.plan.nodes?.acceptOutage === true) return;
  if (await isStopped(context, nodeOf(context, id), consumer)) return;
  checkSignal(context);
  const reason = makeReason("restart-undecided", { name: consumer, cause: health.reason });
  throw new AppError("step-failed", { step: id, reason });
}

/** Recognizes the error of `requireRestartEvidence`. It must not start a rollback, which would restart more processes. */
export function isRestartUndecided(error: AppError): boolean {
  return isAppError(error, "step-failed") && hasReason(error.params.reason, "restart-undecided");
}
