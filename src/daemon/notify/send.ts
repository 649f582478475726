// Sends messages to a receiver in one request, and classifies the response.
import { errorMessage, isAppError } from "../../core/model/errors.ts";
import { renderError } from "../../report/text/error-text.ts";
import { renderWebhook } from "./alertmanager.ts";
import { chatServices } from "./chat-services.ts";
import { combineMessages } from "./chat-text.ts";
import { type Endpoint, type Receiver, readEndpoint } from "./config.ts";
import type { Message } from "./message.ts";
import { post, type PostResponse } from "./post.ts";

export interface Failure {
  readonly error: string;
  /** True if the receiver rejected this content, and may accept other messages. */
  readonly isRejection: boolean;
  /** The pause that the receiver requested; 0 for none. */
  readonly retryAfterMs: number;
}

export interface SendResult {
  /** The number of messages, from the start of the list, that the request contained. */
  readonly count: number;
  /** Null if the receiver accepted the request. */
  readonly failure: Failure | null;
}

interface SendOptions {
  readonly page: string;
  readonly now: number;
}

type Messages = readonly [Message, ...Message[]];

const rejectionStatuses = new Set([400, 409, 413, 422]);

/** Returns the minimum time between two requests to a receiver. */
export function getPauseMs({ kind }: Receiver): number {
  return kind === "alertmanager" ? 0 : chatServices[kind].pauseMs;
}

export async function sendMessages(
  receiver: Receiver,
  messages: Messages,
  options: SendOptions,
): Promise<SendResult> {
  try {
    const endpoint = readEndpoint(receiver);
    const { url, body, count } = buildRequest(receiver, messages, { ...options, endpoint });
    const failure = classifyResponse(
      receiver,
      await post({ url, body: JSON.stringify(body), ca: endpoint.ca }),
    );
    return { count, failure: failure && { ...failure, error: `${new URL(url).host}: ${failure.error}` } };
  } catch (cause) {
    const error = isAppError(cause) ? renderError(cause, "en").error : errorMessage(cause);
    return { count: 1, failure: { error, isRejection: false, retryAfterMs: 0 } };
  }
}

function buildRequest(
  { kind, lang }: Receiver,
  messages: Messages,
  { page, now, endpoint }: SendOptions & { readonly endpoint: Endpoint },
): { readonly url: string; readonly body: object; readonly count: number } {
  if (kind === "alertmanager")
    return { url: endpoint.url, body: renderWebhook(messages[0], lang, page), count: 1 };
  const service = chatServices[kind];
  const { text, count } = combineMessages(messages, { service, lang, page });
  return { ...service.buildRequest(text, endpoint, now), count };
}

function classifyResponse({ kind }: Receiver, { status, body, retryAfterMs }: PostResponse): Failure | null {
  const isWebhookError = kind === "alertmanager" ? null : chatServices[kind].isWebhookError;
  const refusal = isWebhookError === null ? null : findRefusal(body);
  const isSuccess = status >= 200 && status <= 299;
  if (isSuccess && refusal === null) return null;
  // Slack names its error with one word. Other bodies are not reported, because they may repeat the URL.
  const reason = refusal?.text ?? (kind === "slack" && /^[a-z_]{1,60}$/.test(body) ? body : "");
  const affectsAllMessages = refusal !== null && isWebhookError?.(refusal.code, refusal.text) === true;
  return {
    error: isSuccess ? reason : `HTTP ${status} ${reason}`.trim(),
    isRejection: (isSuccess || rejectionStatuses.has(status)) && !affectsAllMessages,
    retryAfterMs,
  };
}

/** Returns the error in a response body. DingTalk, WeCom and Feishu report errors with status 200 and a code. */
function findRefusal(body: string): { readonly code: number; readonly text: string } | null {
  let response: unknown;
  try {
    response = JSON.parse(body);
  } catch {
    return null;
  }
  if (typeof response !== "object" || response === null) return null;
  const { errcode, errmsg, code, msg } = response as Readonly<Record<string, unknown>>;
  const given = errcode ?? code ?? 0;
  const parts = [given, errmsg ?? msg].filter((part) => ["string", "number"].includes(typeof part));
  return Number(given) === 0 ? null : { code: Number(given), text: parts.join(" ").slice(0, 300) };
}
