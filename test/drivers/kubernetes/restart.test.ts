// The executor of restarts. test/e2e covers it with real controllers and a real kubelet.
import { describe, expect, it, vi } from "vitest";
import { countReady } from "../../../src/core/checks/restart/choose-restart.ts";
import { AppError } from "../../../src/core/model/errors.ts";
import { foreignText, makeReason } from "../../../src/core/model/reason.ts";
import {
  listRestartAccess,
  refusalReasons,
} from "../../../src/drivers/kubernetes/restart/restart-workload.ts";
import { adviseError } from "../../../src/report/catalog/errors/advice.ts";
import { toolCommand } from "../../../src/report/tool-command.ts";
import { refusal } from "../../support/memory-cluster.ts";
import { restartCluster, type RestartSetup } from "../../support/restart-cluster.ts";

const each = (verb: string, order = [0, 1, 2]) => order.map((uid) => `${verb} ${uid}`);
const deploymentPath = "/apis/apps/v1/namespaces/shop/deployments/web";
const forbidden = { code: "eviction-blocked" };

it.each<readonly [RestartSetup, readonly string[]]>([
  [{ kind: "operator" }, each("evict")],
  [{ kind: "statefulset", minAvailable: 2 }, each("evict")],
  [{ kind: "statefulset", ready: [true, false, true] }, each("delete", [1, 0, 2])],
  [{ kind: "daemonset", spec: { updateStrategy: { type: "OnDelete" } } }, each("delete")],
  [{ kind: "bare", ready: [true] }, ["set /spec/initContainers/0/image", "set /spec/containers/0/image"]],
])("restarts each pod once and alone, wherever the first attempt is killed: %j", async (setup, events) => {
  for (let killedAt = 0, first: unknown = "killed"; first === "killed"; killedAt++) {
    const { restart, seen, pods } = restartCluster(setup);
    const replicas = pods().length;
    first = await restart({}, killedAt);
    expect(await restart()).toBeNull();
    expect(seen.events).toEqual(events);
    expect(seen.fewestReady).toBeGreaterThanOrEqual(replicas - 1);
    expect(countReady(pods())).toBe(replicas);
  }
});

it.each<RestartSetup>([
  { kind: "statefulset", ready: [true, false, false], minAvailable: 2 },
  { kind: "operator", minAvailable: 3 },
  { kind: "bare", ready: [true], minAvailable: 1 },
])("touches no pod that a budget protects: %j", async (setup) => {
  const { restart, seen } = restartCluster(setup);
  expect(await restart()).toMatchObject(forbidden);
  expect(seen.events).toEqual([]);
});

it.each<readonly [RestartSetup, readonly string[]]>([
  [{ kind: "statefulset", ready: [false, false, false], minAvailable: 2 }, each("delete")],
  [
    { kind: "statefulset", ready: [true, false, false], minAvailable: 2 },
    ["delete 1", "delete 2", "evict 0"],
  ],
  [
    { kind: "bare", ready: [false], minAvailable: 1 },
    ["set /spec/initContainers/0/image", "set /spec/containers/0/image"],
  ],
  [{ kind: "statefulset", minAvailable: 3 }, []],
])("exempts only unready pods with an expired certificate from a budget: %j", async (setup, events) => {
  const { restart, seen } = restartCluster(setup);
  expect([await restart(), seen.events]).toMatchObject([forbidden, []]);
  const reason = await restart({ expiredPods: ["0", "1", "2"] });
  expect([reason, seen.events]).toMatchObject([events.length > 0 ? null : forbidden, events]);
});

it("has advice for a protected pod in a repair, a rotation and a hosted renewal", () => {
  const reason = makeReason("eviction-blocked", { pod: "web-0" });
  const errors = [
    new AppError("step-failed", {
      step: "reload",
      reason: makeReason("restart-failed", { name: "web", cause: reason }),
    }),
    new AppError("rotation-refused", { why: "api", what: "web", reason }),
    new AppError("bounce-failed", { consumer: "web", stage: "return", where: "web", reason }),
  ];
  expect(errors.map((error) => adviseError(error, toolCommand([]))[0]?.code)).toEqual([
    "restart-protected-pod",
    "restart-protected-pod",
    "relax-budget-first",
  ]);
});

it("restarts the replicas of a primary that its budget protects", async () => {
  const { restart, seen } = restartCluster({ kind: "operator", primary: "web-0" });
  expect(await restart()).toMatchObject({ ...forbidden, params: { pod: "web-0" } });
  expect([seen.events, seen.fewestReady]).toEqual([each("evict", [1, 2]), 2]);
});

it.each([
  [7, 7],
  [6, 0],
])("with %i of a Deployment's 8 replicas, replaces %i", async (length, replaced) => {
  const ready = Array.from({ length }, () => true);
  const { restart, seen } = restartCluster({ kind: "deployment", ready, spec: { replicas: 8 } });
  expect([(await restart()) === null, seen.events.length, seen.fewestReady]).toEqual([
    replaced > 0,
    replaced,
    6,
  ]);
});

it.each<readonly [RestartSetup, readonly string[]]>([
  [{ kind: "deployment" }, []],
  [{ kind: "statefulset", minAvailable: 2 }, ["create pods/eviction"]],
  [{ kind: "statefulset", ready: [true, false] }, ["delete pods"]],
])("lists the permissions for the repair of %j", async (setup, expected) => {
  const { client, pods } = restartCluster(setup);
  const access = await listRestartAccess(client, pods()[0]!.workload, { keepsReadyPod: false });
  expect(access.map(({ verb, resource }) => `${verb} ${resource}`)).toEqual(expected);
});

it.each<Partial<RestartSetup>>([
  { stopSeconds: 900, podSpec: { terminationGracePeriodSeconds: 3600 } },
  { startSeconds: 500 },
  { startSeconds: 900, podSpec: { containers: [{ name: "main", startupProbe: { failureThreshold: 100 } }] } },
])("waits for a slow pod: %j", async (setup) => {
  const { restart, seen } = restartCluster({ kind: "operator", ...setup });
  expect([await restart(), seen.events]).toEqual([null, each("evict")]);
});

it("leaves an operator's other pods running if a replacement never becomes Ready", async () => {
  const { restart, seen } = restartCluster({ kind: "operator", startSeconds: Infinity });
  expect(await restart()).toMatchObject({ params: { pod: "web-1" } });
  expect(await restart()).toMatchObject({ params: { pod: "web-1" } });
  expect(seen.events).toEqual(["evict 0"]);
});

it.each([
  [[], [1, 0, 2]],
  [["n1"], [0, 2]],
])("does not wait for a DaemonSet's offline node, and skips %j", async (skippedNodes, order) => {
  const { restart, seen } = restartCluster({
    kind: "daemonset",
    ready: [true, false, true],
    offlineNode: "n1",
  });
  expect([await restart({ skippedNodes }), seen.events]).toEqual([null, each("delete", order)]);
  expect(seen.fewestReady).toBe(1);
});

it("removes no pod while the rollout of an earlier restart may still continue", async () => {
  const annotations = { "kubectl.kubernetes.io/restartedAt": new Date(0).toISOString() };
  const { restart, seen } = restartCluster({
    kind: "statefulset",
    ready: [true, true, false],
    spec: { template: { metadata: { annotations } } },
  });
  expect([await restart({}, 10), seen.events]).toEqual(["killed", []]);
  expect([await restart(), seen.events]).toEqual([null, each("delete", [2, 0, 1])]);
});

it("reports at once that a kubelet has kept a sidecar running", async () => {
  const { restart, seen } = restartCluster({ kind: "bare", ready: [true], keepsSidecars: true });
  expect(await restart()).toMatchObject({ params: { pod: "web-0" } });
  expect(seen.elapsedMs).toBeLessThan(30_000);
  expect(await restart({ isControlPlane: true })).toBeNull();
});

describe("a webhook for its own pods, with the strategy Recreate", () => {
  function setUp(ready: readonly boolean[]) {
    const cluster = restartCluster({ kind: "deployment", ready, spec: { strategy: { type: "Recreate" } } });
    const rules = [{ apiGroups: [""], operations: ["CREATE"], resources: ["pods"] }];
    const clientConfig = { service: { namespace: "shop", name: "web" } };
    cluster.objects
      .set("/api/v1/namespaces/shop/services/web", { spec: { selector: { app: "web" } } })
      .set("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/web", {
        webhooks: [{ name: "web", failurePolicy: "Fail", rules, clientConfig }],
      });
    return cluster;
  }

  it("keeps one of two pods Ready", async () => {
    const { restart, seen } = setUp([true, true]);
    expect([await restart(), seen.events, seen.fewestReady]).toEqual([null, each("delete", [0, 1]), 1]);
  });

  it("keeps its only pod", async () => {
    const { restart, seen } = setUp([true]);
    expect([await restart(), seen.events]).toEqual([refusalReasons["last-webhook-pod"], []]);
  });
});

describe("a Deployment with a claim", () => {
  const setup = {
    kind: "deployment",
    ready: [true],
    podSpec: { volumes: [{ name: "data", persistentVolumeClaim: {} }] },
  } as const;

  it("is not stopped against its budget", async () => {
    const { restart, seen } = restartCluster({ ...setup, minAvailable: 1 });
    expect([await restart(), seen.events]).toMatchObject([forbidden, []]);
  });

  it.each([
    ["changes", 1],
    ["restores", 2],
  ])("keeps a strategy that the user sets just before Perennial %s it", async (_, write) => {
    const { restart, objects, client } = restartCluster(setup);
    const strategy = { type: "RollingUpdate", rollingUpdate: { maxSurge: 3, maxUnavailable: 0 } };
    const original = { ...client };
    let writes = 0;
    vi.spyOn(client, "patch").mockImplementation(async (path, change) => {
      objects.delete("/api/v1/namespaces/shop/pods/web-0");
      if (++writes === write) await original.patch(path, { spec: { strategy } });
      return original.patch(path, change);
    });
    await restart();
    const deployment = objects.get(deploymentPath);
    expect(deployment).toMatchObject({ spec: { strategy } });
    expect(deployment).toHaveProperty("metadata.annotations", {});
  });

  it("gets its strategy back although the first read after the change fails", async () => {
    const { restart, objects, client } = restartCluster(setup);
    const original = { ...client };
    const detail = foreignText("ECONNREFUSED");
    vi.spyOn(client, "patch").mockImplementationOnce(async (path, change) => {
      objects.delete("/api/v1/namespaces/shop/pods/web-0");
      const error = new AppError("endpoint-unreachable", { endpoint: "api", reason: "refused", detail });
      vi.spyOn(client, "get").mockRejectedValueOnce(error);
      return original.patch(path, change);
    });
    await restart();
    expect(objects.get(deploymentPath)).toHaveProperty("spec.strategy.type", "RollingUpdate");
  });

  it("keeps the strategy Recreate while its old pod does not end, and reports that", async () => {
    const { restart, objects } = restartCluster(setup);
    const kept = { code: "strategy-not-restored" };
    expect([await restart(), await restart()]).toMatchObject([kept, kept]);
    expect(objects.get(deploymentPath)).toMatchObject({
      spec: { strategy: { type: "Recreate" } },
    });
  });
});

it.each([
  [{ strategy: { rollingUpdate: { maxUnavailable: 2 } } }, { rollingUpdate: { maxUnavailable: 2 } }],
  [{ strategy: { type: "Recreate", rollingUpdate: null } }, { type: "Recreate" }],
  [{ minReadySeconds: 1 }, { rollingUpdate: { maxUnavailable: 0 } }],
])("keeps the edit %j that the user makes just before maxUnavailable is restored", async (spec, expected) => {
  const { restart, objects, client } = restartCluster({ kind: "deployment" });
  const original = { ...client };
  await client.patch(deploymentPath, {
    metadata: { annotations: { "perennial/max-unavailable": "0" } },
    spec: { strategy: { rollingUpdate: { maxUnavailable: 1 } } },
  });
  vi.spyOn(client, "patch").mockImplementationOnce(async (path, change) => {
    await original.patch(path, { spec });
    return original.patch(path, change);
  });
  await restart();
  expect(objects.get(deploymentPath)).toHaveProperty("spec.strategy", expected);
  expect(objects.get(deploymentPath)).toHaveProperty("metadata.annotations", {});
});

it.each([
  { mayEvict: true, verb: "evict", warnings: [] },
  { mayEvict: false, verb: "delete", warnings: [expect.stringContaining("403")] },
])("applies budgets that it may not list, or warns: $verb", async ({ mayEvict, verb, warnings }) => {
  const { client, restart, seen } = restartCluster({
    kind: "daemonset",
    spec: { updateStrategy: { type: "OnDelete" } },
  });
  const original = { ...client };
  vi.spyOn(client, "pages").mockImplementation((path, options) => {
    if (path.endsWith("budgets")) throw refusal(403, path);
    return original.pages(path, options);
  });
  vi.spyOn(client, "isAllowed").mockImplementation(
    async ({ resource }) => mayEvict || resource !== "pods/eviction",
  );
  const reasons: string[] = [];
  expect(await restart({ onUnknownBudgets: (reason) => void reasons.push(String(reason)) })).toBeNull();
  expect(seen.events).toEqual(each(verb));
  expect(reasons).toEqual(warnings);
});
