// Fetches the certificate chain that a listener presents. Performs a TLS handshake and sends no request.
import { isIP } from "node:net";
import { connect } from "node:tls";
import { type Endpoint, hostPort } from "../../core/model/cluster/live.ts";
import { AppError } from "../../core/model/errors.ts";
import { track } from "../system/activities.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import { TimeoutError } from "../system/timeout-error.ts";
import { unreachable } from "./grpc-connect.ts";
import { anyCertificate, readPresentedChain } from "./presented-chain.ts";

/**
 * Returns the served certificates as DER, leaf first. `serverName` is sent as SNI (RFC 6066) and defaults to the host unless that
 * is an IP address.
 * @throws AppError endpoint-unreachable
 */
export async function fetchServedChain(
  { host, port, serverName }: Pick<Endpoint, "host" | "port" | "serverName">,
  { deadlineMs = getDeadlineMs("handshake") }: { readonly deadlineMs?: number } = {},
): Promise<readonly Uint8Array[]> {
  const name = serverName ?? (isIP(host) === 0 ? host : null);
  const socket = connect({
    host,
    port,
    ...anyCertificate,
    minVersion: "TLSv1",
    ciphers: "DEFAULT@SECLEVEL=0",
    ...(name === null ? {} : { servername: name }),
  });
  const timer = setTimeout(() => socket.destroy(new TimeoutError()), deadlineMs);
  try {
    return await track({ kind: "probe", subject: `TLS ${hostPort({ host, port })}` }, () =>
      readPresentedChain(socket),
    );
  } catch (error) {
    const { code, params } = unreachable({ kind: "tls", host, port }, error);
    const isPlain = /^ERR_SSL_(WRONG_VERSION|PACKET)/.test((error as NodeJS.ErrnoException).code ?? "");
    throw new AppError(code, isPlain ? { ...params, reason: "not-tls" } : params, { cause: error });
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}
