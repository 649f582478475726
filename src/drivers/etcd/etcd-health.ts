// Queries etcd's /health endpoint. The result is used only for liveness, never to decide whether there is quorum.
import type { GrpcTarget } from "../network/grpc-connect.ts";
import { requestHttp, type HttpRequest } from "../network/http-request.ts";

export interface EtcdHealth {
  readonly through: "/health";
  /** Whether etcd reports itself healthy. This requires a leader and, since 3.3, no alarms and a successful read. */
  readonly isHealthy: boolean;
  /** The reason that etcd reports; empty before 3.5. */
  readonly reason: string;
  readonly httpStatus: number;
}

/** Requests /health and parses the response. @throws AppError endpoint-unreachable */
export async function fetchEtcdHealth(
  target: GrpcTarget,
  options: Pick<HttpRequest, "deadlineMs" | "signal" | "dial">,
): Promise<EtcdHealth> {
  const { status, body } = await requestHttp(target, { ...options, method: "GET", path: "/health" });
  const { health, reason } = wordsOf(body);
  // All etcd versions so far send the string `"true"`; some proxies send a boolean.
  const isHealthy = status === 200 && (health === "true" || health === true);
  return {
    through: "/health",
    isHealthy,
    reason: typeof reason === "string" ? reason : "",
    httpStatus: status,
  };
}

function wordsOf(body: string): { readonly health?: unknown; readonly reason?: unknown } {
  try {
    const value: unknown = JSON.parse(body);
    return typeof value === "object" && value !== null ? value : {};
  } catch {
    return {};
  }
}
