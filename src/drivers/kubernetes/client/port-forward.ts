// Port forwarding to a pod over a WebSocket, which kubelets of every version support
// (pkg/kubelet/server/portforward/websocket.go).
//
// A message is a channel byte followed by bytes. Channel 0 carries data and channel 1 errors. Each channel starts with the port
// number in two bytes.
import { Duplex } from "node:stream";
import { AppError } from "../../../core/model/errors.ts";
import { type Reason, foreignText, makeReason } from "../../../core/model/reason.ts";
import type { ApiConnection } from "./api-connection.ts";
import type { Upgraded } from "./http-responses.ts";
import { acceptAnyHeaders } from "./transport.ts";
import { attachWebSocket, websocketHandshake } from "./websocket.ts";

export interface PodPort {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
}

const protocol = "v4.channel.k8s.io";
const channels = { data: 0, error: 1 } as const;
const portBytes = 2;
const messageBytes = 32 * 1024;

/**
 * Opens a port-forward stream to a port in a pod. Bytes written before `end()` are delivered. The protocol has no half-close, so
 * the peer sees the end of the data only when the stream is destroyed. If nothing listens on the port, the returned stream fails
 * with `endpoint-unreachable`.
 * @throws AppError `endpoint-unreachable`, `api-refused`; the signal's reason, which also destroys an open stream
 */
export async function connectToPod(api: ApiConnection, pod: PodPort, signal: AbortSignal): Promise<Duplex> {
  const { headers, accept } = websocketHandshake(protocol);
  const path = `/api/v1/namespaces/${pod.namespace}/pods/${pod.name}/portforward`;
  // A GET has the verb `get`; later versions also require `create`. Kubelets and runtimes return 406 if JSON is requested.
  const request = {
    verb: "get",
    path,
    query: { ports: String(pod.port) },
    headers: { ...headers, ...acceptAnyHeaders },
  };
  const upgraded = await api.upgrade(request, { signal });
  const responseHeaders = upgraded.response.headers;
  if (
    responseHeaders["sec-websocket-accept"] !== accept ||
    responseHeaders["sec-websocket-protocol"] !== protocol
  ) {
    upgraded.socket.destroy();
    throw failure(pod, makeReason("port-forward-response-invalid"));
  }
  const stream = streamOver(upgraded, pod);
  const stop = (): void => void stream.destroy(signal.reason as Error);
  signal.addEventListener("abort", stop, { once: true });
  stream.once("close", () => signal.removeEventListener("abort", stop));
  return stream;
}

function failure({ namespace, name, port }: PodPort, detail: Reason): AppError<"endpoint-unreachable"> {
  const reason = /connection refused/.test(String(detail)) ? "refused" : "closed";
  return new AppError("endpoint-unreachable", {
    endpoint: `pod ${namespace}/${name}:${port}`,
    reason,
    detail,
  });
}

/** Wraps the WebSocket in a stream. It stays paused until the first read, so that no error precedes the caller's listener. */
function streamOver({ socket, head }: Upgraded, pod: PodPort): Duplex {
  const skipped = [0, 0];
  const stream = new Duplex({
    allowHalfOpen: false,
    read: () => void socket.resume(),
    write(chunk: Buffer, _, done) {
      let rest = chunk;
      for (; rest.length > messageBytes; rest = rest.subarray(messageBytes))
        send(dataMessage(rest.subarray(0, messageBytes)));
      send(dataMessage(rest), done);
    },
    destroy(error, done) {
      socket.destroy();
      done(error);
    },
  });

  function take(payload: Buffer): void {
    const channel = payload[0] ?? -1;
    const before = skipped[channel];
    if (before === undefined) throw new Error(`a message on channel ${channel}`);
    const begun = Math.min(portBytes - before, payload.length - 1);
    skipped[channel] = before + begun;
    const bytes = payload.subarray(1 + begun);
    if (bytes.length === 0) return;
    if (channel === channels.error) throw failure(pod, foreignText(bytes.toString("utf8").trim()));
    if (!stream.push(bytes)) socket.pause();
  }

  socket.pause();
  if (head.length > 0) socket.unshift(head);
  const send = attachWebSocket(socket, {
    onMessage(payload) {
      try {
        if (!stream.destroyed) take(payload);
      } catch (error) {
        stream.destroy(error instanceof AppError ? error : failure(pod, foreignText(String(error))));
      }
    },
    onEnd: (error) => {
      if (error) stream.destroy(failure(pod, foreignText(error.message)));
      else stream.push(null);
    },
  });
  return stream;
}

function dataMessage(bytes: Buffer): Buffer {
  return Buffer.concat([Buffer.of(channels.data), bytes]);
}
