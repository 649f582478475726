// Scenes of `renew` on running clusters.
import { expect } from "vitest";
import { draftStages, replacedSlots, withStages } from "../../../src/core/plan/copies/stages.ts";
import { buildPlan } from "../../../src/core/plan/renew/build.ts";
import { coreRef } from "../../support/memory-api.ts";
import { MemoryKubeadm, readKubeadmImage } from "../../support/memory-kubeadm.ts";
import { base64 } from "../../support/memory-repair.ts";
import { expectRunning } from "../../support/multi-node-assertions.ts";
import { manyScene, presented } from "../../support/multi-node-plans.ts";
import { paths, pki } from "../../support/tiny-cluster.ts";
import { kubeadmScene } from "./kubeadm.ts";
import { once, type Scene } from "./scene.ts";

/** Three control-plane nodes and a worker, on which every process needs a restart. */
export function rollingRenewal(): Scene {
  return healthyRenewal("rolling");
}

/** A plan in the outage order, for a cluster that is healthy. */
export function endedOutage(): Scene {
  return healthyRenewal("outage");
}

function healthyRenewal(order: "rolling" | "outage"): Scene {
  const scene = manyScene({ order, expired: false, etcdReloads: false, workers: ["w1"] });
  const { many, plan, before } = scene;
  const expectHealthy = (): void => {
    expectRunning(scene);
    expect(many.quorumLosses).toBe(0);
  };
  return {
    plan,
    spawn: (options) => many.spawn(options),
    kill: (process) => many.kill(process),
    advance: (ms) => many.advance(ms),
    snapshot: () => ({ trees: many.trees(), temporaries: many.temporaries() }),
    listDisruptions: () => many.listDisruptions(),
    expectApplied() {
      for (const [node, tree] of Object.entries(many.trees()))
        for (const path of node === "w1" ? [paths.node] : Object.values(presented))
          expect(tree[path]).not.toBe(before[node]![path]);
      expectHealthy();
    },
    expectRolledBack: expectHealthy,
  };
}

const readImage = once(readKubeadmImage);

/** A pod mounts a Secret with a copy of the renewed certificate. */
export async function copyInSecret(): Promise<Scene> {
  const image = await readImage();
  const cluster = new MemoryKubeadm(image);
  const secret = coreRef("secrets", "monitoring", "etcd-client");
  const readPair = () => ({
    "tls.crt": base64(cluster.readText("m1", `${pki}/etcd/healthcheck-client.crt`)),
    "tls.key": base64(cluster.readText("m1", `${pki}/etcd/healthcheck-client.key`)),
  });
  const old = readPair();
  cluster.api.put(secret, { data: old });
  cluster.api.startPod({ kind: "deployment", namespace: "monitoring", name: "exporter" }, "m2", secret);

  const { facts, frame, nodes } = image.input;
  const request = { ...image.input.request, names: ["m1/etcd-healthcheck-client"], namedCopies: [secret] };
  const plan = buildPlan(facts, request, frame);
  const stages = draftStages({
    facts,
    request,
    live: nodes.map(({ live }) => live),
    replaced: replacedSlots(plan),
  });
  return kubeadmScene(cluster, withStages(plan, stages, []), () => {
    expect(readPair()).not.toEqual(old);
    expect(cluster.api.get(secret)).toMatchObject({ data: readPair() });
  });
}
