// Restarts of the workloads that load an updated copy: disruption budgets, emptyDir volumes and pods without a controller.
import { describe, expect, it, onTestFinished } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { byDefaultAndOnAllPlatforms, onAllPlatforms } from "./tags.ts";

const renew = "perennial renew etcd-healthcheck-client --copy secret/apps/etcd --yes";

function podSpec(cluster: Cluster, emptyDirPath?: string): object {
  const container = {
    name: "main",
    image: cluster.image("tool"),
    volumeMounts: [
      { name: "etcd", mountPath: "/etcd" },
      ...(emptyDirPath ? [{ name: "files", mountPath: emptyDirPath }] : []),
    ],
  };
  return {
    terminationGracePeriodSeconds: 1,
    containers: [container],
    volumes: [
      { name: "etcd", secret: { secretName: "etcd" } },
      ...(emptyDirPath ? [{ name: "files", emptyDir: {} }] : []),
    ],
  };
}

function deployment(name: string, spec: object, more: object = {}): object {
  const labels = { app: name };
  const template = { metadata: { labels }, spec };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template, ...more },
  };
}

function budget(cluster: Cluster, name: string, minAvailable: number): object {
  const apiVersion = cluster.version.startsWith("v1.20.") ? "policy/v1beta1" : "policy/v1";
  return {
    apiVersion,
    kind: "PodDisruptionBudget",
    metadata: { name },
    spec: { minAvailable, selector: { matchLabels: { app: name } } },
  };
}

async function createWorkloads(cluster: Cluster, items: readonly object[]): Promise<void> {
  const pair = "/etc/kubernetes/pki/etcd/healthcheck-client";
  await cluster.kubectl(["create", "namespace", "apps"]);
  onTestFinished(async () => {
    await cluster.kubectl(["delete", "namespace", "apps"]);
  });
  const [cert, key] = ["crt", "key"].map((ending) => cluster.path("m1", `${pair}.${ending}`));
  await cluster.kubectl(["-n", "apps", "create", "secret", "tls", "etcd", `--cert=${cert}`, `--key=${key}`]);
  await expect
    .poll(() => cluster.kubectl(["-n", "apps", "get", "serviceaccount", "default"]))
    .toContain("default");
  await cluster.kubectl(["-n", "apps", "create", "-f", "-"], {
    input: JSON.stringify({ apiVersion: "v1", kind: "List", items }),
  });
  await cluster.kubectl([
    "-n",
    "apps",
    "wait",
    "--for=condition=Available",
    "deployment",
    "--all",
    "--timeout=120s",
  ]);
  await cluster.kubectl(["-n", "apps", "wait", "--for=condition=Ready", "pod", "--all", "--timeout=120s"]);
}

/** Returns `UID RESTARTS` of each pod. */
async function instances(cluster: Cluster, app: string): Promise<readonly string[]> {
  const path = String.raw`{range .items[*]}{.metadata.uid} {.status.containerStatuses[0].restartCount}{"\n"}{end}`;
  return (await cluster.kubectl(["-n", "apps", "get", "pods", "-l", `app=${app}`, "-o", `jsonpath=${path}`]))
    .trim()
    .split("\n");
}

/** Replays every state that the Deployment has had since a resource version. */
async function readyReplicasSince(
  cluster: Cluster,
  name: string,
  version: string,
): Promise<readonly number[]> {
  const query = `watch=1&timeoutSeconds=2&fieldSelector=metadata.name=${name}&resourceVersion=${version}`;
  const events = await cluster.kubectl([
    "get",
    "--raw",
    `/apis/apps/v1/namespaces/apps/deployments?${query}`,
  ]);
  return events
    .trim()
    .split("\n")
    .map((line) => Number(/"readyReplicas":(\d+)/.exec(line)?.[1] ?? 0));
}

describe("workloads that load an updated Secret", needs("cluster"), () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 0 }));

  it(
    "are restarted within their budgets, and those that may hold data only when named",
    byDefaultAndOnAllPlatforms,
    async () => {
      const cluster = await getCluster();
      const spec = podSpec(cluster);
      await createWorkloads(cluster, [
        // A rollout would stop both replicas at once.
        deployment("budgeted", spec, { replicas: 2, strategy: { type: "Recreate" } }),
        budget(cluster, "budgeted", 1),
        // An eviction would never be allowed.
        deployment("single", spec),
        budget(cluster, "single", 1),
        deployment("data", podSpec(cluster, "/data")),
        deployment("scratch", podSpec(cluster, "/tmp")),
        // Like an operator, a ReplicaSet replaces its pods but has no rollout.
        { ...deployment("owned", spec, { replicas: 2 }), kind: "ReplicaSet" },
        budget(cluster, "owned", 1),
        { apiVersion: "v1", kind: "Pod", metadata: { name: "bare", labels: { app: "bare" } }, spec },
      ]);
      const read = async () =>
        Promise.all(
          ["budgeted", "single", "scratch", "owned", "data", "bare"].map((app) => instances(cluster, app)),
        );
      const before = await read();
      const version = await cluster.kubectl([
        "-n",
        "apps",
        "get",
        "deployment",
        "budgeted",
        "-o",
        "jsonpath={.metadata.resourceVersion}",
      ]);

      const output = await cluster.exec("m1", renew);

      const after = await read();
      expect(
        after
          .slice(0, 4)
          .flat()
          .filter((pod) => before.flat().includes(pod)),
        output,
      ).toEqual([]);
      expect(new Set(await readyReplicasSince(cluster, "budgeted", version))).toEqual(new Set([1, 2]));
      expect(after.slice(4)).toEqual(before.slice(4));

      const [advised = ""] = /perennial renew --restart .*/.exec(output.slice(output.indexOf("Done:"))) ?? [];
      await cluster.exec("m1", `${advised} --yes`);

      expect(await instances(cluster, "data")).not.toEqual(before[4]);
      expect(await instances(cluster, "bare")).toEqual([before[5]?.[0]?.replace(/ 0$/, " 1")]);
    },
  );

  it(
    "stay running if their budget allows no eviction, and the run reports that",
    onAllPlatforms,
    async () => {
      const cluster = await getCluster();
      const strict = deployment("strict", podSpec(cluster), { strategy: { type: "Recreate" } });
      await createWorkloads(cluster, [strict, budget(cluster, "strict", 1)]);
      const before = await instances(cluster, "strict");

      const { code, out } = await cluster.ssh("m1", `${renew} -o json`);

      expect(code, out).toBe(3);
      expect(JSON.parse(out.trimEnd().split("\n").at(-1) ?? "")).toMatchObject({
        stages: [{ failedWorkloads: [{ workload: { name: "strict" } }] }],
      });
      expect(await instances(cluster, "strict")).toEqual(before);
    },
  );
});
