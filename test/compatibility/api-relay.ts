// Lets a real API server stand in for the one of a fixture's node: at the recorded port, and with the node's certificates.
import { readFileSync } from "node:fs";
import { connect, createServer } from "node:tls";
import { readLab } from "../../src/lab/lab-file.ts";
import type { RealApiServer } from "../support/api-server.ts";
import type { Namespaces } from "./namespaces.ts";
import { readPki } from "./running-node.ts";

/**
 * Relays a client with a certificate of the node's CA as an administrator, and any other, such as a health probe, as anonymous.
 * Returns a function that stops listening.
 */
export async function relayToApi(
  directory: string,
  namespaces: Namespaces,
  api: RealApiServer,
): Promise<() => void> {
  const kubeconfig = readFileSync(api.kubeconfig, "utf8");
  const [ca, cert, key] = ["certificate-authority", "client-certificate", "client-key"].map((name) =>
    Buffer.from(new RegExp(`${name}-data"?: *"?([\\w+/=]+)`).exec(kubeconfig)?.[1] ?? "", "base64"),
  );
  const own = {
    ca: readPki(directory, "ca.crt"),
    cert: readPki(directory, "apiserver.crt"),
    key: readPki(directory, "apiserver.key"),
  };
  const relay = createServer({ ...own, requestCert: true, rejectUnauthorized: false }, (client) => {
    const server = connect({
      host: "127.0.0.1",
      port: api.port,
      ca,
      ...(client.authorized && { cert, key }),
    });
    client.on("error", () => server.destroy()).pipe(server);
    server.on("error", () => client.destroy()).pipe(client);
  });
  const listener = await namespaces.listen(readLab(directory).hosts[0]!.ports.apiServer);
  listener.on("connection", (socket) => relay.emit("connection", socket));
  return () => void listener.close();
}
