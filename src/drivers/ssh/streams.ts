// Helpers for sockets that connect to a host's listeners.
import type { Socket } from "node:net";
import type { GrpcTarget } from "../network/grpc-connect.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import type { StreamTarget } from "../system/host.ts";
import { TimeoutError } from "../system/timeout-error.ts";

/** Converts the address of a TCP or Unix socket to a `GrpcTarget` without TLS, for use in error messages. */
export function plainTarget(target: StreamTarget): GrpcTarget {
  return target.kind === "unix" ? target : { kind: "plain", host: target.host, port: target.port };
}

/** Waits up to 10 s for a socket to connect. On failure, destroys the socket and rejects with the underlying error. */
export function waitForConnect(socket: Socket, signal: AbortSignal | undefined): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const settle = (callback: () => void): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", onAbort);
      socket.off("error", fail);
      callback();
    };
    const fail = (error: Error): void => {
      socket.destroy();
      settle(() => reject(error));
    };
    const onAbort = (): void => fail(signal?.reason as Error);
    const timer = setTimeout(() => fail(new TimeoutError()), getDeadlineMs("sshForward"));
    signal?.addEventListener("abort", onAbort, { once: true });
    socket.once("error", fail);
    socket.once("connect", () => settle(() => resolve(socket)));
    if (signal?.aborted) onAbort();
  });
}
