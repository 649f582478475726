// TLS servers on free ports of 127.0.0.1, with generated certificates.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer as createHttpServer, type IncomingMessage, type RequestListener } from "node:http";
import { createServer as createHttpsServer, type ServerOptions } from "node:https";
import { type AddressInfo, createServer, type Server } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import type { Endpoint } from "../../src/core/model/cluster/live.ts";
import { certificatePem, keyPem, type LabPair, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { freshFolder } from "./fixtures.ts";
import { withFreePorts } from "./free-ports.ts";

const closers: (() => Promise<unknown>)[] = [];

/** Closes all servers of this process. */
export async function closeServers(): Promise<void> {
  for (const close of closers.splice(0)) await close();
}

export function servingPair(
  authority: LabPair,
  validity: { readonly notBefore: number; readonly notAfter: number },
): Promise<LabPair> {
  return makeLeaf(authority, "ECDSA-P256", {
    ...validity,
    commonName: "kube-apiserver",
    usages: ["serverAuth"],
    sans: [{ kind: "ip", value: "127.0.0.1" }],
  });
}

export interface HttpsOptions extends ServerOptions {
  readonly onUpgrade?: (request: IncomingMessage, socket: Duplex) => void;
}

/** Starts an HTTPS server. `pair` is null if `options` has the certificate and key. */
export async function https(
  pair: LabPair | null,
  answer: RequestListener,
  { onUpgrade, ...options }: HttpsOptions = {},
): Promise<Endpoint> {
  const identity = pair && { cert: Buffer.from(certificatePem(pair)), key: Buffer.from(keyPem(pair)) };
  const server = createHttpsServer({ ...identity, ...options }, answer);
  if (onUpgrade) server.on("upgrade", onUpgrade);
  return listen(server, "https");
}

export function http(answer: RequestListener): Promise<Endpoint> {
  return listen(createHttpServer(answer), "http");
}

/** Starts a server that accepts connections and sends nothing, or sends `byte` repeatedly. */
export function silent(byte?: string): Promise<Endpoint> {
  const server = createServer((socket) => {
    socket.on("error", () => {});
    if (byte === undefined) return;
    const timer = setInterval(() => socket.write(byte), 50);
    socket.once("close", () => clearInterval(timer));
  });
  return listen(server, "https");
}

export async function listen(server: Server, scheme: Endpoint["scheme"]): Promise<Endpoint> {
  const sockets = new Set<{ destroy(): unknown }>();
  server.on("connection", (socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  server.on("tlsClientError", () => {});
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  closers.push(async () => {
    for (const socket of sockets) socket.destroy();
    server.close();
    await once(server, "close");
  });
  return { scheme, host: "127.0.0.1", port: (server.address() as AddressInfo).port, serverName: null };
}

/** Starts OpenSSL's server, which requires a client certificate during the handshake, as Go's does. */
export async function mutualTls(pair: LabPair, version: "tls1_2" | "tls1_3"): Promise<Endpoint> {
  const directory = freshFolder();
  const write = (name: string, bytes: Uint8Array): string => {
    writeFileSync(join(directory, name), bytes, { mode: 0o600 });
    return join(directory, name);
  };
  const files = ["-cert", write("c.pem", certificatePem(pair)), "-key", write("k.pem", keyPem(pair))];
  const words = ["s_server", `-${version}`, "-Verify", "1", "-verify_return_error", ...files];
  return withFreePorts(1, async ([port = 0]) => {
    const child = spawn("openssl", [...words, "-accept", `127.0.0.1:${port}`], {
      stdio: ["pipe", "pipe", "ignore"],
    });
    closers.push(() => end(child));
    for await (const chunk of child.stdout as AsyncIterable<Buffer>)
      if (chunk.toString().includes("ACCEPT"))
        return { scheme: "https", host: "127.0.0.1", port, serverName: null };
    throw new Error("openssl s_server has exited");
  });
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = once(child, "exit");
  child.kill("SIGKILL");
  await gone;
}
