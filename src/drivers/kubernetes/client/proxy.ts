// Selects and connects through an HTTP, HTTPS or SOCKS5 proxy, with the rules of client-go (golang.org/x/net/http/httpproxy).
import { EventEmitter, once } from "node:events";
import type { ClientRequest } from "node:http";
import { BlockList, isIP, type Socket, connect } from "node:net";
import { unescape } from "node:querystring";
import { type ConnectionOptions, createSecureContext } from "node:tls";
import {
  type ClusterSettings,
  kubeconfigUnusable,
  withoutPassword,
} from "../../../core/formats/cluster-access.ts";
import { isLoopback } from "../../../core/formats/hosts.ts";
import { errorMessage } from "../../../core/model/errors.ts";
import { foreignText } from "../../../core/model/reason.ts";
import type { Dial } from "../../network/dial.ts";
import type { Environment } from "./kube-source.ts";
import { readPem } from "./kubeconfig-files.ts";
import { bareHost, portOf } from "./server-url.ts";
import { readSystemRoots } from "./system-roots.ts";

/**
 * Returns the proxy from the kubeconfig or, if the kubeconfig has none, from the environment unless NO_PROXY excludes the server.
 * Returns null if no proxy applies.
 * @throws AppError `kubeconfig-unusable`
 */
export function proxyFor(
  cluster: Pick<ClusterSettings, "place" | "proxyUrl">,
  server: URL,
  environment: Environment,
): URL | null {
  if (cluster.proxyUrl !== undefined) {
    const url = proxyUrl(cluster.proxyUrl);
    if (url) return url;
    throw kubeconfigUnusable(
      cluster.place,
      "proxy-unsupported",
      foreignText(withoutPassword(cluster.proxyUrl)),
    );
  }
  const found = proxyFromEnvironment(server, environment);
  if (found === null || found instanceof URL) return found;
  throw kubeconfigUnusable(
    { path: found.variable, entry: "" },
    "proxy-unsupported",
    foreignText(found.value),
  );
}

/** A proxy environment variable whose value is not a supported URL. Any password has been removed from the value. */
export interface UnsupportedProxy {
  readonly variable: string;
  readonly value: string;
}

/** Returns the proxy in HTTPS_PROXY or HTTP_PROXY; null if there is none or NO_PROXY excludes the server. */
export function proxyFromEnvironment(server: URL, environment: Environment): URL | UnsupportedProxy | null {
  const name = server.protocol === "http:" ? "HTTP_PROXY" : "HTTPS_PROXY";
  const [variable, text] = readVariable(environment, name, name.toLowerCase());
  if (text === "" || isExcepted(server, readVariable(environment, "NO_PROXY", "no_proxy")[1])) return null;
  return (
    proxyUrl(text.includes("://") ? text : `http://${text}`) ?? { variable, value: withoutPassword(text) }
  );
}

function readVariable(
  environment: Environment,
  ...names: readonly [string, string]
): readonly [string, string] {
  const name = names.find((each) => (environment[each] ?? "") !== "") ?? names[0];
  return [name, environment[name] ?? ""];
}

function proxyUrl(text: string): URL | null {
  const url = URL.canParse(text) ? new URL(text) : null;
  return url !== null && /^(?:https?|socks5h?):$/.test(url.protocol) && url.hostname !== "" ? url : null;
}

function isExcepted(server: URL, exceptions: string): boolean {
  const host = bareHost(server).toLowerCase();
  const port = String(portOf(server));
  if (isLoopback(host)) return true;
  return exceptions
    .split(",")
    .map((text) => text.trim().toLowerCase())
    .filter((text) => text !== "")
    .some((text) => matches(text, host, port));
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

/** What the certificate of an HTTPS proxy is verified with. */
export interface ProxyTrust {
  readonly environment: Environment;
  /** client-go applies the TLS settings of the cluster to its proxy. Here, the system's CAs are trusted too. */
  readonly cluster?: ClusterSettings;
}

/** Returns a function that opens a connection through a proxy. The function rejects with a system error or the proxy's refusal. */
export function dialThroughProxy(proxy: URL, trust: ProxyTrust): Dial {
  let tls: Promise<ConnectionOptions> | undefined;
  return async (target, signal) => {
    if (target.kind === "unix") throw new TypeError("a proxy leads to no socket file");
    const options = proxy.protocol === "https:" ? await (tls ??= loadProxyTls(trust)) : {};
    signal.throwIfAborted();
    // The signal applies only until the tunnel is open.
    const opening = new AbortController();
    const abort = (): void => opening.abort(signal.reason);
    signal.addEventListener("abort", abort, { once: true });
    const destination = { host: target.host, port: target.port };
    try {
      return await (proxy.protocol.startsWith("socks")
        ? connectThroughSocks(proxy, destination, opening.signal)
        : connectThroughHttp(proxy, destination, { ...options, signal: opening.signal }));
    } finally {
      signal.removeEventListener("abort", abort);
    }
  };
}

async function loadProxyTls({ environment, cluster }: ProxyTrust): Promise<ConnectionOptions> {
  if (cluster?.isUnverified === true) return { rejectUnauthorized: false };
  const own = cluster && (await readPem(cluster.authority, cluster.place));
  const ca = [...(own ? [own] : []), ...(await readSystemRoots(environment))];
  return { secureContext: createSecureContext({ ca, allowPartialTrustChain: true }) };
}

/**
 * Opens a tunnel with CONNECT. The proxy library is not used as the HTTP agent. As an agent, it would make a refusal by the proxy
 * look like a response from the server, and would not pass the server's IP address to TLS for verification.
 */
async function connectThroughHttp(
  proxy: URL,
  destination: { readonly host: string; readonly port: number },
  options: ConnectionOptions & { readonly signal: AbortSignal },
): Promise<Socket> {
  const { HttpsProxyAgent } = await import("https-proxy-agent");
  // The credentials are passed as a header, because the library logs its URL if DEBUG is set.
  const agent = new HttpsProxyAgent(proxy.origin, {
    ...options,
    headers: proxyHeaders(proxy),
    keepAlive: true,
  });
  let status = 0;
  const request = new EventEmitter().once(
    "proxyConnect",
    ({ statusCode }: { readonly statusCode: number }) => {
      status = statusCode;
    },
  );
  const socket = await agent.connect(request as ClientRequest, { ...destination, secureEndpoint: false });
  if (status === 200) return socket;
  socket.destroy();
  throw new Error(`the proxy ${proxy.host} answers CONNECT with ${status}`);
}

function proxyHeaders({ username, password }: URL): Record<string, string> {
  const login = `${unescape(username)}:${unescape(password)}`;
  return username === "" ? {} : { "Proxy-Authorization": `Basic ${Buffer.from(login).toString("base64")}` };
}

/** Opens a connection through a SOCKS5 proxy (RFC 1928), which also resolves the server's name. */
async function connectThroughSocks(
  proxy: URL,
  destination: { readonly host: string; readonly port: number },
  signal: AbortSignal,
): Promise<Socket> {
  const { SocksClient } = await import("socks");
  const address = { host: bareHost(proxy), port: Number(proxy.port || 1080) };
  const socket = connect({ ...address, signal });
  await once(socket, "connect");
  // The library removes its own listener before it closes the socket.
  socket.on("error", () => {});
  const login = { userId: unescape(proxy.username), password: unescape(proxy.password) };
  try {
    const options = { proxy: { ...address, ...login, type: 5 }, command: "connect", destination } as const;
    return (await SocksClient.createConnection({ ...options, existing_socket: socket })).socket;
  } catch (error) {
    socket.destroy();
    // oxlint-disable-next-line preserve-caught-error -- The library's error holds the proxy's password.
    throw new Error(`${proxy.host}: ${errorMessage(error)}`);
  }
}
