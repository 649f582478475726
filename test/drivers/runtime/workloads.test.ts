// Restarts of workloads, against an in-memory cluster. test/e2e covers them with real controllers and a real
// kubelet.
import { describe, expect, it } from "vitest";
import { decodeRefusal } from "../../../src/core/model/plan/decode-refusal.ts";
import { encodeRefusal } from "../../../src/core/model/plan/encode-refusal.ts";
import { arrayOrEmpty, type Json, objectOrEmpty } from "../../../src/core/model/untrusted-json.ts";
import { notStartable } from "../../../src/core/plan/common/not-startable.ts";
import { openWorkloads } from "../../../src/drivers/kubernetes/restart/workloads.ts";
import { adviseRefusal } from "../../../src/report/catalog/refusals/advice.ts";
import { toolCommand } from "../../../src/report/tool-command.ts";
import { memoryCluster, refusal } from "../../support/memory-cluster.ts";

const pods = "/api/v1/namespaces/mesh/pods";
const minute = { timeoutSeconds: 60 };
const webPod = { containers: [{ name: "web", image: "web:1" }] };

function etcdPod(
  volume: Json | null,
  container: Json = { command: ["etcd", "--data-dir=/data/etcd"] },
): Json {
  const volumeMounts = volume ? [{ name: "data", mountPath: "/data" }] : [];
  return {
    containers: [{ name: "main", image: "store:1", volumeMounts, ...container }],
    volumes: volume ? [{ name: "data", ...volume }] : [],
  };
}

interface Setup {
  readonly kind?: string;
  readonly podSpec?: Json;
  readonly spec?: Json;
  /** The readiness of the pods web-0, web-1 and so on. */
  readonly ready?: readonly boolean[];
  /** Whether a new pod or container becomes Ready. */
  readonly recovers?: boolean;
  readonly nodes?: readonly string[];
}

/** One workload. While the driver sleeps, missing pods are recreated and containers with a changed image are restarted. */
function setUp({
  kind = "statefulsets",
  podSpec = webPod,
  spec = {},
  ready = [true],
  recovers = true,
  nodes = ["n1"],
}: Setup) {
  const cluster = memoryCluster();
  const { objects, client } = cluster;
  const path = `/apis/apps/v1/namespaces/mesh/${kind}/web`;
  const template = { spec: podSpec };
  objects.set(path, {
    metadata: { namespace: "mesh", name: "web", resourceVersion: "0" },
    spec: { selector: { matchLabels: { app: "web" } }, replicas: ready.length, template, ...spec },
  });
  for (const name of nodes) objects.set(`/api/v1/nodes/${name}`, { metadata: { name } });
  const events: string[] = [];
  let [elapsed, uids] = [0, 0];
  const statusOf = (isReady: boolean, restartCount: number): Json => ({
    conditions: [{ type: "Ready", status: isReady ? "True" : "False" }],
    containerStatuses: arrayOrEmpty(podSpec["containers"]).map((container) => ({
      name: objectOrEmpty(container)["name"],
      imageID: "docker-pullable://store@sha256:abc",
      restartCount,
      state: { running: {} },
    })),
  });
  const addPod = (name: string, isReady: boolean): void =>
    void objects.set(`${pods}/${name}`, {
      metadata: { namespace: "mesh", name, labels: { "pod-template-hash": "1" }, uid: `uid-${++uids}` },
      spec: { ...podSpec, nodeName: "n1" },
      status: statusOf(isReady, 0),
    });
  for (const [index, isReady] of ready.entries()) addPod(`web-${index}`, isReady);
  const restarting = new Set<string>();
  const hooks = { onSleep: (): void => {} };
  const sleep = async (ms: number): Promise<void> => {
    elapsed += ms;
    for (const index of ready.keys())
      if (!objects.has(`${pods}/web-${index}`)) addPod(`web-${index}`, recovers);
    hooks.onSleep();
    for (const pod of restarting) objects.set(pod, { ...objects.get(pod), status: statusOf(recovers, 1) });
    restarting.clear();
  };
  const processes = openWorkloads({
    client: {
      ...client,
      remove: (pod, options) => {
        events.push(`delete ${pod.slice(pods.length + 1)}`);
        return client.remove(pod, options);
      },
      patch: async (object, change) => {
        if (object === path && JSON.stringify(change).includes("template")) events.push("change template");
        if (!Array.isArray(change)) return client.patch(object, change);
        const { value } = objectOrEmpty(change.at(-1));
        events.push(`set image of ${object.slice(pods.length + 1)} to ${String(value)}`);
        restarting.add(object);
        return {};
      },
    },
    consumers: [{ name: "web", manifest: `/mesh/${kind}/web` }],
    timer: { elapsedMs: () => elapsed, sleep },
    now: () => 0,
  });
  return { cluster, path, processes, events, hooks, restarting };
}

const inPlace = (pod: string): string => `set image of ${pod} to store@sha256:abc`;

it("refuses to restart a paused Deployment", async () => {
  const { processes } = setUp({ kind: "deployments", spec: { paused: true } });
  expect(await processes.startability("web")).toEqual({ state: "cannot", why: "paused" });
  expect(await setUp({ kind: "deployments" }).processes.startability("web")).toEqual({ state: "can" });
});

it("reports a workload as off only if it is scaled to 0", async () => {
  expect(await setUp({ ready: [] }).processes.observe("web")).toMatchObject({ isOff: true });
  expect(await setUp({ ready: [], spec: { replicas: 1 } }).processes.observe("web")).not.toHaveProperty(
    "isOff",
  );
});

it("distinguishes a StatefulSet's new pod from the old one of the same name", async () => {
  const { cluster, processes } = setUp({});
  const ids = async () => (await processes.observe("web")).instances.map(({ id }) => id);
  const before = await ids();
  const pod = cluster.objects.get(`${pods}/web-0`);
  cluster.objects.set(`${pods}/web-0`, { ...pod, metadata: { name: "web-0", uid: "another" } });
  expect(await ids()).not.toEqual(before);
});

describe("a pod with etcd", () => {
  const script = "set -ex\ncat <<EOF | tee /etc/etcd/etcd.conf\nname: ${POD_NAME}\ndata-dir: /data\n\n";
  const generated = {
    ...etcdPod({ emptyDir: {} }, { command: ["/usr/local/bin/etcd", "--config-file=/etc/etcd/etcd.conf"] }),
    initContainers: [{ name: "init", command: ["sh", "-c", script] }],
  };

  it.each<readonly [string, Setup]>([
    ["an emptyDir", { podSpec: etcdPod({ emptyDir: {} }) }],
    ["an emptyDir of a Deployment", { kind: "deployments", podSpec: etcdPod({ emptyDir: {} }) }],
    [
      "an emptyDir under OnDelete",
      { podSpec: etcdPod({ emptyDir: {} }), spec: { updateStrategy: { type: "OnDelete" } } },
    ],
    ["an ephemeral volume", { podSpec: etcdPod({ ephemeral: {} }) }],
    [
      "a hostPath, with another node to be scheduled on",
      { podSpec: etcdPod({ hostPath: {} }), nodes: ["n1", "n2"] },
    ],
    ["an emptyDir that a generated configuration file names", { podSpec: generated }],
    [
      "an emptyDir that the environment names",
      {
        podSpec: etcdPod(
          { emptyDir: {} },
          { name: "etcd", env: [{ name: "ETCD_DATA_DIR", value: "/data" }] },
        ),
      },
    ],
    [
      "an emptyDir that a shell script names",
      { podSpec: etcdPod({ emptyDir: {} }, { command: ["sh", "-c", "exec etcd --data-dir /data"] }) },
    ],
  ])("is restarted in place if its data is in %s", async (_, setup) => {
    const { processes, events } = setUp(setup);
    await processes.revive("web", minute);
    expect(events).toEqual([inPlace("web-0")]);
  });

  it("is restarted in place if only the template has moved to a claim", async () => {
    const template = { spec: etcdPod({ persistentVolumeClaim: {} }) };
    const { processes, events } = setUp({ podSpec: etcdPod({ emptyDir: {} }), spec: { template } });
    await processes.revive("web", minute);
    expect(events).toEqual([inPlace("web-0")]);
  });

  it.each([
    ["a claim", { persistentVolumeClaim: {} }],
    ["a hostPath of the only node", { hostPath: {} }],
  ])("is rolled out if its data is in %s", async (_, volume) => {
    const { processes, events } = setUp({ podSpec: etcdPod(volume) });
    await processes.revive("web", minute);
    expect(events).toEqual(["change template"]);
  });

  it("is restarted in place if its data is in a hostPath and nodes may not be listed", async () => {
    const { cluster, processes } = setUp({ podSpec: etcdPod({ hostPath: {} }) });
    cluster.fail = (_, path) => {
      if (path === "/api/v1/nodes") throw refusal(403, path);
    };
    expect(await processes.startability("web")).toEqual({ state: "can", method: "in-place" });
  });

  it.each([
    ["has no volume", etcdPod(null)],
    [
      "is next to its volume",
      etcdPod({ persistentVolumeClaim: {} }, { command: ["etcd", "--data-dir=/data2"] }),
    ],
    [
      "is not known",
      etcdPod({ persistentVolumeClaim: {} }, { command: ["etcd", "--config-file=/etc/etcd.yaml"] }),
    ],
  ])("is never restarted if its data directory %s", async (_, podSpec) => {
    const { processes, events } = setUp({ podSpec });
    expect(await processes.startability("web")).toEqual({ state: "reload-only" });
    await expect(processes.revive("web", minute)).rejects.toMatchObject({ code: "bounce-failed" });
    expect(events).toEqual([]);
  });

  it("leaves the other members running if a restarted one does not become Ready", async () => {
    const { processes, events } = setUp({
      podSpec: etcdPod({ emptyDir: {} }),
      ready: [true, true, true],
      recovers: false,
    });
    await expect(processes.revive("web", minute)).rejects.toMatchObject({ code: "bounce-failed" });
    expect(events).toEqual([inPlace("web-0")]);
  });

  it("gets its previous image name back if the runtime cannot use the other one", async () => {
    const { cluster, processes, events, hooks, restarting } = setUp({ podSpec: etcdPod({ emptyDir: {} }) });
    hooks.onSleep = () => {
      if (events.length !== 1) return;
      restarting.clear();
      const containerStatuses = [
        { name: "main", restartCount: 0, state: { waiting: { reason: "ErrImagePull" } } },
      ];
      cluster.objects.set(`${pods}/web-0`, {
        ...cluster.objects.get(`${pods}/web-0`),
        status: { containerStatuses },
      });
    };
    await processes.revive("web", minute);
    expect(events).toEqual([inPlace("web-0"), "set image of web-0 to store:1"]);
  });
});

describe("pods that the controller does not replace", () => {
  const onDelete = { updateStrategy: { type: "OnDelete" } };

  it.each([
    ["under OnDelete", onDelete],
    ["below a partition", { updateStrategy: { rollingUpdate: { partition: 2 } } }],
  ])("are deleted one at a time %s", async (_, spec) => {
    const { processes, events } = setUp({ spec, ready: [true, true, true] });
    await processes.revive("web", minute);
    expect(events).toEqual(["delete web-0", "delete web-1", "delete web-2"]);
  });

  it("keep running if a replacement does not become Ready, also in a second attempt", async () => {
    const { processes, events } = setUp({ spec: onDelete, ready: [true, true, true], recovers: false });
    const reason = "pod web-1 was left running because another pod is not Ready";
    await expect(processes.revive("web", minute)).rejects.toMatchObject({ params: { reason } });
    await expect(processes.revive("web", minute)).rejects.toMatchObject({ code: "bounce-failed" });
    expect(events).toEqual(["delete web-0", "delete web-0"]);
  });

  it("are deleted beginning with the one that is not Ready", async () => {
    const { processes, events } = setUp({ ready: [true, false, true] });
    await processes.revive("web", minute);
    expect(events).toEqual(["delete web-1", "delete web-0", "delete web-2"]);
  });
});

describe("a Deployment whose new pod cannot be scheduled", () => {
  async function rollOut(message: string) {
    const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{}] } };
    const strategy = { rollingUpdate: { maxUnavailable: "25%" } };
    const { cluster, path, processes, hooks } = setUp({
      kind: "deployments",
      podSpec: { ...webPod, affinity },
      spec: { strategy },
    });
    const conditions = [{ type: "PodScheduled", reason: "Unschedulable", message }];
    cluster.objects.set(`${pods}/new`, { metadata: { name: "new" }, status: { conditions } });
    const read = (): unknown =>
      objectOrEmpty(
        objectOrEmpty(objectOrEmpty(cluster.objects.get(path)?.["spec"])["strategy"])["rollingUpdate"],
      )["maxUnavailable"];
    const seen = new Set<unknown>();
    hooks.onSleep = () => void seen.add(read());
    await processes.revive("web", minute);
    return { seen, atEnd: read(), lack: await processes.describeWait?.("web") };
  }

  it("may lose one pod while anti-affinity is the cause, and gets its strategy back", async () => {
    const { seen, atEnd } = await rollOut(
      "0/1 nodes are available: 1 node(s) didn't match pod anti-affinity rules.",
    );
    expect([seen.has(1), atEnd]).toEqual([true, "25%"]);
  });

  it("keeps its old pod if the cause is another, and reports the scheduler's message", async () => {
    const message = "0/1 nodes are available: 1 node(s) were unschedulable.";
    expect(await rollOut(message)).toEqual({ seen: new Set(["25%"]), atEnd: "25%", lack: message });
  });

  it("keeps its strategy if the annotation is empty", async () => {
    const { cluster, path, processes } = setUp({ kind: "deployments" });
    await cluster.client.patch(path, { metadata: { annotations: { "perennial/max-unavailable": "" } } });
    expect(await processes.restore()).toEqual([]);
  });

  it("gets its strategy back after a run that was killed", async () => {
    const { cluster, path, processes } = setUp({ kind: "deployments" });
    await cluster.client.patch(path, {
      metadata: { annotations: { "perennial/max-unavailable": "0" } },
      spec: { strategy: { rollingUpdate: { maxUnavailable: 1 } } },
    });
    expect(await processes.restore()).toEqual(["/mesh/deployments/web"]);
    expect(cluster.objects.get(path)).toMatchObject({
      spec: { strategy: { rollingUpdate: { maxUnavailable: 0 } } },
    });
    expect(await processes.restore()).toEqual([]);
  });
});

it.each([
  [30_000, "an old pod is still terminating"],
  [-10_000, "an old pod is still terminating"],
  [-90_000, null],
])(
  "waits for a terminating pod unless it is long overdue, as on an offline node: %i ms",
  async (at, reason) => {
    const { cluster, path, processes } = setUp({ kind: "deployments" });
    const status = { replicas: 1, updatedReplicas: 1, availableReplicas: 1 };
    cluster.objects.set(path, { ...cluster.objects.get(path), status });
    cluster.objects.set(`${pods}/old`, {
      metadata: { name: "old", deletionTimestamp: new Date(at).toISOString() },
    });
    expect(await processes.describeWait?.("web")).toEqual(reason);
  },
);

it("allows each replica its grace period", async () => {
  const { processes } = setUp({
    ready: [true, true],
    podSpec: { ...webPod, terminationGracePeriodSeconds: 600 },
  });
  expect(await processes.restartSeconds?.("web")).toBe(1200);
});

describe("under a disruption budget", () => {
  function withBudget(desiredHealthy: number, setup: Setup) {
    const made = setUp(setup);
    made.cluster.objects.set("/apis/policy/v1/namespaces/mesh/poddisruptionbudgets/keep", {
      metadata: { name: "keep" },
      spec: { selector: { matchLabels: { "pod-template-hash": "1" } } },
      status: { desiredHealthy, expectedPods: setup.ready?.length ?? 1 },
    });
    return made;
  }
  const refused = { state: "cannot", why: "budget", budget: { namespace: "mesh", name: "keep" } } as const;

  it.each<readonly [Setup, object]>([
    [{}, refused],
    [{ podSpec: etcdPod({ emptyDir: {} }) }, refused],
    [{ kind: "deployments", spec: { strategy: { type: "Recreate" } } }, refused],
    [{ kind: "deployments" }, { state: "can" }],
    [{ ready: [false] }, { state: "can" }],
    [{ ready: [true, false] }, { state: "can" }],
  ])("a restart is refused only if it can never be allowed: %j", async (setup, expected) => {
    expect(await withBudget(1, setup).processes.startability("web")).toMatchObject(expected);
  });

  it("a stored refusal ends with the command that relaxes the budget", () => {
    const stored = encodeRefusal(notStartable({ node: "mesh", consumer: "web", ...refused }));
    expect(adviseRefusal(decodeRefusal(stored), toolCommand([])).at(-1)?.command).toContain(
      "-n mesh patch pdb/keep",
    );
  });

  it("only the unready members with an expired certificate are exempt", async () => {
    const { cluster, processes, events } = withBudget(2, {
      ready: [true, false, false],
      podSpec: etcdPod({ emptyDir: {} }),
    });
    cluster.fail = (_, path) => {
      if (path.includes("/eviction")) throw refusal(429, path);
    };
    const expiredInstances = (await processes.observe("web")).instances.slice(0, 2).map(({ id }) => id);
    await expect(processes.revive("web", { ...minute, expiredInstances })).rejects.toMatchObject({
      code: "bounce-failed",
    });
    expect(events).toEqual([inPlace("web-1")]);
  });
});

it("announces that a Deployment with a claim stops first", async () => {
  const { processes } = setUp({ kind: "deployments", podSpec: etcdPod({ persistentVolumeClaim: {} }) });
  expect(await processes.startability("web")).toEqual({ state: "can", method: "recreate", stopsFirst: true });
});

it("knows that a strategy is changed until the old pod has ended", async () => {
  const { processes, cluster } = setUp({
    kind: "deployments",
    podSpec: etcdPod({ persistentVolumeClaim: {} }),
  });
  await expect(processes.revive("web", minute)).rejects.toMatchObject({ code: "bounce-failed" });
  await processes.restore();
  expect(await processes.hasChangedStrategy?.("web")).toBe(true);
  cluster.objects.delete(`${pods}/web-0`);
  await processes.restore();
  expect(await processes.hasChangedStrategy?.("web")).toBe(false);
});

it("keeps the ephemeral volume of a component other than etcd", async () => {
  const { processes, events } = setUp({ podSpec: { ...webPod, volumes: [{ name: "data", ephemeral: {} }] } });
  await processes.revive("web", minute);
  expect(events).toEqual([expect.stringMatching(/^set image of web-0/)]);
});
