// Finds ports on 127.0.0.1 for servers that cannot choose their own.
import { randomInt } from "node:crypto";
import { createServer } from "node:net";

/** Above the ports of Kubernetes, and below those that Linux assigns to outgoing connections and to `listen(0)`. */
const [firstPort, endPort] = [12_000, 30_000];
const maxAttempts = 5;

/** Returns ports that were free a moment ago. To start a server, use `withFreePorts`. */
export async function freePorts(count: number): Promise<readonly number[]> {
  const ports = new Set<number>();
  while (ports.size < count) {
    const port = randomInt(firstPort, endPort);
    if (!(await isTaken(port))) ports.add(port);
  }
  return [...ports];
}

/** Calls `start`, and repeats it with other ports if it fails because one was taken. A failed `start` must leave no server running. */
export async function withFreePorts<T>(
  count: number,
  start: (ports: readonly number[]) => Promise<T>,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    const ports = await freePorts(count);
    try {
      return await start(ports);
    } catch (error) {
      const isConflict =
        /address already in use/i.test(String(error)) ||
        (await Promise.all(ports.map(isTaken))).includes(true);
      if (!isConflict || attempt === maxAttempts) throw error;
    }
  }
}

function isTaken(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", (error: NodeJS.ErrnoException) =>
      error.code === "EADDRINUSE" ? resolve(true) : reject(error),
    );
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(false)));
  });
}
