// One HTTP request to an API server, and what its answer says.
import type { IncomingMessage } from "node:http";
import { request, type RequestOptions } from "node:https";
import type { Duplex } from "node:stream";
import { jsonIn, objectOf, textOf } from "../../../core/model/foreign-json.ts";

/** The server speaks another protocol on the connection from here on. */
export interface Upgraded {
  readonly response: IncomingMessage;
  readonly socket: Duplex;
  readonly head: Buffer;
}

export function isUpgraded(answer: IncomingMessage | Upgraded): answer is Upgraded {
  return "head" in answer;
}

/** A question that meets the end of an idle connection is asked on another one; what writes is not, since it may have been heard. */
export async function answered(options: RequestOptions, body?: string): Promise<IncomingMessage | Upgraded> {
  for (;;) {
    const asked = request(options);
    try {
      return await new Promise((resolve, reject) => {
        asked.once("response", resolve);
        asked.once("upgrade", (response, socket, head) => resolve({ response, socket, head }));
        asked.on("error", reject);
        // With a string, Node.js would encode the headers as UTF-8 too, and otherwise as Latin-1.
        asked.end(body === undefined ? undefined : Buffer.from(body));
      });
    } catch (error) {
      // Not `errnoOf`: "socket hang up" has a code but no system call.
      const code = error instanceof Error && "code" in error ? error.code : null;
      const isStale = asked.reusedSocket && (code === "ECONNRESET" || code === "EPIPE");
      if (!isStale || options.method !== "GET") throw error;
    }
  }
}

const leastPauseMs = 100;

/** ms, when the server wants to be asked again; null when this is its answer. */
export function pauseAskedFor({ statusCode, headers }: IncomingMessage): number | null {
  const seconds = headers["retry-after"] ?? "";
  return (statusCode === 429 || statusCode === 503) && /^\d{1,6}$/.test(seconds)
    ? Math.max(Number(seconds) * 1000, leastPauseMs)
    : null;
}

const messageLimit = 500;

/**
 * Why the server refuses: a `Status` (k8s.io/apimachinery/pkg/apis/meta/v1) or the first line of a text. Old decoders quote what they were sent
 * behind `error found in #` (json-iterator), which may be a Secret.
 */
export function saidBy(body: Uint8Array): { readonly reason: string; readonly message: string } {
  const status = objectOf(jsonIn(body));
  const text = textOf(status["message"]) || (new TextDecoder().decode(body).trim().split("\n")[0] ?? "");
  const isStatus = status["kind"] === "Status";
  const message = (isStatus || !/^[{<]/.test(text) ? text : "").replace(/,? error found in #.*$/s, "");
  return { reason: textOf(status["reason"]), message: message.slice(0, messageLimit) };
}
