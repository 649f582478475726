// A WebSocket client (RFC 6455) on a connection that the API transport has upgraded. The transport sends the handshake, so that
// it uses the same credentials, retries and SSH tunnels as other requests. The ws library encodes and decodes the frames.
import { createHash, randomBytes } from "node:crypto";
import type { Duplex } from "node:stream";
import { Receiver, Sender } from "ws";

export interface Handshake {
  readonly headers: Readonly<Record<string, string>>;
  /** The `sec-websocket-accept` value that the server must return. */
  readonly accept: string;
}

/** Builds the headers of the opening handshake (RFC 6455, section 4.1). */
export function websocketHandshake(protocol: string): Handshake {
  const key = randomBytes(16).toString("base64");
  return {
    headers: {
      connection: "Upgrade",
      upgrade: "websocket",
      "sec-websocket-version": "13",
      "sec-websocket-key": key,
      "sec-websocket-protocol": protocol,
    },
    accept: createHash("sha1").update(`${key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest("base64"),
  };
}

export interface WebSocketHandlers {
  onMessage(payload: Buffer): void;
  /** Called once: without an error after a close frame, and with one if the connection or the protocol fails. */
  onEnd(error?: Error): void;
}

/** Sends a binary message, and calls `done` when it is written. */
export type SendMessage = (payload: Buffer, done?: (error?: Error | null) => void) => void;

const maxPayload = 64 * 2 ** 20;

/** Reads messages from a socket and answers pings. The caller pauses, resumes and destroys the socket. */
export function attachWebSocket(socket: Duplex, handlers: WebSocketHandlers): SendMessage {
  const sender = new Sender(socket);
  const receiver = new Receiver({
    isServer: false,
    maxPayload,
    skipUTF8Validation: true,
    allowSynchronousEvents: true,
  });
  let hasEnded = false;
  const end = (error?: Error): void => {
    if (!hasEnded) handlers.onEnd(error);
    hasEnded = true;
  };
  receiver.on("message", (payload: Buffer) => handlers.onMessage(payload));
  receiver.on("ping", (payload: Buffer) => sender.pong(payload, true));
  receiver.on("conclude", () => end());
  receiver.on("error", end);
  socket.on("data", (chunk: Buffer) => {
    if (!hasEnded) receiver.write(chunk);
  });
  socket.on("error", end);
  // Without a close frame, the data may be incomplete.
  socket.once("close", () => end(new Error("the connection broke off")));
  return (payload, done) => sender.send(payload, { binary: true, fin: true, mask: true }, done);
}
