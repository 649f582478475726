// Sends one small HTTP/1.1 request to a `GrpcTarget`, with the same support for pinned keys, server names and Unix sockets.
import { request, type IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { AppError } from "../../core/model/errors.ts";
import { track } from "../system/activities.ts";
import { TimeoutError } from "../system/timeout-error.ts";
import { type Dial, startDialTimer } from "./dial.ts";
import {
  formatAuthorityHeader,
  connectSocket,
  formatGrpcEndpoint,
  type GrpcTarget,
  unreachable,
} from "./grpc-connect.ts";
import { readLimitedBody } from "./read-body.ts";

export interface HttpRequest {
  readonly method: "GET" | "POST";
  readonly path: string;
  readonly body?: string;
  readonly deadlineMs: number;
  readonly signal?: AbortSignal;
  readonly dial?: Dial | undefined;
  /** Maximum size of the response body. Default 1 MiB. */
  readonly limitBytes?: number;
}

export interface HttpResponse {
  readonly status: number;
  readonly body: string;
}

const defaultLimitBytes = 2 ** 20;

/** Sends a request, without following redirects. @throws AppError `endpoint-unreachable`; the signal's reason if aborted */
export function requestHttp(target: GrpcTarget, options: HttpRequest): Promise<HttpResponse> {
  const subject = `${options.method} ${formatGrpcEndpoint(target)}${options.path.replace(/\?.*/s, "")}`;
  return track(
    { kind: "request", node: options.dial?.node, subject },
    () => send(target, options),
    ({ status }) => String(status),
  );
}

async function send(target: GrpcTarget, options: HttpRequest): Promise<HttpResponse> {
  const timer = startDialTimer(options.dial, options.deadlineMs);
  const signal = AbortSignal.any([timer.signal, ...(options.signal ? [options.signal] : [])]);
  try {
    const socket = await connectSocket(target, signal, { protocol: "http/1.1", dial: options.dial });
    try {
      return await exchange(() => socket, { ...options, signal }, formatAuthorityHeader(target));
    } finally {
      socket.destroy();
    }
  } catch (error) {
    if (options.signal?.aborted) throw options.signal.reason;
    const late = timer.signal.aborted ? new TimeoutError() : error;
    throw late instanceof AppError ? late : unreachable(target, late);
  } finally {
    timer.stop();
  }
}

function exchange(createConnection: () => Duplex, options: HttpRequest, host: string): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    const { method, path, body = "", signal } = options;
    const headers = { host, "user-agent": "perennial", "content-length": Buffer.byteLength(body) };
    const clientRequest = request({ method, path, headers, createConnection, ...(signal ? { signal } : {}) });
    clientRequest.once("response", (response) => {
      readBody(response, options.limitBytes ?? defaultLimitBytes).then(resolve, reject);
    });
    clientRequest.once("error", reject);
    clientRequest.end(body);
  });
}

async function readBody(response: IncomingMessage, limitBytes: number): Promise<HttpResponse> {
  const body = await readLimitedBody(response, limitBytes);
  if (body === null) throw new Error(`an answer of more than ${limitBytes} bytes`);
  return { status: response.statusCode ?? 0, body: body.toString("utf8") };
}
