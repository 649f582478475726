// A real API server that several suites use, each in its own namespace.
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { type RealApiServer, startApiServer } from "./api-server.ts";

export interface SharedApiServer {
  /** Starts the server if this is its first user, and creates the namespace. Rejects if another suite has that name. */
  claim(namespace: string): Promise<RealApiServer>;
  stop(): Promise<void>;
}

export function shareApiServer(): SharedApiServer {
  let started: Promise<RealApiServer> | undefined;
  return {
    async claim(name) {
      const server = await (started ??= startApiServer());
      const kube = await openKubeClient({ environment: {}, context: null, kubeconfig: server.kubeconfig });
      await kube.create("/api/v1/namespaces", { metadata: { name } }).finally(() => kube.close());
      return server;
    },
    stop: async () => (await started)?.stop(),
  };
}
