// Takes an API server out of service while its only etcd endpoint is restarted. Otherwise the API server would accept requests
// that it cannot serve, and keep its clients connected. The node's kubelet can block on such a request for minutes instead of
// starting etcd.
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import { listRestartSteps } from "../../../core/plan/common/steps.ts";
import type { LiveNodePorts } from "../../ports/live.ts";
import { poll } from "../../ports/poll.ts";
import { closeApiPort } from "../../run/endpoints/starting-server.ts";
import { type RunContext, currentRunView } from "../../run/run-context.ts";
import { awaitSuccessor, gracePeriod, stopIfThere, reportProcessState } from "./replace-process.ts";

/** Time for requests in flight to finish after the listener has closed. */
const inFlightMs = 2000;
const pollMs = 100;

/**
 * Stops the API server that depends on an etcd member, and runs `restartEtcd` while the API server is shutting down. During that
 * time the API server accepts no connections, and the kubelet does not replace it. The API server's own restart step later finds
 * the new instance.
 */
export async function whileDrained<T>(
  context: RunContext,
  { live, etcd }: { readonly live: LiveNodePorts; readonly etcd: RestartStep },
  restartEtcd: () => Promise<T>,
): Promise<T> {
  const step = listRestartSteps(context.plan).find(({ id }) => id === etcd.drains);
  if (step === undefined || (currentRunView(context).steps.get(step.id)?.effect ?? null) !== null)
    return restartEtcd();
  const { instances } = await live.processes.observe(step.consumer);
  if (!instances.some(({ state }) => state === "running")) return restartEtcd();
  const graceSeconds = await gracePeriod(context, live, step);
  const before = instances.map(({ id }) => id);
  await context.journal.append({ type: "bounce-begun", step: step.id, instances: before });
  await closeApiPort(context, step);
  reportProcessState(context, step, "stopping");
  const stop = (): Promise<void> => stopIfThere(live, step.consumer, graceSeconds);
  const result = await duringShutdown(live, { step, graceSeconds, stop }, restartEtcd);
  await awaitSuccessor(context, live, { step, before });
  return result;
}

interface Shutdown {
  readonly step: RestartStep;
  readonly graceSeconds: number;
  readonly stop: () => Promise<void>;
}

/** Calls `stop`, and runs `restartEtcd` as soon as the API server no longer serves requests. */
export async function duringShutdown<T>(
  live: LiveNodePorts,
  { step, graceSeconds, stop }: Shutdown,
  restartEtcd: () => Promise<T>,
): Promise<T> {
  const stopped = new AbortController();
  const stopping = stop().finally(() => stopped.abort());
  const restarting = (async (): Promise<T> => {
    if (graceSeconds > 0) await untilDrained(live, { step, graceSeconds }, stopped.signal);
    return restartEtcd();
  })();
  // Wait for both, so that neither is still running when a failure is reported.
  await Promise.allSettled([stopping, restarting]);
  await stopping;
  return restarting;
}

/**
 * Waits for the API server to stop accepting requests, or to exit. `--shutdown-delay-duration` keeps its listener open for a
 * while.
 */
async function untilDrained(
  { probes, timer }: LiveNodePorts,
  { step, graceSeconds }: { readonly step: RestartStep; readonly graceSeconds: number },
  stopped: AbortSignal,
): Promise<void> {
  const endpoint = step.demands[0]?.endpoint;
  const isClosed = async (): Promise<boolean> =>
    stopped.aborted || endpoint === undefined || (await probes.served(endpoint)).state === "bad";
  await poll(isClosed, { timer, timeoutMs: graceSeconds * 1000, intervalMs: pollMs, until: Boolean });
  if (!stopped.aborted) await timer.sleep(inFlightMs, stopped);
}
