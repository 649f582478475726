// Requests on a keep-alive connection that the server closes.
import { once } from "node:events";
import { Agent } from "node:https";
import { afterAll, describe, expect, it } from "vitest";
import { sendApiRequest, isUpgraded } from "../../../src/drivers/kubernetes/client/http-responses.ts";
import { makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { valid, years } from "../../support/machine-time.ts";
import { closeServers, https, servingPair } from "../../support/tls-server.ts";

afterAll(closeServers);

describe("a keep-alive connection that is closed without a response", () => {
  it.each([
    { method: "GET", outcome: 200, requests: 3 },
    { method: "PATCH", outcome: "ECONNRESET", requests: 2 },
  ])("ends a $method with $outcome after $requests requests", async ({ method, ...expected }) => {
    let requests = 0;
    const pair = await servingPair(await makeAuthority("kubernetes", "ECDSA-P256", years), valid);
    const { host, port } = await https(pair, (request, response) => {
      requests += 1;
      // An SSH forward passes on every close as an orderly one.
      if (requests === 2) request.socket.end();
      else response.end();
    });
    const agent = new Agent({ keepAlive: true, rejectUnauthorized: false });
    const send = async (): Promise<number | undefined> => {
      const answer = await sendApiRequest({ agent, host, port, method });
      return isUpgraded(answer) ? undefined : answer.resume().statusCode;
    };
    await Promise.all([send(), once(agent, "free")]);
    const outcome = await send().catch((error: unknown) => (error as NodeJS.ErrnoException).code);
    agent.destroy();
    expect({ outcome, requests }).toEqual(expected);
  });
});
