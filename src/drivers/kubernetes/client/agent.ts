// HTTP agents that keep their connections alive, and can open them through a tunnel or a proxy.
import { Agent as PlainAgent } from "node:http";
import { Agent, type RequestOptions } from "node:https";
import type { Duplex } from "node:stream";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { type Dial, tlsOver } from "../../network/dial.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { timeoutSignal } from "../../system/timeout-signal.ts";

/** Proxies and firewalls drop idle connections. Closing them first keeps a write from using a dead one. */
const idleMs = 30_000;

/** Creates a keep-alive agent that connects with `dial`, if given. Destroying it also cancels the pending dials. */
export function agentOver(dial: Dial | undefined, tls: ConnectionOptions = {}): Agent {
  return withDial(new Agent({ ...tls, keepAlive: true, timeout: idleMs }), dial, startTls);
}

/** Creates a keep-alive agent for HTTP without TLS that connects with `dial`, if given. */
export function plainAgentOver(dial: Dial | undefined): PlainAgent {
  return withDial(new PlainAgent({ keepAlive: true, timeout: idleMs }), dial, (stream) => stream);
}

function withDial<T extends PlainAgent>(
  agent: T,
  dial: Dial | undefined,
  start: (stream: Duplex, options: ConnectionOptions) => Duplex,
): T {
  if (!dial) return agent;
  type Done = (error: unknown, socket?: unknown) => void;
  const dials = new Set<AbortController>();
  const createConnection = (options: RequestOptions, done: Done): void => {
    const place = { kind: "tcp", host: options.host ?? "", port: Number(options.port) } as const;
    const pending = new AbortController();
    dials.add(pending);
    dial(place, AbortSignal.any([pending.signal, timeoutSignal(getDeadlineMs("dial"))]))
      .finally(() => dials.delete(pending))
      .then((stream) => start(stream, options as ConnectionOptions))
      .then((socket) => done(null, socket), done);
  };
  const destroy = (): void => {
    for (const pending of dials) pending.abort();
    PlainAgent.prototype.destroy.call(agent);
  };
  return Object.assign(agent, { createConnection, destroy });
}

/** Starts TLS on a stream. Closes the stream if OpenSSL rejects the credentials, such as a key of another certificate. */
function startTls(stream: Duplex, options: ConnectionOptions): TLSSocket {
  try {
    return tlsOver(stream, options);
  } catch (error) {
    stream.destroy();
    throw error;
  }
}
