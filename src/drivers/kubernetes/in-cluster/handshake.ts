// Performs a TLS handshake to read a server's certificates. It sends no request and no credentials.
import { isIP } from "node:net";
import type { Duplex } from "node:stream";
import type { Served } from "../../../core/checks/in-cluster/facts.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { tlsOver } from "../../network/dial.ts";
import { unreachable } from "../../network/grpc-connect.ts";
import { anyCertificate, readPresentedChain } from "../../network/presented-chain.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { TimeoutError } from "../../system/timeout-error.ts";
import { parseCertificates } from "./parse-pem-value.ts";

/**
 * Returns the certificates that the server at the other end of `stream` presents, and closes the stream. Rejects with the error
 * of the stream or of TLS, or with the signal's reason.
 */
export async function handshake(
  stream: Duplex,
  serverName: string,
  signal: AbortSignal | undefined,
): Promise<Served> {
  // An IP address must not be sent as SNI (RFC 6066, section 3).
  const socket = tlsOver(stream, {
    ...anyCertificate,
    ...(isIP(serverName) === 0 && { servername: serverName }),
  });
  const timeout = new TimeoutError();
  const timer = setTimeout(() => socket.destroy(timeout), getDeadlineMs("handshake"));
  const abort = (): void => void socket.destroy();
  signal?.addEventListener("abort", abort, { once: true });
  try {
    signal?.throwIfAborted();
    const presented = await readPresentedChain(socket);
    return parseCertificates(presented.slice(0, 1)).length === 0
      ? { state: "failed", reason: makeReason("certificate-unparsable") }
      : { state: "served", chain: parseCertificates(presented) };
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
    socket.destroy();
    stream.destroy();
  }
}

/** Converts the error of a connection or a handshake to an AppError. */
export function toHandshakeError(
  error: unknown,
  target: { readonly host: string; readonly port: number },
): AppError {
  if (isAppError(error)) return error;
  const fault = unreachable({ kind: "tls", ...target }, error);
  if (fault.params.reason !== "not-http2") return fault;
  return new AppError(fault.code, { ...fault.params, reason: "not-tls" }, { cause: error });
}
