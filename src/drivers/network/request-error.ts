// Describes a failed request to a server, for health reports.
import { isServerEvidence } from "../../core/model/classify-error.ts";
import type { Failure } from "../../core/model/observation.ts";
import { type Reason, ReasonError, foreignText, makeReason } from "../../core/model/reason.ts";
import { errnoOf } from "../system/errno.ts";
import { dialFailure } from "./dial.ts";
import { shortenTlsMessage } from "./tls-message.ts";

/** Describes why a request failed: a timeout, the system's error code or the TLS library's message. */
export function describeRequestError(error: unknown, deadline?: AbortSignal): Reason {
  if (deadline?.aborted === true) return makeReason("timed-out");
  if (error instanceof ReasonError) return error.reason;
  const dialError = dialFailure(error);
  if (dialError !== null) return dialError;
  return foreignText(
    errnoOf(error) ?? (error instanceof Error ? shortenTlsMessage(error.message) : "unknown"),
  );
}

/** Classifies a failed request. `deadline` is the timeout for the listener's response. */
export function classifyRequestError(error: unknown, deadline?: AbortSignal): Failure {
  const reason = describeRequestError(error, deadline);
  if (deadline?.aborted === true) return { state: "unknown", reason, isSilent: true };
  return { state: isServerEvidence(error) ? "bad" : "unknown", reason };
}
