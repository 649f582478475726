// Decides whether a failed request to an etcd member is evidence about its health.
import { classifyError } from "../../core/model/classify-error.ts";
import { type AppError, isAppError } from "../../core/model/errors.ts";
import { isEtcdDenial } from "../../core/model/etcd-denial.ts";
import { type Failure, bad, unknown } from "../../core/model/observation.ts";

/** A member that rejects this client, or that this client does not trust, may still serve its peers and the API servers. */
export function classifyEtcdError(error: AppError): Failure {
  const failure = classifyError(error);
  if (isAppError(error, "endpoint-unreachable"))
    return ["client-refused", "key-not-pinned"].includes(error.params.reason)
      ? unknown(failure.reason)
      : failure;
  // Timeouts and reset streams have a gRPC status too, so only the message identifies the member's own errors.
  const isOwn = isAppError(error, "rpc-failed") && String(error.params.message).startsWith("etcdserver: ");
  return isOwn && !isEtcdDenial(error) ? bad(failure.reason) : failure;
}
