// One workload in an in-memory API. While the driver sleeps, this plays its controller, the kubelet and the eviction API.
import { countReady } from "../../src/core/checks/restart/choose-restart.ts";
import type { ControllerKind } from "../../src/core/model/cluster/workload.ts";
import type { Json } from "../../src/core/model/untrusted-json.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { parsePod } from "../../src/drivers/kubernetes/resources/pods.ts";
import { restartWorkload } from "../../src/drivers/kubernetes/restart/restart-workload.ts";
import type { RestartRequest } from "../../src/engine/ports/cluster-api.ts";
import { memoryCluster, refusal } from "./memory-cluster.ts";

export interface RestartSetup {
  readonly kind: ControllerKind | "operator" | "bare";
  readonly spec?: Json;
  readonly podSpec?: Json;
  /** The readiness of the pods web-0, web-1 and so on, which run on the nodes n0, n1 and so on. */
  readonly ready?: readonly boolean[];
  readonly minAvailable?: number;
  /** The name of a pod whose budget allows no disruption. */
  readonly primary?: string;
  readonly stopSeconds?: number;
  readonly startSeconds?: number;
  readonly keepsSidecars?: true;
  readonly offlineNode?: string;
}

const owners = {
  deployment: { apiVersion: "apps/v1", kind: "ReplicaSet", name: "web-1" },
  daemonset: { apiVersion: "apps/v1", kind: "DaemonSet", name: "web" },
  statefulset: { apiVersion: "apps/v1", kind: "StatefulSet", name: "web" },
  operator: { apiVersion: "example.com/v1", kind: "Database", name: "web" },
};
const podsPath = "/api/v1/namespaces/shop/pods";
const selector = { matchLabels: { app: "web" } };

export function restartCluster(setup: RestartSetup) {
  const { kind, ready = [true, true, true], minAvailable = 0, stopSeconds = 10, startSeconds = 10 } = setup;
  const { objects, client: memory } = memoryCluster();
  const podSpec = {
    initContainers: [{ name: "proxy", image: "proxy:1", restartPolicy: "Always" }],
    containers: [{ name: "main", image: "web:1" }],
    ...setup.podSpec,
  };
  const seen = { events: [] as string[], fewestReady: ready.length, elapsedMs: 0, polls: 0 };
  const pending = new Set<{ readonly at: number; readonly run: () => unknown }>();
  const after = (seconds: number, run: () => unknown) =>
    pending.add({ at: seen.elapsedMs + seconds * 1000, run });
  const pods = () =>
    [...objects].filter(([path]) => path.startsWith(podsPath)).map(([, one]) => parsePod(one));
  const status = (isReady: boolean, restartCount = 0): Json => {
    const container = { imageID: "web@sha256:abc", restartCount, state: { running: {} } };
    return {
      conditions: [{ type: "Ready", status: isReady ? "True" : "False" }],
      initContainerStatuses: [
        { name: "proxy", ...container, ...(setup.keepsSidecars && { restartCount: 0 }) },
      ],
      containerStatuses: [{ name: "main", ...container }],
    };
  };
  const addPod = (name: string, uid: string, isReady: boolean) =>
    objects.set(`${podsPath}/${name}`, {
      metadata: {
        namespace: "shop",
        name,
        uid,
        labels: { app: "web", "pod-template-hash": "1" },
        ownerReferences: kind === "bare" ? [] : [{ ...owners[kind], controller: true }],
      },
      spec: { ...podSpec, nodeName: name.replace("web-", "n") },
      status: status(isReady),
    });
  const stop = async (verb: string, path: string): Promise<boolean> => {
    const { name, uid, node } = parsePod(objects.get(path));
    seen.events.push(`${verb} ${uid}`);
    await memory.patch(path, { metadata: { deletionTimestamp: new Date(0).toISOString() } });
    if (node === setup.offlineNode) return true;
    after(stopSeconds, () => objects.delete(path));
    after(stopSeconds + 10, () => addPod(name, `${uid}+`, false));
    after(stopSeconds + 10 + startSeconds, () => memory.patch(path, { status: status(true) }));
    return true;
  };

  for (const [index, isReady] of ready.entries()) addPod(`web-${index}`, String(index), isReady);
  objects.set(`/apis/apps/v1/namespaces/shop/${kind}s/web`, {
    metadata: { namespace: "shop", name: "web", resourceVersion: "0" },
    spec: { selector, replicas: ready.length, template: { spec: podSpec }, ...setup.spec },
  });
  if (minAvailable > 0)
    objects.set("/apis/policy/v1/namespaces/shop/poddisruptionbudgets/web", { spec: { selector } });
  if (setup.offlineNode)
    objects.set(`/api/v1/nodes/${setup.offlineNode}`, {
      status: { conditions: [{ type: "Ready", status: "Unknown" }] },
    });

  const client: KubeClient = {
    ...memory,
    remove: (path, options) => stop(options?.graceSeconds === undefined ? "delete" : "kill", path),
    create: async (eviction, _, options) => {
      const path = eviction.replace(/\/eviction$/, "");
      if (path === `${podsPath}/${setup.primary}`) throw refusal(429, path);
      if (countReady(pods()) - countReady([parsePod(objects.get(path))]) < minAvailable)
        throw refusal(429, path);
      if (!options?.dryRun) await stop("evict", path);
      return {};
    },
    patch: async (path, change) => {
      if (!path.startsWith(podsPath)) seen.events.push("roll out");
      if (!Array.isArray(change)) return memory.patch(path, change);
      for (const { op, path: field, value } of change as { op: string; path: string; value: string }[]) {
        const name = field.split("/").at(-1)!.replace("~1", "/");
        if (op === "add") await memory.patch(path, { metadata: { annotations: { [name]: value } } });
        if (op === "replace") seen.events.push(`set ${field}`);
      }
      after(stopSeconds, () => memory.patch(path, { status: status(true, 1) }));
      return {};
    },
  };
  const request = { workload: pods()[0]!.workload, pods: pods().map(({ uid }) => uid), markedAt: 1000 };

  /** Sends the request. The attempt is abandoned at poll number `killedAt`. */
  const restart = (change: Partial<RestartRequest> = {}, killedAt = -1) =>
    new Promise((resolve, reject) => {
      const sleep = async (ms: number): Promise<void> => {
        if (seen.polls++ === killedAt) return new Promise(() => resolve("killed"));
        seen.fewestReady = Math.min(seen.fewestReady, countReady(pods()));
        seen.elapsedMs += ms;
        for (const one of pending) if (one.at <= seen.elapsedMs && pending.delete(one)) await one.run();
      };
      const timer = { elapsedMs: () => seen.elapsedMs, sleep };
      restartWorkload({ client, timer, pollMs: 10_000 }, { ...request, ...change }).then(resolve, reject);
    });
  return { objects, client, seen, pods, restart };
}
