// TLS over a connection that is already open, such as an SSH forward.
import { once } from "node:events";
import { request } from "node:https";
import { connect, type Socket } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { tlsOver } from "../../../src/drivers/network/dial.ts";
import { sendHttpRequest } from "../../../src/drivers/network/probes.ts";
import { makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { valid, years } from "../../support/machine-time.ts";
import { closeServers, https, servingPair } from "../../support/tls-server.ts";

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
