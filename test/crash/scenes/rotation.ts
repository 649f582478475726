// A scene with the steps that only the runs of `rotate` have.
import { expect } from "vitest";
import type { ObjectFacts } from "../../../src/core/checks/facts.ts";
import { fileAddress, formatAddress } from "../../../src/core/model/address.ts";
import { absentObject } from "../../../src/core/plan/common/planned-write.ts";
import { toPem } from "../../../src/core/plan/repair/values.ts";
import { planWithoutFiles, withKeyStages } from "../../../src/core/plan/rotation/api-stages.ts";
import { planSuppliedStage } from "../../../src/core/plan/rotation/stage-plan.ts";
import type { RotatedKeys } from "../../../src/engine/ports/key-objects.ts";
import { runPlan } from "../../../src/engine/run/run-plan.ts";
import { makeCa } from "../../support/in-cluster-facts.ts";
import { keyPolicy } from "../../support/key-surveys.ts";
import { coreRef } from "../../support/memory-api.ts";
import { MemoryKubeadm, readKubeadmImage } from "../../support/memory-kubeadm.ts";
import { base64 } from "../../support/memory-repair.ts";
import { sha256 } from "../../support/memory-world.ts";
import { all } from "../../support/reconfiguration-input.ts";
import { paths } from "../../support/tiny-cluster.ts";
import { kubeadmScene } from "./kubeadm.ts";
import { once, type Scene } from "./scene.ts";

const clusterInfo = coreRef("configmaps", "kube-public", "cluster-info");
const obsolete = `${paths.caKey}.standby`;
const readImage = once(readKubeadmImage);

/** Adds a CA to the bundle on each node, removes a file, and makes `cluster-info` follow. */
export async function rotationStage(): Promise<Scene> {
  const image = await readImage();
  const cluster = new MemoryKubeadm(image);
  const [oldPem, newPem] = [cluster.readText("m1", paths.ca), toPem([makeCa({ from: -1000 }).certificate])];
  for (const world of cluster.many.nodes.values()) world.put(obsolete, world.files.get(paths.caKey)!);
  cluster.api.put(clusterInfo, { data: { kubeconfig: formatKubeconfig(oldPem) } });

  const { facts, frame, request, nodes } = image.input;
  const cause = { mark: { id: "r1", stage: "trust", keys: ["ca"] }, request } as const;
  const servers = { facts, live: nodes.map(({ live }) => live) };
  const bytes = Buffer.from(oldPem + newPem);
  const writes = describeFiles(cluster, paths.ca).map((object) => ({ object, bytes, isKey: false }));
  const changes = { writes, removals: describeFiles(cluster, obsolete), restarts: [] };
  const plan = withKeyStages(planSuppliedStage(facts, frame, { ...cause, changes }), servers);
  const readKeys = async (): Promise<RotatedKeys> => {
    const trustsNew = cluster.readText("m1", paths.ca).includes(newPem);
    const policy = keyPolicy({
      states: [{ key: { name: "ca", oldPem, newPem }, signs: "old", trustsOld: true, trustsNew }],
    });
    return { policy, usesApi: true, privateKey: () => null, testListeners: async () => {} };
  };
  return {
    ...kubeadmScene(cluster, plan, () => {
      for (const node of all)
        expect([paths.ca, obsolete].map((path) => cluster.readText(node, path))).toEqual([
          oldPem + newPem,
          "",
        ]);
      expect(cluster.api.value(clusterInfo, "/data/kubeconfig")).toBe(formatKubeconfig(oldPem + newPem));
    }),
    options: {
      readKeys,
      supplied: new Map(writes.map(({ object }) => [formatAddress(object.address), bytes])),
    },
    // `follow-keys` has no undo. The rollback of a rotation runs it again for the restored files.
    async finishRollback() {
      const mark = { ...cause.mark, follows: "rollback" } as const;
      const following = withKeyStages(
        planWithoutFiles(facts, frame, { mark, request, isCluster: true }),
        servers,
      );
      expect(await runPlan(cluster.spawn().ports, following, { readKeys })).toMatchObject({ error: null });
    },
  };
}

function describeFiles({ many }: MemoryKubeadm, path: string): readonly ObjectFacts[] {
  return all.map((node) => {
    const { bytes, mode, uid, gid } = many.world(node).files.get(path)!;
    return {
      ...absentObject(fileAddress(node, path), mode),
      sha256: sha256(bytes),
      permissions: { mode, uid, gid },
    };
  });
}

function formatKubeconfig(pem: string): string {
  return `apiVersion: v1\nkind: Config\nclusters:\n- cluster:\n    certificate-authority-data: ${base64(pem)}\n  name: ""\n`;
}
