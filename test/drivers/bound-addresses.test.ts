// A certificate shows a node's former address only if it was issued for that node.
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { authorityIn, controlPlane, factsOf, pki } from "../support/control-plane.ts";
import { fixture } from "../support/fixtures.ts";
import { issueKubeletServing, kubeletFiles } from "../support/memory-kubelet.ts";
import { put, workerOf } from "../support/unlisted-leaves.ts";

async function listAddresses(root: string): Promise<readonly string[]> {
  const [node] = (await factsOf(root)).inventory.nodes;
  return (node?.installation?.boundAddresses ?? []).map(({ address }) => address);
}

describe("the addresses of an etcd member", () => {
  it("include that of its peer certificate after a manual edit of the manifest", async () => {
    const root = fixture("kubeadm-ha-expired/m3");
    const manifest = join(root, "etc/kubernetes/manifests/etcd.yaml");
    writeFileSync(manifest, readFileSync(manifest, "utf8").replaceAll("192.0.2.13", "192.0.2.113"));
    expect(await listAddresses(root)).toEqual(["192.0.2.113", "192.0.2.13"]);
  });

  it("do not include that of a certificate copied from another member", async () => {
    const root = fixture("kubeadm-ha-expired/m3");
    copyFileSync(pki(fixture("kubeadm-ha-expired/m2"), "etcd/peer.crt"), pki(root, "etcd/peer.crt"));
    expect(await listAddresses(root)).toEqual(["192.0.2.13"]);
  });
});

it.each([
  ["w1", ["192.0.2.21"]],
  ["w2", []],
])(
  "infers the address of the kubelet on w1 from a serving certificate for %s: %j",
  async (owner, expected) => {
    const master = await controlPlane();
    const root = await workerOf(master);
    put(root, "var/lib/kubelet/kubeadm-flags.env", 'KUBELET_KUBEADM_ARGS="--hostname-override=w1"\n');
    put(root, kubeletFiles.config, "kind: KubeletConfiguration\nserverTLSBootstrap: true\n");
    put(root, kubeletFiles.serving, issueKubeletServing(authorityIn(master, "ca"), owner, "192.0.2.21"));
    expect(await listAddresses(root)).toEqual(expected);
  },
);
