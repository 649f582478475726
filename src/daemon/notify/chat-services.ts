// The request formats, limits and error codes of the chat services.
import { createHmac } from "node:crypto";
import type { Endpoint, Receiver } from "./config.ts";

export interface ChatService {
  /** The pause after each request, which keeps a receiver below the service's rate limit. */
  readonly pauseMs: number;
  /** The maximum size of a text, measured as a JSON string. */
  readonly maxBytes: number;
  /** Disables the markup that the service interprets in a text. */
  readonly escape: (text: string) => string;
  readonly buildRequest: (text: string, endpoint: Endpoint, now: number) => { url: string; body: object };
  /**
   * Checks whether the error in a response body concerns the webhook, not the message: an invalid token or signature,
   * or a rate limit. Null if the service reports errors only through the HTTP status.
   */
  readonly isWebhookError: ((code: number, text: string) => boolean) | null;
}

export const chatServices: Readonly<Record<Exclude<Receiver["kind"], "alertmanager">, ChatService>> = {
  // 20 requests a minute, and 20,000 bytes a body.
  dingtalk: {
    pauseMs: 3_500,
    maxBytes: 18_000,
    escape: escapeMarkup,
    buildRequest: (content, { url, secret }, now) => ({
      url: secret === "" ? url : signDingTalkUrl(url, secret, now),
      body: { msgtype: "text", text: { content } },
    }),
    // 310000 is a wrong signature or address, but also a text that lacks the robot's keyword.
    isWebhookError: (code, text) =>
      code === 310000
        ? !/keyword|关键[词字]/i.test(text)
        : [-1, 90030, 130101, 300001, 300005, 400101, 400102, 410100, 660026].includes(code),
  },
  // 20 requests a minute, and 2,048 bytes a text.
  wecom: {
    pauseMs: 3_500,
    maxBytes: 2_048,
    escape: escapeMarkup,
    buildRequest: (content, { url }) => ({ url, body: { msgtype: "text", text: { content } } }),
    isWebhookError: (code) => [-1, 45009, 93000].includes(code),
  },
  // 100 requests a minute, and 20 KB a body.
  feishu: {
    pauseMs: 1_000,
    maxBytes: 18_000,
    escape: escapeMarkup,
    buildRequest: (text, { url, secret }, now) => ({
      url,
      body: { ...(secret !== "" && signForFeishu(secret, now)), msg_type: "text", content: { text } },
    }),
    // 9499 is a malformed request, but also a rate limit (https://github.com/ccfos/nightingale/issues/1437).
    isWebhookError: (code, text) =>
      code === 9499 ? /too many request/i.test(text) : [11232, 19001, 19021, 19022].includes(code),
  },
  // One request a second. Slack recommends at most 4,000 characters.
  slack: {
    pauseMs: 1_100,
    maxBytes: 4_000,
    escape: (text) =>
      escapeMentions(text).replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;"),
    buildRequest: (text, { url }) => ({ url, body: { text, mrkdwn: false, unfurl_links: false } }),
    isWebhookError: null,
  },
};

/** Disables tags such as `<at ...>` and `<@user>`, and links. These services have no escape syntax, so full-width forms are used. */
function escapeMarkup(text: string): string {
  return escapeMentions(text)
    .replace(/<(?=\s*[a-z/@!])/gi, "＜")
    .replaceAll("](", "]（");
}

/** Disables mentions of a whole group. Other uses of `@`, such as `root@host`, are kept so that commands can be pasted. */
function escapeMentions(text: string): string {
  return text.replace(/@(?=(?:_?all|here|channel|everyone)\b|所有人)/gi, "＠");
}

function signDingTalkUrl(url: string, secret: string, now: number): string {
  const signed = new URL(url);
  signed.searchParams.set("timestamp", String(now));
  signed.searchParams.set("sign", createHmac("sha256", secret).update(`${now}\n${secret}`).digest("base64"));
  return signed.href;
}

/** Feishu uses the timestamp and the secret as the key, and signs an empty text (custom bot guide, "Signature verification"). */
function signForFeishu(secret: string, now: number): { timestamp: string; sign: string } {
  const timestamp = String(Math.floor(now / 1_000));
  return { timestamp, sign: createHmac("sha256", `${timestamp}\n${secret}`).digest("base64") };
}
