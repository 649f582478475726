// The API write check against a fake API server, including connection failures.
import type { RequestListener } from "node:http";
import { PassThrough } from "node:stream";
import type { TLSSocket } from "node:tls";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Endpoint } from "../../../src/core/model/cluster/live.ts";
import { isReason } from "../../../src/core/model/reason.ts";
import { openApiServer } from "../../../src/drivers/kubernetes/probes/api-server.ts";
import {
  certificatePem,
  keyPem,
  type LabPair,
  makeAuthority,
  makeLeaf,
} from "../../../src/lab/lab-issuer.ts";
import { freePorts } from "../../support/free-ports.ts";
import { expired, valid, years } from "../../support/machine-time.ts";
import { closeServers, https, servingPair } from "../../support/tls-server.ts";

const made = {} as { ca: LabPair; other: LabPair; admin: LabPair; server: LabPair };
const configMaps = "/api/v1/namespaces/kube-system/configmaps";

beforeAll(async () => {
  made.ca = await makeAuthority("kubernetes", "ECDSA-P256", years);
  made.other = await makeAuthority("kubernetes", "ECDSA-P256", years);
  made.server = await servingPair(made.ca, valid);
  made.admin = await makeLeaf(made.ca, "ECDSA-P256", {
    ...valid,
    commonName: "kubernetes-admin",
    usages: ["clientAuth"],
  });
});

afterAll(closeServers);

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");

function kubeconfig(authority = made.ca, user = "kubernetes-admin"): Uint8Array {
  const text = `apiVersion: v1
kind: Config
clusters:
- name: kubernetes
  cluster:
    certificate-authority-data: ${base64(certificatePem(authority))}
    server: https://lb.example.internal:6443
contexts:
- name: ${user}@kubernetes
  context: {cluster: kubernetes, user: ${user}}
current-context: ${user}@kubernetes
users:
- name: ${user}
  user:
    client-certificate-data: ${base64(certificatePem(made.admin))}
    client-key-data: ${base64(keyPem(made.admin))}
`;
  return new TextEncoder().encode(text);
}

/** Responds to each method with the given status, and records each request and its client. */
async function serve(
  statuses: Readonly<Record<string, number>>,
  pair = made.server,
): Promise<{ readonly endpoint: Endpoint; readonly asked: string[]; readonly bodies: string[] }> {
  const asked: string[] = [];
  const bodies: string[] = [];
  const answer: RequestListener = (request, response) => {
    const { method = "", url = "" } = request;
    const client = (request.socket as TLSSocket).getPeerCertificate().subject;
    asked.push(`${method} ${url} ${String(client?.CN ?? "nobody")}`);
    let body = "";
    request.on("data", (chunk: Buffer) => (body += chunk.toString()));
    request.once("end", () => {
      if (body !== "") bodies.push(body);
      const status = statuses[method] ?? 500;
      response.writeHead(status, { "content-type": "application/json" });
      response.end(JSON.stringify({ kind: "Status", message: `configmaps "x": ${status}` }));
    });
  };
  const options = {
    requestCert: true,
    rejectUnauthorized: false,
    ca: [Buffer.from(certificatePem(made.ca))],
  };
  return { endpoint: await https(pair, answer, options), asked, bodies };
}

function write(endpoint: Endpoint, file = kubeconfig(), user = "kubernetes-admin", signal?: AbortSignal) {
  const proof = { kubeconfig: file, user, endpoint, name: "perennial-proof-x" };
  return openApiServer()
    .writeFailure(proof, signal)
    .then((failure) => failure?.reason ?? null);
}

describe("a write to the API", () => {
  it("creates and deletes an object as the admin, even if loopback is not among the server's names", async () => {
    const { endpoint, asked, bodies } = await serve({ POST: 201, DELETE: 200 });
    expect(await write(endpoint)).toBeNull();
    expect(asked).toEqual([
      `POST ${configMaps} kubernetes-admin`,
      `DELETE ${configMaps}/perennial-proof-x kubernetes-admin`,
    ]);
    expect(JSON.parse(bodies[0]!)).toMatchObject({
      kind: "ConfigMap",
      metadata: { name: "perennial-proof-x", namespace: "kube-system" },
    });
  });

  it("reuses an object left over from an interrupted verification", async () => {
    const { endpoint, asked } = await serve({ POST: 409, DELETE: 200 });
    expect(await write(endpoint)).toBeNull();
    expect(asked).toHaveLength(2);
  });

  it.each([401, 403, 500, 503])("fails with the server's message on status %i", async (status) => {
    const { endpoint, asked } = await serve({ POST: status, DELETE: 200 });
    expect(String(await write(endpoint))).toMatch(
      new RegExp(String.raw`^creating an object is answered with ${status}: configmaps `),
    );
    expect(asked).toHaveLength(1);
  });

  it.each([
    [401, "unknown"],
    [403, "unknown"],
    [429, "unknown"],
    [500, "bad"],
  ])("classifies status %i as %s", async (status, state) => {
    const { endpoint } = await serve({ POST: status, DELETE: 200 });
    const request = { kubeconfig: kubeconfig(), user: "kubernetes-admin", endpoint, name: "a" };
    expect(await openApiServer().writeFailure(request)).toMatchObject({ state });
  });

  it("fails if the object cannot be deleted", async () => {
    const { endpoint } = await serve({ POST: 201, DELETE: 403 });
    expect(String(await write(endpoint))).toMatch(/^deleting an object is answered with 403: /);
  });

  it("fails if nothing is listening", async () => {
    const [port = 0] = await freePorts(1);
    expect(await write({ scheme: "https", host: "127.0.0.1", port, serverName: null })).toEqual(
      "ECONNREFUSED",
    );
  });

  it("sends nothing to a server signed by another CA, even one with the same name", async () => {
    const { endpoint, asked } = await serve({ POST: 201, DELETE: 200 });
    expect(String(await write(endpoint, kubeconfig(made.other)))).toMatch(/certificate/);
    expect(asked).toEqual([]);
  });

  it("sends nothing to a server whose certificate has expired", async () => {
    const { endpoint, asked } = await serve({ POST: 201, DELETE: 200 }, await servingPair(made.ca, expired));
    expect(String(await write(endpoint))).toMatch(/expired/);
    expect(asked).toEqual([]);
  });

  it("fails if the kubeconfig lacks the user or does not embed its credentials", async () => {
    const { endpoint } = await serve({ POST: 201, DELETE: 200 });
    expect(await write(endpoint, kubeconfig(), "somebody")).toEqual(
      "the kubeconfig embeds no authority for somebody",
    );
    const byPath = new TextDecoder()
      .decode(kubeconfig())
      .replace(/client-key-data: \S+/, "client-key: /etc/kubernetes/admin.key");
    expect(await write(endpoint, new TextEncoder().encode(byPath))).toEqual(
      "the kubeconfig embeds no key for kubernetes-admin",
    );
  });

  it("reports an overloaded server without waiting for its Retry-After", async () => {
    let requests = 0;
    const endpoint = await https(made.server, (_, response) => {
      requests += 1;
      response.writeHead(503, { "retry-after": "1" }).end();
    });
    expect(await write(endpoint)).toMatchObject({ params: { request: "creating an object" } });
    expect(requests).toBe(1);
  });

  it("accepts a certificate of the cluster's CA for any name", async () => {
    const pair = await makeLeaf(made.ca, "ECDSA-P256", {
      ...valid,
      commonName: "other",
      usages: ["serverAuth"],
    });
    expect(await write((await serve({ POST: 201, DELETE: 200 }, pair)).endpoint)).toBeNull();
  });

  it("reports a key of another certificate, and closes the tunnel", async () => {
    const { endpoint } = await serve({});
    const text = Buffer.from(kubeconfig())
      .toString()
      .replace(base64(keyPem(made.admin)), base64(keyPem(made.other)));
    const request = { kubeconfig: Buffer.from(text), user: "kubernetes-admin", endpoint, name: "x" };
    const tunnel = new PassThrough();
    expect(String((await openApiServer(async () => tunnel).writeFailure(request))?.reason)).toMatch(
      /mismatch/,
    );
    expect(tunnel.destroyed).toBe(true);
  });

  it("cancels a tunnel that is still opening when aborted", async () => {
    const { endpoint } = await serve({});
    const controller = new AbortController();
    const dials: AbortSignal[] = [];
    const api = openApiServer((_, signal) => {
      dials.push(signal);
      setImmediate(() => controller.abort());
      return new Promise((_resolve, reject) => signal.addEventListener("abort", reject));
    });
    await api.writeFailure(
      { kubeconfig: kubeconfig(), user: "kubernetes-admin", endpoint, name: "x" },
      controller.signal,
    );
    expect(dials.map(({ aborted }) => aborted)).toEqual([true]);
  });

  it("stops when aborted", async () => {
    const endpoint = await https(made.server, () => {});
    const controller = new AbortController();
    const pending = write(endpoint, kubeconfig(), "kubernetes-admin", controller.signal);
    controller.abort("SIGTERM");
    expect(await pending).toSatisfy(isReason);
  });
});

describe("a review of permissions", () => {
  const actions = ["get", "list"].map((verb) => ({
    verb,
    group: "",
    resource: "nodes",
    namespace: null,
    name: "",
  }));

  it.each([
    ["lists the denied actions", 200, [actions[1]]],
    ["has no result while the server is not ready", 500, null],
  ])("%s", async (_, readiness, expected) => {
    const endpoint = await https(made.server, (request, response) => {
      let body = "";
      request.on("data", (chunk: Buffer) => (body += chunk.toString()));
      request.once("end", () => {
        response.writeHead(request.url === "/readyz" ? readiness : 201, {
          "content-type": "application/json",
        });
        response.end(JSON.stringify({ status: { allowed: body.includes('"verb":"get"') } }));
      });
    });
    const request = { kubeconfig: kubeconfig(), user: "kubernetes-admin", endpoint, actions };
    expect(await openApiServer().listDenied?.(request)).toEqual(expected);
  });
});
