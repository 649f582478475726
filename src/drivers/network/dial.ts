// Connects to listeners that are not reached directly from this machine, such as through an SSH host.
import { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { connect, type ConnectionOptions, type TLSSocket } from "node:tls";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { EndpointFault } from "../../core/model/faults.ts";
import { type Reason, foreignText } from "../../core/model/reason.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import type { Host, StreamTarget } from "../system/host.ts";
import { TimeoutError } from "../system/timeout-error.ts";
import { type CallTimer, startCallTimer } from "./call-timer.ts";

/**
 * Opens a stream to a TCP address or Unix socket. Rejects with `endpoint-unreachable`, an SSH connection error, or the abort
 * signal's reason.
 */
export interface Dial {
  (target: StreamTarget, signal: AbortSignal): Promise<Duplex>;
  /** The node from which the connections are made, for messages. */
  readonly node?: string;
  readonly getSetupMs?: Host["getSetupMs"];
}

/**
 * Returns a function that opens connections from a remote host, through its SSH connection. If its abort signal fires, the
 * function rejects immediately, even during the SSH login, and closes any stream that opens later.
 */
export function dialThrough(host: Host): Dial {
  const dial: Dial = (target, signal) =>
    new Promise((resolve, reject) => {
      // The caller's reason may be a connection error, which the host would take for its own and retry through a relay.
      const cancelled = new AbortController();
      const stop = (): void => {
        reject(signal.reason as Error);
        cancelled.abort();
      };
      if (signal.aborted) {
        stop();
        return;
      }
      signal.addEventListener("abort", stop, { once: true });
      host
        .connect(target, cancelled.signal)
        .then((stream) => (signal.aborted ? void stream.destroy() : resolve(stream)), reject)
        .finally(() => signal.removeEventListener("abort", stop));
    });
  return Object.assign(dial, { node: host.name, getSetupMs: host.getSetupMs });
}

/** Starts the timeout of a connection attempt. */
export function startDialTimer(dial: Dial | undefined, deadlineMs: number): CallTimer {
  return startCallTimer(
    { deadlineMs, idleMs: deadlineMs, getSetupMs: dial?.getSetupMs },
    () => new TimeoutError(),
  );
}

/** Checks whether SSH refuses connections to an address. A listener that is down, or whose backlog is full, is not refused. */
export async function isTunnelRefused(
  dial: Dial,
  target: StreamTarget,
  signal?: AbortSignal,
): Promise<boolean> {
  const timer = startDialTimer(dial, getDeadlineMs("probe"));
  const ended = AbortSignal.any([timer.signal, ...(signal ? [signal] : [])]);
  try {
    (await dial(target, ended)).destroy();
    return false;
  } catch (error) {
    if (!isAppError(error) && !ended.aborted) throw error;
    return isAppError(error, "endpoint-unreachable") && error.params.reason === "not-forwarded";
  } finally {
    timer.stop();
  }
}

/**
 * Starts TLS on a connected stream. Closing the TLS socket also closes the stream. Throws OpenSSL's error if a key pair or CA
 * bundle cannot be loaded.
 */
export function tlsOver(stream: Duplex, options: ConnectionOptions): TLSSocket {
  if (stream instanceof Socket) deferHandshake(stream);
  const secure = connect({ ...options, socket: stream });
  stream.on("error", (error) => secure.destroy(error));
  // The stream may fail after the caller has its response and has stopped listening.
  secure.on("error", () => {});
  secure.once("close", () => stream.destroy());
  return secure;
}

/**
 * Makes the socket appear to be connecting until the next turn of the event loop, so that TLS starts then, as on a direct
 * connection. An HTTP request takes its socket one tick after creating it. Node.js 24 fails the request with "socket hang up" if
 * the socket has unread bytes at that moment (`hasPendingRead` in lib/_http_agent.js), and a fast server's ServerHello counts as
 * such.
 */
function deferHandshake(socket: Socket): void {
  if (socket.connecting) return;
  Object.assign(socket, { connecting: true });
  setImmediate(() => {
    Object.assign(socket, { connecting: false });
    if (!socket.destroyed) socket.emit("connect");
  });
}

/** The errno codes that a direct connection would have reported. */
const codes: Partial<Readonly<Record<EndpointFault, string>>> = {
  refused: "ECONNREFUSED",
  "no-socket": "ENOENT",
  "no-such-host": "ENOTFOUND",
  "no-route": "EHOSTUNREACH",
  timeout: "ETIMEDOUT",
};

/**
 * Describes the failure of a tunnelled connection in the same terms as that of a direct one, such as `ECONNREFUSED`. Returns null
 * if `error` is not an AppError.
 */
export function dialFailure(error: unknown): Reason | null {
  const code = isAppError(error, "endpoint-unreachable") ? codes[error.params.reason] : undefined;
  if (code !== undefined) return foreignText(code);
  return isAppError(error) ? toFailureReason(error) : null;
}
