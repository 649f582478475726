// Starts HTTP/2 sessions, and starts and cancels gRPC calls on them (grpc/grpc, doc/PROTOCOL-HTTP2.md).
import { connect, constants, type ClientHttp2Session, type ClientHttp2Stream } from "node:http2";
import type { Duplex } from "node:stream";
import { formatAuthorityHeader, type GrpcTarget } from "./grpc-connect.ts";
import { encodeFrame } from "./grpc-frames.ts";

/** The path of a gRPC method, such as `/etcdserverpb.Maintenance/Status`. */
export type GrpcMethod = `/${string}/${string}`;

export interface Session {
  readonly http2: ClientHttp2Session;
  /** Returns the error that broke the connection, or null. */
  readonly broken: () => Error | null;
}

export interface Call {
  readonly method: GrpcMethod;
  readonly request: Uint8Array;
  readonly signal: AbortSignal;
  /** The timeout, sent as grpc-timeout; null for a stream without an overall limit. */
  readonly deadlineMs: number | null;
  /** Receives a function that checks whether the server is still working on the call, without reading from it. */
  readonly onStart?: ((isOpen: () => Promise<boolean>) => void) | undefined;
}

export function startSession(
  socket: Duplex,
  target: GrpcTarget,
  { forget, windowBytes }: { readonly forget: () => void; readonly windowBytes: number | undefined },
): Session {
  const scheme = target.kind === "tls" ? "https" : "http";
  const http2 = connect(`${scheme}://${formatAuthorityHeader(target)}`, {
    createConnection: () => socket,
    settings: {
      enablePush: false,
      ...(windowBytes && { initialWindowSize: windowBytes, maxFrameSize: 2 ** 20 }),
    },
  });
  // The setting applies only to streams. The connection has a separate window (RFC 9113, section 6.9.2).
  if (windowBytes) http2.once("connect", () => http2.destroyed || http2.setLocalWindowSize(windowBytes));
  // An idle connection must not delay the exit. During a call, its timer keeps the process running.
  http2.unref();
  let broken: Error | null = null;
  http2.on("error", (error: Error) => {
    broken = error;
  });
  http2.once("goaway", forget);
  http2.once("close", forget);
  return { http2, broken: () => broken };
}

export interface GrpcResponse {
  readonly stream: ClientHttp2Stream;
  readonly headers: () => Headers | null;
  readonly trailers: () => Headers | null;
  chunks(): AsyncIterator<Uint8Array>;
}

type Headers = Readonly<Record<string, unknown>>;

export function startCall(session: ClientHttp2Session, call: Call, authority: string): GrpcResponse {
  const stream = session.request({
    ":method": "POST",
    ":path": call.method,
    ":authority": authority,
    "content-type": "application/grpc",
    "user-agent": "perennial",
    te: "trailers",
    ...(call.deadlineMs === null ? {} : { "grpc-timeout": timeoutText(call.deadlineMs) }),
  });
  let headers: Headers | null = null;
  let trailers: Headers | null = null;
  stream.on("response", (received) => {
    headers = received;
  });
  stream.on("trailers", (received) => {
    trailers = received;
  });
  // The code that reads the stream throws the error. Without this listener, an error before the first read would terminate the
  // process.
  stream.on("error", () => undefined);
  stream.end(encodeFrame(call.request));
  const chunks = () => stream[Symbol.asyncIterator]() as AsyncIterator<Uint8Array>;
  return { stream, headers: () => headers, trailers: () => trailers, chunks };
}

/** Formats a grpc-timeout value, which has at most 8 digits (PROTOCOL-HTTP2, "Timeout"). */
function timeoutText(deadlineMs: number): string {
  const ms = Math.max(1, Math.ceil(deadlineMs));
  return ms < 1e8 ? `${ms}m` : `${Math.min(Math.ceil(ms / 1000), 99_999_999)}S`;
}

/** Checks with a PING, which follows any earlier reset, that the server has not ended a stream. False without a response. */
export function isStreamOpen(stream: ClientHttp2Stream, deadlineMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const { session } = stream;
    if (session === undefined || session.destroyed) return resolve(false);
    const timer = setTimeout(resolve, deadlineMs, false);
    session.ping((error) => {
      clearTimeout(timer);
      resolve(error === null && !stream.closed && !stream.destroyed && stream.state.remoteClose === 0);
    });
  });
}

export function cancel(stream: ClientHttp2Stream, reason?: unknown): void {
  if (stream.destroyed) return;
  stream.close(constants.NGHTTP2_CANCEL);
  stream.destroy(reason instanceof Error ? reason : undefined);
}

export function streamResetCode(error: unknown, stream: ClientHttp2Stream): number | null {
  const code = (error as { readonly code?: unknown }).code;
  if (code === "ERR_HTTP2_STREAM_CANCEL" || code === "ERR_HTTP2_GOAWAY_SESSION") return null;
  return stream.rstCode ?? null;
}

/** Unwraps the cause of a connection error, which Node.js wraps in a stream error. */
export function unwrapCause(error: unknown): unknown {
  return (error as { readonly cause?: unknown }).cause ?? error;
}
