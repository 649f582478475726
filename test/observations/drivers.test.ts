// The drivers classify what happens on real sockets.
import { once } from "node:events";
import { createServer } from "node:net";
import { afterAll, expect, it } from "vitest";
import type { Endpoint } from "../../src/core/model/cluster/live.ts";
import { openEtcdMember } from "../../src/drivers/etcd/etcd-member.ts";
import type { Dial } from "../../src/drivers/network/dial.ts";
import { openProbes } from "../../src/drivers/network/probes.ts";
import { setDeadlines } from "../support/deadlines.ts";
import { freePorts } from "../support/free-ports.ts";
import { closeServers, silent } from "../support/tls-server.ts";
import { toFailingDial } from "./reads.ts";

afterAll(closeServers);

async function classify(endpoint: Endpoint, dial?: Dial): Promise<readonly (string | undefined)[]> {
  const probes = openProbes(dial && { dial });
  const target = { endpoints: [endpoint], identity: null, serverKeys: [] };
  const results = await Promise.all([
    probes.served(endpoint),
    probes.checkHealth(endpoint, "/healthz"),
    openEtcdMember("/", dial && { dial })
      .readStatus(target)
      .then((answer) => ("unreachable" in answer ? answer.unreachable : null)),
  ]);
  return results.map((one) => (one?.state === "unknown" && one.isSilent ? "silent" : one?.state));
}

it("takes a closed port as evidence", async () => {
  const [port = 0] = await freePorts(1);
  expect(await classify({ scheme: "https", host: "127.0.0.1", port, serverName: null })).toEqual([
    "bad",
    "bad",
    "bad",
  ]);
});

it.each(["served", "checkHealth"] as const)(
  "finds the port closed if a server exits during %s",
  async (probe) => {
    const [port = 0] = await freePorts(1);
    const server = createServer((socket) => {
      server.close();
      socket.resetAndDestroy();
    });
    await once(server.listen(port, "127.0.0.1"), "listening");
    const endpoint: Endpoint = { scheme: "https", host: "127.0.0.1", port, serverName: null };
    const probes = openProbes();
    const result = await (probe === "served"
      ? probes.served(endpoint)
      : probes.checkHealth(endpoint, "/healthz"));
    expect(result?.state).toBe("bad");
  },
);

it("takes a TLS alert as evidence, unless etcd may only be rejecting this client", async () => {
  const alerting = (code: number) => silent(String.fromCodePoint(21, 3, 3, 0, 2, 2, code));
  const [internalError, badCertificate] = [80, 42];
  expect(await classify(await alerting(internalError))).toEqual(["bad", "bad", "bad"]);
  expect(await classify(await alerting(badCertificate))).toEqual(["bad", "bad", "unknown"]);
});

it("tells a silent listener from a connection that never opens", async () => {
  setDeadlines({ probe: 100, etcdRequest: 100, dial: 100 });
  const endpoint = await silent();
  const stalled: Dial = (_, signal) =>
    new Promise((_resolve, reject) => signal.addEventListener("abort", reject));
  expect(await classify(endpoint)).toEqual(["silent", "silent", "silent"]);
  expect(await classify(endpoint, stalled)).toEqual(["unknown", "unknown", "unknown"]);
});

it.each(["denied", "cut off"] as const)("learns nothing from a connection that is %s", async (fault) => {
  expect(await classify(await silent(), toFailingDial("m1", fault))).toEqual([
    "unknown",
    "unknown",
    "unknown",
  ]);
});
