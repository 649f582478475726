// Converts an `AppError` to a reason, for a finding or another error that reports it as its cause.
import { type AppError, type ErrorCode, isAppError } from "./errors.ts";
import { type ExplainedFault, faultReasons } from "./fault-reasons.ts";
import type { FixedReasonCode } from "./reason-codes.ts";
import { type Reason, foreignText, isEmptyReason, isReason, joinReasons, makeReason } from "./reason.ts";

/** The reason for each of these errors, if its parameters contain none. */
export const errorCodeReasons: Readonly<Partial<Record<ErrorCode, FixedReasonCode>>> = {
  "ssh-missing": "ssh-missing",
  "host-key-unknown": "host-key-unknown",
  "host-key-changed": "host-key-changed",
  "login-refused": "ssh-login-failed",
  "host-unfit": "programs-missing",
  "node-is-another": "files-of-other-node",
  "not-a-node": "not-a-node",
  "not-kubeadm": "other-distribution",
  "rpc-failed": "error-without-message",
  "etcd-not-supported": "etcd-request-unsupported",
  "key-encrypted": "key-is-encrypted",
  "key-unsupported": "key-type-unsupported",
  interrupted: "interrupted",
};

/** Returns why a call to a container runtime or a server failed, including any message from the runtime or server. */
export function toFailureReason(error: AppError): Reason {
  const fault = describeFault(error);
  if (fault !== null) return fault;
  if (isAppError(error, "pem-malformed")) return makeReason(error.params.reason);
  if (isAppError(error, "process-unknowable") && error.params.tried.length > 0)
    return joinReasons(error.params.tried);
  const { reason, detail, message } = error.params as Partial<
    Record<"reason" | "detail" | "message", unknown>
  >;
  const parts = [reason, detail, message]
    .map((part) => (typeof part === "string" ? foreignText(part) : part))
    .filter(isReason)
    .filter((part) => !isEmptyReason(part));
  if (parts.length > 0)
    return parts.reduceRight((cause, summary) => makeReason("with-cause", { summary, cause }));
  const code = errorCodeReasons[error.code];
  return code === undefined ? foreignText(error.code) : makeReason(code);
}

/** Returns null unless the error's `reason` is a fault code. */
function describeFault(error: AppError): Reason | null {
  const describe = ({ reason, detail }: { reason: ExplainedFault; detail: Reason }): Reason => {
    const summary = makeReason(faultReasons[reason]);
    return isEmptyReason(detail) ? summary : makeReason("with-detail", { summary, detail });
  };
  if (
    isAppError(error, "endpoint-unreachable") ||
    isAppError(error, "host-unreachable") ||
    isAppError(error, "snapshot-damaged")
  )
    return describe(error.params);
  return isAppError(error, "sudo-refused")
    ? makeReason("with-subject", { subject: "sudo", cause: describe(error.params) })
    : null;
}

/** Returns the reason of a parser's error, followed by the line number if the error has one. */
export function toReasonWithLine(error: AppError): Reason {
  const { line } = error.params as { readonly line?: unknown };
  const cause = reasonWithoutLine(error);
  return typeof line === "number" ? makeReason("at-line", { cause, line }) : cause;
}

/** Returns the reason of a parser's error, without the line number. Uses the error's code if the error has no reason. */
export function reasonWithoutLine(error: AppError): Reason {
  if (isAppError(error, "pem-malformed")) return makeReason(error.params.reason);
  const { reason = toCodeReason(error) } = error.params as { readonly reason?: Reason | string };
  const cause = typeof reason === "string" ? foreignText(reason) : reason;
  return cause.code === "foreign-text" ? makeReason("other-error", { cause }) : cause;
}

/** Returns a reason that is stored as the error's code, without its parameters. */
export function toCodeReason({ code }: AppError): Reason {
  return code === "key-encrypted" || code === "key-unsupported" ? makeReason(code) : foreignText(code);
}
