// Reads the pods, endpoint slices and disruption budgets of a node from a real kube-apiserver.
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { KubeClient } from "../../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { openApiServer } from "../../../src/drivers/kubernetes/probes/api-server.ts";
import { type RealApiServer, startApiServer } from "../../support/api-server.ts";
import { needs } from "../../support/prerequisites.ts";

const made = {} as { server: RealApiServer; kube: KubeClient };
const since = "2026-01-02T03:04:05Z";
const conditions = [{ type: "Ready", status: "True", lastTransitionTime: since }];
const labels = { app: "web", "kubernetes.io/service-name": "web" };

async function create(path: string, name: string, fields: object, status?: object): Promise<void> {
  await made.kube.create(path, { metadata: { name, labels }, ...fields });
  if (status) await made.kube.patch(`${path}/${name}/status`, { status });
}

async function createObjects(): Promise<void> {
  const version = (await made.kube.get("/apis/policy/v1")) === null ? "v1beta1" : "v1";
  const inGroup = (group: string): string => `/apis/${group}/${version}/namespaces/kube-system`;
  const nodes = ["w1", "w2", "w3"];
  const readinessProbe = { tcpSocket: { port: 80 }, periodSeconds: 5, successThreshold: 2 };
  for (const nodeName of nodes) {
    await create("/api/v1/nodes", nodeName, {}, { conditions, nodeInfo: { kubeletVersion: "v1.20.3" } });
    const spec = { nodeName, containers: [{ name: "web", image: "web", readinessProbe }] };
    await create("/api/v1/namespaces/kube-system/pods", nodeName, { spec }, { phase: "Running", conditions });
  }
  for (const [addressType, prefix] of Object.entries({ IPv4: "192.0.2.", IPv6: "2001:db8::" })) {
    const endpoints = nodes.map((name, index) => ({
      addresses: [`${prefix}${index + 1}`],
      conditions: { ready: name !== "w3" },
      targetRef: { kind: "Pod", namespace: "kube-system", name },
    }));
    await create(`${inGroup("discovery.k8s.io")}/endpointslices`, addressType.toLowerCase(), {
      addressType,
      endpoints,
    });
  }
  for (const app of ["web", "other"]) {
    const spec = { minAvailable: 1, selector: { matchLabels: { app } } };
    await create(`${inGroup("policy")}/poddisruptionbudgets`, app, { spec }, { disruptionsAllowed: 2 });
  }
}

function readAs(user: string, file: string) {
  const endpoint = { scheme: "https", host: "127.0.0.1", port: made.server.port, serverName: null } as const;
  const login = { kubeconfig: readFileSync(file), user, endpoint };
  return openApiServer().availability({ ...login, nodes: ["w1", "unknown"], scope: "groups" });
}

describe("the availability of a node's pods", needs("api-server"), () => {
  const [w1, w2, w3, name] = ["w1", "w2", "w3", "web"].map((one) => `kube-system/${one}`);
  const service = { kind: "service", name, ready: new Set([w1, w2]), unready: new Set([w3]), spare: 1 };

  beforeAll(async () => {
    made.server = await startApiServer();
    made.kube = await openKubeClient({ environment: {}, context: null, kubeconfig: made.server.kubeconfig });
    await createObjects();
  });

  afterAll(async () => {
    made.kube.close();
    await made.server.stop();
  });

  it("has their budgets and Services, and counts a dual-stack pod once", async () => {
    const pods = [{ name: w1, isReady: true, changedAt: Date.parse(since), probeSeconds: 15 }];
    await expect
      .poll(() => readAs("admin", made.server.kubeconfig), { timeout: 20_000 })
      .toEqual({
        nodes: [{ node: "w1", isReady: true, kubeletVersion: "1.20.3", pods }],
        groups: [
          service,
          { kind: "poddisruptionbudget", name, ready: new Set([w1]), unready: new Set(), spare: 2 },
        ],
      });
  });

  it("has as much as the user may read", async () => {
    const read = () => readAs("stranger", made.server.strangerKubeconfig);
    expect(await read()).toHaveProperty("failure");
    const rbac = "/apis/rbac.authorization.k8s.io/v1";
    const rules = [{ apiGroups: ["", "discovery.k8s.io"], resources: ["*"], verbs: ["get", "list"] }];
    await create(`${rbac}/clusterroles`, "reader", { rules });
    await create(`${rbac}/clusterrolebindings`, "reader", {
      roleRef: { kind: "ClusterRole", name: "reader" },
      subjects: [{ kind: "User", name: "stranger" }],
    });
    await expect.poll(read, { timeout: 20_000 }).toMatchObject({ groups: [service] });
    expect(await read()).toHaveProperty("unread");
  });
});
