// One request with a body, straight to the address: no proxy of the environment, no redirect, no long answer.
import { request as plainRequest } from "node:http";
import { request as secureRequest } from "node:https";
import type { Message } from "./notify-message.ts";

const deadlineMs = 10_000;
const mostBytes = 64 * 1_024;

/** Resolves when the receiver took it. Errors never name more of the address than its host: its path has a token. */
export function post({ url, body }: Message): Promise<void> {
  const { protocol, host } = new URL(url);
  const request = protocol === "https:" ? secureRequest : plainRequest;
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void => reject(new Error(`${host}: ${reason}`));
    const headers = { "Content-Type": "application/json", "Content-Length": Buffer.byteLength(body) };
    // `agent: false`: a connection of its own, so that none is used that the receiver has closed since.
    const signal = AbortSignal.timeout(deadlineMs);
    const sent = request(url, { method: "POST", headers, signal, agent: false }, (answer) => {
      let text = "";
      answer.setEncoding("utf8");
      answer.on("data", (part: string) => {
        text += part;
        if (text.length > mostBytes) answer.destroy(new Error("the response is too large"));
      });
      answer.once("error", ({ message }) => fail(message));
      answer.once("end", () => {
        const status = answer.statusCode ?? 0;
        if (status < 200 || status > 299) return fail(`HTTP ${status}`);
        const refusal = refusalIn(text);
        return refusal === null ? resolve() : fail(refusal);
      });
    });
    sent.once("error", ({ message }) => fail(message));
    sent.end(body);
  });
}

/** DingTalk, WeCom and Feishu refuse with status 200 and a code. */
function refusalIn(text: string): string | null {
  let answer: unknown;
  try {
    answer = JSON.parse(text);
  } catch {
    return null;
  }
  if (typeof answer !== "object" || answer === null) return null;
  const { errcode, errmsg, code, msg } = answer as Readonly<Record<string, unknown>>;
  const given = errcode ?? code ?? 0;
  const words = [given, errmsg ?? msg].filter((part) => ["string", "number"].includes(typeof part));
  return given === 0 ? null : words.join(" ");
}
