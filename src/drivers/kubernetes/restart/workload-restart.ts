// The context shared by the three methods of restarting a workload.
import type { AppError } from "../../../core/model/errors.ts";
import type { Reason } from "../../../core/model/reason.ts";
import type { Timer } from "../../../engine/ports/live.ts";
import type { KubeClient } from "../client/client.ts";
import type { WorkloadState } from "./restart-method.ts";

export interface WorkloadRestart {
  readonly client: KubeClient;
  readonly timer: Timer;
  readonly pollMs: number;
  /** The workload as it was when the restart began. */
  readonly state: WorkloadState;
  /** The annotation that marks this restart. */
  readonly annotations: Readonly<Record<string, string>>;
  /** The timeout of each wait. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  failure(reason: Reason): AppError;
}

/** Polls until `isDone` returns true. Returns false on timeout. @throws the signal's reason */
export async function waitUntil(
  { timer, pollMs, timeoutMs, signal }: WorkloadRestart,
  isDone: () => Promise<boolean>,
): Promise<boolean> {
  const deadline = timer.elapsedMs() + timeoutMs;
  while (!(await isDone())) {
    if (timer.elapsedMs() >= deadline) return false;
    await timer.sleep(pollMs, signal);
    signal?.throwIfAborted();
  }
  return true;
}
