// Gives commands the paths and ports that a fixture was recorded with, in private namespaces. Plans contain both.
import { spawn } from "node:child_process";
import { once } from "node:events";
import type { Server } from "node:net";

/** Where the commands see the fixture's directory. */
export const mountPoint = "/mnt";

export interface Namespaces {
  /** The command that runs its arguments in the namespaces. */
  readonly enter: readonly [string, ...string[]];
  /** Listens on one port of 127.0.0.1 in the namespaces. The calling process accepts the connections. */
  listen(port: number): Promise<Server>;
  close(): void;
}

/** Keeps the namespaces alive until its parent disconnects, and passes a listening socket to it. */
const holder = `
  const server = require("node:net").createServer();
  process.on("message", (port) => {
    if (port === "close") server.close(() => process.send("closed"));
    else server.listen(port, "127.0.0.1", () => process.send("listening", server));
  });
  process.send("ready");`;

export async function openNamespaces(directory: string, { sharesNetwork = false } = {}): Promise<Namespaces> {
  const kinds = sharesNetwork ? ["--mount"] : ["--mount", "--net"];
  const script = `${sharesNetwork ? "" : "ip link set lo up; "}mount --bind "$0" ${mountPoint}; exec "$@"`;
  const child = spawn("unshare", [...kinds, "sh", "-ec", script, directory, process.execPath, "-e", holder], {
    stdio: ["ignore", "ignore", "inherit", "ipc"],
  });
  await new Promise((resolve, reject) => {
    child.once("message", resolve).once("exit", () => reject(new Error("failed to create the namespaces")));
  });
  return {
    enter: ["nsenter", `--target=${child.pid}`, ...kinds],
    async listen(port) {
      child.send(port);
      const [, server] = (await once(child, "message")) as [string, Server];
      // The holder must close its copy, or it would accept some of the connections.
      child.send("close");
      await once(child, "message");
      return server;
    },
    close: () => void child.kill(),
  };
}
