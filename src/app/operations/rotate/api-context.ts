// Retries the operations of a key rotation on the Kubernetes API, whose servers restart during the rotation.
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import type { RotationEvent } from "../../../core/model/key-rotation.ts";
import type { ReasonOrText } from "../../../core/model/reason.ts";
import type { WorkloadPolicy } from "../../../core/policy/key-rotation/api-workloads.ts";
import type { KubeClient } from "../../../drivers/kubernetes/client/client.ts";
import type { KubeCall } from "../../../drivers/kubernetes/rotation-objects.ts";
import type { Timer } from "../../../engine/ports/live.ts";

export interface ApiContext {
  /** The ID of the rotation. */
  readonly id: string;
  readonly policy: WorkloadPolicy;
  /** Connects to a ready API server with the currently stored credentials. */
  readonly connect: () => Promise<KubeClient>;
  readonly timer: Timer;
  /** How long an operation is retried after its first failure. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  readonly onEvent: (event: RotationEvent) => void;
}

/** An object that has not reached its state yet. */
export interface Pending {
  readonly what: string;
  readonly reason: ReasonOrText;
}

const pollMs = 250;

/**
 * Repeats `attempt` until it returns null, and reconnects after each error.
 * @throws AppError `rotation-refused` on timeout
 */
export async function retryUntilDone(
  context: ApiContext,
  what: string,
  attempt: (call: KubeCall) => Promise<Pending | null>,
): Promise<void> {
  const { timer, signal } = context;
  let client: KubeClient | null = null;
  let deadline: number | null = null;
  try {
    for (let round = 1; ; round++) {
      signal?.throwIfAborted();
      let pending: Pending | null;
      try {
        client ??= await context.connect();
        pending = await attempt({ client, options: signal ? { signal } : {} });
      } catch (error) {
        signal?.throwIfAborted();
        if (!isAppError(error) || isAppError(error, "rotation-refused")) throw error;
        client?.close();
        client = null;
        pending = { what, reason: toFailureReason(error) };
      }
      if (pending === null) return;
      deadline ??= timer.elapsedMs() + context.timeoutMs;
      if (timer.elapsedMs() >= deadline) throw new AppError("rotation-refused", { why: "api", ...pending });
      await timer.sleep(pollMs * Math.min(round, 4), signal);
    }
  } finally {
    client?.close();
  }
}
