// Holds the lock for the duration of one operation.
import type { RunEvent } from "./events.ts";
import { acquireLocks } from "./cluster-lock.ts";
import type { Lock, LockRequest } from "./lock.ts";
import type { EnginePorts } from "./ports/engine-ports.ts";
import { asAppError } from "./run-result.ts";

/** Runs `work` under the lock. A failed release is only reported, because the next process will find that the holder is dead. */
export async function withLock<T>(
  ports: EnginePorts,
  request: LockRequest & { readonly tell: (event: RunEvent) => void },
  work: (lock: Lock) => Promise<T>,
): Promise<T> {
  const lock = await acquireLocks(ports, ports.locks ?? [{ node: null, state: ports.state }], request);
  try {
    return await work(lock);
  } finally {
    await lock
      .release()
      .catch((error: unknown) => request.tell({ type: "lock-not-released", code: asAppError(error).code }));
  }
}
