// The certificates that a server shows in its handshake. INPUTS: a socket that is connecting.
import type { ConnectionOptions, DetailedPeerCertificate, TLSSocket } from "node:tls";

/** Longer than any chain of a cluster; a server may show what it likes. */
const mostCertificates = 20;

/** Any certificate is an answer. No anchors of Node's own: they would be added to the chain as if they had been sent. */
export const anyCertificate = { rejectUnauthorized: false, ca: [] } as const satisfies ConnectionOptions;

/**
 * DER of the leaf and of what was sent to lead upwards from it, in that order; at least the leaf. A server that wants a client
 * certificate shows its own first, and that is all that is wanted of it: with TLS 1.2 it breaks off the handshake then, with TLS 1.3
 * only afterwards. Rejects with the socket's error. Opened with `anyCertificate`; the socket is the caller's to end.
 */
export function chainShown(socket: TLSSocket): Promise<readonly Uint8Array[]> {
  return new Promise((resolve, reject) => {
    const end = (error: Error): void => {
      const chain = chainOf(socket);
      if (chain.length > 0) resolve(chain);
      else reject(error);
    };
    socket.once("secureConnect", () => end(new Error("no certificate is presented")));
    socket.once("error", end);
    const closed = Object.assign(new Error("closed during the handshake"), { code: "ECONNRESET" });
    socket.once("close", () => end(closed));
  });
}

function chainOf(socket: TLSSocket): readonly Uint8Array[] {
  const chain: Uint8Array[] = [];
  let next: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  // Who has no issuer there is said to have issued himself.
  for (let last; next?.raw !== undefined && next !== last && chain.length < mostCertificates;) {
    chain.push(new Uint8Array(next.raw));
    [last, next] = [next, next.issuerCertificate];
  }
  return chain;
}
