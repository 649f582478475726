// Derives the status of a gRPC call from its headers or trailers, or else from HTTP.
import { constants } from "node:http2";
import { isAppError } from "../../core/model/errors.ts";
import { type Reason, makeReason } from "../../core/model/reason.ts";

/** The gRPC status codes that Perennial uses (grpc/grpc, doc/statuscodes.md). */
export const grpcStatus = {
  ok: 0,
  cancelled: 1,
  unknown: 2,
  deadlineExceeded: 4,
  permissionDenied: 7,
  resourceExhausted: 8,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  unauthenticated: 16,
} as const;

export interface CallStatus {
  readonly code: number;
  readonly message: string;
}

type Headers = Readonly<Record<string, unknown>>;

/** Returns the gRPC status in the headers, or null if there is none. An invalid code becomes UNKNOWN. */
export function statusOfHeaders(headers: Headers | null): CallStatus | null {
  const text = headers?.["grpc-status"];
  if (typeof text !== "string") return null;
  const message = headers?.["grpc-message"];
  const code = /^\d{1,2}$/.test(text) ? Number(text) : grpcStatus.unknown;
  return { code, message: typeof message === "string" ? percentDecoded(message) : "" };
}

/** Decodes percent-encoded UTF-8. Malformed escapes are left unchanged. */
function percentDecoded(text: string): string {
  const decoded = text.replace(/%([0-9a-fA-F]{2})/g, (_, hex: string) =>
    String.fromCodePoint(Number.parseInt(hex, 16)),
  );
  return Buffer.from(decoded, "latin1").toString("utf8");
}

/** Describes a response that is not gRPC, such as `HTTP status 404`. Returns null if its status and content type are valid. */
export function httpFault(headers: Headers | null): string | null {
  const http = headers?.[":status"];
  if (typeof http !== "number") return null;
  if (http !== 200) return `HTTP status ${http}`;
  const type = headers?.["content-type"];
  if (typeof type === "string" && /^application\/grpc(\+|;|$)/.test(type)) return null;
  return `content type ${typeof type === "string" ? type : "missing"}`;
}

/** Maps an RST_STREAM code to a gRPC status (PROTOCOL-HTTP2, "Errors"). */
export function statusOfReset(code: number): { readonly code: number; readonly message: Reason } {
  const message = makeReason("grpc-stream-reset", { code });
  switch (code) {
    case constants.NGHTTP2_REFUSED_STREAM:
      return { code: grpcStatus.unavailable, message };
    case constants.NGHTTP2_CANCEL:
      return { code: grpcStatus.cancelled, message };
    case constants.NGHTTP2_ENHANCE_YOUR_CALM:
      return { code: grpcStatus.resourceExhausted, message };
    case constants.NGHTTP2_INADEQUATE_SECURITY:
      return { code: grpcStatus.permissionDenied, message };
    default:
      return { code: grpcStatus.internal, message };
  }
}

/** Checks whether a call, or the connection for it, has timed out. */
export function isTimeout(error: unknown): boolean {
  if (isAppError(error, "rpc-failed")) return error.params.status === grpcStatus.deadlineExceeded;
  return isAppError(error, "endpoint-unreachable") && error.params.reason === "timeout";
}
