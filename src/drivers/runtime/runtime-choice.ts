// Determines which container runtime the kubelet uses. Several are often installed, but only one runs the pods.
import { toFailureReason } from "../../core/model/error-reason.ts";
import { AppError, isAppError, orError } from "../../core/model/errors.ts";
import { type Reason, makeReason } from "../../core/model/reason.ts";
import { isTimeout } from "../network/grpc-status.ts";
import { batchCalls } from "../system/batch-calls.ts";
import type { PodListing, PodRuntime } from "./pod-runtime.ts";

export interface ChosenRuntime {
  readonly runtime: PodRuntime;
  readonly listing: PodListing;
}

export interface RuntimeChoice {
  /**
   * Returns a runtime and its listing. Keeps the previously chosen runtime while it responds; otherwise chooses the first whose
   * listing satisfies `wanted`. Falls back to the first that lists any pod of the namespace, then to the first that responds. Throws
   * `process-unknowable` if none responds.
   */
  choose(
    consumer: string,
    wanted: (listing: PodListing) => boolean,
    signal?: AbortSignal,
    namespace?: string,
  ): Promise<ChosenRuntime>;
}

/**
 * Creates an object that determines which of the candidate container runtimes runs the kubelet's pods. `absent` describes the
 * runtimes that were not tried, for error messages.
 */
export function openRuntimeChoice(
  candidates: readonly PodRuntime[],
  absent: readonly Reason[] = [],
): RuntimeChoice {
  let preferred: PodRuntime | null = null;
  const runtimes = candidates.map(withSharedListings);

  return {
    async choose(consumer, wanted, signal, namespace) {
      const tried = [...absent];
      let hasTimedOut = false;
      const responses: ChosenRuntime[] = [];
      const order = [...runtimes].sort((a, b) => Number(b === preferred) - Number(a === preferred));
      for (const runtime of order) {
        const response = await orError(
          runtime.list(signal, namespace).then((listing) => ({ runtime, listing })),
        );
        if (isAppError(response)) {
          signal?.throwIfAborted();
          tried.push(
            makeReason("with-subject", { subject: runtime.through, cause: toFailureReason(response) }),
          );
          hasTimedOut ||= isTimeout(response.cause);
          continue;
        }
        // Keep this runtime even if it lists nothing during a restart. A less capable client could see the new container first.
        if (runtime === preferred) return response;
        responses.push(response);
        if (!wanted(response.listing)) continue;
        preferred = runtime;
        return response;
      }
      // The pods may be in the runtime that has timed out, so another one's empty listing does not show that they are gone.
      const chosen =
        responses.find(({ listing }) => listing.containers.length + listing.sandboxes.length > 0) ??
        (hasTimedOut ? undefined : responses[0]);
      if (!chosen) throw new AppError("process-unknowable", { consumer, tried });
      return chosen;
    },
  };
}

/** Lets the consumers that are observed in parallel share one listing. It starts after all their calls, so none is outdated. */
function withSharedListings(runtime: PodRuntime): PodRuntime {
  const listSystemPods = batchCalls(async (calls: readonly null[]) => {
    const listing = await runtime.list();
    return calls.map(() => listing);
  });
  return {
    ...runtime,
    list: (signal, namespace) =>
      signal === undefined && namespace === undefined
        ? listSystemPods(null)
        : runtime.list(signal, namespace),
  };
}
