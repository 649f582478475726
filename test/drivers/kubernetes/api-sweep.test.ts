// How the sweep of `verify` reads pod logs: whose failure a line shows, and which errors it retries.
import type { ServerResponse } from "node:http";
import { afterEach, describe, expect, it } from "vitest";
import { makeReason } from "../../../src/core/model/reason.ts";
import { sweepApi } from "../../../src/drivers/kubernetes/probes/api-sweep.ts";
import { makeAuthority, makeLeaf } from "../../../src/lab/lab-issuer.ts";
import { kubeconfigText } from "../../support/kubeconfig-text.ts";
import { now, valid, years } from "../../support/machine-time.ts";
import { closeServers, https, servingPair } from "../../support/tls-server.ts";

afterEach(closeServers);

/** Sweeps a fake API with one pod. `respond` handles the requests for its log, which are counted from 1. */
async function sweepLogs(respond: (response: ServerResponse, attempt: number) => unknown) {
  const authority = await makeAuthority("kubernetes", "ECDSA-P256", years);
  const pair = await makeLeaf(authority, "ECDSA-P256", {
    ...valid,
    commonName: "admin",
    usages: ["clientAuth"],
  });
  const pod = {
    metadata: { namespace: "kube-system", name: "a" },
    status: { containerStatuses: [{ name: "c" }] },
  };
  let attempts = 0;
  const endpoint = await https(await servingPair(authority, valid), ({ url = "" }, response) => {
    if (url.includes("/log?")) respond(response, (attempts += 1));
    else response.end(JSON.stringify({ items: url.startsWith("/api/v1/pods?") ? [pod] : [] }));
  });
  const kubeconfig = Buffer.from(kubeconfigText({ authority, pair, port: endpoint.port }));
  const sweep = await sweepApi({ kubeconfig, user: "admin", endpoint }, { now, logsSince: now });
  return { logs: sweep.state === "seen" ? sweep.value.logs : sweep, attempts };
}

describe("a log line", () => {
  // The first three are from etcd 3.5 and Kubernetes 1.34, shortened.
  it.each([
    '{"level":"warn","msg":"rejected connection on client endpoint","remote-addr":"127.0.0.1:53022","server-name":"","error":"tls: failed to verify certificate: x509: certificate signed by unknown authority"}',
    'E1225 20:17:48.668658       1 authentication.go:75] "Unable to authenticate the request" err="[x509: certificate signed by unknown authority, verifying certificate SN=9427 failed: x509: certificate signed by unknown authority]"',
    'E1225 20:17:48.755840       1 authentication.go:75] "Unable to authenticate the request" err="verifying certificate SN=9427 failed: x509: certificate signed by unknown authority"',
    "http: TLS handshake error from 192.0.2.7:41234: tls: failed to verify client certificate: x509: certificate has expired or is not yet valid",
  ])("is not a finding if a server rejected a client: %s", async (line) => {
    expect((await sweepLogs((response) => response.end(line))).logs).toEqual({ state: "seen", value: [] });
  });

  it.each([
    'failed calling webhook "a.example": failed to call webhook: Post "https://hook.shop.svc:443/mutate?timeout=10s": tls: failed to verify certificate: x509: certificate has expired or is not yet valid',
    "failed to download v1.a.example: failed to retrieve openAPI spec, http error: ResponseCode: 503, Body: error trying to reach service: tls: failed to verify certificate: x509: certificate signed by unknown authority",
  ])("is left to the check of the backend if a call to it failed: %s", async (line) => {
    expect((await sweepLogs((response) => response.end(line))).logs).toEqual({ state: "seen", value: [] });
  });

  it.each([
    'failed calling webhook "a.example": Post "https://hooks.example.com/mutate": x509: certificate has expired or is not yet valid',
    'reflector.go:205] "Failed to watch" err="failed to list *v1.Node: Get \\"https://192.0.2.10:6443/api/v1/nodes\\": tls: failed to verify certificate: x509: certificate has expired or is not yet valid"',
    "error retrieving resource lock kube-system/kube-scheduler: Unauthorized",
    '"Unable to authenticate the request" err="Post \\"https://192.0.2.1/apis/authentication.k8s.io/v1/tokenreviews\\": x509: certificate has expired or is not yet valid"',
    '"Unable to authenticate the request" err="[invalid bearer token, Unauthorized]"',
  ])("is a finding if a client failed: %s", async (line) => {
    expect((await sweepLogs((response) => response.end(line))).logs).toMatchObject({ value: [{ count: 1 }] });
  });
});

it("reports when the last failure was logged", async () => {
  const log =
    "2026-03-01T10:00:00.5Z a: Unauthorized\n2026-03-01T10:00:07.123456789Z b: Unauthorized\n2026-03-01T10:00:09Z ok\n";
  expect((await sweepLogs((response) => response.end(log))).logs).toMatchObject({
    value: [{ count: 2, line: "b: Unauthorized", loggedAt: Date.parse("2026-03-01T10:00:07.123Z") }],
  });
});

describe("a request for a log", () => {
  it.each<[string, (response: ServerResponse) => unknown]>([
    ["status 500", (response) => response.writeHead(500).end()],
    ["a closed connection", (response) => response.destroy()],
    ["a truncated response", (response) => response.write("I1225", () => response.destroy())],
  ])("is retried after %s", async (_, fail) => {
    const swept = await sweepLogs((response, attempt) =>
      attempt === 1 ? fail(response) : response.end("Unauthorized"),
    );
    expect(swept).toMatchObject({ attempts: 2, logs: { state: "seen", value: [{ count: 1 }] } });
  });

  it.each([
    [500, 5],
    [403, 1],
  ])("that always gets status %i fails after %i attempts", async (status, attempts) => {
    const swept = await sweepLogs((response) => response.writeHead(status).end());
    expect(swept).toEqual({
      attempts,
      logs: {
        state: status === 403 ? "unknown" : "bad",
        reason: makeReason("unexpected-response", {
          request: "GET /api/v1/namespaces/kube-system/pods/a/log",
          response: String(status),
        }),
        pod: "kube-system/a",
      },
    });
  });
});
