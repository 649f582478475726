// Sends requests to an SSH master connection through its control socket (PROTOCOL.mux of OpenSSH, version 4). This does what
// `ssh -O` does without starting a process. Callers fall back to `ssh -O` on any failure, which also explains the failure.
import { connect } from "node:net";
import { getDeadlineMs } from "../system/deadlines.ts";
import type { Forward } from "./ssh-arguments.ts";

const protocolVersion = 4;
const types = { hello: 1, terminate: 0x1000_0005, openForward: 0x1000_0006, ok: 0x8000_0001 } as const;
const localForward = 1;
/** The port number which means that the host field is the path of a Unix socket. */
const unixSocketPort = 0xffff_fffe;

type Field = number | string;

/** Asks the master to open the forwards. Returns false unless it confirms all of them. Repeating a forward is harmless. */
export function requestForwards(controlPath: string, forwards: readonly Forward[]): Promise<boolean> {
  return sendRequests(
    controlPath,
    forwards.map(({ path, target }, id) => [
      types.openForward,
      id,
      localForward,
      path,
      unixSocketPort,
      ...(target.kind === "unix" ? [target.path, unixSocketPort] : [target.host, target.port]),
    ]),
  );
}

/** Asks the master to exit. It may do so before it confirms the request. */
export async function requestExit(controlPath: string): Promise<void> {
  await sendRequests(controlPath, [[types.terminate, 0]]);
}

function sendRequests(path: string, requests: readonly (readonly Field[])[]): Promise<boolean> {
  const expected = [types.hello, ...requests.map(() => types.ok)];
  return new Promise((resolve) => {
    const socket = connect({ path, timeout: getDeadlineMs("sshControl") });
    let received = Buffer.alloc(0);
    const finish = (isConfirmed: boolean): void => {
      socket.destroy();
      resolve(isConfirmed);
    };
    for (const event of ["error", "close", "timeout"]) socket.on(event, () => finish(false));
    socket.on("data", (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      const replies = listMessageTypes(received);
      if (replies.some((type, index) => type !== expected[index])) finish(false);
      else if (replies.length === expected.length) finish(true);
    });
    socket.write(Buffer.concat([[types.hello, protocolVersion], ...requests].map(encodeMessage)));
  });
}

function encodeMessage(fields: readonly Field[]): Buffer {
  const parts = fields.map((field) =>
    typeof field === "number" ? encodeNumber(field) : withLength(Buffer.from(field)),
  );
  return withLength(Buffer.concat(parts));
}

function withLength(bytes: Buffer): Buffer {
  return Buffer.concat([encodeNumber(bytes.length), bytes]);
}

function encodeNumber(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/** Returns the types of the messages that begin in `bytes`. Each message starts with its length and its type. */
function listMessageTypes(bytes: Buffer): readonly number[] {
  const found = [];
  for (let at = 0; at + 8 <= bytes.length; at += 4 + bytes.readUInt32BE(at))
    found.push(bytes.readUInt32BE(at + 4));
  return found;
}
