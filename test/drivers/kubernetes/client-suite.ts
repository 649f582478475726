// The client against a real kube-apiserver with a fake kubelet.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { KubeClient } from "../../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { makeAuthority } from "../../../src/lab/lab-issuer.ts";
import type { RealApiServer } from "../../support/api-server.ts";
import { errorOf } from "../../support/errors.ts";
import { forwardPort } from "../../support/fake-kubelet.ts";
import { valid, years } from "../../support/machine-time.ts";
import { needs } from "../../support/prerequisites.ts";
import type { SharedApiServer } from "../../support/shared-api-server.ts";
import { closeServers, https, servingPair } from "../../support/tls-server.ts";

const namespace = "client";
const made = {} as { server: RealApiServer; kube: KubeClient; stranger: KubeClient };
const secrets = `/api/v1/namespaces/${namespace}/secrets`;

const secret = (name: string, text = "x") => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name },
  data: { text: Buffer.from(text).toString("base64") },
});

export function describeClient(shared: SharedApiServer): void {
  describe("a real API server", needs("api-server"), () => {
    beforeAll(async () => {
      made.server = await shared.claim(namespace);
      const common = { environment: {}, context: null };
      made.kube = await openKubeClient({ ...common, kubeconfig: made.server.kubeconfig });
      made.stranger = await openKubeClient({ ...common, kubeconfig: made.server.strangerKubeconfig });
    });

    afterAll(async () => {
      made.kube.close();
      made.stranger.close();
      await closeServers();
    });

    it("creates, updates and deletes an object", async () => {
      const { kube } = made;
      expect(await kube.get(`${secrets}/web`)).toBeNull();
      expect(await kube.create(secrets, secret("web"), { dryRun: true })).toMatchObject({ kind: "Secret" });
      expect(await kube.get(`${secrets}/web`)).toBeNull();
      const created = await kube.create(secrets, secret("web"));
      const label = { metadata: { labels: { a: "b" } } };
      const patched = await kube.patch(`${secrets}/web`, label);
      expect(patched).toMatchObject({ ...label, data: { text: "eA==" } });
      const operations = [{ op: "replace", path: "/data/text", value: "eQ==" }];
      expect(await kube.patch(`${secrets}/web`, operations)).toMatchObject({ data: { text: "eQ==" } });
      const stale = await errorOf(kube.replace(`${secrets}/web`, created));
      expect(stale).toMatchObject({
        code: "api-refused",
        params: { status: 409, reason: "Conflict", verb: "update" },
      });
      const { resourceVersion } = created["metadata"] as { readonly resourceVersion: string };
      const late = await errorOf(kube.remove(`${secrets}/web`, { resourceVersion }));
      expect(late).toMatchObject({ code: "api-refused", params: { status: 409 } });
      expect(await kube.remove(`${secrets}/web`)).toBe(true);
      expect(await kube.remove(`${secrets}/web`)).toBe(false);
    });

    it("supports a paginated list", async () => {
      const { kube } = made;
      const names = Array.from({ length: 7 }, (_, index) => `page-${index}`);
      await Promise.all(names.map((name) => kube.create(secrets, secret(name))));
      const { items } = await kube.list(secrets, { pageSize: 3 });
      expect(items).toMatchObject(
        names.map((name) => ({ apiVersion: "v1", kind: "Secret", metadata: { name } })),
      );
      const only = await kube.list(secrets, { fieldSelector: "metadata.name=page-3" });
      expect(only.items).toHaveLength(1);
    });

    it("reports permissions, and rejects requests with an error code", async () => {
      const { kube, stranger } = made;
      const access = { verb: "create", group: "", resource: "pods/portforward", namespace };
      expect([await kube.isAllowed(access), await stranger.isAllowed(access)]).toEqual([true, false]);
      const forbidden = await errorOf(stranger.list(secrets));
      expect(forbidden).toMatchObject({
        code: "api-refused",
        params: { verb: "list", path: secrets, status: 403, reason: "Forbidden" },
      });
      const unknown = await errorOf(kube.list("/apis/example.org/v1/things"));
      expect(unknown).toMatchObject({ code: "api-refused", params: { verb: "list", status: 404 } });
    });

    it("does not leak the contents of a malformed Secret into errors", async () => {
      const body = { ...secret("web"), data: { key: "SECRET-BYTES!" } };
      const refused = await errorOf(made.kube.create(secrets, body));
      expect(refused).toMatchObject({ code: "api-refused", params: { status: 400, reason: "BadRequest" } });
      expect(refused.message).not.toContain("SECRET-BYTES");
    });

    it("forwards a port into a pod", async () => {
      const pair = await servingPair(await makeAuthority("kubelet", "ECDSA-P256", years), valid);
      const paths: string[] = [];
      const kubelet = await https(pair, () => {}, {
        onUpgrade(request, socket) {
          paths.push(request.url ?? "");
          forwardPort(request, socket);
        },
      });
      const inner = createServer((socket) => socket.pipe(socket)).listen(0, "127.0.0.1");
      await once(inner, "listening");
      const { port } = inner.address() as AddressInfo;
      await runPod(kubelet.port);

      const stream = await made.kube.connect({ namespace, name: "web", port }, AbortSignal.timeout(60_000));
      stream.write("hello");
      expect(String((await once(stream, "data"))[0])).toBe("hello");
      expect(paths).toEqual([`/portForward/${namespace}/web?port=${port}`]);
      stream.destroy();
      inner.close();
    });
  });
}

/** Registers a pod, and a node whose kubelet listens on that port. */
async function runPod(port: number): Promise<void> {
  const { kube } = made;
  await kube.create("/api/v1/nodes", { apiVersion: "v1", kind: "Node", metadata: { name: "n1" } });
  const status = {
    addresses: [{ type: "InternalIP", address: "127.0.0.1" }],
    daemonEndpoints: { kubeletEndpoint: { Port: port } },
  };
  await kube.patch("/api/v1/nodes/n1/status", { status });
  await kube.create(`/api/v1/namespaces/${namespace}/pods`, {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "web" },
    spec: { nodeName: "n1", containers: [{ name: "web", image: "web" }] },
  });
  await kube.patch(`/api/v1/namespaces/${namespace}/pods/web/status`, { status: { phase: "Running" } });
}
