// The transport to one API server: its address, TLS settings, credentials and keep-alive connections.
import type { IncomingMessage } from "node:http";
import { isIP } from "node:net";
import {
  checkServerIdentity,
  type ConnectionOptions,
  createSecureContext,
  type SecureContext,
  type SecureContextOptions,
  TLSSocket,
} from "node:tls";
import { isDeepStrictEqual } from "node:util";
import type { ClusterAccess, Impersonation } from "../../../core/formats/cluster-access.ts";
import type { Dial } from "../../network/dial.ts";
import { agentOver, plainAgentOver } from "./agent.ts";
import { type Identity, openCredentials } from "./credentials.ts";
import { sendApiRequest, isUpgraded, type Upgraded } from "./http-responses.ts";
import type { Environment } from "./kube-source.ts";
import { readPem } from "./kubeconfig-files.ts";
import { dialThroughProxy, proxyFor } from "./proxy.ts";
import { bareHost, parseServerUrl, portOf } from "./server-url.ts";
import type { KubeSession } from "./session.ts";
import { readSystemRoots } from "./system-roots.ts";

export interface ApiRequest {
  /** The Kubernetes API verb, such as `get`, `list` or `update`. */
  readonly verb: string;
  readonly method?: "POST" | "PUT" | "PATCH" | "DELETE";
  /** The request path, which may include a query string. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  readonly contentType?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Headers for a request that accepts any content type. */
export const acceptAnyHeaders = { accept: "*/*" } as const;

/** The TLS settings that verify the server, and the client's credentials. */
export interface TlsAndCredentials {
  readonly tls: ConnectionOptions;
  readonly identity: Identity;
}

export interface ApiTransport {
  /** The server's URL, such as `https://10.0.0.1:6443`. */
  readonly server: string;
  /** The node through which the server is reached. */
  readonly node?: string | undefined;
  readonly getSetupMs?: Dial["getSetupMs"];
  readonly target: { readonly kind: "tls" | "plain"; readonly host: string; readonly port: number };
  /** Loads the current TLS settings and credentials. @throws AppError `kubeconfig-unusable` */
  loadTlsAndCredentials(): Promise<TlsAndCredentials>;
  /** Sends a request. Rejects with system errors and those of `credentials`. */
  send(
    request: ApiRequest,
    credentials: TlsAndCredentials,
    signal: AbortSignal,
  ): Promise<IncomingMessage | Upgraded>;
  /** Returns the DER of the certificate that the server presented; null before its first response. */
  presented(): Uint8Array | null;
  /** Returns the Date header of the latest response, in ms since the epoch. */
  respondedAt(): number | null;
  close(): void;
}

export interface ApiTransportSettings {
  readonly access: ClusterAccess;
  readonly environment: Environment;
  readonly session?: KubeSession | undefined;
  /** How to connect. Default: from this machine, through the configured proxy. */
  readonly dial?: Dial | undefined;
}

/** Creates the transport to an API server, without connecting yet. @throws AppError `kubeconfig-unusable` */
export function openApiTransport(settings: ApiTransportSettings): ApiTransport {
  const { access, environment, session } = settings;
  const { cluster } = access;
  const url = parseServerUrl(access);
  const isPlain = url.protocol === "http:";
  const target = { kind: isPlain ? "plain" : "tls", host: bareHost(url), port: portOf(url) } as const;
  const proxy = settings.dial ? null : proxyFor(cluster, url, environment);
  const dial = proxy ? dialThroughProxy(proxy, { environment, cluster }) : settings.dial;
  // Node.js 24 reuses no connection of a request with `checkServerIdentity`, unless the agent has that option too.
  const agent = isPlain ? plainAgentOver(dial) : agentOver(dial, buildNameOptions(cluster));
  const loadTrust = createTrustLoader(settings);
  const loadIdentity = openCredentials(access, environment, session);
  const prefix = url.pathname.replace(/\/$/, "");
  const loadContext = createContextLoader();
  let presented: Uint8Array | null = null;
  let date = "";

  async function loadCredentials(): Promise<TlsAndCredentials> {
    // Like client-go, send no credentials without TLS. Such a server is usually `kubectl proxy`.
    if (isPlain) return { tls: {}, identity: {} };
    const [tls, identity] = await Promise.all([loadTrust(), loadIdentity()]);
    return { tls, identity };
  }

  function sendOnce(
    apiRequest: ApiRequest,
    shown: TlsAndCredentials,
    signal: AbortSignal,
  ): Promise<IncomingMessage | Upgraded> {
    const { authorization, cert, key } = shown.identity;
    const pair = cert && key ? { cert, key } : {};
    const body = apiRequest.body === undefined ? undefined : JSON.stringify(apiRequest.body);
    const path = `${prefix}${withQuery(apiRequest)}`;
    const headers = {
      ...headersOf(apiRequest, body),
      ...impersonationHeaders(access.user.impersonation),
      ...(authorization === undefined ? {} : { authorization }),
    };
    const { host, port } = target;
    const request = { agent, host, port, signal, method: apiRequest.method ?? "GET", path, headers };
    if (isPlain) return sendApiRequest({ ...request, protocol: "http:" }, body);
    // The agent needs the credentials too, because it reuses only the connections that were opened with the same ones.
    const tls = { ...shown.tls, ...pair, secureContext: loadContext({ ca: shown.tls.ca, ...pair }) };
    return sendApiRequest({ ...tls, ...request }, body);
  }

  return {
    server: url.href.replace(/\/$/, ""),
    node: dial?.node,
    getSetupMs: dial?.getSetupMs,
    target,
    loadTlsAndCredentials: loadCredentials,
    presented: () => presented,
    respondedAt: () => Date.parse(date) || null,
    async send(request, shown, signal) {
      const response = await sendOnce(request, shown, signal);
      if (response.socket instanceof TLSSocket)
        presented ??= response.socket.getPeerCertificate()?.raw ?? null;
      if (!isUpgraded(response)) date = response.headers.date ?? "";
      return response;
    },
    close() {
      agent.destroy();
    },
  };
}

/** Returns a function that reuses its last TLS context until the credentials change. */
function createContextLoader(): (pems: SecureContextOptions) => SecureContext | undefined {
  let last: { readonly pems: object; readonly context: SecureContext } | null = null;
  return (pems) => {
    try {
      if (last === null || !isDeepStrictEqual(last.pems, pems))
        // As in Go, an intermediate CA can be a trust anchor.
        last = { pems, context: createSecureContext({ ...pems, allowPartialTrustChain: true }) };
      return last.context;
    } catch {
      // The connection loads the credentials again and reports the error, unless its tunnel fails first.
      return undefined;
    }
  };
}

/** Returns a function that loads the options that verify the server. The system's trust store is read once. */
function createTrustLoader({
  access: { cluster },
  environment,
}: ApiTransportSettings): () => Promise<ConnectionOptions> {
  let systemRoots: Promise<string[]> | undefined;
  return async () => {
    if (cluster.isUnverified === true) return { rejectUnauthorized: false };
    const ca =
      (await readPem(cluster.authority, cluster.place)) ??
      (await (systemRoots ??= readSystemRoots(environment)));
    return { ca, ...buildNameOptions(cluster) };
  };
}

/** Returns the TLS options that verify an explicit server name. An IP address must not be sent as SNI (RFC 6066, section 3). */
function buildNameOptions({
  serverName,
  alternativeServerName,
  acceptsAnyName,
}: ClusterAccess["cluster"]): ConnectionOptions {
  if (serverName === undefined) return {};
  return {
    ...(isIP(serverName) === 0 && { servername: serverName }),
    checkServerIdentity: (_, certificate) =>
      acceptsAnyName
        ? undefined
        : checkServerIdentity(serverName, certificate) &&
          checkServerIdentity(alternativeServerName ?? serverName, certificate),
  };
}

function withQuery({ path, query }: ApiRequest): string {
  const text = new URLSearchParams(query).toString();
  return text === "" ? path : `${path}${path.includes("?") ? "&" : "?"}${text}`;
}

/** Returns the headers that client-go sends (transport/round_trippers.go). */
function impersonationHeaders(as: Impersonation | undefined): Readonly<Record<string, string[]>> {
  if (as === undefined) return {};
  const headers: readonly (readonly [string, readonly string[]])[] = [
    ["user", [as.user]],
    ["uid", as.uid === undefined ? [] : [as.uid]],
    ["group", as.groups],
    ...[...as.extra].map(([key, values]) => [`extra-${escapeHeaderName(key)}`, values] as const),
  ];
  // Node.js writes header values as Latin-1, and the server reads UTF-8.
  const encode = (value: string): string => Buffer.from(value).toString("latin1");
  return Object.fromEntries(
    headers.flatMap(([name, values]) =>
      values.length === 0 ? [] : [[`impersonate-${name}`, values.map(encode)]],
    ),
  );
}

function escapeHeaderName(name: string): string {
  return encodeURIComponent(name).replaceAll("(", "%28").replaceAll(")", "%29");
}

function headersOf(request: ApiRequest, body: string | undefined): Readonly<Record<string, string>> {
  const common = { accept: "application/json", "user-agent": "perennial", ...request.headers };
  if (body === undefined) return common;
  const type = request.contentType ?? "application/json";
  return { ...common, "content-type": type, "content-length": String(Buffer.byteLength(body)) };
}
