// A fake of the kubelet's WebSocket port forwarding (pkg/kubelet/server/portforward/websocket.go). It shares no code with the
// client.
import { createHash } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { connect } from "node:net";
import type { Duplex } from "node:stream";

/** The only subprotocol that this fake supports, of those that the kubelet passes to wsstream.NewConn. */
const protocol = "v4.channel.k8s.io";

/**
 * Handles a server's `upgrade` event. The query parameter is `ports` on an API server's path, and `port` behind an API server.
 */
export function forwardPort(request: IncomingMessage, socket: Duplex): void {
  const query = new URL(request.url ?? "/", "https://kubelet").searchParams;
  const port = Number(query.get("port") ?? query.get("ports"));
  const offered = (request.headers["sec-websocket-protocol"] ?? "").split(/, */);
  if (request.headers.upgrade !== "websocket" || !offered.includes(protocol)) {
    socket.end("HTTP/1.1 400 Bad Request\r\ncontent-length: 0\r\n\r\n");
    return;
  }
  // The kubelet's routes declare no content type, so go-restful rejects a client that asks for JSON.
  if (request.headers.accept !== "*/*") {
    socket.end("HTTP/1.1 406 Not Acceptable\r\ncontent-length: 0\r\n\r\n");
    return;
  }
  const key = `${request.headers["sec-websocket-key"] ?? ""}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`;
  const lines = [
    "HTTP/1.1 101 Switching Protocols",
    "Upgrade: websocket",
    "Connection: Upgrade",
    `Sec-WebSocket-Accept: ${createHash("sha1").update(key).digest("base64")}`,
    `Sec-WebSocket-Protocol: ${protocol}`,
  ];
  socket.write(`${lines.join("\r\n")}\r\n\r\n`);
  const portBytes = Buffer.of(port & 0xff, port >> 8);
  const say = (channel: number, bytes: Uint8Array): void =>
    void socket.write(frame(2, Buffer.concat([Buffer.of(channel), bytes])));
  say(0, portBytes);
  say(1, portBytes);
  const inner = connect({ host: "127.0.0.1", port });
  inner.on("data", (bytes: Buffer) => say(0, bytes));
  inner.once("error", (error) => {
    say(1, Buffer.from(`error forwarding port ${port} to pod web, uid : ${connectionWords(error)}`));
  });
  inner.once("close", () => socket.end(frame(8, Buffer.alloc(0))));
  socket.on("error", () => inner.destroy());
  socket.once("close", () => inner.destroy());
  const read = clientMessages();
  socket.on("data", (chunk: Buffer) => {
    for (const payload of read(chunk)) if (payload[0] === 0) inner.write(payload.subarray(1));
  });
}

/** Returns Go's message for a connection error. */
function connectionWords(error: Error & { readonly code?: string }): string {
  return error.code === "ECONNREFUSED" ? "dial tcp4 127.0.0.1: connect: connection refused" : error.message;
}

/** Proxies the request to a container runtime's streaming server, as the kubelet does. */
export function proxyToRuntime(url: URL, { method = "", headers }: IncomingMessage, socket: Duplex): void {
  const runtime = connect({ host: url.hostname, port: Number(url.port) });
  const lines = Object.entries({ ...headers, host: url.host }).map(
    ([name, value]) => `${name}: ${String(value)}`,
  );
  runtime.write([`${method} ${url.pathname}${url.search} HTTP/1.1`, ...lines, "", ""].join("\r\n"));
  runtime.pipe(socket).pipe(runtime);
  runtime.on("error", () => socket.destroy());
  socket.on("error", () => runtime.destroy());
}

function frame(opcode: number, payload: Buffer): Buffer {
  const length =
    payload.length < 126
      ? Buffer.of(payload.length)
      : Buffer.concat([Buffer.of(127), Buffer.from(payload.length.toString(16).padStart(16, "0"), "hex")]);
  return Buffer.concat([Buffer.of(0x80 | opcode), length, payload]);
}

/** Returns a parser for a client's binary WebSocket messages, which are masked and have one frame each. */
function clientMessages(): (chunk: Buffer) => readonly Buffer[] {
  let bytes = Buffer.alloc(0);
  return (chunk) => {
    bytes = Buffer.concat([bytes, chunk]);
    const found: Buffer[] = [];
    for (;;) {
      const short = (bytes[1] ?? 0) & 0x7f;
      const start = short === 126 ? 8 : short === 127 ? 14 : 6;
      if (bytes.length < start) return found;
      const length = short === 126 ? bytes.readUInt16BE(2) : short === 127 ? bytes.readUInt32BE(6) : short;
      if (bytes.length < start + length) return found;
      const mask = bytes.subarray(start - 4, start);
      const payload = bytes.subarray(start, start + length).map((byte, index) => byte ^ mask[index % 4]!);
      if ((bytes[0]! & 0x0f) === 2) found.push(Buffer.from(payload));
      bytes = bytes.subarray(start + length);
    }
  };
}
