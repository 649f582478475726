// Carries many connections through the standard input and output of one program on a host (core/shell/relay-*).
//
// A message is a letter, the stream's number and the body's length (four bytes each, big-endian), and the body.
//
//          To the host                               From the host
//   O      Connect to `PORT HOST` or `unix PATH`     Connected
//   D      Data                                      Data
//   C      Close, after sending the remaining data   Closed. If connecting failed, the body is the errno name.
//   P, R   Pause and resume reading
//
// Streams cannot be half-closed, which none of Perennial's protocols needs.
import { once } from "node:events";
import { connect as connectSocket, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { AppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import { unreachable } from "../network/grpc-connect.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import type { StreamTarget } from "../system/host.ts";
import { awaitWithTimeout } from "./await-with-timeout.ts";
import type { ProgramStreams } from "./frame-shell.ts";
import { plainTarget, waitForConnect } from "./streams.ts";

export interface RelaySession {
  isAlive(): boolean;
  /** @throws AppError `endpoint-unreachable`, `host-lost` */
  connect(target: StreamTarget, signal: AbortSignal | undefined): Promise<Socket>;
}

interface Stream {
  /** The other end of the caller's socket. */
  readonly socket: Socket;
  /** Reports the result of connecting: `open`, `lost` or an errno name. */
  readonly settle: (outcome: string) => void;
  isPaused: boolean;
}

const headerBytes = 9;
/** A stream is paused while its reader is this far behind. Resuming costs a round trip, so the limit exceeds SSH's window. */
const maxUnreadBytes = 4 * 1024 * 1024;

/** `directory` is a private local directory for sockets. */
export function openRelaySession(
  host: string,
  { stdin, stdout }: ProgramStreams,
  directory: string,
): RelaySession {
  const streams = new Map<number, Stream>();
  let received: Buffer = Buffer.alloc(0);
  /** The rest of a data message. It is delivered as it arrives, so that large transfers are not copied. */
  const incomplete = { id: 0, bytes: 0 };
  let count = 0;

  function send(kind: "O" | "D" | "C" | "P" | "R", id: number, body: Buffer = Buffer.alloc(0)): void {
    const header = Buffer.alloc(headerBytes, kind);
    header.writeUInt32BE(id, 1);
    header.writeUInt32BE(body.length, 5);
    stdin.write(Buffer.concat([header, body]));
  }

  function handle(kind: string, id: number, body: Buffer): void {
    const stream = streams.get(id);
    if (!stream) return;
    if (kind === "O") return stream.settle("open");
    if (kind === "D") return deliver(id, stream, body);
    streams.delete(id);
    stream.settle(/^E[A-Z0-9]{1,20}$/.exec(body.toString())?.[0] ?? "lost");
    stream.socket.end();
  }

  function deliver(id: number, stream: Stream, data: Buffer): void {
    stream.socket.write(data);
    if (stream.isPaused || stream.socket.writableLength < maxUnreadBytes) return;
    stream.isPaused = true;
    send("P", id);
    stream.socket.once("drain", () => {
      stream.isPaused = false;
      send("R", id);
    });
  }

  stdout.on("data", (chunk: Buffer) => {
    const continued = Math.min(incomplete.bytes, chunk.length);
    if (continued > 0) handle("D", incomplete.id, chunk.subarray(0, continued));
    incomplete.bytes -= continued;
    received = received.length === 0 ? chunk.subarray(continued) : Buffer.concat([received, chunk]);
    while (received.length >= headerBytes) {
      const end = headerBytes + received.readUInt32BE(5);
      // Another program has written to the session. Text never starts a valid length.
      if (end > maxUnreadBytes) {
        stdout.destroy();
        return;
      }
      const [kind, id] = [received.toString("latin1", 0, 1), received.readUInt32BE(1)];
      if (received.length < end && kind !== "D") return;
      Object.assign(incomplete, { id, bytes: Math.max(0, end - received.length) });
      handle(kind, id, received.subarray(headerBytes, end));
      received = received.subarray(end);
    }
  });
  stdout.once("close", () => {
    for (const { socket, settle } of streams.values()) {
      settle("lost");
      socket.destroy();
    }
  });

  function open(id: number, socket: Socket, target: StreamTarget): Promise<string> {
    socket.on("data", (data: Buffer) => send("D", id, data));
    socket.once("close", () => streams.delete(id) && send("C", id));
    send(
      "O",
      id,
      Buffer.from(target.kind === "unix" ? `unix ${target.path}` : `${target.port} ${target.host}`),
    );
    return new Promise((settle) =>
      stdout.destroyed ? settle("lost") : streams.set(id, { socket, settle, isPaused: false }),
    );
  }

  async function connect(target: StreamTarget, signal: AbortSignal | undefined): Promise<Socket> {
    const id = ++count;
    const lost = (cause?: unknown) =>
      new AppError("host-lost", { host, reason: makeReason("shell-exited") }, { cause });
    // The directory is removed with its SSH connection.
    const [caller, own] = await createSocketPair(join(directory, `r${id}`)).catch((error: unknown) => {
      throw lost(error);
    });
    const code = await awaitWithTimeout(open(id, own, target), getDeadlineMs("sshForward"), "ETIMEDOUT");
    if (code === "open" && !signal?.aborted) return caller;
    caller.destroy();
    signal?.throwIfAborted();
    throw code === "lost"
      ? lost()
      : unreachable(plainTarget(target), Object.assign(new Error(code), { code }));
  }

  return { isAlive: () => !stdout.destroyed, connect };
}

/**
 * Returns two connected sockets, of which only the first keeps the process running. Clients then get a real socket, with
 * timeouts and `unref`, as they do from a forward.
 */
async function createSocketPair(path: string): Promise<readonly [Socket, Socket]> {
  const server = createServer().listen({ path, exclusive: true });
  try {
    const [[second], first] = await Promise.all([
      once(server, "connection") as Promise<[Socket]>,
      waitForConnect(connectSocket({ path }), undefined),
    ]);
    // An error closes the socket, which ends the stream.
    for (const socket of [first, second]) socket.on("error", () => undefined);
    return [first, second.unref()];
  } finally {
    server.close();
  }
}
