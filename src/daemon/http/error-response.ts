// Converts an error to an HTTP status and a JSON body.
import type { Context } from "hono";
import type { ContentfulStatusCode } from "hono/utils/http-status";
import { type ErrorCode, isAppError } from "../../core/model/errors.ts";
import type { RequestFault } from "../../core/model/faults.ts";
import { localizeActions } from "../../report/text/action-text.ts";
import { renderError } from "../../report/text/error-text.ts";
import type { Problem } from "../views/documents.ts";
import { isFromBrowser } from "./access.ts";
import { getLanguage, type Env } from "./route.ts";

const refused: Readonly<Record<RequestFault, ContentfulStatusCode>> = {
  "not-signed-in": 401,
  "wrong-password": 401,
  role: 403,
  token: 403,
  "too-many": 429,
  host: 421,
  insecure: 403,
  proxied: 403,
  "sso-failed": 401,
  "no-role": 403,
  "session-needed": 403,
  form: 400,
  "field-missing": 400,
  "field-unknown": 400,
  "not-there": 404,
};

/** The errors after which the same request may succeed later. */
const conflicts = new Set<ErrorCode>([
  "not-now",
  "name-shared",
  "locked",
  "plan-stale",
  "plan-done",
  "plan-invalid",
  "digest-differs",
  "outside-window",
  "lifetime-too-short",
  "refused",
  "repair-refused",
  "repair-needs-api",
  "rotation-refused",
  "run-unfinished",
  "run-unfinished-elsewhere",
  "run-not-open",
  "rollback-refused",
  "rollback-expired",
  "declined",
  "state-full",
  "gate-refused",
  "endpoint-not-ready",
]);

const badRequests = new Set<ErrorCode>(["usage", "value-invalid", "name-unknown", "confirmation-needed"]);

export function toErrorResponse(error: unknown, c: Context<Env>): Response {
  const { error: sentence, hint, actions } = renderError(error, getLanguage(c), c.get("targetArgs"));
  if (isAppError(error, "request-refused") && error.params.fault === "too-many")
    c.header("Retry-After", error.params.detail);
  const status = getStatus(error);
  // Some clients send a password only after this challenge. A browser would show its own login dialog.
  if (status === 401 && !isFromBrowser(c.req.raw.headers))
    c.header("WWW-Authenticate", 'Basic realm="perennial", charset="UTF-8"');
  const problem: Problem = {
    error: sentence,
    hint: hint.join("\n"),
    actions: localizeActions(actions, getLanguage(c)),
  };
  return c.json(problem, status);
}

function getStatus(error: unknown): ContentfulStatusCode {
  if (!isAppError(error)) return 500;
  if (isAppError(error, "request-refused")) return refused[error.params.fault];
  if (error.code === "run-unknown") return 404;
  if (error.code === "database-unavailable" || error.code === "database-too-new") return 503;
  if (conflicts.has(error.code)) return 409;
  return badRequests.has(error.code) ? 400 : 500;
}
