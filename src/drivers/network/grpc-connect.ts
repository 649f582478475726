// Opens the socket for a gRPC connection: TLS (optionally with pinned keys), plain TCP or a Unix socket. Sends no request.
import { createHash, X509Certificate } from "node:crypto";
import { connect as connectPlain, isIP, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import {
  checkServerIdentity,
  connect as connectTls,
  type ConnectionOptions,
  createSecureContext,
  type SecureContext,
  type TLSSocket,
} from "node:tls";
import { AppError, isAppError, errorMessage } from "../../core/model/errors.ts";
import type { EndpointFault } from "../../core/model/faults.ts";
import { type Reason, foreignText, makeReason, toThrownReason } from "../../core/model/reason.ts";
import { type Dial, tlsOver } from "./dial.ts";
import { shortenTlsMessage } from "./tls-message.ts";

/** The address of a gRPC server, with the TLS settings and client credentials for it. */
export type GrpcTarget =
  | {
      readonly kind: "tls";
      readonly host: string;
      readonly port: number;
      /** The name or IP address that the server's certificate must have, if it differs from `host`, as with a tunnel. */
      readonly serverName?: string;
      readonly certificatePem?: string | Uint8Array;
      readonly keyPem?: string | Uint8Array;
      /** The trusted CA bundle. Default: that of Node.js. */
      readonly caPem?: string | Uint8Array;
      /**
       * Pinned SHA-256 hashes of the server's SubjectPublicKeyInfo, in hex, optionally prefixed with `SHA256:`. If there are any,
       * they replace the checks of name, chain and dates: an expired certificate with a pinned key is accepted, other keys are
       * not.
       */
      readonly pinnedSpkiSha256?: readonly string[];
      /** With pinned keys, also accepts a certificate that one of these CAs signed for the server's name, ignoring its dates. */
      readonly issuersPem?: Uint8Array;
    }
  | { readonly kind: "unix"; readonly path: string }
  | { readonly kind: "plain"; readonly host: string; readonly port: number };

type TlsTarget = Extract<GrpcTarget, { kind: "tls" }>;

/** Formats a target as a URL: `https://10.0.0.1:2379`, `unix:///run/containerd/containerd.sock`. */
export function formatGrpcEndpoint(target: GrpcTarget): string {
  switch (target.kind) {
    case "unix":
      return `unix://${target.path}`;
    case "plain":
      return `http://${formatAuthorityHeader(target)}`;
    case "tls":
      return `https://${formatAuthorityHeader(target)}`;
  }
}

/** Returns the value of the `:authority` header. grpc-go rejects a path there, so a Unix socket is `localhost`. */
export function formatAuthorityHeader(target: GrpcTarget): string {
  if (target.kind === "unix") return "localhost";
  return `${isIP(target.host) === 6 ? `[${target.host}]` : target.host}:${target.port}`;
}

interface LoadedKey {
  readonly certificatePem: TlsTarget["certificatePem"];
  readonly caPem: TlsTarget["caPem"];
  readonly context: SecureContext;
}

/** Loading a key pair costs more than a handshake, so connections share it for as long as the caller keeps the key's bytes. */
const loadedKeys = new WeakMap<Uint8Array, LoadedKey>();

function loadContext(target: TlsTarget): SecureContext {
  const { certificatePem, keyPem } = target;
  // Pinned keys make the public CAs unnecessary, which take a long time to load.
  const caPem = target.caPem ?? (pinsOf(target) === null ? undefined : "");
  const loaded = typeof keyPem === "object" ? loadedKeys.get(keyPem) : undefined;
  if (loaded && loaded.certificatePem === certificatePem && loaded.caPem === caPem) return loaded.context;
  const context = createSecureContext({
    ...(certificatePem === undefined ? {} : { cert: Buffer.from(certificatePem) }),
    ...(keyPem === undefined ? {} : { key: Buffer.from(keyPem) }),
    ...(caPem === undefined ? {} : { ca: caPem === "" ? [] : Buffer.from(caPem) }),
  });
  if (typeof keyPem === "object") loadedKeys.set(keyPem, { certificatePem, caPem, context });
  return context;
}

function tlsOptionsOf(target: TlsTarget): ConnectionOptions {
  const name = target.serverName ?? target.host;
  return {
    secureContext: loadContext(target),
    // An IP address must not be sent as SNI (RFC 6066, section 3).
    ...(isIP(name) === 0 ? { servername: name } : {}),
    checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate),
    rejectUnauthorized: pinsOf(target) === null,
  };
}

function pinsOf({ pinnedSpkiSha256 = [] }: TlsTarget): ReadonlySet<string> | null {
  if (pinnedSpkiSha256.length === 0) return null;
  return new Set(pinnedSpkiSha256.map((pin) => pin.replace(/^sha256:/i, "").toLowerCase()));
}

/** Checks the server's key against the pins. Returns null if it is accepted, otherwise a description of the key. */
function pinFault(target: TlsTarget, socket: TLSSocket): Reason | null {
  const pins = pinsOf(target);
  if (!pins) return null;
  const certificate = socket.getPeerX509Certificate();
  if (!certificate) return makeReason("peer-certificate-missing");
  const spki = certificate.publicKey.export({ type: "spki", format: "der" });
  const found = createHash("sha256").update(spki).digest("hex");
  return pins.has(found) || isIssued(target, certificate) ? null : foreignText(`SHA256:${found}`);
}

/** Checks the certificate against `issuersPem`. A server that has not loaded its renewed files still presents its old key. */
function isIssued({ issuersPem, serverName, host }: TlsTarget, certificate: X509Certificate): boolean {
  if (issuersPem === undefined) return false;
  const name = serverName ?? host;
  if (!(isIP(name) === 0 ? certificate.checkHost(name) : certificate.checkIP(name))) return false;
  const blocks = Buffer.from(issuersPem)
    .toString("latin1")
    .match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  return (blocks ?? []).some((pem) => {
    const issuer = new X509Certificate(pem);
    return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
  });
}

export interface ConnectOptions {
  /** The ALPN protocol. Default `h2`. */
  readonly protocol?: "h2" | "http/1.1";
  /** How to connect. Default: from this machine. */
  readonly dial?: Dial | undefined;
}

/**
 * Connects to a target and completes any TLS handshake, without sending data.
 * @throws AppError `endpoint-unreachable`, the errors of `dial`; the signal's reason if aborted
 */
export async function connectSocket(
  target: GrpcTarget,
  signal: AbortSignal,
  { protocol = "h2", dial }: ConnectOptions = {},
): Promise<Duplex> {
  signal.throwIfAborted();
  if (dial) return connectThrough(dial, target, { signal, protocol });
  const socket = startConnecting(target, protocol);
  try {
    await established(socket, target.kind === "tls" ? "secureConnect" : "connect", signal);
    if (target.kind === "tls") refuseOtherKeys(target, socket as TLSSocket);
    return socket;
  } catch (error) {
    socket.destroy();
    if (signal.aborted) throw signal.reason;
    throw error instanceof AppError ? error : unreachable(target, error);
  }
}

async function connectThrough(
  dial: Dial,
  target: GrpcTarget,
  { signal, protocol }: { readonly signal: AbortSignal; readonly protocol: string },
): Promise<Duplex> {
  const { kind } = target;
  const place = kind === "unix" ? target : { kind: "tcp" as const, host: target.host, port: target.port };
  const stream = await dial(place, signal).catch((error: unknown) => {
    if (signal.aborted) throw signal.reason;
    if (!isAppError(error, "endpoint-unreachable")) throw error;
    throw new AppError(
      error.code,
      { ...error.params, endpoint: formatGrpcEndpoint(target) },
      { cause: error },
    );
  });
  if (kind !== "tls") return stream;
  let secure: TLSSocket | null = null;
  try {
    secure = tlsOver(stream, { ...tlsOptionsOf(target), ALPNProtocols: [protocol] });
    await established(secure, "secureConnect", signal);
    refuseOtherKeys(target, secure);
    return secure;
  } catch (error) {
    secure?.destroy();
    stream.destroy();
    if (signal.aborted) throw signal.reason;
    throw error instanceof AppError ? error : unreachable(target, error);
  }
}

function startConnecting(target: GrpcTarget, protocol: string): Socket {
  switch (target.kind) {
    case "unix":
      return connectPlain({ path: target.path });
    case "plain":
      return connectPlain({ host: target.host, port: target.port });
    case "tls":
      return startTls(target, protocol);
  }
}

function startTls(target: TlsTarget, protocol: string): TLSSocket {
  try {
    return connectTls({
      ...tlsOptionsOf(target),
      host: target.host,
      port: target.port,
      ALPNProtocols: [protocol],
    });
  } catch (error) {
    // The key pair or bundle cannot be loaded. OpenSSL's message says which, and never includes their content.
    throw unreachable(target, error);
  }
}

function established(socket: Socket, event: string, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const stop = () => reject(signal.reason as Error);
    const settle = (callback: () => void) => {
      signal.removeEventListener("abort", stop);
      callback();
    };
    signal.addEventListener("abort", stop, { once: true });
    socket.once(event, () => settle(resolve));
    socket.on("error", (error) => settle(() => reject(error)));
    socket.once("close", () => settle(() => reject(new Error("closed during the handshake"))));
  });
}

function refuseOtherKeys(target: TlsTarget, socket: TLSSocket): void {
  const fault = pinFault(target, socket);
  if (fault === null) return;
  throw new AppError("endpoint-unreachable", {
    endpoint: formatGrpcEndpoint(target),
    reason: "key-not-pinned",
    detail: fault,
  });
}

/** Converts a system or TLS error to `endpoint-unreachable`. */
export function unreachable(target: GrpcTarget, cause: unknown): AppError<"endpoint-unreachable"> {
  const params = {
    endpoint: formatGrpcEndpoint(target),
    reason: faultOf(cause),
    detail: toThrownReason(cause, detailOf(cause)),
  };
  return new AppError("endpoint-unreachable", params, { cause });
}

function codeOf(error: unknown): string {
  const code = (error as { readonly code?: unknown } | null)?.code;
  return typeof code === "string" ? code : "";
}

function detailOf(error: unknown): string {
  const message = errorMessage(error);
  return message === "" ? codeOf(error) : shortenTlsMessage(message);
}

const faults: readonly (readonly [RegExp, EndpointFault])[] = [
  [/^ECONNREFUSED$/, "refused"],
  [/^(ENOENT|ENOTSOCK|EACCES|EPERM)$/, "no-socket"],
  [/^(ENOTFOUND|EAI_AGAIN|EAI_NODATA)$/, "no-such-host"],
  [/^(EHOSTUNREACH|ENETUNREACH|EHOSTDOWN|ENETDOWN)$/, "no-route"],
  [/^ETIMEDOUT$/, "timeout"],
  [/^CERT_HAS_EXPIRED$/, "server-expired"],
  [/^ERR_TLS_CERT_ALTNAME_INVALID$/, "server-name"],
  [
    /^(UNABLE_TO_|SELF_SIGNED_|DEPTH_ZERO_|CERT_|INVALID_CA|INVALID_PURPOSE|PATH_LENGTH_|HOSTNAME_)/,
    "server-untrusted",
  ],
  [
    /ALERT_(BAD_CERTIFICATE|UNSUPPORTED_CERTIFICATE|CERTIFICATE_\w+|UNKNOWN_CA|ACCESS_DENIED|HANDSHAKE_FAILURE)|ALERT_.*CERTIFICATE_REQUIRED/,
    "client-refused",
  ],
  [/ALERT_NO_APPLICATION_PROTOCOL|ERR_HTTP2_ERROR|ERR_SSL_WRONG_VERSION_NUMBER|ERR_SSL_PACKET/, "not-http2"],
  [/^NOT_GRPC$/, "not-grpc"],
  [/^(ERR_OSSL_|ERR_CRYPTO_|ERR_SSL_\w*(MISMATCH|KEY_TOO_SMALL|MD_TOO_WEAK))/, "pair-unusable"],
];

function faultOf(error: unknown): EndpointFault {
  const code = codeOf(error);
  return faults.find(([pattern]) => pattern.test(code))?.[1] ?? "closed";
}
