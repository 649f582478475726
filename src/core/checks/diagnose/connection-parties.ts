// Determines from a log line which end of a TLS connection wrote it, which end rejected the handshake, and who the peer is.
import type { LogLine, CertificateSide, Service, SymptomParams } from "../../model/checks/diagnosis.ts";

/**
 * Control-plane ports. 4001 is etcd's legacy port, 8443 is minikube's, 6444 and 9345 are k3s' and RKE2's, and 16443 is MicroK8s'.
 */
const ownPorts: ReadonlySet<number> = new Set([
  2379, 2380, 4001, 6443, 6444, 8443, 9345, 10250, 10257, 10259, 16443,
]);

/** Matches lines that a server logs about an incoming connection. */
export const serverLinePattern =
  /TLS handshake error from|rejected connection|Unable to authenticate the request|client SSL certificate|client didn't provide a certificate|verify(?:ing)? client(?:'s)? certificate|verifying certificate SN=/;

/** Matches a TLS alert, which means that the other end rejected the handshake. */
const isAlert =
  /remote error|SSL alert number|tlsv1 alert|sslv3 alert|alert (?:bad|unknown|certificate|unsupported)|Received fatal alert/i;

function sideOf({ message }: LogLine): CertificateSide | null {
  if (serverLinePattern.test(message)) return isAlert.test(message) ? "served" : "client";
  if (isAlert.test(message)) return "own";
  return findDestination(message) === null &&
    !/^Unable to connect to the server|dialing backend/.test(message)
    ? null
    : "dialled";
}

interface ConnectionTarget {
  readonly host: string;
  readonly port: number;
  readonly path: string;
}

/** Returns the destination of the connection if the line names it. Of several URLs, the last is closest to the error. */
function findDestination(message: string): ConnectionTarget | null {
  const urls = [
    ...message.matchAll(
      /(?<!\b(?:see|visit|here|refer to|details|information):? )(?:https|wss):\/\/(\[[0-9a-f:.]+\]|[\w.-]+)(?::(\d{1,5}))?(\/[^\s"'?]*)?/gi,
    ),
  ];
  const url = urls.at(-1);
  if (url) return { host: url[1] ?? "", port: Number(url[2] ?? 443), path: url[3] ?? "" };
  const pool = /HTTPSConnectionPool\(host='([^']+)', port=(\d{1,5})\)(?:.*?with url: (\/[^\s?]*))?/.exec(
    message,
  );
  if (pool) return { host: pool[1] ?? "", port: Number(pool[2]), path: pool[3] ?? "" };
  const dial =
    /(?:(?:dial tcp|connect(?:ing)? to|connection to the server|handshaking to upstream.*upstream:) "?|etcd-endpoints:\/\/\w+\/)(\[[0-9a-f:.]+\]|[\w.-]+):(\d{1,5})/i.exec(
      message,
    );
  // gRPC and other libraries format the server's address in many ways. A well-known port or a Service name identifies the address.
  const known =
    dial ??
    /(\[[0-9a-f:]+\]|localhost|[\w-]+(?:\.[\w-]+)+):(2379|2380|6443|10250|10257|10259)\b/.exec(message) ??
    /([\w-]+\.[\w-]+\.svc[\w.-]*):(\d{1,5})\b/.exec(message);
  return known ? { host: known[1] ?? "", port: Number(known[2]), path: "" } : null;
}

/** Returns the host and port that the program that wrote the log line connected to. */
export function parseTargetServer({ message }: LogLine): Pick<SymptomParams, "target" | "port"> {
  const destination = findDestination(message);
  if (destination !== null) return { target: destination.host, port: destination.port };
  // The backend of `kubectl exec` and `logs` is a kubelet.
  return message.includes("dialing backend") ? { port: 10_250 } : {};
}

/** Returns the client's IP address, without the port. */
function peerOf({ message }: LogLine): string | undefined {
  const [, six, four] =
    /(?:TLS handshake error from|rejected connection(?: from| on)?|remote-addr=|client: ?) ?"?(?:remote-addr=)?(?:\[([0-9a-f:]+)\]|(\d+\.\d+\.\d+\.\d+))/i.exec(
      message,
    ) ?? [];
  return six ?? four;
}

/** Returns the service that a line is about, or null if it concerns the control plane or names no other party. */
export function identifyService(line: LogLine): Service | null {
  const { message } = line;
  const destination = findDestination(message);
  const address = destination === null ? null : `${destination.host}:${destination.port}`;
  const known = kinds.find(({ pattern }) => pattern.test(message));
  if (known)
    return { kind: known.kind, address: address ?? addressIn(known, message), name: nameIn(known, message) };
  if (destination === null) {
    // etcd names a member that it connects to by its ID alone.
    const member = /(?:remote-peer-id=|health check for peer |failed to dial )([0-9a-f]{12,16})\b/.exec(
      message,
    )?.[1];
    return member === undefined || isAlert.test(message)
      ? null
      : { kind: "etcd-member", address, name: member };
  }
  // The API server's gRPC connections go to etcd, whatever its port is.
  const isEtcd = line.component === "kube-apiserver" && message.includes("addrConn.createTransport");
  if (isEtcd || isControlPlane(destination)) return null;
  return { kind: "service", address, name: null };
}

interface Kind {
  readonly kind: Service["kind"];
  readonly pattern: RegExp;
  /** A pattern that captures the service's name. */
  readonly name?: RegExp;
  /** A pattern that captures the service's host, with an optional port. */
  readonly host?: RegExp;
}

const kinds: readonly Kind[] = [
  {
    kind: "webhook",
    pattern: /calling(?: \w+)* webhook|conversion webhook|webhook.{0,60}failed|failed to call webhook/i,
    name: /webhook(?: for)? "?([\w.-]+\.[\w.-]+)/,
  },
  {
    kind: "registry",
    pattern:
      /pull(?:ing)?(?: and unpack)? image|ErrImagePull|ImagePullBackOff|failed to resolve (?:reference|image)|\/v2\/[\w./-]*(?:manifests|blobs)\/|https:\/\/[^\s/]+\/v[12]\/(?:_ping)?["\s:]|docker login|tryLoginWithRegHost/i,
    host: /image:? "?((?:[\w-]+\.)+[\w-]+(?::\d+)?|localhost(?::\d+)?)\//,
  },
  // kine connects k3s and RKE2 to an SQL database.
  { kind: "datastore", pattern: /building kine|starting kine backend|creating storage endpoint/ },
  { kind: "oidc", pattern: /\boidc\b|openid-configuration/i },
  {
    kind: "aggregated-api",
    pattern:
      /APIService|available_controller|failing or missing response from|FailedDiscoveryCheck|AggregationController/,
    name: /\b(v\d\w*\.[\w-]+(?:\.[\w-]+)+)/,
  },
  {
    kind: "proxy",
    pattern:
      /client SSL certificate|SSL handshaking to upstream|No required SSL certificate was sent|upstream SSL certificate/i,
  },
  {
    kind: "page",
    // curl prints the same codes after "NSS error".
    pattern:
      /NET::ERR_CERT_|ERR_CERT_\w+|(?<!NSS error -\d+ \()(?:SEC_ERROR_|SSL_ERROR_BAD_CERT_DOMAIN)|MOZILLA_PKIX_ERROR/,
    host: /(?:from|visit|proves? that it is|从) ?"?((?:[\w-]+\.)+[\w-]+(?::\d+)?)/,
  },
];

function nameIn({ name }: Kind, message: string): string | null {
  return name?.exec(message)?.[1] ?? null;
}

function addressIn({ host }: Kind, message: string): string | null {
  const found = host?.exec(message)?.[1];
  if (found === undefined) return null;
  return /:\d+$/.test(found) ? found : `${found}:443`;
}

/** Recognizes a control-plane destination by host, port or request path. An API server may listen on any port. */
function isControlPlane({ host, port, path }: ConnectionTarget): boolean {
  if (/^kubernetes(?:\.default\b|$)/.test(host)) return true;
  if (/\.svc\b/.test(host)) return false;
  if (/^\/(?:cacerts$|v1-(?:k3s|rke2)\/)/.test(path)) return true;
  return (
    ownPorts.has(port) ||
    /^\/(?:api|api\/v1(?:\/.*)?|(?:apis|healthz|readyz|livez|version|openapi)(?:\/.*)?)$/.test(path)
  );
}

/** Extracts the information that a log line contains about the client and the server of a connection, such as addresses and ports. */
export function parseConnectionParties(line: LogLine): SymptomParams {
  const [peer, side, service] = [peerOf(line), sideOf(line), identifyService(line)];
  return {
    ...parseTargetServer(line),
    ...(peer === undefined ? {} : { peer }),
    ...(side === null ? {} : { side }),
    ...(service === null ? {} : { service }),
  };
}
