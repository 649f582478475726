// Connects a step to the cluster's API. The run may have just started the API servers, and may restart them between two steps.
import { AppError } from "../../../core/model/errors.ts";
import type { ApiAccess } from "../../../core/model/plan/live-step.ts";
import { makeReason } from "../../../core/model/reason.ts";
import type { ClusterApi } from "../../ports/cluster-api.ts";
import { type RunContext, checkSignal } from "../../run/run-context.ts";
import { isApiError, isApiLost } from "../../stages/gate.ts";

const timeoutMs = 90_000;

/**
 * Calls `action` with a context whose API is connected, and repeats it if the connection is lost.
 * @throws AppError the last error, if no API server responds in time
 */
export async function withApi<T>(
  context: RunContext,
  { id, apis: servers }: { readonly id: string; readonly apis: readonly ApiAccess[] },
  action: (connected: RunContext) => Promise<T>,
): Promise<T> {
  const { apis } = context.ports;
  if (apis === undefined) throw new AppError("step-failed", { step: id, reason: makeReason("files-only") });
  const deadline = apis.timer.elapsedMs() + timeoutMs;
  for (;;) {
    checkSignal(context);
    let api: ClusterApi | undefined;
    try {
      api = await apis.connect({ id: "cluster", servers }, "/readyz", context.signal);
      return await action({ ...context, ports: { ...context.ports, api } });
    } catch (error) {
      const isTemporary = api === undefined ? isApiError(error) : isApiLost(error);
      if (!isTemporary || apis.timer.elapsedMs() >= deadline) throw error;
    } finally {
      api?.close();
    }
    await apis.timer.sleep(1000, context.signal);
  }
}
