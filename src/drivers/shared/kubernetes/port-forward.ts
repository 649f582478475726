// Port forwarding to a pod over a WebSocket, which kubelets of every version support
// (pkg/kubelet/server/portforward/websocket.go).
//
// A message is a channel byte followed by bytes. Channel 0 carries data and channel 1 errors. Each channel starts with the port
// number in two bytes.
import { Duplex } from "node:stream";
import { AppError } from "../../../core/model/errors.ts";
import type { ApiConnection } from "./api-connection.ts";
import type { Upgraded } from "./http-responses.ts";
import { acceptAnyHeaders } from "./transport.ts";
import { clientFrame, messageReader, opcodes, websocketHandshake } from "./websocket.ts";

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
 * Opens a stream to a port in a pod. Bytes written before `end()` arrive, but the protocol has no half-close: the peer only
 * notices when the stream is destroyed. If nothing listens, the returned stream fails with `endpoint-unreachable`.
 * @throws AppError `endpoint-unreachable`, `api-refused`; the signal's reason, which also destroys an open stream
 */
export async function connectToPod(api: ApiConnection, pod: PodPort, signal: AbortSignal): Promise<Duplex> {
  const { headers, accept } = websocketHandshake(protocol);
  const path = `/api/v1/namespaces/${pod.namespace}/pods/${pod.name}/portforward`;
  // A GET has the verb `get`; later versions also require `create`. Kubelets and runtimes return 406 if JSON is requested.
  const asked = {
    verb: "get",
    path,
    query: { ports: String(pod.port) },
    headers: { ...headers, ...acceptAnyHeaders },
  };
  const upgraded = await api.upgrade(asked, { signal });
  const said = upgraded.response.headers;
  if (said["sec-websocket-accept"] !== accept || said["sec-websocket-protocol"] !== protocol) {
    upgraded.socket.destroy();
    throw failure(pod, "the answer is no WebSocket of a port");
  }
  const stream = streamOver(upgraded, pod);
  const stop = (): void => void stream.destroy(signal.reason as Error);
  signal.addEventListener("abort", stop, { once: true });
  stream.once("close", () => signal.removeEventListener("abort", stop));
  return stream;
}

function failure({ namespace, name, port }: PodPort, detail: string): AppError<"endpoint-unreachable"> {
  const reason = /connection refused/.test(detail) ? "refused" : "closed";
  return new AppError("endpoint-unreachable", {
    endpoint: `pod ${namespace}/${name}:${port}`,
    reason,
    detail,
  });
}

/** Wraps the WebSocket in a stream. It stays paused until the first read, so that no error precedes the caller's listener. */
function streamOver({ socket, head }: Upgraded, pod: PodPort): Duplex {
  const read = messageReader();
  const skipped = [0, 0];
  let isOver = false;
  const stream = new Duplex({
    allowHalfOpen: false,
    read: () => void socket.resume(),
    write(chunk: Buffer, _, done) {
      const frames: Buffer[] = [];
      for (let at = 0; at < chunk.length; at += messageBytes) {
        const part = chunk.subarray(at, at + messageBytes);
        frames.push(clientFrame(opcodes.binary, Buffer.concat([Buffer.of(channels.data), part])));
      }
      socket.write(Buffer.concat(frames), done);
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
    if (channel === channels.error) throw failure(pod, bytes.toString("utf8").trim());
    if (!stream.push(bytes)) socket.pause();
  }

  function onData(chunk: Buffer): void {
    try {
      for (const { opcode, payload } of read(chunk)) {
        if (opcode === opcodes.ping) socket.write(clientFrame(opcodes.pong, payload));
        else if (opcode === opcodes.close) {
          isOver = true;
          stream.push(null);
        } else if (opcode !== opcodes.pong) take(payload);
      }
    } catch (error) {
      stream.destroy(error instanceof AppError ? error : failure(pod, String(error)));
    }
  }

  socket.pause();
  if (head.length > 0) socket.unshift(head);
  socket.on("data", onData);
  socket.once("error", (error) => stream.destroy(failure(pod, error.message)));
  // Without a close frame, the data may be incomplete.
  socket.once("close", () => {
    if (!isOver) stream.destroy(failure(pod, "the connection broke off"));
  });
  return stream;
}
