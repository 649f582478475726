// A control plane whose certificates have all expired, and whose cluster CA key is lost.
import { rmSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { stageRequest } from "../../../../src/app/operations/rotate/plan-stage.ts";
import type { Facts } from "../../../../src/core/checks/facts.ts";
import type { LiveFacts, ProcessFacts } from "../../../../src/core/model/cluster/live.ts";
import { buildPlanCluster } from "../../../../src/core/plan/common/arrange.ts";
import { buildPlan } from "../../../../src/core/plan/renew/build.ts";
import { listOutageRenewals } from "../../../../src/core/plan/rotation/outage.ts";
import { controlPlane, day, pki } from "../../../support/control-plane.ts";
import { beginOnTrees, readTrees } from "./file-trees.ts";

const frame = { toolVersion: "test", root: "/" };
const part = {
  takesSnapshot: false,
  members: [],
  acceptOutage: true,
  unreachable: [],
  skipsUnreachable: false,
};

async function loseKey(): Promise<string> {
  const root = await controlPlane({ issuedAt: Date.now() - 400 * day });
  rmSync(pki(root, "ca.key"));
  return root;
}

/** Returns a node with a stopped etcd pod and a kubelet in the given state. */
function describeNode({ inventory }: Facts, kubeletState: ProcessFacts["state"]): LiveFacts {
  const { node, consumers } = inventory.nodes[0]!;
  const processes = ["kubelet", "etcd"].map((consumer) => ({
    node,
    consumer,
    manifest: consumer === "etcd" ? "/etc/kubernetes/manifests/etcd.yaml" : null,
    version: null,
    reads: consumers.find(({ name }) => name === consumer)?.slots ?? [`${node}/kubelet.conf`],
    endpoints: [],
    health: { form: "none" } as const,
    graceSeconds: 30,
  }));
  const inState = (state: ProcessFacts["state"]) =>
    ({ state, healthFailure: null, startedAt: null }) as ProcessFacts;
  return {
    inventory: { node, processes, etcd: null, runtimeEndpoint: null },
    processes: new Map([
      ["kubelet", inState(kubeletState)],
      ["etcd", inState("exited")],
    ]),
    served: new Map(),
  };
}

describe("the run that ends an outage", () => {
  it("also renews the expired certificates of the other CAs", async () => {
    const root = await loseKey();
    const rotation = await beginOnTrees([root], ["ca"], { acceptsLostKey: true });
    await rotation.run("trust");
    await rotation.run("signer");
    const { facts } = await readTrees([root]);

    const names = listOutageRenewals(facts, rotation.record, { request: stageRequest, workers: [] });
    const plan = buildPlan(facts, { ...stageRequest, names }, frame);

    expect(plan.refusals).toEqual([]);
    const renewed = plan.decisions.flatMap(({ slot, action }) =>
      action === "renew" ? slot.split("/")[1] : [],
    );
    for (const name of [
      "apiserver",
      "kubelet.conf",
      "etcd-peer",
      "apiserver-etcd-client",
      "front-proxy-client",
    ])
      expect(renewed).toContain(name);
  });

  it("uses the outage order even if etcd is healthy", async () => {
    const { facts } = await readTrees([await loseKey()]);
    expect(buildPlanCluster(facts, { ...part, live: [] }).order).toBe("rolling");
    expect(buildPlanCluster(facts, { ...part, live: [], isDown: true }).order).toBe("outage");
  });
});

describe("a renewal of the other CAs' certificates", () => {
  it.each([
    ["exited", ["externally-managed"]],
    ["running", []],
  ] as const)("is refused only if no kubelet can start etcd (kubelet %s)", async (state, codes) => {
    const { facts } = await readTrees([await loseKey()]);
    const clusterInput = { ...part, live: [describeNode(facts, state)] };
    const { refusals } = buildPlan(facts, stageRequest, { ...frame, clusterInput });
    expect([...new Set(refusals.map(({ code }) => code))]).toEqual(codes);
  });
});
