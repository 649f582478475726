// Sends one POST request, through HTTPS_PROXY if it applies. It follows no redirects and limits the size of the response.
import { request as plainRequest } from "node:http";
import { type Agent, request as secureRequest } from "node:https";
import { createProxyAgent } from "../../app/target/proxy-agent.ts";

export const requestTimeoutMs = 10_000;
const maxResponseLength = 64 * 1_024;

export interface PostRequest {
  readonly url: string;
  readonly body: string;
  /** The CA certificates to trust instead of the public ones. */
  readonly ca?: Buffer | undefined;
}

export interface PostResponse {
  readonly status: number;
  readonly body: string;
  /** The value of the header `Retry-After`, or 0 if it is not a number of seconds. */
  readonly retryAfterMs: number;
}

/** Resolves with the response, whatever its status. Errors name only the URL's host, because its path contains a token. */
export async function post(request: PostRequest, environment = process.env): Promise<PostResponse> {
  const agent = createProxyAgent(new URL(request.url), environment);
  try {
    return await send(request, agent ?? false);
  } finally {
    agent?.destroy();
  }
}

function send({ url, body, ca }: PostRequest, agent: Agent | false): Promise<PostResponse> {
  const { protocol, host } = new URL(url);
  const request = protocol === "https:" ? secureRequest : plainRequest;
  return new Promise((resolve, reject) => {
    const fail = ({ message }: Error): void => reject(new Error(`${host}: ${message}`));
    const headers = { "Content-Type": "application/json", "Content-Length": Buffer.byteLength(body) };
    const signal = AbortSignal.timeout(requestTimeoutMs);
    // Each request has a new connection, because the receiver may have closed an idle one.
    const sent = request(url, { method: "POST", headers, signal, agent, ca }, (response) => {
      let text = "";
      const finish = (): void =>
        resolve({
          status: response.statusCode ?? 0,
          body: text,
          retryAfterMs: Number(/^\d+$/.exec(response.headers["retry-after"] ?? "")?.[0] ?? 0) * 1_000,
        });
      response.setEncoding("utf8");
      response.on("data", (part: string) => {
        text += part;
        if (text.length <= maxResponseLength) return;
        finish();
        response.destroy();
      });
      response.once("error", fail);
      response.once("end", finish);
    });
    sent.once("error", fail);
    sent.end(body);
  });
}
