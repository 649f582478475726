// A fake kube-apiserver that loads, reloads and rejects certificates, and fails on them, as version 1.20 does.
//
//   files ──▶ etcd within 20 s, or "context deadline exceeded" and exit 1 ──▶ serves; reloads its files once a minute
// INPUTS: the files its flags name. OUTPUTS: a listener; objects below /registry in etcd
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { type Server, createServer } from "node:https";
import { isIPv6 } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { TLSSocket, createSecureContext } from "node:tls";
import { isAppError, errorMessage } from "../core/model/errors.ts";
import type { Reason } from "../core/model/reason.ts";
import { objectOrEmpty, stringOrEmpty, arrayOrEmpty } from "../core/model/untrusted-json.ts";
import { isFromFrontProxy, readPemBlocks, reviewToken } from "./authentication.ts";
import { type EtcdStore, openStore } from "./etcd-store.ts";
import { type Flags, requireFlag, readFlags } from "./flags.ts";
import { klog } from "./klog.ts";
import type { Lab } from "./lab-file.ts";
import { startListening } from "./listening.ts";
import { makeSelfSigned } from "./self-signed.ts";

/** The timeout of the first connection to etcd (storagebackend). */
const etcdTimeoutMs = 20_000;
const etcdRetryMs = 1000;
/** The interval at which certificates are reloaded (FileRefreshDuration in k8s.io/apiserver, dynamiccertificates). */
const reloadMs = 60_000;

export async function runApiServer(lab: Lab, args: readonly string[]): Promise<void> {
  const flags = readFlags(args);
  for (const signal of ["SIGTERM", "SIGINT"] as const) process.once(signal, () => process.exit(0));
  klog("I", "server.go:632", "external host was not specified, using 127.0.0.1");
  const loopback = await makeSelfSigned("apiserver-loopback-client", ["apiserver-loopback-client"]);
  const serving = readServing(flags);
  const trust: Trust = {
    frontProxyCas: readPemBlocks(flags, "requestheader-client-ca-file"),
    tokenKeys: readPemBlocks(flags, "service-account-key-file"),
  };
  const store = openStore(flags);
  await untilEtcd(store, flags, lab.pace);
  const server = createServer(
    { ...serving, requestCert: true, rejectUnauthorized: false },
    (request, response) => {
      void handleRequest(store, trust, request).then(({ status, body }) => {
        response.writeHead(status, { "content-type": "application/json" }).end(body);
      });
    },
  );
  // The loopback certificate is generated at start-up, kept in memory and never renewed (k/k#86552).
  server.addContext("apiserver-loopback-client", createSecureContext({ ...loopback, ca: serving.ca }));
  server.on("tlsClientError", (error) =>
    klog("I", "log.go:181", `http: TLS handshake error: ${error.message}`),
  );
  await startListening(
    server,
    flags.get("bind-address") ?? everywhere(flags),
    requireFlag(flags, "secure-port"),
  );
  klog("I", "secure_serving.go:197", `Serving securely on port ${requireFlag(flags, "secure-port")}`);
  await reloadForever(server, flags, { serving, pace: lab.pace });
}

function everywhere(flags: Flags): string {
  return isIPv6(flags.get("advertise-address") ?? "") ? "::" : "0.0.0.0";
}

/** The front proxy's CAs and the service account keys, in PEM. The fake reads them only at start-up. */
interface Trust {
  readonly frontProxyCas: readonly string[];
  readonly tokenKeys: readonly string[];
}

interface Serving {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

function readServing(flags: Flags): Serving {
  const read = (name: string): string => readFileSync(requireFlag(flags, name), "utf8");
  return { cert: read("tls-cert-file"), key: read("tls-private-key-file"), ca: read("client-ca-file") };
}

/** Waits for etcd, and exits the process if no connection succeeds in time, for example because a certificate is rejected. */
async function untilEtcd(store: EtcdStore, flags: Flags, pace: number): Promise<void> {
  const end = performance.now() + etcdTimeoutMs * pace;
  for (;;) {
    try {
      return await store.ping();
    } catch (error) {
      if (!isAppError(error)) throw error;
      klog("W", "clientconn.go:1223", etcdErrorMessage(error, requireFlag(flags, "etcd-servers")));
    }
    if (performance.now() >= end) {
      process.stderr.write("Error: context deadline exceeded\n");
      process.exit(1);
    }
    await sleep(etcdRetryMs * pace);
  }
}

function etcdErrorMessage(error: unknown, endpoint: string): string {
  const reason = isAppError(error, "endpoint-unreachable") ? goReason(error.params) : String(error);
  return (
    `grpc: addrConn.createTransport failed to connect to {${endpoint}  <nil> 0 <nil>}. ` +
    `Err :connection error: desc = "transport: ${reason}". Reconnecting...`
  );
}

function goReason({ reason, detail }: { readonly reason: string; readonly detail: Reason }): string {
  switch (reason) {
    case "server-expired":
      return "authentication handshake failed: x509: certificate has expired or is not yet valid";
    case "server-untrusted":
      return "authentication handshake failed: x509: certificate signed by unknown authority";
    case "client-refused":
      return "authentication handshake failed: remote error: tls: bad certificate";
    case "refused":
      return "Error while dialing dial tcp: connect: connection refused";
    default:
      return String(detail);
  }
}

/** Reloads the serving certificate periodically. A mismatched pair is ignored until both files match. */
async function reloadForever(
  server: Server,
  flags: Flags,
  { serving, pace }: { readonly serving: Serving; readonly pace: number },
): Promise<never> {
  let current = serving;
  for (;;) {
    await sleep(reloadMs * pace);
    try {
      const next = readServing(flags);
      if (next.cert === current.cert && next.key === current.key && next.ca === current.ca) continue;
      createSecureContext(next);
      server.setSecureContext(next);
      current = next;
      klog("I", "tlsconfig.go:178", "loaded serving cert");
    } catch (error) {
      klog("E", "dynamic_serving_content.go:119", errorMessage(error));
    }
  }
}

interface Reply {
  readonly status: number;
  readonly body: string;
}

/** The discovery documents that kubectl needs before `get nodes`. */
const discovery: Readonly<Record<string, object>> = {
  "/api": { kind: "APIVersions", versions: ["v1"] },
  "/apis": { kind: "APIGroupList", groups: [] },
  "/api/v1": {
    kind: "APIResourceList",
    groupVersion: "v1",
    resources: [{ name: "nodes", kind: "Node", namespaced: false, verbs: ["get", "list"] }],
  },
};

const systemNamespace = "/api/v1/namespaces/kube-system";

/** The objects that every cluster has, by path. They are served until they are overwritten. */
const initialObjects: Readonly<Record<string, string>> = {
  [systemNamespace]: JSON.stringify({
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name: "kube-system" },
  }),
  [`${systemNamespace}/serviceaccounts/default`]: JSON.stringify({
    apiVersion: "v1",
    kind: "ServiceAccount",
    metadata: { name: "default", namespace: "kube-system" },
  }),
};

/** The fake has no roles, so an authenticated user may do everything. */
const allowedReview = {
  apiVersion: "authorization.k8s.io/v1",
  kind: "SelfSubjectAccessReview",
  status: { allowed: true },
};

async function handleRequest(store: EtcdStore, trust: Trust, request: IncomingMessage): Promise<Reply> {
  const { pathname, searchParams } = new URL(request.url ?? "/", "https://localhost");
  try {
    if (/^\/(livez|readyz|healthz)$/.test(pathname)) return await health(store);
    const { socket } = request;
    const isClient = socket instanceof TLSSocket && socket.authorized && !isClientCertificateExpired(socket);
    if (!isClient && !isFromFrontProxy(request, trust.frontProxyCas)) return unauthorized(socket);
    if (pathname === "/metrics") return { status: 200, body: "" };
    if (request.method === "POST" && pathname === "/apis/authentication.k8s.io/v1/tokenreviews")
      return { status: 201, body: JSON.stringify(reviewToken(await bodyOf(request), trust.tokenKeys)) };
    if (request.method === "POST" && pathname === "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews")
      return { status: 201, body: JSON.stringify(allowedReview) };
    if (request.method === "POST" && searchParams.has("dryRun"))
      return { status: 201, body: await bodyOf(request) };
    if (request.method === "PATCH" && pathname === systemNamespace)
      return await patchObject(store, request, pathname);
    if (pathname in discovery) return { status: 200, body: JSON.stringify(discovery[pathname]) };
    return await onObject(store, request, pathname);
  } catch (error) {
    if (!isAppError(error)) throw error;
    return statusObject(500, "InternalError", `etcdserver: ${error.code}`);
  }
}

async function health(store: EtcdStore): Promise<Reply> {
  try {
    await store.ping();
    return { status: 200, body: "ok" };
  } catch (error) {
    if (!isAppError(error)) throw error;
    return { status: 500, body: "[+]ping ok\n[-]etcd failed: reason withheld\n" };
  }
}

/** Checks whether the client certificate has expired. The real server does so on every request (authentication/request/x509). */
function isClientCertificateExpired(socket: TLSSocket): boolean {
  const shown = socket.getPeerX509Certificate();
  return shown !== undefined && Date.parse(shown.validTo) <= Date.now();
}

/** Rejects a request. A client with an invalid certificate gets 401 and is not treated as anonymous. */
function unauthorized(socket: unknown): Reply {
  const shown = socket instanceof TLSSocket ? socket.getPeerX509Certificate() : undefined;
  if (shown === undefined) return statusObject(403, "Forbidden", 'User "system:anonymous" cannot do that');
  const reason = socket instanceof TLSSocket ? String(socket.authorizationError ?? "CERT_HAS_EXPIRED") : "";
  klog("E", "authentication.go:53", `Unable to authenticate the request due to an error: ${wordsOf(reason)}`);
  return statusObject(401, "Unauthorized", "Unauthorized");
}

function wordsOf(reason: string): string {
  return reason === "CERT_HAS_EXPIRED"
    ? "x509: certificate has expired or is not yet valid"
    : `x509: ${reason}`;
}

/** Matches a collection path, such as `/api/v1/nodes` or `/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases`. */
const collection = /^\/(api\/v1|apis\/[^/]+\/[^/]+)(\/namespaces\/[^/]+)?\/[a-z]+$/;

function listObject(items: readonly string[]): string {
  return `{"kind":"List","apiVersion":"v1","metadata":{},"items":[${items.join(",")}]}`;
}

/** Handles POST and GET on a collection, and GET, PUT (which also creates) and DELETE on an object. */
async function onObject(store: EtcdStore, request: IncomingMessage, path: string): Promise<Reply> {
  if (!/^\/apis?\//.test(path))
    return statusObject(404, "NotFound", "the server could not find the requested resource");
  const body = await bodyOf(request);
  const key = `/registry${request.method === "POST" ? `${path}/${nameIn(body)}` : path}`;
  const missing = statusObject(404, "NotFound", `"${path}" not found`);
  switch (request.method) {
    case "POST":
      if ((await store.get(key)) !== null)
        return statusObject(409, "AlreadyExists", `"${key}" already exists`);
      await store.put(key, body);
      return { status: 201, body };
    case "PUT":
      await store.put(key, body);
      return { status: 200, body };
    case "GET": {
      if (collection.test(path)) return { status: 200, body: listObject(await store.list(key)) };
      const found = await readObject(store, path);
      return found === null ? missing : { status: 200, body: found };
    }
    case "DELETE":
      return (await store.delete(key)) ? statusObject(200, "", "") : missing;
    case undefined:
    default:
      return statusObject(405, "MethodNotAllowed", "the server does not allow this method");
  }
}

async function readObject(store: EtcdStore, path: string): Promise<string | null> {
  return (await store.get(`/registry${path}`)) ?? initialObjects[path] ?? null;
}

async function patchObject(store: EtcdStore, request: IncomingMessage, path: string): Promise<Reply> {
  let object: unknown = JSON.parse((await readObject(store, path)) ?? "{}");
  for (const { path: pointer, value } of arrayOrEmpty(JSON.parse(await bodyOf(request))).map(objectOrEmpty))
    object = withValue(object, stringOrEmpty(pointer).split("/").slice(1), value);
  const body = JSON.stringify(object);
  await store.put(`/registry${path}`, body);
  return { status: 200, body };
}

/** Applies the JSON patch operation `add`, `replace` or `remove` (RFC 6902) to nested objects. */
function withValue(target: unknown, [token, ...rest]: readonly string[], value: unknown): unknown {
  if (token === undefined) return value;
  const name = token.replaceAll("~1", "/").replaceAll("~0", "~");
  return { ...objectOrEmpty(target), [name]: withValue(objectOrEmpty(target)[name], rest, value) };
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(Buffer.from(chunk as Uint8Array));
  return Buffer.concat(chunks).toString();
}

function nameIn(body: string): string {
  const object: unknown = JSON.parse(body);
  const metadata: unknown =
    typeof object === "object" && object !== null && "metadata" in object ? object.metadata : {};
  return typeof metadata === "object" && metadata !== null && "name" in metadata ? String(metadata.name) : "";
}

/** Returns a reply whose body is a meta/v1 Status object. */
function statusObject(status: number, reason: string, message: string): Reply {
  const isDone = status < 300;
  const object = {
    kind: "Status",
    apiVersion: "v1",
    status: isDone ? "Success" : "Failure",
    reason,
    message,
    code: status,
  };
  return { status, body: JSON.stringify(object) };
}
