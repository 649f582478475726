// Decides whether a failed request is evidence about the server. Every error that is not listed here leaves its state unknown.
import { toFailureReason } from "./error-reason.ts";
import { type AppError, isAppError } from "./errors.ts";
import type { EndpointFault } from "./faults.ts";
import type { Failure } from "./observation.ts";

const serverFaults: ReadonlySet<EndpointFault> = new Set([
  "refused",
  "not-http2",
  "not-tls",
  "not-grpc",
  "server-expired",
  "server-name",
  "server-untrusted",
  "key-not-pinned",
  "client-refused",
]);

/** The error codes of Node.js for a closed port, a TLS alert and a response in another protocol. */
const serverCodes =
  /^(?:ECONNREFUSED|EPROTO|HPE_\w+|ERR_SSL_(?:.*ALERT_.*|WRONG_VERSION_NUMBER|PACKET_\w+))$/;

const gatewayTimeout = 504;

export function classifyError(error: AppError): Failure {
  return { state: isServerEvidence(error) ? "bad" : "unknown", reason: toFailureReason(error) };
}

export function isServerEvidence(error: unknown): boolean {
  if (isAppError(error, "endpoint-unreachable"))
    return serverFaults.has(error.params.reason) || isServerEvidence(error.cause);
  if (isAppError(error, "api-refused"))
    return error.params.status >= 500 && error.params.status !== gatewayTimeout;
  return error instanceof Error && "code" in error && serverCodes.test(String(error.code));
}
