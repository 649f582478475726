// Requests over a connection that a route opens, such as an SSH forward.
import { once } from "node:events";
import { request } from "node:https";
import { connect, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { type Dial, dialThrough, tlsOver } from "../../../src/drivers/network/dial.ts";
import { unreachable } from "../../../src/drivers/network/grpc-connect.ts";
import { requestHttp } from "../../../src/drivers/network/http-request.ts";
import { openProbes, sendHttpRequest } from "../../../src/drivers/network/probes.ts";
import { withRelay } from "../../../src/drivers/ssh/relay.ts";
import { subscribeToActivities } from "../../../src/drivers/system/activities.ts";
import { makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { neverMs, setDeadlines } from "../../support/deadlines.ts";
import { valid, years } from "../../support/machine-time.ts";
import { closeServers, http, https, servingPair } from "../../support/tls-server.ts";

let port = 0;
const unverified = { rejectUnauthorized: false };

beforeAll(async () => {
  const pair = await servingPair(await makeAuthority("kubernetes", "ECDSA-P256", years), valid);
  ({ port } = await https(pair, (_, response) => response.end("ok")));
});

afterAll(closeServers);

async function openConnection(): Promise<Socket> {
  const socket = connect({ host: "127.0.0.1", port });
  await once(socket, "connect");
  return socket;
}

describe("an HTTPS request over an open connection", () => {
  // Node.js 24 rejects a socket on which the server has already responded. Counting bytes detects the race on every version.
  it("sends nothing before the request has taken the socket", async () => {
    const stream = await openConnection();
    const outgoing = request({ createConnection: () => tlsOver(stream, unverified) });
    let sentEarly: number | null = null;
    outgoing.once("socket", () => (sentEarly = stream.bytesWritten));
    expect(await sendHttpRequest(outgoing)).toEqual({ status: 200, body: "ok" });
    expect(sentEarly).toBe(0);
    expect(stream.bytesWritten).toBeGreaterThan(0);
  });

  it("fails if the connection is closed before the handshake starts", async () => {
    const stream = await openConnection();
    const response = sendHttpRequest(request({ createConnection: () => tlsOver(stream, unverified) }));
    stream.destroy();
    await expect(response).rejects.toMatchObject({ code: "ECONNRESET" });
  });
});

describe("a route that opens after the deadline", () => {
  const deadlineMs = 20;
  const dial: Dial = async (target, signal) => {
    await sleep(deadlineMs * 5, undefined, { signal });
    const socket = connect(target);
    await once(socket, "connect");
    return socket;
  };

  it("fails no probe or request while it is being set up", async () => {
    setDeadlines({ min: neverMs, dial: deadlineMs });
    const endpoint = await http((_, response) => response.end("ok"));
    const starting = Object.assign(dial.bind(null), { getSetupMs: () => performance.now() });
    expect(await openProbes({ dial: starting }).checkHealth(endpoint, "/readyz")).toBeNull();
    const options = { method: "GET", path: "/", deadlineMs, dial: starting } as const;
    expect(await requestHttp({ kind: "plain", host: endpoint.host, port: endpoint.port }, options)).toEqual({
      status: 200,
      body: "ok",
    });
  });

  it("otherwise leaves the health unknown, also in the debug log", async () => {
    setDeadlines({ min: neverMs, dial: deadlineMs });
    const outcomes: string[] = [];
    onTestFinished(
      subscribeToActivities((event) => {
        if (event.type === "end") outcomes.push(event.outcome);
      }),
    );
    const endpoint = await http((_, response) => response.end("ok"));
    expect(await openProbes({ dial }).checkHealth(endpoint, "/readyz")).not.toHaveProperty("isSilent");
    expect(outcomes).toEqual(["unknown"]);
  });
});

it("starts no relay for a connection that its caller has given up", async () => {
  const sh = vi.fn<() => Promise<never>>(() => Promise.reject(new Error("unexpected script")));
  const forward = async (_: unknown, signal?: AbortSignal): Promise<never> => {
    await once(signal!, "abort");
    throw signal!.reason;
  };
  const streams = withRelay({ name: "m1", sh, forward, usesSudo: false, openShell: sh });
  const caller = new AbortController();
  const target = { kind: "unix", path: "/unused" } as const;
  const pending = dialThrough({ name: "m1", sh, ...streams })(target, caller.signal);
  caller.abort(unreachable(target, new Error("closed")));
  await expect(pending).rejects.toBe(caller.signal.reason);
  await sleep(0);
  expect(sh).not.toHaveBeenCalled();
});
