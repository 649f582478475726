// The lab's load balancer for the API servers. Like HAProxy in TCP mode, it forwards to the next server that accepts a
// connection.
import { type Socket, connect, createServer } from "node:net";
import type { Lab, LabHost } from "./lab-file.ts";
import { startListening } from "./listening.ts";

const timeoutMs = 2000;

/**
 * Starts the lab's load balancer, and resolves when it is listening.
 * @throws TypeError for a single-host lab, which has no load balancer
 */
export async function runBalancer({ hosts, network }: Lab): Promise<void> {
  if (!network) throw new TypeError("a lab of one host has no balancer");
  for (const signal of ["SIGTERM", "SIGINT"] as const) process.once(signal, () => process.exit(0));
  const targets = hosts.filter(({ role }) => role !== "worker");
  let nextIndex = 0;
  const server = createServer((socket) => {
    nextIndex = (nextIndex + 1) % targets.length;
    socket.on("error", () => socket.destroy());
    forward(socket, [...targets.slice(nextIndex), ...targets.slice(0, nextIndex)]);
  });
  await startListening(server, network.endpoint, String(network.port));
  const others = (network.fronts ?? []).filter(
    ({ address, port }) => address !== network.endpoint || port !== network.port,
  );
  for (const { address, port } of others) {
    const more = createServer((socket) => void server.emit("connection", socket));
    await startListening(more, address, String(port));
  }
}

function forward(socket: Socket, [target, ...others]: readonly LabHost[]): void {
  if (!target || socket.destroyed) {
    socket.destroy();
    return;
  }
  const upstream = connect({ host: target.address ?? "127.0.0.1", port: target.ports.apiServer });
  const next = (): void => {
    upstream.destroy();
    forward(socket, others);
  };
  upstream.setTimeout(timeoutMs, next);
  upstream.once("error", next);
  upstream.once("connect", () => {
    upstream.setTimeout(0);
    upstream.removeListener("error", next);
    upstream.on("error", () => socket.destroy());
    socket.once("close", () => upstream.destroy());
    upstream.once("close", () => socket.destroy());
    upstream.pipe(socket);
    socket.pipe(upstream);
  });
}
