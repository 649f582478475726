// A minimal gRPC server for unary calls on a unix socket (grpc/grpc, doc/PROTOCOL-HTTP2.md).
import { rmSync } from "node:fs";
import { createServer, type ServerHttp2Stream } from "node:http2";
import { errorMessage } from "../core/model/errors.ts";
import { encodeFrame } from "../drivers/network/grpc-frames.ts";
import { grpcStatus } from "../drivers/network/grpc-status.ts";

/** Handles one call. Returns undefined for an unknown method. The message of a rejection is sent to the client. */
export type GrpcHandler = (method: string, request: Uint8Array) => Promise<Uint8Array> | undefined;

/** Starts the server, and resolves when it is listening. */
export async function serveGrpc(socket: string, handler: GrpcHandler): Promise<void> {
  rmSync(socket, { force: true });
  const server = createServer();
  server.on("session", (session) => session.on("error", () => {}));
  server.on("stream", (stream: ServerHttp2Stream, headers) => {
    const chunks: Buffer[] = [];
    // The client may have disconnected.
    stream.on("error", () => {});
    stream.on("data", (chunk: Buffer) => chunks.push(chunk));
    stream.once("end", () => {
      void respond(stream, handler(headers[":path"] ?? "", Buffer.concat(chunks).subarray(5)));
    });
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(socket, resolve);
  });
}

async function respond(stream: ServerHttp2Stream, response: Promise<Uint8Array> | undefined): Promise<void> {
  if (response === undefined) return fail(stream, grpcStatus.unimplemented, "unknown method");
  try {
    const message = await response;
    if (stream.destroyed) return;
    stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
    stream.once("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
    stream.end(encodeFrame(message));
  } catch (error) {
    fail(stream, grpcStatus.internal, errorMessage(error));
  }
}

function fail(stream: ServerHttp2Stream, status: number, message: string): void {
  if (stream.destroyed) return;
  const headers = {
    ":status": 200,
    "content-type": "application/grpc",
    "grpc-status": String(status),
    "grpc-message": encodeURIComponent(message),
  };
  stream.respond(headers, { endStream: true });
}
