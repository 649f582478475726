// Probes against real loopback servers with various certificates.
import { connect } from "node:net";
import { createSecureContext } from "node:tls";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import type { Endpoint } from "../../../src/core/model/cluster/live.ts";
import { parseCertificate } from "../../../src/core/pki/certificate.ts";
import { sha256Hex } from "../../../src/core/pki/fingerprints.ts";
import { openProbes } from "../../../src/drivers/network/probes.ts";
import { certificatePem, keyPem, type LabPair, makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { neverMs, setDeadlines } from "../../support/deadlines.ts";
import { freePorts } from "../../support/free-ports.ts";
import { expired, valid, years } from "../../support/machine-time.ts";
import { needs } from "../../support/prerequisites.ts";
import { closeServers, http, https, mutualTls, servingPair, silent } from "../../support/tls-server.ts";

const probes = openProbes();
const made = {} as { valid: LabPair; expired: LabPair };

beforeAll(async () => {
  const authority = await makeAuthority("kubernetes", "ECDSA-P256", years);
  made.valid = await servingPair(authority, valid);
  made.expired = await servingPair(authority, expired);
});

afterAll(closeServers);

function factsOf({ certificateDer }: LabPair) {
  const leaf = parseCertificate(certificateDer);
  return {
    state: "served",
    serialHex: leaf.serialHex,
    notAfter: leaf.notAfter,
    certificateSha256: sha256Hex(certificateDer),
    spkiSha256: sha256Hex(leaf.spkiDer),
    subject: "CN=kube-apiserver",
  };
}

const answering = (status: number, body = "") =>
  https(made.valid, (_, answer) => void answer.writeHead(status).end(body));

describe("the certificate presented", () => {
  it.each(["TLSv1.2", "TLSv1.3"] as const)("is read with %s, valid or expired", async (version) => {
    const only = { minVersion: version, maxVersion: version };
    for (const pair of [made.valid, made.expired]) {
      const endpoint = await https(pair, () => {}, only);
      expect(await probes.served(endpoint)).toEqual(factsOf(pair));
    }
  });

  it.each(["tls1_2", "tls1_3"] as const)(
    "is read from a server that requires a client certificate (%s)",
    needs("openssl"),
    async (version) => {
      const endpoint = await mutualTls(made.expired, version);
      expect(await probes.served(endpoint)).toEqual(factsOf(made.expired));
    },
  );

  it("may depend on the server name that is sent", async () => {
    const context = {
      cert: Buffer.from(certificatePem(made.expired)),
      key: Buffer.from(keyPem(made.expired)),
    };
    const endpoint = await https(made.valid, () => {}, {
      SNICallback: (name, done) =>
        done(null, name === "apiserver-loopback-client" ? createSecureContext(context) : undefined),
    });
    expect(await probes.served(endpoint)).toEqual(factsOf(made.valid));
    const named = { ...endpoint, serverName: "apiserver-loopback-client" };
    expect(await probes.served(named)).toEqual(factsOf(made.expired));
  });

  it("is absent if nothing is listening or the server does not use TLS", async () => {
    const [port = 0] = await freePorts(1);
    const nobody: Endpoint = { scheme: "https", host: "127.0.0.1", port, serverName: null };
    expect(await probes.served(nobody)).toEqual({ state: "bad", reason: "ECONNREFUSED" });
    const plain = await http((_, answer) => void answer.end("hello"));
    expect(await probes.served(plain)).toMatchObject({ state: "bad" });
  });

  it("times out at the deadline, regardless of what the server sends", async () => {
    setDeadlines({ min: neverMs, probe: 300 });
    const hurried = openProbes();
    // The second server sends the beginning of a TLS record, byte by byte.
    const [mute, slow, muteHttps] = [
      await silent(),
      await silent("\u0016\u0003\u0003\u003f\u0000"),
      await silent(),
    ];
    const results = await Promise.all([
      hurried.served(mute),
      hurried.served(slow),
      hurried.checkHealth(muteHttps, "/readyz"),
    ]);
    expect(results[0]).toEqual({ state: "unknown", isSilent: true, reason: "no answer in time" });
    expect(results[1]).toMatchObject({ state: "unknown" });
    expect(results[2]).toEqual({
      state: "unknown",
      isSilent: true,
      reason: "/readyz is not answered: no answer in time",
    });
  });

  it("is awaited for exactly the configured timeout", async () => {
    setDeadlines({ min: neverMs });
    const hurried = openProbes({ deadlineMs: 100 });
    expect(await hurried.served(await silent())).toEqual({
      state: "unknown",
      isSilent: true,
      reason: "no answer in time",
    });
    expect(await hurried.checkHealth(await silent(), "/readyz")).toEqual({
      state: "unknown",
      isSilent: true,
      reason: "/readyz is not answered: no answer in time",
    });
  });

  it("is not awaited once the signal is aborted", async () => {
    const controller = new AbortController();
    const pending = probes.served(await silent(), controller.signal);
    controller.abort("SIGTERM");
    expect(await pending).toMatchObject({ state: "unknown" });
    expect(await probes.served(await silent(), controller.signal)).toMatchObject({ state: "unknown" });
  });
});

describe("a health check", () => {
  it("passes with 200", async () => {
    expect(await probes.checkHealth(await answering(200), "/readyz")).toBeNull();
  });

  it.each([401, 403])("fails as inconclusive with %i", async (status) => {
    expect(await probes.checkHealth(await answering(status), "/readyz")).toEqual({
      state: "unknown",
      reason: `/readyz returns ${status}, and no client certificate on this node is accepted`,
    });
  });

  it.each([404, 429, 500])("fails with %i", async (status) => {
    expect(await probes.checkHealth(await answering(status, "no\nmore"), "/healthz")).toEqual({
      state: status === 429 ? "unknown" : "bad",
      reason: `/healthz is answered with ${status}: no`,
    });
  });

  it("reports the first failed check of a list", async () => {
    const body =
      "[+]ping ok\n[-]etcd failed: reason withheld\n[-]informer-sync failed\nreadyz check failed\n";
    expect(await probes.checkHealth(await answering(503, body), "/readyz")).toEqual({
      state: "bad",
      reason: "/readyz is answered with 503: [-]etcd failed: reason withheld",
    });
  });

  it("ignores the certificate's issuer and expiry, and sends no credentials", async () => {
    const calls: unknown[] = [];
    const endpoint = await https(made.expired, ({ method, url, headers }, answer) => {
      calls.push([method, url, headers.authorization]);
      answer.end("ok");
    });
    expect(await probes.checkHealth(endpoint, "/livez?verbose")).toBeNull();
    expect(calls).toEqual([["GET", "/livez?verbose", undefined]]);
  });

  it("supports plain HTTP", async () => {
    const endpoint = await http((_, answer) => void answer.end("ok"));
    expect(await probes.checkHealth(endpoint, "/healthz")).toBeNull();
    expect(String((await probes.checkHealth({ ...endpoint, scheme: "https" }, "/healthz"))?.reason)).toMatch(
      /^\/healthz is not answered: /,
    );
  });

  it("fails if nothing is listening or the response is truncated", async () => {
    const [port = 0] = await freePorts(1);
    const nobody: Endpoint = { scheme: "https", host: "127.0.0.1", port, serverName: null };
    expect(await probes.checkHealth(nobody, "/readyz")).toEqual({
      state: "bad",
      reason: "/readyz is not answered: ECONNREFUSED",
    });
    const broken = await https(made.valid, (request, answer) => {
      answer.writeHead(200, { "content-length": "100" });
      answer.write("half");
      setImmediate(() => request.socket.destroy());
    });
    expect(String((await probes.checkHealth(broken, "/readyz"))?.reason)).toMatch(
      /^\/readyz is not answered: /,
    );
  });
});

describe("a tunnel through another host", () => {
  it("does not count a slow connection setup against the listener's timeout", async () => {
    const endpoint = await answering(200);
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const slow = openProbes({
      deadlineMs: 1500,
      dial: async () => {
        await vi.advanceTimersByTimeAsync(2000);
        return connect({ host: endpoint.host, port: endpoint.port });
      },
    });
    expect(await slow.served(endpoint)).toEqual(factsOf(made.valid));
    expect(await slow.checkHealth(endpoint, "/healthz")).toBeNull();
  });
});

describe("a health check whose connection is dropped", () => {
  function dropping(times: number): Promise<Endpoint> {
    let requests = 0;
    return https(made.valid, (request, response) => {
      requests += 1;
      if (requests <= times) request.socket.destroy();
      else response.end("ok");
    });
  }

  it("is retried", async () => {
    expect(await probes.checkHealth(await dropping(2), "/readyz")).toBeNull();
  });

  it("fails after three attempts", async () => {
    expect(String((await probes.checkHealth(await dropping(3), "/readyz"))?.reason)).toMatch(
      /socket hang up|ECONNRESET/,
    );
  });
});
