// WebSocket client framing (RFC 6455) for a connection that is already upgraded.
import { createHash, randomBytes } from "node:crypto";

export const opcodes = { continuation: 0, text: 1, binary: 2, close: 8, ping: 9, pong: 10 } as const;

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

/** Encodes a message as a single masked frame, as clients must (RFC 6455, section 5.3). */
export function clientFrame(opcode: number, payload: Uint8Array): Buffer {
  const { length } = payload;
  const extended = length < 126 ? 0 : length < 65_536 ? 2 : 8;
  const frame = Buffer.allocUnsafe(2 + extended + 4 + length);
  frame[0] = 0x80 | opcode;
  frame[1] = 0x80 | (extended === 0 ? length : extended === 2 ? 126 : 127);
  if (extended === 2) frame.writeUInt16BE(length, 2);
  if (extended === 8) frame.writeBigUInt64BE(BigInt(length), 2);
  const mask = randomBytes(4);
  const start = 2 + extended + 4;
  mask.copy(frame, start - 4);
  for (let index = 0; index < length; index++)
    frame[start + index] = (payload[index] ?? 0) ^ (mask[index & 3] ?? 0);
  return frame;
}

export interface Message {
  readonly opcode: number;
  readonly payload: Buffer;
}

const limitBytes = 64 * 2 ** 20;

/** Returns a parser that takes arbitrary chunks and returns the complete messages. It throws an Error on a protocol violation. */
export function messageReader(): (chunk: Buffer) => readonly Message[] {
  let pending: Buffer[] = [];
  let size = 0;
  let needed = 2;
  let begun: { readonly opcode: number; readonly parts: Buffer[] } | null = null;

  function joined(frame: Frame): Message | null {
    const { opcode, isLast, payload } = frame;
    if (opcode >= opcodes.close) return { opcode, payload };
    if ((opcode === opcodes.continuation) !== (begun !== null))
      throw new Error("a WebSocket frame out of turn");
    begun ??= { opcode, parts: [] };
    begun.parts.push(payload);
    if (!isLast) return null;
    const message = { opcode: begun.opcode, payload: Buffer.concat(begun.parts) };
    begun = null;
    return message;
  }

  return (chunk) => {
    pending.push(chunk);
    size += chunk.length;
    const messages: Message[] = [];
    while (size >= needed) {
      const bytes = pending.length === 1 ? (pending[0] ?? chunk) : Buffer.concat(pending);
      pending = [bytes];
      const frame = frameIn(bytes);
      if (typeof frame === "number") {
        needed = frame;
        continue;
      }
      const message = joined(frame);
      if (message) messages.push(message);
      pending = [bytes.subarray(frame.end)];
      size -= frame.end;
      needed = 2;
    }
    return messages;
  };
}

interface Frame {
  readonly opcode: number;
  readonly isLast: boolean;
  readonly payload: Buffer;
  readonly end: number;
}

/** Parses the first frame, or returns the number of bytes needed to continue. */
function frameIn(bytes: Buffer): Frame | number {
  const [first = 0, second = 0] = bytes;
  if ((second & 0x80) !== 0) throw new Error("a masked WebSocket frame from a server");
  const short = second & 0x7f;
  const start = short < 126 ? 2 : short === 126 ? 4 : 10;
  if (bytes.length < start) return start;
  const length =
    short < 126 ? short : short === 126 ? bytes.readUInt16BE(2) : Number(bytes.readBigUInt64BE(2));
  if (length > limitBytes) throw new Error("a WebSocket frame that is too large");
  const end = start + length;
  if (bytes.length < end) return end;
  return { opcode: first & 0x0f, isLast: (first & 0x80) !== 0, payload: bytes.subarray(start, end), end };
}
