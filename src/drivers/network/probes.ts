// Probes listeners for the certificate that they serve and for their health status.
import { createHash } from "node:crypto";
import {
  request as requestPlain,
  type ClientRequest,
  type IncomingMessage,
  type RequestOptions,
} from "node:http";
import { request as requestTls } from "node:https";
import type { Duplex } from "node:stream";
import {
  connect,
  type ConnectionOptions,
  createSecureContext,
  type SecureContext,
  type TLSSocket,
} from "node:tls";
import { type Endpoint, hostPort, type ServedFacts } from "../../core/model/cluster/live.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { type Failure, bad, unknown } from "../../core/model/observation.ts";
import { makeReason } from "../../core/model/reason.ts";
import { type Certificate, parseCertificate } from "../../core/pki/certificate.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";
import { formatName, parseName } from "../../core/pki/names.ts";
import type { Probes } from "../../engine/ports/live.ts";
import { track } from "../system/activities.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import { timeoutSignal } from "../system/timeout-signal.ts";
import { type Dial, startDialTimer, tlsOver } from "./dial.ts";
import { anyCertificate, readPresentedChain } from "./presented-chain.ts";
import { classifyRequestError } from "./request-error.ts";

const bodyLimit = 4096;
const attempts = 3;

export interface ClientPair {
  readonly certificatePem: Uint8Array;
  /** The private key, which is overwritten after use. */
  readonly keyPem: Uint8Array;
}

export type ClientPairs = () => AsyncIterable<ClientPair>;

export interface ProbesOptions {
  /** The timeout of each probe in milliseconds. Connecting through `dial` has a separate timeout. */
  readonly deadlineMs?: number;
  /** Opens connections to the listeners. Defaults to connecting directly from this machine. */
  readonly dial?: Dial;
  /** Client certificates to try, in order, when a server rejects an anonymous health check. */
  readonly clients?: ClientPairs | undefined;
}

interface ProbeTransport {
  readonly deadlineMs: number;
  readonly dial: Dial | undefined;
}

export function openProbes({
  deadlineMs = getDeadlineMs("probe"),
  dial,
  clients,
}: ProbesOptions = {}): Probes {
  const transport = { deadlineMs, dial };
  return {
    served: (endpoint, signal) =>
      track(
        { kind: "probe", node: dial?.node, subject: `TLS ${hostPort(endpoint)}` },
        async () => (await retryDropped(() => readServed(endpoint, transport, signal))).served,
        ({ state }) => state,
      ),
    checkHealth: (endpoint, path, signal) =>
      track(
        { kind: "probe", node: dial?.node, subject: hostPort(endpoint) + path },
        () => findHealthProblem({ endpoint, path, clients }, transport, signal),
        (problem) => problem?.state ?? "healthy",
      ),
  };
}

let anonymousContext: SecureContext | undefined;

/** Returns the TLS context that all probes without a client certificate share. It has no CA, key or session. */
function getAnonymousContext(): SecureContext {
  return (anonymousContext ??= createSecureContext({ ca: [], minVersion: "TLSv1.2" }));
}

interface Attempt {
  /** The connection was closed before a response arrived. */
  readonly isDropped?: boolean;
}

/** Repeats a probe whose connection was dropped. The next one shows whether the server has exited, or is still running. */
async function retryDropped<T extends Attempt>(probe: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    const result = await probe();
    if (result.isDropped !== true || attempt === attempts) return result;
  }
}

function isDropped(error: unknown): boolean {
  return error instanceof Error && "code" in error && (error.code === "ECONNRESET" || error.code === "EPIPE");
}

interface ServedResult extends Attempt {
  readonly served: ServedFacts;
}

async function readServed(
  { host, port, serverName }: Endpoint,
  { deadlineMs, dial }: ProbeTransport,
  signal: AbortSignal | undefined,
): Promise<ServedResult> {
  if (signal?.aborted === true) return { served: unknown(makeReason("probe-interrupted")) };
  const options: ConnectionOptions = {
    // The caller compares the certificate with the expected one.
    ...anyCertificate,
    secureContext: getAnonymousContext(),
    ...(serverName === null ? {} : { servername: serverName }),
  };
  try {
    const stream = dial && (await reach(dial, { host, port }, signal));
    const deadline = timeoutSignal(deadlineMs);
    const either = AbortSignal.any([deadline, ...(signal ? [signal] : [])]);
    const socket = stream ? tlsOver(stream, options) : connect({ host, port, ...options });
    return await leafShown(socket, { deadline, either });
  } catch (error) {
    const isOver: boolean = signal?.aborted ?? false;
    if (isOver) return { served: unknown(makeReason("probe-interrupted")) };
    if (!isAppError(error)) throw error;
    return { served: classifyRequestError(error) };
  }
}

/**
 * Connects through `dial` with a separate timeout, so that a slow link or a busy machine does not make the listener seem
 * unhealthy. Rejects with the error of `dial`, or with `endpoint-unreachable` (reason `timeout`).
 */
async function reach(
  dial: Dial,
  { host, port }: Pick<Endpoint, "host" | "port">,
  signal: AbortSignal | undefined,
): Promise<Duplex> {
  const timer = startDialTimer(dial, getDeadlineMs("dial"));
  try {
    return await dial(
      { kind: "tcp", host, port },
      AbortSignal.any([timer.signal, ...(signal ? [signal] : [])]),
    );
  } catch (error) {
    if (!timer.signal.aborted) throw error;
    const params = {
      endpoint: `${host}:${port}`,
      reason: "timeout",
      detail: makeReason("connect-timed-out"),
    } as const;
    throw new AppError("endpoint-unreachable", params, error instanceof Error ? { cause: error } : undefined);
  } finally {
    timer.stop();
  }
}

async function leafShown(
  socket: TLSSocket,
  { deadline, either }: { readonly deadline: AbortSignal; readonly either: AbortSignal },
): Promise<ServedResult> {
  // The deadline covers the whole handshake, so a server that sends bytes slowly also times out.
  const interrupt = (): void => void socket.destroy(new Error("interrupted"));
  either.addEventListener("abort", interrupt, { once: true });
  try {
    const [leaf = new Uint8Array()] = await readPresentedChain(socket);
    return { served: factsOf(leaf) };
  } catch (error) {
    return { served: classifyRequestError(error, deadline), isDropped: isDropped(error) };
  } finally {
    either.removeEventListener("abort", interrupt);
    socket.destroy();
  }
}

function factsOf(der: Uint8Array): ServedFacts {
  const leaf = leafOf(der);
  if (leaf === null) return bad(makeReason("peer-certificate-unparsable"));
  return {
    state: "served",
    serialHex: leaf.serialHex,
    notAfter: leaf.notAfter,
    certificateSha256: sha256Hex(leaf.der),
    spkiSha256: createHash("sha256").update(leaf.spkiDer).digest("hex"),
    subject: formatName(parseName(leaf.subjectDer)),
  };
}

/** Parses a served certificate, or returns null if it is malformed. OpenSSL can accept certificates that this parser rejects. */
function leafOf(der: Uint8Array): Certificate | null {
  try {
    return parseCertificate(new Uint8Array(der));
  } catch (error) {
    if (!isAppError(error)) throw error;
    return null;
  }
}

interface HealthRequest {
  readonly endpoint: Endpoint;
  readonly path: string;
  /** Holds the client certificate; absent for an anonymous request. */
  readonly secureContext?: SecureContext;
}

/**
 * Returns why an endpoint is unhealthy, or null if it responds with 200. An API server with `--anonymous-auth=false` responds
 * with 401 before it runs any check, even without etcd, so the request is repeated with each client certificate until one is
 * accepted.
 */
async function findHealthProblem(
  { clients, ...request }: HealthRequest & Pick<ProbesOptions, "clients">,
  transport: ProbeTransport,
  signal: AbortSignal | undefined,
): Promise<Failure | null> {
  let result = await retryDropped(() => checkHealth(request, transport, signal));
  if (!result.isRejected || clients === undefined || request.endpoint.scheme !== "https")
    return result.problem;
  for await (const pair of clients()) {
    const secureContext = loadPair(pair);
    if (secureContext !== null)
      result = await retryDropped(() => checkHealth({ ...request, secureContext }, transport, signal));
    if (!result.isRejected) break;
  }
  return result.problem;
}

/** Returns null when OpenSSL cannot use the pair, for example because the key does not match. */
function loadPair({ certificatePem, keyPem }: ClientPair): SecureContext | null {
  const key = Buffer.from(keyPem.buffer, keyPem.byteOffset, keyPem.byteLength);
  try {
    return createSecureContext({ cert: Buffer.from(certificatePem), key, ca: [] });
  } catch {
    return null;
  } finally {
    key.fill(0);
  }
}

interface HealthResult extends Attempt {
  readonly problem: Failure | null;
  readonly isRejected: boolean;
}

async function checkHealth(
  request: HealthRequest,
  { deadlineMs, dial }: ProbeTransport,
  signal: AbortSignal | undefined,
): Promise<HealthResult> {
  const { endpoint, path } = request;
  let deadline: AbortSignal | undefined;
  try {
    const stream = dial && (await reach(dial, endpoint, signal));
    deadline = timeoutSignal(deadlineMs);
    const either = AbortSignal.any([deadline, ...(signal ? [signal] : [])]);
    const { status, body } = await get(stream && (async () => stream), request, either);
    if (status === 401 || status === 403)
      return {
        problem: unknown(makeReason("no-client-accepted", { request: path, status })),
        isRejected: true,
      };
    if (status === 200) return { problem: null, isRejected: false };
    const response = `${status}${firstFailedCheck(body)}`;
    const reason = makeReason("unexpected-response", { request: path, response });
    // A throttled request has run no check.
    return { problem: status === 429 ? unknown(reason) : bad(reason), isRejected: false };
  } catch (error) {
    const failure = classifyRequestError(error, deadline);
    return {
      problem: { ...failure, reason: makeReason("no-response", { request: path, cause: failure.reason }) },
      isRejected: false,
      isDropped: isDropped(error),
    };
  }
}

/** Extracts the first failed check from a `/readyz` or `/healthz` response, such as `[-]etcd failed: reason withheld`. */
function firstFailedCheck(body: string): string {
  const line = body.split("\n").find((text) => text.startsWith("[-]")) ?? body.split("\n")[0] ?? "";
  return line === "" ? "" : `: ${line.slice(0, 200)}`;
}

async function get(
  dial: Dial | undefined,
  { endpoint: { scheme, host, port }, path, secureContext }: HealthRequest,
  signal: AbortSignal,
): Promise<ProbeResponse> {
  // The server is not verified, because its certificate may have expired. It learns no secret: a TLS client signature cannot be
  // reused.
  const tls = { rejectUnauthorized: false, secureContext: secureContext ?? getAnonymousContext() };
  const options: RequestOptions = {
    host,
    port,
    path,
    signal,
    ...(await buildConnectionOptions({ host, port }, { dial, tls, signal }, scheme)),
  };
  return sendHttpRequest(scheme === "https" ? requestTls({ ...options, ...tls }) : requestPlain(options));
}

/**
 * Returns the Node.js request options for a dedicated connection, which is opened directly or through `dial`. Rejects if `dial`
 * fails.
 */
export async function buildConnectionOptions(
  { host, port }: Pick<Endpoint, "host" | "port">,
  {
    dial,
    tls,
    signal,
  }: { readonly dial: Dial | undefined; readonly tls: ConnectionOptions; readonly signal: AbortSignal },
  scheme: Endpoint["scheme"] = "https",
): Promise<Pick<RequestOptions, "agent" | "createConnection">> {
  if (!dial) return { agent: false };
  const stream = await dial({ kind: "tcp", host, port }, signal);
  return { createConnection: () => (scheme === "https" ? tlsOver(stream, tls) : stream) };
}

export interface ProbeResponse {
  readonly status: number;
  readonly body: string;
}

/** Sends the request and returns the status and the first `limit` characters of the body. The rest is read and discarded. */
export function sendHttpRequest(
  request: ClientRequest,
  body?: string,
  limit = bodyLimit,
): Promise<ProbeResponse> {
  return new Promise((resolve, reject) => {
    request.once("error", reject);
    request.once("response", (response: IncomingMessage) => {
      let text = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => {
        if (text.length < limit) text += chunk.slice(0, limit - text.length);
      });
      response.once("end", () => resolve({ status: response.statusCode ?? 0, body: text }));
      response.once("error", reject);
    });
    request.end(body);
  });
}
