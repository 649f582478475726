// Holds the lock for the duration of one operation.
import type { EnginePorts } from "../ports/engine-ports.ts";
import type { RunEvent } from "../run/events.ts";
import { asAppError } from "../run/run-result.ts";
import { acquireLocks } from "./cluster-lock.ts";
import type { Lock, LockRequest } from "./lock.ts";

/**
 * Runs `work` while holding the lock. A failure to release the lock is reported but not thrown, because the next process will
 * detect that the lock holder has exited.
 */
export async function withLock<T>(
  ports: EnginePorts,
  request: LockRequest & { readonly emit: (event: RunEvent) => void },
  work: (lock: Lock) => Promise<T>,
): Promise<T> {
  const lock = await acquireLocks(ports, ports.locks ?? [{ node: null, state: ports.state }], request);
  try {
    return await work(lock);
  } finally {
    await lock
      .release()
      .catch((error: unknown) => request.emit({ type: "lock-not-released", code: asAppError(error).code }));
  }
}
