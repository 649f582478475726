// Reports the status of a host that has its own namespaces. Its loopback listeners are unreachable from this machine, so the host
// checks itself and serves the result on a unix socket.
// OUTPUTS: run/lab-status.sock below the host's root
import { mkdirSync, rmSync } from "node:fs";
import { createServer, get } from "node:http";
import { join } from "node:path";
import { decodeReasons } from "../core/model/decode-reason.ts";
import { readCredentials } from "./credentials.ts";
import { type Lab, type LabHost, hostRootDirectory } from "./lab-file.ts";
import { type NodeReadiness, readNodes } from "./node-objects.ts";
import { type HostStatus, readLabHostStatus } from "./status.ts";

export interface HostStatusWithNodes extends HostStatus {
  /** The nodes that the host's own API server lists for admin.conf; null for a worker, or if the query fails. */
  readonly nodes: readonly NodeReadiness[] | null;
}

/** Serves the host's status on its unix socket, and resolves when it is listening. */
export async function serveStatus(lab: Lab, host: LabHost): Promise<void> {
  const socket = statusSocket(lab, host);
  mkdirSync(join(hostRootDirectory(lab, host), "run"), { recursive: true });
  rmSync(socket, { force: true });
  const server = createServer((_, response) => {
    void readHostStatusWithNodes(lab, host).then((status) => response.end(JSON.stringify(status)));
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(socket, resolve);
  });
}

function statusSocket(lab: Lab, host: LabHost): string {
  return join(hostRootDirectory(lab, host), "run/lab-status.sock");
}

export async function readHostStatusWithNodes(lab: Lab, host: LabHost): Promise<HostStatusWithNodes> {
  const [status, nodes] = await Promise.all([readLabHostStatus(lab, host), nodesOf(lab, host)]);
  return { ...status, nodes };
}

async function nodesOf(lab: Lab, host: LabHost): Promise<HostStatusWithNodes["nodes"]> {
  if (host.role === "worker") return null;
  const root = hostRootDirectory(lab, host);
  try {
    const admin = readCredentials(root, join(root, "etc/kubernetes/admin.conf"));
    // Query the host's own API server, bypassing the balancer.
    const server = new URL(
      readCredentials(root, join(root, "etc/kubernetes/controller-manager.conf")).server,
    );
    return await readNodes({ ...admin, server });
  } catch {
    // A broken cluster is an expected state, not an error.
    return null;
  }
}

/** Requests a host's status through its unix socket. Returns null if it does not respond. */
export function requestHostStatus(lab: Lab, host: LabHost): Promise<HostStatusWithNodes | null> {
  return new Promise((resolve) => {
    const request = get(
      { socketPath: statusSocket(lab, host), path: "/", timeout: 8000, agent: false },
      (response) => {
        let body = "";
        response.setEncoding("utf8");
        response.on("data", (chunk: string) => (body += chunk));
        response.once("end", () => resolve(decodeReasons(JSON.parse(body) as HostStatusWithNodes)));
        response.once("error", () => resolve(null));
      },
    );
    request.once("timeout", () => request.destroy());
    request.once("error", () => resolve(null));
  });
}
