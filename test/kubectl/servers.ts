// A real API server on loopback, with the proxies, gateways and identity provider that kubeconfigs may name.
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer, type RequestListener, type Server } from "node:http";
import { createServer as createHttpsServer, request } from "node:https";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { parseKubeconfig } from "../../src/core/formats/kubeconfig.ts";
import { certificatePem, keyPem, makeAuthority } from "../../src/lab/lab-issuer.ts";
import { startApiServer } from "../support/api-server.ts";
import { freshFolder } from "../support/fixtures.ts";
import { expired, valid, years } from "../support/machine-time.ts";
import { closeServers, http, https, listen, servingPair } from "../support/tls-server.ts";

function idToken(subject: string, expiresAt: number): string {
  const parts = [{ alg: "RS256" }, { sub: subject, exp: expiresAt / 1000 }, "SECRET"];
  return parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
}

/** The API server's static tokens, by user. Every secret contains `SECRET`, or is listed here. */
export const tokens = {
  alice: "SECRET-alice",
  bob: "SECRET-bob",
  oidc: idToken("oidc", valid.notAfter),
  refreshed: idToken("refreshed", valid.notAfter),
};
export const expiredIdToken = idToken("oidc", expired.notAfter);

export type Servers = Awaited<ReturnType<typeof startServers>>;

export async function startServers() {
  const tokenFile = join(freshFolder(), "tokens.csv");
  writeFileSync(
    tokenFile,
    Object.entries(tokens)
      .map(([user, token]) => `${token},${user},${user},system:masters\n`)
      .join(""),
  );
  const api = await startApiServer([`--token-auth-file=${tokenFile}`]);
  const { clusters, users } = parseKubeconfig(readFileSync(api.kubeconfig));
  const [ca = "", certificate = "", key = ""] = [
    clusters[0]?.authority,
    users[0]?.certificate,
    users[0]?.key,
  ].map((source) => (source?.form === "embedded" ? Buffer.from(source.pem).toString() : ""));
  const otherCa = await makeAuthority("company", "ECDSA-P256", years);
  const pair = await servingPair(otherCa, valid);
  const identity = { cert: Buffer.from(certificatePem(pair)), key: Buffer.from(keyPem(pair)) };
  /** The proxies that have opened a tunnel. */
  const used = new Set<string>();
  const tunnel = (name: string, client: Duplex, port: number, reply: string | Buffer): void => {
    used.add(name);
    const onward = connect(port, "127.0.0.1", () => {
      client.write(reply);
      onward.pipe(client).pipe(onward);
    });
    onward.on("error", () => client.destroy());
    client.on("error", () => {}).on("close", () => onward.destroy());
  };
  const connectProxy = (name: "http" | "https", server: Server) =>
    listen(
      server.on("connect", ({ url = "", headers }, client: Duplex) => {
        const login = headers["proxy-authorization"];
        if (login !== undefined && login !== basic("me:SECRET/@")) client.end("HTTP/1.1 407 Denied\r\n\r\n");
        else tunnel(name, client, Number(url.split(":").at(-1)), "HTTP/1.1 200 OK\r\n\r\n");
      }),
      name,
    );
  const socksProxy = createServer((client) => {
    client.on("error", () => {});
    void negotiateSocks(client).then(
      (port) => tunnel("socks5", client, port, Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0])),
      () => client.end(),
    );
  });
  const address = async (started: Promise<{ readonly port: number }>) => `127.0.0.1:${(await started).port}`;
  return {
    port: api.port,
    ca,
    certificate,
    key,
    otherCa: Buffer.from(certificatePem(otherCa)).toString(),
    gatewayCertificate: identity.cert.toString(),
    used,
    httpProxy: await address(connectProxy("http", createHttpServer())),
    httpsProxy: await address(connectProxy("https", createHttpsServer(identity))),
    socksProxy: await address(listen(socksProxy, "http")),
    /** Like Rancher: serves the API below /k8s/c-1 with a certificate of `otherCa`, and accepts bob's password. */
    gateway: await address(
      https(
        pair,
        forward(api.port, ca, "/k8s/c-1", (login) =>
          login === basic("bob:SECRET") ? `Bearer ${tokens.bob}` : login,
        ),
      ),
    ),
    /** Like `kubectl proxy`: serves the API as bob, without TLS. It passes on any credentials that it receives. */
    plainGateway: await address(http(forward(api.port, ca, "", (login) => login || `Bearer ${tokens.bob}`))),
    issuer: `https://${await address(https(pair, identityProvider))}`,
    /** Replaces kubectl's default server, localhost:8080. */
    fallback: `http://${await address(http((_, response) => void response.writeHead(400).end()))}`,
    stop: () => Promise.all([closeServers(), api.stop()]),
  };
}

function basic(login: string): string {
  return `Basic ${Buffer.from(login).toString("base64")}`;
}

function forward(
  port: number,
  ca: string,
  prefix: string,
  authorize: (login: string) => string,
): RequestListener {
  return (incoming, response) => {
    const { url = "", method } = incoming;
    const path = url.startsWith(prefix) ? url.slice(prefix.length) : "/not-found";
    const headers = { ...incoming.headers, authorization: authorize(incoming.headers.authorization ?? "") };
    const onward = request({ host: "127.0.0.1", port, ca, method, path, headers, agent: false }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    incoming.pipe(onward.on("error", () => response.destroy()));
  };
}

/** Replaces the refresh token `SECRET-once` with `SECRET-next`, keeps `SECRET-lasting`, and rejects any other. */
const identityProvider: RequestListener = (incoming, response) =>
  void text(incoming).then((body) => {
    const send = (status: number, value: object) =>
      response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(value));
    if (incoming.url === "/.well-known/openid-configuration")
      return send(200, { token_endpoint: `https://${incoming.headers.host}/token` });
    const form = new URLSearchParams(body);
    const token = form.get("refresh_token");
    const isClient =
      incoming.headers.authorization === basic("basic:SECRET") ||
      (form.get("client_id") === "form" && form.get("client_secret") === "SECRET");
    if (!isClient) return send(401, { error: "invalid_client" });
    if (token !== "SECRET-once" && token !== "SECRET-lasting")
      return send(400, { error: "invalid_grant", error_description: token });
    const next = token === "SECRET-once" && { refresh_token: "SECRET-next" };
    return send(200, { access_token: "unused", token_type: "Bearer", id_token: tokens.refreshed, ...next });
  });

/** Runs the server's side of the SOCKS5 handshake (RFC 1928 and 1929), and returns the requested port. */
async function negotiateSocks(client: Duplex): Promise<number> {
  const read = async (): Promise<Buffer> => (await once(client, "data"))[0];
  const hasLogin = (await read()).subarray(2).includes(2);
  client.write(Buffer.from([5, hasLogin ? 2 : 0]));
  if (hasLogin) {
    const isValid = (await read()).toString() === "\u0001\u0002me\u0008SECRET/@";
    client.write(Buffer.from([1, isValid ? 0 : 1]));
    if (!isValid) throw new Error("wrong password");
  }
  const wanted = await read();
  return wanted.readUInt16BE(wanted.length - 2);
}
