// Stands in for the pod of the fixture's webhook and for its kubelet. The pod serves the certificate that its Secret has now.
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { createSecureContext } from "node:tls";
import { objectOrEmpty, stringOrEmpty } from "../../src/core/model/untrusted-json.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { forwardPort } from "../support/fake-kubelet.ts";
import type { StoredObjects } from "./api-objects.ts";

/** The name of the namespace, and of the webhook and all its objects. */
export const webhook = "policy";

export interface WebhookBackend {
  /** Points the stored Service at this backend. */
  route(objects: StoredObjects): StoredObjects;
  close(): Promise<void>;
}

export async function startWebhookBackend(
  client: KubeClient,
  kubeletPair: { cert: Buffer; key: Buffer },
): Promise<WebhookBackend> {
  const readContext = async () => {
    const data = objectOrEmpty(
      (await client.get(`/api/v1/namespaces/${webhook}/secrets/${webhook}`))?.["data"],
    );
    const [cert, key] = ["tls.crt", "tls.key"].map((name) =>
      Buffer.from(stringOrEmpty(data[name]), "base64"),
    );
    return createSecureContext({ cert, key });
  };
  const createPod = () =>
    createServer(
      { SNICallback: (_, done) => void readContext().then((context) => done(null, context), done) },
      (request, response) => {
        void json(request).then((review) => {
          const { request: admission, ...type } = objectOrEmpty(review);
          // Each call makes a new handshake, and so depends on the current certificate.
          response.writeHead(200, { "content-type": "application/json", connection: "close" });
          return response.end(
            JSON.stringify({ ...type, response: { uid: objectOrEmpty(admission)["uid"], allowed: true } }),
          );
        });
      },
    );
  const [pod, service, kubelet] = [
    createPod(),
    createPod(),
    createServer(kubeletPair).on("upgrade", forwardPort),
  ];
  for (const server of [pod, kubelet]) await once(server.listen(0, "127.0.0.1"), "listening");
  const [targetPort = 0, Port] = [pod, kubelet].map((server) => (server.address() as AddressInfo).port);
  // The API server calls port 443 of the cluster IP. Deriving that from a port in use keeps parallel test runs apart.
  const clusterIP = `127.96.${targetPort >> 8}.${targetPort & 0xff}`;
  await once(service.listen(443, clusterIP), "listening");
  await client.create("/api/v1/nodes", {
    metadata: { name: "m1" },
    status: {
      addresses: [{ type: "InternalIP", address: "127.0.0.1" }],
      conditions: [{ type: "Ready", status: "True" }],
      daemonEndpoints: { kubeletEndpoint: { Port } },
    },
  });
  return {
    route(objects) {
      const key = `services/specs/${webhook}/${webhook}`;
      const ports = [{ port: 443, protocol: "TCP", targetPort }];
      const spec = { ...objectOrEmpty(objects[key]?.["spec"]), clusterIP, clusterIPs: [clusterIP], ports };
      return { ...objects, [key]: { ...objects[key], spec } };
    },
    async close() {
      for (const server of [pod, service, kubelet]) server.close().closeAllConnections();
      await client.remove("/api/v1/nodes/m1");
    },
  };
}
