// Installs fixtures in a real kube-apiserver. It has no kubelet, so a local TLS server stands in for the port of each pod.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect } from "node:net";
import { createServer } from "node:tls";
import { promisify } from "node:util";
import { expect, vi } from "vitest";
import type { InClusterFacts } from "../../src/core/checks/in-cluster/facts.ts";
import { wholeCluster } from "../../src/core/model/cluster/in-cluster.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { readInCluster } from "../../src/drivers/kubernetes/in-cluster/read-in-cluster.ts";
import { startApiServer } from "../support/api-server.ts";
import { day, now } from "../support/in-cluster-facts.ts";
import { programPath } from "../support/prerequisites.ts";
import { crd, crt, type Fixture, key, object } from "./objects.ts";

export interface FixtureCluster {
  readonly kubeconfig: string;
  readonly strangerKubeconfig: string;
  /** Replaces the previous fixtures and reads the cluster. `isApiUp` is whether requests to an aggregated API succeed. */
  install(fixtures: readonly Fixture[], isApiUp?: boolean): Promise<InClusterFacts>;
  stop(): Promise<void>;
}

/** The API server notices a new or deleted webhook configuration, role binding or CRD after a short delay. */
function retry<T>(request: () => Promise<T>): Promise<T> {
  return vi.waitFor(request, { timeout: 30_000, interval: 50 });
}

export async function startFixtureCluster(): Promise<FixtureCluster> {
  const server = await startApiServer();
  const { kubeconfig, strangerKubeconfig } = server;
  const client = await openKubeClient({ environment: {}, kubeconfig, context: null });
  const create = async ({ path, body, manager = "kubectl", node, status }: Fixture): Promise<void> => {
    const { name, namespace } = body.metadata;
    if (namespace !== undefined && (await client.get(`/api/v1/namespaces/${namespace}`)) === null)
      await client.create("/api/v1/namespaces", { metadata: { name: namespace } });
    if (node === undefined) await retry(() => client.create(`${path}?fieldManager=${manager}`, body));
    else await retry(() => createAsNode(kubeconfig, node, body));
    if (status !== undefined) await client.patch(`${path}/${name}/status`, { status });
  };
  await create(crd("certificates.cert-manager.io", "Certificate"));
  await create(
    object("rbac.authorization.k8s.io/v1 ClusterRoleBinding clusterrolebindings", "nodes", {
      spec: {
        roleRef: { kind: "ClusterRole", name: "system:node" },
        subjects: [{ kind: "Group", name: "system:nodes" }],
      },
    }),
  );
  let installed: readonly Fixture[] = [];
  return {
    kubeconfig,
    strangerKubeconfig,
    async install(fixtures, isApiUp = true) {
      for (const { path, body } of installed.toReversed()) {
        await retry(() => client.remove(`${path}/${body.metadata.name}`));
        await expect.poll(() => client.get(`${path}/${body.metadata.name}`)).toBeNull();
      }
      installed = fixtures;
      for (const fixture of fixtures) await create(fixture);
      const facts = await readInCluster(withPods(client, fixtures, isApiUp), {
        at: now,
        scope: wholeCluster,
        probes: true,
      });
      // The server stamps objects with the real time, whereas the fixtures' dates are relative to a fixed one.
      const pending = facts.csrs.pending.map((csr) => Object.assign({}, csr, { createdAt: now - day }));
      return { ...facts, csrs: { ...facts.csrs, pending } };
    },
    async stop() {
      client.close();
      await server.stop();
    },
  };
}

async function createAsNode(kubeconfig: string, node: string, body: object): Promise<void> {
  const user = [`--as=system:node:${node}`, "--as-group=system:nodes"];
  const running = promisify(execFile)(programPath("kubectl"), [
    "--kubeconfig",
    kubeconfig,
    ...user,
    "create",
    "--raw",
    "/apis/certificates.k8s.io/v1/certificatesigningrequests",
    "-f",
    "-",
  ]);
  running.child.stdin?.end(JSON.stringify(body));
  await running;
}

/** Answers the requests that only a running pod can answer: port-forwards, and the discovery document of an aggregated API. */
function withPods(client: KubeClient, fixtures: readonly Fixture[], isApiUp: boolean): KubeClient {
  return {
    ...client,
    get: (path, options) =>
      isApiUp && path.startsWith("/apis/metrics.k8s.io/")
        ? Promise.resolve({ kind: "APIResourceList" })
        : client.get(path, options),
    async connect({ name }) {
      const pair = fixtures.find(({ body }) => body.metadata.name === name)?.serves ?? expect.fail(name);
      const pod = createServer({ cert: crt(pair), key: key(pair) }, (socket) =>
        socket.on("error", () => {}).end(),
      );
      pod.once("connection", () => pod.close());
      await once(pod.listen(0, "127.0.0.1"), "listening");
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion
      return connect((pod.address() as AddressInfo).port, "127.0.0.1");
    },
  };
}
