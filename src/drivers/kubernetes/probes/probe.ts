// Connects a health probe to one API server, and describes why a probe failed.
import { isServerEvidence } from "../../../core/model/classify-error.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { Failure } from "../../../core/model/observation.ts";
import { makeReason, ReasonError, type Reason } from "../../../core/model/reason.ts";
import { describeRequestError } from "../../network/request-error.ts";
import type { KubeClient, KubeRequestOptions } from "../client/client.ts";
import type { NodeLogin } from "../client/node-access.ts";
import { openKubeClient } from "../client/open-kube-client.ts";

/** A client, and the options of all its requests. */
export interface Probe {
  readonly client: KubeClient;
  readonly options: KubeRequestOptions;
}

const messageLimit = 200;

/**
 * Runs `work` on new connections, so that it sees the certificates that the server has now. Its requests are cancelled when it
 * ends, or when one of `signals` aborts.
 * @throws Error if the kubeconfig does not embed the CA, client certificate and key
 */
export async function withProbe<T>(
  login: NodeLogin,
  signals: readonly (AbortSignal | undefined)[],
  work: (probe: Probe) => Promise<T>,
): Promise<T> {
  const client = await openKubeClient({ ...login, isProbe: true });
  const ended = new AbortController();
  const signal = AbortSignal.any([ended.signal, ...signals.filter((one) => one !== undefined)]);
  try {
    return await work({ client, options: { signal, ignoresRetryAfter: true } });
  } finally {
    ended.abort();
    client.close();
  }
}

/** Describes a failed probe: the server's status and message, a timeout, the system's error code or the TLS library's message. */
export function describeProbeError(error: unknown, deadline?: AbortSignal): Reason {
  if (isAppError(error, "api-refused")) return describeRefusal(`GET ${error.params.path}`, error.params);
  // The client wraps the errors of its own connection. Those of a tunnel have no URL.
  const isWrapped = isAppError(error, "endpoint-unreachable") && error.params.endpoint.startsWith("https://");
  return describeRequestError(isWrapped ? (error.cause ?? error) : error, deadline);
}

export function classifyProbeError(error: unknown, deadline?: AbortSignal): Failure {
  return { state: isServerEvidence(error) ? "bad" : "unknown", reason: describeProbeError(error, deadline) };
}

/** Rethrows an error. If the server rejected the request, `describeProbeError` then calls it `operation`. */
export function failAs(operation: string, error: unknown): never {
  throw isAppError(error, "api-refused") ? new ReasonError(describeRefusal(operation, error.params)) : error;
}

export function describeRefusal(
  operation: string,
  { status, message = "" }: { readonly status: number; readonly message?: string },
): Reason {
  return makeReason("unexpected-response", {
    request: operation,
    response: message === "" ? String(status) : `${status}: ${message.slice(0, messageLimit)}`,
  });
}
