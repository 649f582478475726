// Scenes of `change-address` and `csr migrate-kubelets`.
import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "vitest";
import { planKubeletServing } from "../../../src/core/plan/reconfigure/plan-kubelet-serving.ts";
import { authorityIn } from "../../support/control-plane.ts";
import { coreRef } from "../../support/memory-api.ts";
import { MemoryKubeadm, readKubeadmImage } from "../../support/memory-kubeadm.ts";
import { issueKubeletServing, kubeletFiles } from "../../support/memory-kubelet.ts";
import { all, move, oldAddress, planChange } from "../../support/reconfiguration-input.ts";
import { kubeadmScene } from "./kubeadm.ts";
import { type CreateScene, once, type Scene } from "./scene.ts";

const proxyConfig = coreRef("configmaps", "kube-system", "kube-proxy");
const clusterInfo = coreRef("configmaps", "kube-public", "cluster-info");
const kubeletConfig = coreRef("configmaps", "kube-system", "kubelet-config-1.20");

/** m3 has both its old and its new address. */
export const plannedMove = defineMove("both", ["m3"]);
/** m3 has lost its old address, and the other members have a quorum. */
export const movedNode = defineMove("left", ["m3"]);
/** All nodes have lost their old addresses, so the members need redirects. */
export const movedCluster = defineMove("left", all);

function defineMove(addresses: "both" | "left", moved: readonly string[]): CreateScene {
  const prepare = once(async () => {
    const image = await readKubeadmImage({ [addresses]: moved, prepare: requestServing });
    return { image, plan: planChange(image.input, moved.map(move)) };
  });
  const wanted = all.map((node) => (moved.includes(node) ? move(node).to : oldAddress(node)));
  return async () => {
    const { image, plan } = await prepare();
    const cluster = new MemoryKubeadm(image);
    const { api, many } = cluster;
    // kubeadm's liveness probe includes etcd, and allows 8 failures, 10 s apart.
    for (const node of moved) many.live(node).behaviour("kube-apiserver").livenessMs = 80_000;
    const { from, to } = move("m3");
    api.put(proxyConfig, { data: { "kubeconfig.conf": formatKubeconfig(from) } });
    api.put(clusterInfo, { data: { kubeconfig: formatKubeconfig(from) } });
    for (const node of all)
      api.startPod({ kind: "daemonset", namespace: "kube-system", name: "kube-proxy" }, node, proxyConfig);
    const scene = kubeadmScene(cluster, plan, () => {
      expectContained(cluster, moved);
      expect(all.flatMap((node) => many.live(node).peerUrls)).toEqual(
        wanted.map((host) => `https://${host}:2380`),
      );
      expect(all.map((node) => api.nodeAddress(node))).toEqual(wanted);
      expect(api.value(proxyConfig, "/data/kubeconfig.conf")).toBe(formatKubeconfig(to));
      expect(api.value(clusterInfo, "/data/kubeconfig")).toBe(formatKubeconfig(to));
    });
    return addresses === "both"
      ? scene
      : { ...scene, expectRolledBack: () => expectRecoverable(cluster, moved) };
  };
}

/** If all nodes have moved, they may be clones whose originals still run on the old addresses. */
function expectContained({ many, strayPeers }: MemoryKubeadm, moved: readonly string[]): void {
  many.advance(0);
  if (moved.length === all.length) expect([...strayPeers]).toEqual([]);
}

/** A rollback cannot return a lost address. The control plane must work again as soon as the operator does that. */
function expectRecoverable(cluster: MemoryKubeadm, moved: readonly string[]): void {
  const { many, hasLostQuorum } = cluster;
  expectContained(cluster, moved);
  expect(hasLostQuorum).toBe(moved.length > 1);
  for (const node of moved) many.live(node).addresses = [oldAddress(node)];
  many.advance(5000);
  expect(all.flatMap((node) => many.live(node).listProblems())).toEqual([]);
}

function requestServing(root: string, node: string): void {
  appendFileSync(join(root, kubeletFiles.config), "serverTLSBootstrap: true\n");
  const pem = issueKubeletServing(authorityIn(root, "ca"), node, oldAddress(node));
  mkdirSync(join(root, dirname(kubeletFiles.serving)), { recursive: true });
  writeFileSync(join(root, kubeletFiles.serving), pem, { mode: 0o600 });
}

function formatKubeconfig(host: string): string {
  return `kind: Config\nclusters:\n- cluster:\n    server: https://${host}:6443\n`;
}

const readImage = once(readKubeadmImage);

export async function kubeletMigration(): Promise<Scene> {
  const image = await readImage();
  const cluster = new MemoryKubeadm(image);
  cluster.api.put(kubeletConfig, { data: { kubelet: cluster.readText("m1", kubeletFiles.config) } });
  return kubeadmScene(cluster, planKubeletServing(image.input, true), () => {
    for (const node of all)
      expect(cluster.readText(node, kubeletFiles.config)).toContain("serverTLSBootstrap: true");
    expect(cluster.api.value(kubeletConfig, "/data/kubelet")).toContain("serverTLSBootstrap: true");
    expect(cluster.api.list("certificatesigningrequests")).toHaveLength(all.length);
  });
}
