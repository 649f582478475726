// Tests which client certificates a listener accepts. Every request uses a new connection.
import { once } from "node:events";
import { request } from "node:https";
import { connect } from "node:net";
import { Duplex } from "node:stream";
import type { SecureContext } from "node:tls";
import { parseRequestedCaNames } from "../../core/checks/key-rotation/probe-handshake.ts";
import type { ListenerResponse } from "../../core/checks/key-rotation/probe-results.ts";
import type { CertificateTest } from "../../core/checks/key-rotation/probe-targets.ts";
import { type Endpoint, hostPort } from "../../core/model/cluster/live.ts";
import { foreignText } from "../../core/model/reason.ts";
import { track } from "../system/activities.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import { timeoutSignal } from "../system/timeout-signal.ts";
import { type Dial, tlsOver } from "./dial.ts";
import { anyCertificate } from "./presented-chain.ts";
import { buildConnectionOptions, sendHttpRequest } from "./probes.ts";
import { describeRequestError } from "./request-error.ts";

/** A reset can overtake the TLS alert of a refusal. It counts as a refusal only if it happens this many times in a row. */
const resetAttempts = 3;
const certificateAlert =
  /alert (bad certificate|unknown ca|certificate (required|unknown)|handshake failure)/i;

export interface ListenerAccess {
  readonly dial: Dial | undefined;
  readonly signal: AbortSignal | undefined;
}

/**
 * Sends the test's request with the client certificate in `secureContext`, or without one if it is null. The server is not
 * verified. It learns no secret, because a TLS client signature cannot be reused.
 */
export async function requestWithCertificate(
  { endpoint, path, headers }: CertificateTest,
  secureContext: SecureContext | null,
  { dial, signal: caller }: ListenerAccess,
): Promise<ListenerResponse> {
  const tls = secureContext === null ? anyCertificate : { rejectUnauthorized: false, secureContext };
  const { host, port } = endpoint;
  for (let attempt = 1; ; attempt += 1) {
    const deadline = timeoutSignal(getDeadlineMs("clientAuth"));
    const signal = AbortSignal.any([deadline, ...(caller ? [caller] : [])]);
    try {
      const connection = await buildConnectionOptions(endpoint, { dial, tls, signal });
      const response = await track(
        { kind: "probe", node: dial?.node, subject: hostPort(endpoint) + path },
        () => sendHttpRequest(request({ host, port, path, headers, signal, ...tls, ...connection })),
        ({ status }) => String(status),
      );
      return { form: "http", ...response };
    } catch (error) {
      const code = error instanceof Error && "code" in error ? error.code : null;
      const isReset = code === "ECONNRESET" || code === "EPIPE";
      if (isReset && attempt < resetAttempts) continue;
      const alert = error instanceof Error ? certificateAlert.exec(error.message)?.[0] : undefined;
      if (alert !== undefined) return { form: "closed", reason: foreignText(`TLS ${alert}`) };
      return { form: isReset ? "closed" : "failed", reason: describeRequestError(error, deadline) };
    }
  }
}

/**
 * Returns the subjects, as DER, of the client CAs that a listener names in its handshake. The list is empty if the listener
 * names none, requires TLS 1.3 or cannot be reached.
 */
export async function readRequestedCaNames(
  { host, port }: Endpoint,
  { dial, signal: caller }: ListenerAccess,
): Promise<readonly Uint8Array[]> {
  const signal = AbortSignal.any([timeoutSignal(getDeadlineMs("clientAuth")), ...(caller ? [caller] : [])]);
  const stream = dial
    ? await dial({ kind: "tcp", host, port }, signal).catch(() => null)
    : connect({ host, port });
  if (stream === null) return [];
  // Node.js does not expose the names, so the received bytes are recorded on their way to the TLS socket.
  const received: Buffer[] = [];
  const tap = new Duplex({
    read: () => {},
    write: (chunk: Buffer, _encoding, done) => void stream.write(chunk, () => done()),
  });
  stream.on("data", (chunk: Buffer) => {
    received.push(chunk);
    tap.push(chunk);
  });
  stream.on("error", () => {});
  stream.once("close", () => tap.push(null));
  const socket = tlsOver(tap, { ...anyCertificate, maxVersion: "TLSv1.2" });
  // etcd ends the handshake with an alert, after it has sent the names.
  await track({ kind: "probe", node: dial?.node, subject: `TLS ${hostPort({ host, port })}` }, () =>
    once(socket, "secureConnect", { signal }),
  ).catch(() => {});
  socket.destroy();
  stream.destroy();
  return parseRequestedCaNames(Buffer.concat(received));
}
