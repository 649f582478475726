// Simulates what a kubelet does in the API: it reports its node's address, and requests a serving certificate for it.
import type { ObjectRef } from "../../src/core/model/cluster/api-object.ts";
import { subjectAltNames } from "../../src/core/pki/extensions.ts";
import { readPrivateKey } from "../../src/core/pki/keys.ts";
import { csrRef } from "../../src/core/plan/repair/csr-state.ts";
import { certificatePem, keyPem, type LabPair, signLeaf } from "../../src/lab/lab-issuer.ts";
import { makeCsr, makeNode } from "./kubelet-csrs.ts";
import { coreRef, type MemoryApi } from "./memory-api.ts";
import { firstCertificate, parseOnce } from "./memory-live.ts";
import type { ManyWorld } from "./multi-node-simulator.ts";
import { newKey, paths } from "./tiny-cluster.ts";

export const kubeletFiles = {
  config: "/var/lib/kubelet/config.yaml",
  flags: "/var/lib/kubelet/kubeadm-flags.env",
  serving: "/var/lib/kubelet/pki/kubelet-server-current.pem",
} as const;

/** Returns the content of {@link kubeletFiles.serving}. It is valid for as long as its CA. */
export function issueKubeletServing(ca: LabPair, node: string, address: string): Uint8Array {
  const { notBefore, notAfter } = firstCertificate(certificatePem(ca));
  const key = newKey();
  const certificateDer = signLeaf(ca, key, {
    commonName: `system:node:${node}`,
    organizations: ["system:nodes"],
    usages: ["serverAuth"],
    sans: [
      { kind: "dns", value: node },
      { kind: "ip", value: address },
    ],
    notBefore,
    notAfter,
  });
  return Buffer.concat([certificatePem({ certificateDer }), keyPem({ key })]);
}

export class MemoryKubelet {
  private readonly many: ManyWorld;
  private readonly api: MemoryApi;
  private readonly node: string;

  constructor(many: ManyWorld, api: MemoryApi, node: string) {
    this.many = many;
    this.api = api;
    this.node = node;
  }

  /** Checks whether it runs, and has the certificate that it is configured to request. */
  isServing(): boolean {
    const live = this.many.live(this.node);
    if (!live.isWell("kubelet")) return false;
    if (!live.readSettings("kubelet", kubeletFiles.config).includes("serverTLSBootstrap: true")) return true;
    const file = this.many.world(this.node).files.get(kubeletFiles.serving);
    const address = this.api.nodeAddress(this.node);
    return (
      file !== undefined && subjectAltNames(parseOnce(file.bytes)).some(({ value }) => value === address)
    );
  }

  /** Does the next piece of work. Call it only while the API is up. */
  sync(): void {
    const { many, api, node } = this;
    const live = many.live(node);
    if (!live.isWell("kubelet")) return;
    const flags = live.readSettings("kubelet", kubeletFiles.flags);
    const address = /--node-ip=([\d.]+)/.exec(flags)?.[1] ?? live.addresses[0]!;
    if (api.nodeAddress(node) !== address)
      api.put(coreRef("nodes", null, node), { status: { addresses: makeNode(node, address).addresses } });
    if (this.isServing()) return;
    // A restarted kubelet has lost the key of its earlier request.
    const ref = csrRef({ name: `csr-${node}-${live.lifeOf("kubelet")}` });
    const canSign = many.masters.some((name) => many.live(name).isWell("kube-controller-manager"));
    if (api.get(ref) === null) this.submit(ref, address);
    else if (canSign && api.value(ref, "/status/conditions/0/type") === "Approved") this.install(address);
  }

  private submit(ref: ObjectRef, address: string): void {
    const { request, username, groups, usages, signerName } = makeCsr(this.node, [this.node, address]);
    this.api.put(ref, {
      spec: { request: Buffer.from(request).toString("base64"), username, groups, usages, signerName },
    });
    const { operator } = this.many;
    const value = new Date(operator.now + this.many.live(this.node).elapsedMs).toISOString();
    this.api.patch(ref, [{ op: "add", path: "/metadata/creationTimestamp", value }]);
  }

  private install(address: string): void {
    const world = this.many.world(this.node);
    const key = world.files.get(paths.caKey)!;
    const ca = {
      certificateDer: firstCertificate(world.files.get(paths.ca)!.bytes).der,
      key: readPrivateKey(key.bytes),
    };
    world.put(kubeletFiles.serving, { ...key, bytes: issueKubeletServing(ca, this.node, address) });
    this.many.live(this.node).reload("kubelet", kubeletFiles.serving);
  }
}
