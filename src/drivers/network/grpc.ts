// A gRPC client over node:http2, for unary and server-streaming calls (grpc/grpc, doc/PROTOCOL-HTTP2.md).
import { constants } from "node:http2";
import { AppError } from "../../core/model/errors.ts";
import { type Reason, foreignText, makeReason } from "../../core/model/reason.ts";
import { startActivity, toFailureOutcome } from "../system/activities.ts";
import { type CallTimer, startCallTimer } from "./call-timer.ts";
import { type Dial, startDialTimer } from "./dial.ts";
import {
  type GrpcResponse,
  type Call,
  cancel,
  isStreamOpen,
  unwrapCause,
  type GrpcMethod,
  streamResetCode,
  type Session,
  startCall,
  startSession,
} from "./grpc-call.ts";
import {
  formatAuthorityHeader,
  connectSocket,
  formatGrpcEndpoint,
  type GrpcTarget,
  unreachable,
} from "./grpc-connect.ts";
import { readFrames } from "./grpc-frames.ts";
import { grpcStatus, statusOfHeaders, httpFault, statusOfReset } from "./grpc-status.ts";

export type { GrpcMethod } from "./grpc-call.ts";
export type { GrpcTarget } from "./grpc-connect.ts";

export interface GrpcOptions {
  /** Timeout for one call, from connecting to the end of its response. For a stream, it limits the pause between messages. */
  readonly deadlineMs: number;
  /** Largest single message that is accepted, default 16 MiB. */
  readonly maxMessageBytes?: number;
  /** How much the server may send ahead of the reader, and thus per round trip. Default: 64 KiB, as in HTTP/2. */
  readonly windowBytes?: number | undefined;
  /** How to connect. Default: from this machine. */
  readonly dial?: Dial | undefined;
}

export interface CallOptions extends Pick<Call, "onStart"> {
  readonly signal?: AbortSignal;
  /** Overrides the connection's timeout. For a stream, it limits the whole call. */
  readonly deadlineMs?: number;
}

/**
 * A gRPC connection. It connects on the first call and reconnects when needed; calls may run in parallel. A call throws
 * `endpoint-unreachable` if the connection fails, `rpc-failed` for a server error or protocol violation, and the signal's reason
 * if it is aborted.
 */
export interface GrpcConnection {
  readonly endpoint: string;
  unary(method: GrpcMethod, request: Uint8Array, options?: CallOptions): Promise<Uint8Array>;
  /** Makes a server-streaming call. Leaving the loop early cancels it, and a slow reader applies backpressure. */
  serverStream(method: GrpcMethod, request: Uint8Array, options?: CallOptions): AsyncIterable<Uint8Array>;
  /** Closes the connection. Running calls fail with `endpoint-unreachable`, later ones with a TypeError. */
  close(): void;
}

/** Creates a gRPC connection, which connects on its first call. */
export function openGrpc(target: GrpcTarget, options: GrpcOptions): GrpcConnection {
  return new Connection(target, options);
}

class Connection implements GrpcConnection {
  readonly endpoint: string;
  readonly #target: GrpcTarget;
  readonly #options: GrpcOptions;
  readonly #closing = new AbortController();
  #session: Promise<Session> | null = null;

  constructor(target: GrpcTarget, options: GrpcOptions) {
    this.endpoint = formatGrpcEndpoint(target);
    this.#target = target;
    this.#options = options;
  }

  async unary(method: GrpcMethod, request: Uint8Array, options: CallOptions = {}): Promise<Uint8Array> {
    const deadlineMs = options.deadlineMs ?? this.#options.deadlineMs;
    const messages: Uint8Array[] = [];
    for await (const message of this.serverStream(method, request, { ...options, deadlineMs })) {
      messages.push(message);
      if (messages.length > 1)
        throw this.#failed(method, grpcStatus.internal, makeReason("grpc-several-messages"));
    }
    const [message] = messages;
    if (!message) throw this.#failed(method, grpcStatus.internal, makeReason("no-message"));
    return message;
  }

  async *serverStream(
    method: GrpcMethod,
    request: Uint8Array,
    options: CallOptions = {},
  ): AsyncGenerator<Uint8Array> {
    if (this.#closing.signal.aborted) throw new TypeError("the connection was closed");
    const { deadlineMs = null, signal, onStart } = options;
    const { deadlineMs: idleMs, dial } = this.#options;
    const timer = startCallTimer({ deadlineMs, idleMs, getSetupMs: dial?.getSetupMs }, () =>
      this.#failed(method, grpcStatus.deadlineExceeded, makeReason("timed-out")),
    );
    const either = AbortSignal.any([timer.signal, this.#closing.signal, ...(signal ? [signal] : [])]);
    const end = startActivity({
      kind: "request",
      node: dial?.node,
      subject: this.endpoint + method,
    });
    let outcome = "done";
    try {
      either.throwIfAborted();
      const session = await this.#connected(either, timer);
      yield* this.#answers(session, { method, request, signal: either, deadlineMs, onStart }, timer);
    } catch (error) {
      outcome = toFailureOutcome(error);
      throw error;
    } finally {
      end(outcome);
      timer.stop();
    }
  }

  close(): void {
    const session = this.#session;
    this.#closing.abort(unreachable(this.#target, new Error("closed by us")));
    this.#session = null;
    session?.then(
      ({ http2 }) => http2.destroy(),
      () => undefined,
    );
  }

  #failed(method: GrpcMethod, status: number, message: Reason, cause?: unknown): AppError<"rpc-failed"> {
    return new AppError("rpc-failed", { endpoint: this.endpoint, method, status, message }, { cause });
  }

  /** Returns the session. Waiting calls share one connection attempt, and aborting one call does not affect the others. */
  async #connected(signal: AbortSignal, timer: CallTimer): Promise<Session> {
    const session = this.#session ?? this.#dial();
    try {
      return await abortable(session, signal);
    } catch (error) {
      if (error === timer.signal.reason) throw timedOut(this.#target, error);
      throw error;
    }
  }

  #dial(): Promise<Session> {
    // An old session may close long after a new one has replaced it.
    const forget = () => {
      if (this.#session === session) this.#session = null;
    };
    const session = this.#connect(forget);
    this.#session = session;
    return session;
  }

  async #connect(forget: () => void): Promise<Session> {
    const timer = startDialTimer(this.#options.dial, this.#options.deadlineMs);
    try {
      const signal = AbortSignal.any([timer.signal, this.#closing.signal]);
      const socket = await connectSocket(this.#target, signal, { dial: this.#options.dial });
      return startSession(socket, this.#target, { forget, windowBytes: this.#options.windowBytes });
    } catch (error) {
      forget();
      throw error === timer.signal.reason ? timedOut(this.#target, error) : error;
    } finally {
      timer.stop();
    }
  }

  async *#answers(session: Session, call: Call, timer: CallTimer): AsyncGenerator<Uint8Array> {
    const response = this.#start(session, call);
    const { stream } = response;
    const stop = () => cancel(stream, call.signal.reason);
    call.signal.addEventListener("abort", stop, { once: true });
    try {
      call.onStart?.(() => isStreamOpen(stream, this.#options.deadlineMs));
      const limit = this.#options.maxMessageBytes ?? 2 ** 24;
      for await (const read of readFrames(timer.watch(response.chunks()), limit)) {
        // Do not parse a proxy's error page as messages.
        this.#expectGrpc(response);
        if ("fault" in read) throw this.#failed(call.method, read.status, read.fault);
        yield read.message;
      }
      this.#judge(call, response);
    } catch (error) {
      if (call.signal.aborted) throw call.signal.reason;
      throw error instanceof AppError ? error : this.#broken(session, { call, answer: response, error });
    } finally {
      call.signal.removeEventListener("abort", stop);
      cancel(stream);
    }
  }

  #start(session: Session, call: Call): GrpcResponse {
    try {
      return startCall(session.http2, call, formatAuthorityHeader(this.#target));
    } catch (error) {
      // The session ended between connecting and this call.
      throw unreachable(this.#target, session.broken() ?? error);
    }
  }

  #expectGrpc({ headers }: Pick<GrpcResponse, "headers">): void {
    const fault = httpFault(headers());
    if (fault !== null)
      throw unreachable(this.#target, Object.assign(new Error(fault), { code: "NOT_GRPC" }));
  }

  #judge({ method }: Call, { stream, headers, trailers }: GrpcResponse): void {
    const status = statusOfHeaders(trailers()) ?? statusOfHeaders(headers());
    if (status?.code === grpcStatus.ok) return;
    if (status) throw this.#failed(method, status.code, foreignText(status.message));
    this.#expectGrpc({ headers });
    if (stream.rstCode !== undefined && stream.rstCode !== constants.NGHTTP2_NO_ERROR) {
      throw new Error("reset");
    }
    throw this.#failed(method, grpcStatus.unknown, makeReason("grpc-status-missing"));
  }

  /** Classifies a failed call: a status or stream reset is `rpc-failed`, and anything else is a lost connection. */
  #broken(
    session: Session,
    { call, answer, error }: { readonly call: Call; readonly answer: GrpcResponse; readonly error: unknown },
  ): AppError {
    const status = statusOfHeaders(answer.trailers()) ?? statusOfHeaders(answer.headers());
    if (status && status.code !== grpcStatus.ok)
      return this.#failed(call.method, status.code, foreignText(status.message));
    const reset = streamResetCode(error, answer.stream);
    if (reset !== null && session.broken() === null && !session.http2.destroyed) {
      const { code, message } = statusOfReset(reset);
      return this.#failed(call.method, code, message, error);
    }
    return unreachable(this.#target, session.broken() ?? unwrapCause(error));
  }
}

function timedOut(target: GrpcTarget, cause: unknown): AppError<"endpoint-unreachable"> {
  return unreachable(
    target,
    Object.assign(new Error("no connection in time", { cause }), { code: "ETIMEDOUT" }),
  );
}

function abortable<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = () => reject(signal.reason as Error);
    if (signal.aborted) stop();
    signal.addEventListener("abort", stop, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener("abort", stop));
  });
}
