// Repeats writes that fail because the API server cannot call an admission webhook.
import { isAppError, orError } from "../../../core/model/errors.ts";
import type { Timer } from "../../../engine/ports/live.ts";
import { poll } from "../../../engine/ports/poll.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import type { KubeClient } from "./client.ts";

const retryMs = 20_000;

/**
 * Returns a client that repeats such writes for a while. One of several API servers may not yet have seen that a webhook was
 * suspended or has a new `caBundle`. Repeating is safe, because a write that admission rejects is not stored.
 */
export function withAdmissionRetry(client: KubeClient, timer: Timer): KubeClient {
  const retry = async <T>(write: () => Promise<T>): Promise<T> => {
    const { last } = await poll(() => orError(write()), {
      timer,
      timeoutMs: retryMs,
      intervalMs: 500,
      until: (result) => !isCallFailure(result),
    });
    if (isAppError(last)) throw last;
    return last;
  };
  // A webhook may take 30 s, which is longer than the default timeout of a request.
  const slow = { deadlineMs: getDeadlineMs("apiAdmission") };
  return {
    ...client,
    patch: (path, change, options) => retry(() => client.patch(path, change, { ...slow, ...options })),
    replace: (path, object, options) => retry(() => client.replace(path, object, { ...slow, ...options })),
    remove: (path, options) => retry(() => client.remove(path, { ...slow, ...options })),
  };
}

function isCallFailure(error: unknown): boolean {
  return isAppError(error, "api-refused") && error.params.message.includes("failed calling webhook");
}
