// A hosted mesh in an in-memory cluster: recreating deleted Secrets, and the number of API requests.
import { X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import { applyPlan } from "../../src/app/operations/run/apply.ts";
import { openApiPlace } from "../../src/app/target/api-place.ts";
import { openPlace, type Target } from "../../src/app/target/target.ts";
import { objectOrEmpty } from "../../src/core/model/untrusted-json.ts";
import { adminKubeconfig, copiedKubeconfig, hostedMesh, kubeCerts } from "../support/hosted-mesh.ts";
import type { MemoryCluster } from "../support/memory-cluster.ts";
import { renewRequest } from "../support/renew-request.ts";
import { planFor } from "../support/snapshots.ts";

function open({ client }: MemoryCluster): Target {
  const place = openApiPlace({ client, namespace: "istio-system", name: "toy", live: null });
  const choice = { id: "hosted-mesh", params: { mesh: "toy" } };
  const options = { environment: {}, choice, isMachineClock: false, allowLinksTo: [], stateDirectory: null };
  return openPlace(place, options);
}

async function renew(cluster: MemoryCluster): Promise<string> {
  const plan = await planFor(open(cluster), { request: renewRequest, at: Date.now() });
  return (await applyPlan(open(cluster), plan, {})).outcome;
}

function valueIn({ objects }: MemoryCluster, path: string, key: string): string {
  return String(objectOrEmpty(objects.get(path)?.["data"])[key]);
}

function clusterOf(cluster: MemoryCluster): string {
  const ca = valueIn(cluster, kubeCerts, "ca.crt");
  const server = "https://toy-hosted-apiserver:6443";
  return `clusters:\n- cluster:\n    certificate-authority-data: ${ca}\n    server: ${server}\n  name: kubernetes`;
}

it("recreates a deleted Secret from a copy of its kubeconfig, without claiming ownership", async () => {
  const cluster = hostedMesh();
  cluster.objects.delete(adminKubeconfig);
  const login = valueIn(cluster, copiedKubeconfig, "toy").replace("clusters: []", clusterOf(cluster));
  await cluster.client.patch(copiedKubeconfig, { data: { toy: login } });
  expect(await renew(cluster)).toBe("succeeded");
  const again = Buffer.from(valueIn(cluster, adminKubeconfig, "config"), "base64").toString();
  const [key] = /client-key-data: .+/.exec(again) ?? [];
  expect(key).toBeDefined();
  expect(valueIn(cluster, copiedKubeconfig, "toy")).toContain(key);
  expect(objectOrEmpty(cluster.objects.get(adminKubeconfig)?.["metadata"])["labels"]).toEqual({});
});

it("recreates a missing server certificate with the names that its clients connect to", async () => {
  const cluster = hostedMesh();
  await cluster.client.patch(kubeCerts, { data: { "apiserver.crt": null, "apiserver.key": null } });
  expect(await renew(cluster)).toBe("succeeded");
  const made = new X509Certificate(Buffer.from(valueIn(cluster, kubeCerts, "apiserver.crt"), "base64"));
  expect(made.checkHost("toy-hosted-apiserver")).toBe("toy-hosted-apiserver");
  expect(made.checkHost("toy-hosted-apiserver.istio-system.svc")).toBeDefined();
});

it("reads each object at most seven times, with one dry run and one write", async () => {
  const cluster = hostedMesh();
  expect(await renew(cluster)).toBe("succeeded");
  for (const path of [kubeCerts, adminKubeconfig, copiedKubeconfig]) {
    const own = cluster.asked.filter((line) => line.endsWith(` ${path}`));
    const reads = own.filter((line) => line.startsWith("GET"));
    expect(own.filter((line) => !reads.includes(line))).toEqual([`dry PATCH ${path}`, `PATCH ${path}`]);
    expect(reads.length).toBeLessThanOrEqual(7);
  }
});
