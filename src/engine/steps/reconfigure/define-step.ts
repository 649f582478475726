// The parts that the handlers of all steps of a reconfiguration share.
import { AppError, isAppError } from "../../../core/model/errors.ts";
import type { ApiAccess } from "../../../core/model/plan/live-step.ts";
import type {
  ReconfigurationStep,
  AwaitKubeletStep,
  RestartProxyStep,
} from "../../../core/model/plan/reconfiguration.ts";
import type { Reason } from "../../../core/model/reason.ts";
import { poll } from "../../ports/poll.ts";
import { type RunContext, checkSignal, currentRunView, livePortsForStep } from "../../run/run-context.ts";
import { isApiError } from "../../stages/gate.ts";
import { pollApi } from "../../stages/poll-api.ts";
import { isBegun } from "../api/object-backups.ts";
import { remainingEtcdStartMs } from "../processes/etcd-start.ts";
import { healthPolling } from "../processes/live-checks.ts";
import type { StepHandler, StepHooks } from "../step-handler.ts";

/** Defines a kind whose `perform` reads the cluster first, and can therefore be repeated until the journal records its end. */
export function defineReconfigurationStep<S extends ReconfigurationStep>(
  perform: (context: RunContext, step: S) => Promise<void>,
  rest: StepHooks & Pick<StepHandler<S>, "prepareUndo">,
): StepHandler<S> {
  const apply = async (context: RunContext, steps: readonly S[]): Promise<void> => {
    for (const step of steps) {
      if (currentRunView(context).steps.get(step.id)?.proof != null) continue;
      checkSignal(context);
      if (!("isForRollback" in step)) await perform(context, step);
      await context.journal.append({ type: "proof", step: step.id, sha256: "done" });
      context.emit({ type: "step-done", phase: "configure", step, changed: isBegun(context, step) });
    }
  };
  return { changesLive: true, apply, recover: apply, ...rest };
}

/** Returns a function that calls `action` for one step after the other. */
export function forEachStep<S>(
  context: RunContext,
  steps: readonly S[],
  action: (context: RunContext, step: S) => Promise<unknown>,
): () => Promise<void> {
  return async () => {
    for (const step of steps) await action(context, step);
  };
}

/** Calls `check` until it returns null. @throws AppError `step-failed` with its last result; the signal's reason */
export async function awaitCondition(
  context: RunContext,
  step: ReconfigurationStep,
  check: () => Promise<Reason | null>,
): Promise<void> {
  const { last: reason } = await poll(check, {
    ...healthPolling(
      livePortsForStep(context, step),
      Math.max(120_000, remainingEtcdStartMs(context)),
      context.signal,
    ),
    waitingFor: { kind: "healthy", subject: step.id },
  });
  if (reason !== null) throw new AppError("step-failed", { step: step.id, reason });
}

/** Calls `action` with a context that is connected to one of the step's API servers. @throws AppError the last error of `pollApi` */
export async function runConnected<T>(
  context: RunContext,
  { id, apis: servers }: { readonly id: string; readonly apis: readonly ApiAccess[] },
  action: (connected: RunContext) => Promise<T>,
): Promise<T> {
  const outcome = await pollApi(context, (api) => action({ ...context, ports: { ...context.ports, api } }), {
    id,
    place: { id: "cluster", servers },
    gate: { path: "/readyz", timeoutSeconds: remainingEtcdStartMs(context) / 1000 + 90 },
  });
  if ("error" in outcome) throw outcome.error;
  return outcome.value;
}

/** Returns a function that performs the steps for a rollback. A failure is only reported, because the files are restored by then. */
export function finishRollback<S extends AwaitKubeletStep | RestartProxyStep>(
  context: RunContext,
  steps: readonly S[],
  action: (context: RunContext, step: S) => Promise<unknown>,
): () => Promise<void> {
  const due = steps.filter(({ isForRollback }) => isForRollback && currentRunView(context).allStaged);
  return forEachStep(context, due, (_, step) =>
    action(context, step).catch((error: unknown) => {
      if (!isAppError(error, "step-failed") && !isApiError(error)) throw error;
      context.emit({ type: "step-failed", step: step.id, code: error.code });
    }),
  );
}
