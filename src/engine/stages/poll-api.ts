// Connects a run to a Kubernetes API, and reconnects it. The API servers may have just started, and may restart at any time.
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { ApiPlace } from "../../core/model/plan/stage.ts";
import { makeReason } from "../../core/model/reason.ts";
import type { ClusterApi } from "../ports/cluster-api.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import { createActivitySlot, type PollDuration, poll } from "../ports/poll.ts";
import { isApiError } from "./gate.ts";

export interface ApiPollOptions<T> {
  /** The step or stage that needs the API. */
  readonly id: string;
  readonly place: ApiPlace;
  /** The path that a server must serve, and the timeout, which starts with the first failure because an action can take minutes. */
  readonly gate: { readonly path: string; readonly timeoutSeconds: number };
  readonly intervalMs?: PollDuration<unknown>;
  /** A connection to use first. It stays open unless it fails. */
  readonly api?: ClusterApi;
  /** By default, every result is accepted. */
  readonly until?: (value: T) => boolean;
  /** Names the object that a rejected result waits for. */
  readonly nameObject?: (value: T) => string | undefined;
}

export type ApiOutcome<T> = { readonly value: T } | { readonly error: AppError };

/**
 * Calls `action` with a connection, and repeats it with a new one after each API error. Returns its last result, or the last error
 * of the API or of connecting.
 * @throws the signal's reason, and the other errors of `action`
 */
export async function pollApi<T>(
  {
    ports: { apis },
    signal,
  }: { readonly ports: Pick<EnginePorts, "apis">; readonly signal: AbortSignal | undefined },
  action: (api: ClusterApi) => Promise<T>,
  {
    id,
    place,
    gate,
    intervalMs = 1000,
    api: borrowed,
    until = () => true,
    nameObject,
  }: ApiPollOptions<NoInfer<T>>,
): Promise<ApiOutcome<T>> {
  if (apis === undefined)
    return { error: new AppError("step-failed", { step: id, reason: makeReason("files-only") }) };
  signal?.throwIfAborted();
  let api = borrowed;
  let firstFailureMs: number | undefined;
  // This wait ends with the connection, not with the action, which can take minutes.
  const showOutage = createActivitySlot(apis.timer);
  const attempt = async (): Promise<ApiOutcome<T>> => {
    try {
      api ??= await apis.connect(place, gate.path, signal);
      showOutage(undefined);
      return { value: await action(api) };
    } catch (error) {
      if (!isAppError(error) || (api !== undefined && !isApiError(error))) throw error;
      api?.close();
      api = undefined;
      showOutage({ kind: "api-server" });
      return { error };
    }
  };
  try {
    const { last } = await poll(attempt, {
      waitingFor: (outcome) =>
        "error" in outcome ? undefined : { kind: "api-object", subject: nameObject?.(outcome.value) },
      timer: apis.timer,
      signal,
      intervalMs,
      timeoutMs: (_, { waitedMs }) => (firstFailureMs ??= waitedMs) + gate.timeoutSeconds * 1000,
      until: (outcome) => ("error" in outcome ? isKubeconfigError(outcome.error) : until(outcome.value)),
    });
    return last;
  } finally {
    showOutage(undefined);
    if (api !== borrowed) api?.close();
  }
}

/** Waiting does not repair a kubeconfig. */
function isKubeconfigError({ code }: AppError): boolean {
  return code.startsWith("kubeconfig-") || code === "input-unreadable";
}

/** Returns an API error as a value, for an action that `pollApi` must not repeat. */
export function catchApiError(action: Promise<unknown>): Promise<AppError | null> {
  return action.then(
    () => null,
    (error: unknown) => {
      if (isApiError(error)) return error;
      throw error;
    },
  );
}
