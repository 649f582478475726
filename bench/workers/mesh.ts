// Measures the recovery of an expired hosted mesh on a real one-node cluster, and prints the times as JSON.
// Argument: ROUNDS
import { setTimeout as sleep } from "node:timers/promises";
import { type Cluster, startCluster } from "../../test/e2e/cluster/cluster.ts";
import { importImages } from "../../test/e2e/hosted-images.ts";
import {
  apiServer,
  certificateObjects,
  createCertificates,
  expireCertificates,
  workloadObjects,
} from "../../test/e2e/hosted-mesh-objects.ts";
import type { KubeObject } from "../../test/support/hosted-objects.ts";
import { createTimedLog } from "../support/timed-log.ts";

export interface MeshResult {
  readonly version: string;
  readonly perennialMs: readonly number[];
  readonly manualMs: readonly number[];
}

const namespace = "istio-system";
const outageMs = 20_000;
const renewWithKubeadm = `set -e
cd /root/mesh
for name in apiserver apiserver-etcd-client apiserver-kubelet-client etcd-healthcheck-client etcd-peer etcd-server front-proxy-client; do
  kubeadm certs renew $name --config ../mesh.yaml
done
kubeadm kubeconfig user --config ../mesh.yaml --client-name kubernetes-admin --org system:masters >admin.conf`;

function kubectl(cluster: Cluster, words: string, input?: string): Promise<string> {
  return cluster.kubectl(["-n", namespace, ...words.split(" ")], input === undefined ? {} : { input });
}

function apply(cluster: Cluster, items: readonly KubeObject[]): Promise<string> {
  return kubectl(
    cluster,
    "apply --server-side --force-conflicts -f -",
    JSON.stringify({ apiVersion: "v1", kind: "List", items }),
  );
}

async function renewByHand(cluster: Cluster, clients: string): Promise<void> {
  await cluster.exec("m1", renewWithKubeadm);
  await apply(cluster, certificateObjects(cluster));
  for (const names of [apiServer, clients]) {
    await kubectl(cluster, `rollout restart deployment ${names}`);
    await kubectl(cluster, `rollout status --timeout=240s deployment ${names}`);
  }
}

async function measure(cluster: Cluster, repair: () => Promise<unknown>): Promise<number> {
  expireCertificates(cluster);
  await apply(cluster, certificateObjects(cluster));
  await kubectl(cluster, "delete pods --all");
  await sleep(outageMs);
  const startedAt = Date.now();
  await repair();
  const elapsedMs = Date.now() - startedAt;
  // A client is Ready only while the hosted API accepts its kubeconfig.
  await kubectl(cluster, "wait deployments --all --for=condition=Available --timeout=0");
  return elapsedMs;
}

async function main(rounds: number): Promise<void> {
  const cluster = await startCluster({ masters: 1, workers: 0 });
  const perennialMs: number[] = [];
  const manualMs: number[] = [];
  try {
    await cluster.installCli();
    await createCertificates(cluster);
    const data = { hostPath: { path: `/var/lib/mesh-${Date.now()}`, type: "DirectoryOrCreate" } };
    const workloads = workloadObjects(await importImages(cluster), data);
    const clients = workloads.map(({ metadata }) => metadata.name).filter((name) => name !== apiServer);
    await kubectl(cluster, `create namespace ${namespace}`);
    await apply(cluster, [...certificateObjects(cluster), ...workloads]);
    await kubectl(cluster, "rollout status --timeout=240s deployment");
    const renew = () =>
      cluster.exec("m1", "perennial renew --yes --profile hosted-mesh", { onLine: createTimedLog() });
    for (let round = 0; round < rounds; round += 1) {
      perennialMs.push(await measure(cluster, renew));
      manualMs.push(await measure(cluster, () => renewByHand(cluster, clients.join(" "))));
    }
  } finally {
    await kubectl(cluster, `delete --ignore-not-found namespace ${namespace}`).catch(console.error);
    await cluster.down();
  }
  console.log(JSON.stringify({ version: cluster.version, perennialMs, manualMs } satisfies MeshResult));
}

main(Number(process.argv[2])).catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
