// Reads an HTTP server's clock from the `Date` header of any response (RFC 9110 section 6.6.1).
import { request as requestPlain, type IncomingMessage } from "node:http";
import { request as requestTls } from "node:https";
import type { Socket } from "node:net";
import { networkInterfaces } from "node:os";
import { isLoopbackAddress } from "../../core/formats/hosts.ts";
import { track } from "../system/activities.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import { timeoutSignal } from "../system/timeout-signal.ts";

export interface PeerTime {
  /** The server's origin, such as `https://HOST:PORT`. */
  readonly endpoint: string;
  /** The server's time in milliseconds since the epoch, with a resolution of one second. */
  readonly at: number;
  /** The local time halfway between the request and the response. */
  readonly askedAt: number;
}

/**
 * Returns the current time according to a server's response. Returns null on a failure, a timeout or a response without a date.
 * The server's certificate is not verified, because verification would fail if the local clock is wrong. A false time can at
 * worst make Perennial refuse to proceed.
 */
export async function fetchPeerTime(server: string): Promise<PeerTime | null> {
  const url = httpUrl(server);
  if (url === null) return null;
  const from = Date.now();
  const since = performance.now();
  const date = await track({ kind: "probe", subject: `${url.origin}/version` }, () => dateOf(url));
  const at = Date.parse(date ?? "");
  if (Number.isNaN(at)) return null;
  return { endpoint: url.origin, at, askedAt: from + (performance.now() - since) / 2 };
}

function httpUrl(text: string): URL | null {
  const url = URL.canParse(text) ? new URL(text) : null;
  return url?.protocol === "https:" || url?.protocol === "http:" ? url : null;
}

function dateOf(url: URL): Promise<string | null> {
  const signal = timeoutSignal(getDeadlineMs("peerClock"));
  return new Promise((resolve) => {
    const options = { method: "GET", path: "/version", agent: false as const, signal };
    const host = {
      host: url.hostname.replace(/^\[|\]$/g, ""),
      ...(url.port === "" ? {} : { port: url.port }),
    };
    const clientRequest =
      url.protocol === "https:"
        ? requestTls({ ...options, ...host, rejectUnauthorized: false, ca: [] })
        : requestPlain({ ...options, ...host });
    clientRequest.once("response", (response: IncomingMessage) => {
      resolve(response.headers.date ?? null);
      clientRequest.destroy();
    });
    clientRequest.once("socket", (socket) =>
      socket.once("connect", () => {
        if (isOwn(socket)) setTimeout(() => clientRequest.destroy(), getDeadlineMs("localClock")).unref();
      }),
    );
    // Any error means that the time is unknown.
    clientRequest.on("error", () => resolve(null));
    clientRequest.end();
  });
}

function isOwn({ remoteAddress = "" }: Socket): boolean {
  const address = remoteAddress.replace(/^::ffff:/, "");
  const all = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  return all.some((each) => each.address === address) || isLoopbackAddress(address);
}
