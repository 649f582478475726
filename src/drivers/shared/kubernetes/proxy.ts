// Selects and connects through an HTTP proxy, with the rules of client-go and net/http (golang.org/x/net/http/httpproxy).
import { request } from "node:http";
import { BlockList, isIP } from "node:net";
import type { Duplex } from "node:stream";
import { type ClusterSettings, kubeconfigUnusable } from "../../../core/kubeconfig/cluster-access.ts";
import type { Dial } from "../network/dial.ts";
import type { Environment } from "./kube-source.ts";

/**
 * Returns the kubeconfig's proxy, or else the environment's unless NO_PROXY excludes the server; null if there is none.
 * @throws AppError `kubeconfig-unusable`
 */
export function proxyFor(cluster: ClusterSettings, server: URL, environment: Environment): URL | null {
  if (cluster.proxyUrl !== undefined) {
    const url = proxyUrl(cluster.proxyUrl);
    if (url) return url;
    throw kubeconfigUnusable(cluster.place, "proxy-unsupported", withoutPassword(cluster.proxyUrl));
  }
  const [name, text] = given(environment, "HTTPS_PROXY", "https_proxy");
  if (text === "" || isExcepted(server, given(environment, "NO_PROXY", "no_proxy")[1])) return null;
  const url = proxyUrl(text.includes("://") ? text : `http://${text}`);
  if (url) return url;
  throw kubeconfigUnusable({ path: name, entry: "" }, "proxy-unsupported", withoutPassword(text));
}

function given(environment: Environment, ...names: readonly [string, string]): readonly [string, string] {
  const name = names.find((each) => (environment[each] ?? "") !== "") ?? names[0];
  return [name, environment[name] ?? ""];
}

function proxyUrl(text: string): URL | null {
  const url = URL.canParse(text) ? new URL(text) : null;
  return url?.protocol === "http:" && url.hostname !== "" ? url : null;
}

export function withoutPassword(text: string): string {
  return text.replace(/\/\/[^/@]*@/, "//");
}

function isExcepted(server: URL, exceptions: string): boolean {
  const host = server.hostname.replace(/^\[|\]$/g, "").toLowerCase();
  const port = server.port === "" ? "443" : server.port;
  if (host === "localhost" || isLoopback(host)) return true;
  return exceptions
    .split(",")
    .map((text) => text.trim().toLowerCase())
    .filter((text) => text !== "")
    .some((text) => matches(text, host, port));
}

function isLoopback(host: string): boolean {
  return host === "::1" || (isIP(host) === 4 && host.startsWith("127."));
}

/**
 * Matches one NO_PROXY entry: `*`, an IP address, a network, a name with its subdomains, or `.name` for subdomains only.
 * Addresses and names may have a port.
 */
function matches(text: string, host: string, port: string): boolean {
  if (text === "*") return true;
  if (text.includes("/")) return isInNetwork(text, host);
  const [, name = "", wanted] = (isIP(text) === 6 ? [text, text] : /^(.*?)(?::(\d+))?$/.exec(text)) ?? [];
  if (wanted !== undefined && wanted !== port) return false;
  const bare = name.replace(/^\[|\]$/g, "").replace(/^\*(?=\.)/, "");
  if (isIP(host) !== 0) return bare === host;
  return bare.startsWith(".") ? host.endsWith(bare) : host === bare || host.endsWith(`.${bare}`);
}

function isInNetwork(text: string, host: string): boolean {
  const [network = "", bits = ""] = text.split("/");
  const family = isIP(network) === 6 ? "ipv6" : "ipv4";
  const isNetwork =
    isIP(network) !== 0 && /^\d+$/.test(bits) && Number(bits) <= (family === "ipv6" ? 128 : 32);
  if (!isNetwork || isIP(host) === 0) return false;
  const list = new BlockList();
  list.addSubnet(network, Number(bits), family);
  return list.check(host, isIP(host) === 6 ? "ipv6" : "ipv4");
}

/** Returns a `Dial` that tunnels through the proxy with CONNECT. It rejects with a system error or the proxy's status. */
export function dialThroughProxy(proxy: URL): Dial {
  return (target, signal) => {
    if (target.kind === "unix") throw new TypeError("a proxy leads to no socket file");
    const { host } = target;
    const path = `${isIP(host) === 6 ? `[${host}]` : host}:${target.port}`;
    const { username, password, hostname } = proxy;
    const login = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
    return new Promise<Duplex>((resolve, reject) => {
      const asked = request({
        host: hostname.replace(/^\[|\]$/g, ""),
        port: proxy.port === "" ? 80 : Number(proxy.port),
        method: "CONNECT",
        path,
        agent: false,
        signal,
        headers: {
          host: path,
          ...(username === ""
            ? {}
            : { "proxy-authorization": `Basic ${Buffer.from(login).toString("base64")}` }),
        },
      });
      asked.once("connect", ({ statusCode }, socket) => {
        if (statusCode === 200) {
          resolve(socket);
          return;
        }
        socket.destroy();
        reject(new Error(`the proxy ${proxy.host} answers CONNECT with ${statusCode ?? 0}`));
      });
      asked.once("error", reject);
      asked.end();
    });
  };
}
