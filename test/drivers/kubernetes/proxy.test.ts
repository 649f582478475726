// Proxy selection for an API server, following the rules of golang.org/x/net/http/httpproxy.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { connect } from "node:net";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { isAppError } from "../../../src/core/model/errors.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { proxyFor } from "../../../src/drivers/kubernetes/client/proxy.ts";
import { makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { errorOf } from "../../support/errors.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { kubeconfigText } from "../../support/kubeconfig-text.ts";
import { valid, years } from "../../support/machine-time.ts";
import { closeServers, https, servingPair } from "../../support/tls-server.ts";

afterAll(closeServers);

const place = { path: "/k", entry: "clusters/c" };
const cluster = { place, server: "", authority: undefined };

function chosen(
  server: string,
  environment: Readonly<Record<string, string>>,
  proxyUrl?: string,
): string | null {
  try {
    return proxyFor({ ...cluster, proxyUrl }, new URL(server), environment)?.href ?? null;
  } catch (error) {
    if (isAppError(error, "kubeconfig-unusable"))
      return `${error.params.path}: ${String(error.params.detail)}`;
    throw error;
  }
}

describe("the proxy", () => {
  const proxy = { HTTPS_PROXY: "proxy:3128" };
  const through = "http://proxy:3128/";

  it("comes from the kubeconfig, regardless of the environment", () => {
    expect(chosen("https://127.0.0.1", { ...proxy, NO_PROXY: "*" }, "http://p")).toBe("http://p/");
    expect(chosen("https://api", proxy, "socks4://me:se/cr@t@p")).toBe("/k: socks4://p");
    expect(chosen("https://api", { https_proxy: "ftp://p" })).toBe("https_proxy: ftp://p");
    expect(chosen("http://api", { ...proxy, HTTP_PROXY: "plain" })).toBe("http://plain/");
  });

  it.each([
    ["https://api:6443", "", through],
    ["https://localhost:6443", "", null],
    ["https://127.1.2.3:6443", "", null],
    ["https://[::1]:6443", "", null],
    ["https://api:6443", "*", null],
    ["https://api.shop.cn", "shop.cn", null],
    ["https://shop.cn", "shop.cn", null],
    ["https://workshop.cn", "shop.cn", through],
    ["https://shop.cn", ".shop.cn", through],
    ["https://api.shop.cn", "x, *.shop.cn", null],
    ["https://api:6443", "api:6443", null],
    ["https://api:6443", "api:443", through],
    ["https://10.0.0.7:6443", "10.0.0.0/24", null],
    ["https://10.0.1.7:6443", "10.0.0.0/24", through],
    ["https://10.0.0.7:6443", "10.0.0.7", null],
    ["https://[fd00::7]:6443", "fd00::/8", null],
    ["https://[fd00::7]:6443", "fd00::7", null],
  ])("comes from the environment: %s with NO_PROXY=%s", (server, exceptions, expected) => {
    expect(chosen(server, { ...proxy, NO_PROXY: exceptions })).toBe(expected);
  });

  it("tunnels the client, which still sees the server's own certificate", async () => {
    const authority = await makeAuthority("kubernetes", "ECDSA-P256", years);
    const pair = await servingPair(authority, valid);
    const { port } = await https(pair, (_, response) => void response.end('{"kind":"Secret"}'));
    const requests: string[] = [];
    const server = createServer();
    server.on("connect", (request, socket) => {
      requests.push(`${request.url ?? ""} ${request.headers["proxy-authorization"] ?? ""}`);
      if (requests.length > 1) {
        socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
        return;
      }
      const onward = connect(port, "127.0.0.1", () => socket.write("HTTP/1.1 200 OK\r\n\r\n"));
      onward.pipe(socket).pipe(onward);
    });
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    const proxyUrl = `http://me:pass@127.0.0.1:${(server.address() as AddressInfo).port}`;
    const kubeconfig = join(freshFolder(), "config");
    writeFileSync(kubeconfig, kubeconfigText({ authority, port, cluster: { "proxy-url": proxyUrl } }));
    const open = () => openKubeClient({ environment: {}, kubeconfig, context: null });
    const kube = await open();
    expect(await kube.get("/api/v1/x")).toEqual({ kind: "Secret" });
    kube.close();
    const refused = await open();
    expect(await errorOf(refused.get("/api/v1/x"))).toMatchObject({
      code: "endpoint-unreachable",
      params: { detail: { text: expect.stringContaining("answers CONNECT with 403") as string } },
    });
    const login = `Basic ${Buffer.from("me:pass").toString("base64")}`;
    expect(requests).toEqual([`127.0.0.1:${port} ${login}`, `127.0.0.1:${port} ${login}`]);
    server.close();
  });
});
