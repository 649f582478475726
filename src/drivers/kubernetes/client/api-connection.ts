// Sends requests to an API server, with timeouts and retries, and converts error responses to AppErrors.
import type { IncomingMessage } from "node:http";
import { hostPort } from "../../../core/model/cluster/live.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { foreignText } from "../../../core/model/reason.ts";
import { poll } from "../../../engine/ports/poll.ts";
import { startCallTimer } from "../../network/call-timer.ts";
import { unreachable } from "../../network/grpc-connect.ts";
import { readLimitedBody } from "../../network/read-body.ts";
import { track } from "../../system/activities.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { systemTimer } from "../../system/system-timer.ts";
import { TimeoutError } from "../../system/timeout-error.ts";
import type { KubeRequestOptions } from "./client.ts";
import { isUpgraded, parseRetryAfter, parseApiError, type Upgraded } from "./http-responses.ts";
import type { ApiRequest, ApiTransport, TlsAndCredentials } from "./transport.ts";

export interface ApiCallOptions extends KubeRequestOptions {
  readonly limitBytes?: number;
}

export interface ApiResponse {
  readonly status: number;
  readonly body: Buffer;
}

/**
 * A connection to an API server. All requests can reject with `endpoint-unreachable`, `kubeconfig-unusable` or the signal's
 * reason.
 */
export interface ApiConnection extends Pick<ApiTransport, "presented" | "respondedAt"> {
  readonly server: string;
  /** Sends a request and returns the whole response, whatever its status. @throws `api-answer-too-large` */
  request(request: ApiRequest, options?: ApiCallOptions): Promise<ApiResponse>;
  /** Returns a successful response without reading its body. @throws `api-refused` */
  stream(request: ApiRequest, requestOptions: KubeRequestOptions): Promise<IncomingMessage>;
  /** Upgrades the connection to another protocol. @throws `api-refused` */
  upgrade(request: ApiRequest, requestOptions: KubeRequestOptions): Promise<Upgraded>;
  refusal(request: ApiRequest, response: ApiResponse): AppError<"api-refused">;
  close(): void;
}

/** The details about the Kubernetes API client that are included in an `api-refused` error, which reports a rejected request. */
export type ApiClientDetails = Pick<AppError<"api-refused">["params"], "kubectl" | "credentials">;

/** Enough for a page of 250 objects of 250 KB each. */
const defaultLimitBytes = 64 * 2 ** 20;
const refusalLimitBytes = 2 ** 20;

export function connectApi(transport: ApiTransport, clientDetails: ApiClientDetails): ApiConnection {
  const { server } = transport;
  const refusal = (request: ApiRequest, { status, body }: ApiResponse): AppError<"api-refused"> => {
    const [path = ""] = request.path.split("?");
    const { reason, message } = parseApiError(body);
    return new AppError("api-refused", {
      server,
      verb: request.verb,
      path,
      status,
      reason: foreignText(reason),
      message,
      ...clientDetails,
    });
  };
  const refused = async (
    request: ApiRequest,
    response: IncomingMessage,
  ): Promise<AppError<"api-refused">> => {
    const body = await readLimitedBody(response, refusalLimitBytes);
    return refusal(request, { status: response.statusCode ?? 0, body: body ?? Buffer.alloc(0) });
  };
  const call = <T extends ApiResponse | IncomingMessage | Upgraded>(
    { verb, path }: ApiRequest,
    options: KubeRequestOptions,
    work: (attempt: Attempt) => Promise<T>,
  ): Promise<T> => {
    // The server's URL may contain a password, and a query may contain the arguments of a command.
    const subject = `${verb} ${hostPort(transport.target)}${path.replace(/\?.*/s, "")}`;
    return track(
      { kind: "api", node: transport.node, subject },
      () => withTimeout(transport, options, work),
      (response) => ("status" in response ? String(response.status) : "streaming"),
    );
  };
  return {
    server,
    presented: () => transport.presented(),
    respondedAt: () => transport.respondedAt(),
    refusal,
    request: (request, { limitBytes = defaultLimitBytes, ...requestOptions } = {}) =>
      call(request, requestOptions, async (attempt) => {
        const response = plain(await sendWithRetries(transport, request, attempt));
        const body = await readDecodedBody(response, limitBytes);
        if (body !== null) return { status: response.statusCode ?? 0, body };
        throw new AppError("api-answer-too-large", {
          server,
          path: request.path,
          limitBytes,
          kubectl: clientDetails.kubectl,
        });
      }),
    stream: (request, requestOptions) =>
      call(request, requestOptions, async (attempt) => {
        const response = plain(await sendWithRetries(transport, request, attempt));
        if (response.statusCode !== 200) throw await refused(request, response);
        return response;
      }),
    upgrade: (request, requestOptions) =>
      call(request, requestOptions, async (attempt) => {
        const response = await sendWithRetries(transport, request, attempt);
        if (!isUpgraded(response)) throw await refused(request, response);
        return response;
      }),
    close: () => transport.close(),
  };
}

/** Returns the body of a response, decompressed if necessary; null if either form exceeds `limitBytes`. */
async function readDecodedBody(response: IncomingMessage, limitBytes: number): Promise<Buffer | null> {
  const body = await readLimitedBody(response, limitBytes);
  if (body === null || response.headers["content-encoding"] !== "gzip") return body;
  const { gunzipSync } = await import("node:zlib");
  try {
    return gunzipSync(body, { maxOutputLength: limitBytes, chunkSize: 2 ** 18 });
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

interface Attempt {
  readonly tlsAndCredentials: TlsAndCredentials;
  readonly signal: AbortSignal;
  /** The time after which no retry starts, on the clock of `performance.now()`. */
  readonly endsAt: number;
  /** True if rejected credentials of a login are replaced once. */
  readonly mayLogInAgain: boolean;
}

/** Ends an attempt whose credentials the server rejected. */
class LoginRejected extends Error {}

/**
 * Runs `work` with a timeout. The caller's signal still applies to a response that streams afterwards. The timeout does not
 * include a login, which may wait for the operator. If the server rejects the credentials of a login, it is repeated once.
 */
async function withTimeout<T>(
  transport: ApiTransport,
  options: KubeRequestOptions,
  work: (attempt: Attempt) => Promise<T>,
  mayLogInAgain = true,
): Promise<T> {
  const { signal, deadlineMs = getDeadlineMs("apiRequest"), ignoresRetryAfter } = options;
  const credentials = await untilAborted(transport.loadTlsAndCredentials(), signal);
  const late = new TimeoutError();
  const timer = startCallTimer(
    { deadlineMs, idleMs: deadlineMs, getSetupMs: transport.getSetupMs },
    () => late,
  );
  const either = signal ? AbortSignal.any([timer.signal, signal]) : timer.signal;
  try {
    const attempt = {
      tlsAndCredentials: credentials,
      signal: either,
      endsAt: ignoresRetryAfter ? 0 : performance.now() + deadlineMs,
      mayLogInAgain,
    };
    return await untilAborted(work(attempt), either);
  } catch (error) {
    if (signal?.aborted === true) throw signal.reason;
    if (!(error instanceof LoginRejected))
      throw toAppError(transport.target, timer.signal.aborted ? late : error);
  } finally {
    timer.stop();
  }
  return withTimeout(transport, options, work, false);
}

/** Sends a request, retrying as long as the server's Retry-After fits within the deadline. */
async function sendWithRetries(
  transport: ApiTransport,
  request: ApiRequest,
  { tlsAndCredentials, signal, endsAt, mayLogInAgain }: Attempt,
): Promise<IncomingMessage | Upgraded> {
  const { last } = await poll(
    async () => {
      const response = await transport.send(request, tlsAndCredentials, signal);
      const { discard } = tlsAndCredentials.identity;
      if (mayLogInAgain && discard && !isUpgraded(response) && response.statusCode === 401) {
        discard();
        response.resume();
        throw new LoginRejected();
      }
      const pauseMs = isUpgraded(response) ? null : parseRetryAfter(response);
      if (isUpgraded(response) || pauseMs === null || performance.now() + pauseMs >= endsAt)
        return { response, pauseMs: null };
      response.resume();
      return { response, pauseMs };
    },
    {
      timer: systemTimer,
      signal,
      timeoutMs: Infinity,
      intervalMs: ({ pauseMs }) => pauseMs ?? 0,
      until: ({ pauseMs }) => pauseMs === null,
    },
  );
  return last.response;
}

function plain(response: IncomingMessage | Upgraded): IncomingMessage {
  if (!isUpgraded(response)) return response;
  response.socket.destroy();
  throw new Error("the server changed the protocol unasked");
}

/** Converts a system error to `endpoint-unreachable`. AppErrors and TypeErrors are returned unchanged. */
function toAppError(target: Parameters<typeof unreachable>[0], error: unknown): unknown {
  if (isAppError(error) || error instanceof TypeError) return error;
  const fault = unreachable(target, error);
  if (fault.params.reason !== "not-http2") return fault;
  return new AppError(fault.code, { ...fault.params, reason: "not-tls" }, { cause: error });
}

/** Awaits the promise, but rejects with the signal's reason if it is aborted first. */
async function untilAborted<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (!signal) return promise;
  let stop = (): void => {};
  const aborted = new Promise<never>((_, reject) => {
    stop = () => reject(signal.reason as Error);
    if (signal.aborted) stop();
    else signal.addEventListener("abort", stop, { once: true });
  });
  try {
    return await Promise.race([aborted, promise]);
  } finally {
    signal.removeEventListener("abort", stop);
  }
}
