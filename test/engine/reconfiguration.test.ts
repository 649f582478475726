// What the steps of a reconfiguration approve, and what they report instead of skipping it silently.
import { expect, it } from "vitest";
import { AppError } from "../../src/core/model/errors.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import type { RunEvent } from "../../src/core/model/run/event.ts";
import type { ClusterApi } from "../../src/engine/ports/cluster-api.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { kubeletMigration, movedCluster, movedNode, plannedMove } from "../crash/scenes/reconfiguration.ts";
import { MemoryKubeadm, readKubeadmImage } from "../support/memory-kubeadm.ts";
import { all, move, oldAddress, planChange, readCluster } from "../support/reconfiguration-input.ts";

function withApi(ports: EnginePorts, change: (api: ClusterApi) => Partial<ClusterApi>): EnginePorts {
  return {
    ...ports,
    apis: {
      ...ports.apis!,
      async connect(...args) {
        const api = await ports.apis!.connect(...args);
        return { ...api, ...change(api) };
      },
    },
  };
}

function listReported(events: readonly RunEvent[], what: string): readonly string[] {
  return events.flatMap((event) =>
    event.type === "reconfigured" && event.what === what
      ? `${event.name}: ${String(event.reason ?? "")}`
      : [],
  );
}

it.each([
  ["a migration", kubeletMigration],
  ["a move", plannedMove],
])("%s approves the CSRs of nodes that share their names with a Service", async (_, createScene) => {
  const scene = await createScene();
  const services = all.map((name) => ({
    namespace: "edge",
    name,
    clusterIps: [],
    externalHosts: [oldAddress(name), move(name).to],
  }));
  const ports = withApi(scene.spawn().ports, (api) => ({
    readCsrs: async () => ({ ...(await api.readCsrs()), services }),
  }));
  expect(await runPlan(ports, scene.plan)).toMatchObject({ outcome: "succeeded" });
});

const reason = foreignText("denied");

it.each<[string, typeof plannedMove, Partial<ClusterApi>, readonly string[]]>([
  ["succeeds", plannedMove, {}, []],
  ["is refused", plannedMove, { restart: async () => reason }, ["m1, m2, m3: denied", "m3: denied"]],
  [
    "fails",
    plannedMove,
    { restart: () => Promise.reject(new AppError("step-failed", { step: "", reason })) },
    ["m1, m2, m3: denied"],
  ],
  ["finds no pod", plannedMove, { listPods: async () => ({ pods: [], published: [] }) }, ["m1, m2, m3: "]],
  ["needs a lost address", movedNode, {}, ["m3: its node no longer has the address 192.0.2.13"]],
])(
  "a rollback reports what is left if kube-proxy's restart %s",
  async (_, createScene, changes, expected) => {
    const scene = await createScene();
    await runPlan(scene.spawn().ports, scene.plan);
    const { ports, events } = scene.spawn();
    await rollbackRun(
      withApi(ports, () => changes),
      "last",
      { acceptExpired: true },
    );
    expect(listReported(events, "skipped-proxy")).toEqual(expected);
  },
);

it("a recovery continues with a warning if a member turns out to be a learner", async () => {
  const scene = await movedCluster();
  const { ports, events } = scene.spawn();
  const live: EnginePorts["live"] = (node) => {
    const own = ports.live!(node);
    const listPeers: typeof own.etcd.listPeers = async (target) => {
      const listed = await own.etcd.listPeers(target);
      return "failure" in listed
        ? listed
        : { peers: listed.peers.with(2, { ...listed.peers[2]!, isLearner: true }) };
    };
    return { ...own, etcd: { ...own.etcd, listPeers } };
  };
  expect(await runPlan({ ...ports, live }, scene.plan)).toMatchObject({ outcome: "succeeded" });
  expect(listReported(events, "learner")).toEqual(["https://192.0.2.113:2380: "]);
});

it.each([[["m1", "m2"]], [["m1"]], [["m2"]]])(
  "recovers and rolls back the move of %j without the lost m3",
  async (left) => {
    const image = await readKubeadmImage({ left });
    const cluster = new MemoryKubeadm(image);
    cluster.many.live("m3").addresses = [];
    const input = await readCluster({ left, read: ["m1", "m2"], isDown: true });
    const storedMembers = all.map((name) => ({ name, peerUrl: `https://${oldAddress(name)}:2380` }));
    for (const { consumers } of input.facts.inventory.nodes)
      Object.assign(
        consumers.find(({ name }) => name === "etcd")!,
        { storedMembers },
      );
    Object.assign(input.frame.clusterInput!, {
      skipsUnreachable: true,
      unreachable: [{ node: "m3", reason }],
    });
    const plan = planChange({ ...input, request: image.input.request }, left.map(move));
    const before = cluster.snapshot();
    expect(cluster.many.hasQuorum()).toBe(false);

    expect(await runPlan(cluster.spawn().ports, plan)).toMatchObject({ outcome: "succeeded", error: null });
    expect(cluster.listProblems().filter((problem) => !problem.startsWith("m3"))).toEqual([]);
    expect(await rollbackRun(cluster.spawn().ports, "last", { acceptExpired: true })).toMatchObject({
      outcome: "rolled-back",
      error: null,
    });
    expect(cluster.snapshot()).toEqual(before);
  },
);
