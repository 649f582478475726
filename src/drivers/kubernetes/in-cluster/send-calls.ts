// Sends the read-only requests that make the API server call aggregated APIs and conversion webhooks.
import type { Caller, CallResult } from "../../../core/checks/in-cluster/facts.ts";
import { formatBackend } from "../../../core/model/cluster/in-cluster.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { isAppError } from "../../../core/model/errors.ts";
import { makeReason, mapReasonText } from "../../../core/model/reason.ts";
import { arrayOrEmpty } from "../../../core/model/untrusted-json.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { refusalStatus } from "../client/client.ts";
import { withoutValues } from "../conditional-write.ts";
import type { ApiReader } from "./api-reader.ts";
import { createLimit } from "./limit.ts";
import type { ParsedCaller } from "./parse-callers.ts";

/** A backend that is down makes a call hang, and hundreds of custom resources can share one conversion webhook. */
const concurrency = 8;

const notSent = { state: "not-sent" } as const;
const timedOut = { state: "failed", message: makeReason("timed-out") } as const;

/** Returns the callers with the results of their calls. No call is sent outside the scope, or to a backend that has timed out. */
export function sendCalls(reader: ApiReader, callers: readonly ParsedCaller[]): Promise<readonly Caller[]> {
  const limit = createLimit(concurrency);
  const hanging = new Set<string>();
  const endsAt = performance.now() + getDeadlineMs("allBackendCalls");
  const send = async ({ caller, callPath }: ParsedCaller): Promise<Caller> => {
    if (callPath === null || !caller.isInScope) return caller;
    const call = await limit(async () => {
      const backend = formatBackend(caller.address);
      if (hanging.has(backend)) return notSent;
      if (performance.now() >= endsAt) {
        reader.record({ what: caller.ref.object.name, reason: timedOut.message });
        return notSent;
      }
      const result = await sendCall(reader, caller, callPath);
      if (result === timedOut) hanging.add(backend);
      return result;
    });
    return { ...caller, call };
  };
  // Aggregated APIs are few, and must not wait for conversion webhooks.
  const first = new Map(
    callers.filter(({ caller }) => caller.ref.kind === "apiservice").map((one) => [one, send(one)]),
  );
  return Promise.all(callers.map((one) => first.get(one) ?? send(one)));
}

async function sendCall(reader: ApiReader, { ref }: Caller, path: string): Promise<CallResult> {
  const { client, signal } = reader;
  const isConversion = ref.kind === "conversion";
  try {
    const response = await client.get(path, { signal, deadlineMs: getDeadlineMs("backendCall") });
    // A 404 can come from the API server itself, and an empty list needs no conversion.
    const wasCalled = response !== null && (!isConversion || arrayOrEmpty(response["items"]).length > 0);
    return wasCalled ? { state: "succeeded" } : notSent;
  } catch (error) {
    signal.throwIfAborted();
    if (!isAppError(error)) throw error;
    const status = refusalStatus(error);
    // Every user may read discovery documents, so a 403 for an aggregated API comes from its backend.
    if (status === 403 && isConversion) return notSent;
    if (isAppError(error, "endpoint-unreachable") && error.params.reason === "timeout") return timedOut;
    if (status === 429 || status === null) {
      reader.record({ what: ref.object.name, reason: toFailureReason(error) });
      return notSent;
    }
    // A conversion webhook can quote the object, which may hold a private key.
    return { state: "failed", message: mapReasonText(toFailureReason(error), withoutValues) };
  }
}
