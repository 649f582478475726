// The set-up that confirm-csrs.test.ts and confirm-csrs.integration.test.ts share.
import { certificatePem, keyPem, type LabPair, type LeafRequest } from "../../src/lab/lab-issuer.ts";
import { authorityIn, controlPlane, day, today } from "../support/control-plane.ts";
import { expiredClient, put, workerOf } from "../support/unlisted-leaves.ts";

export const alias = "w1.example.com";

/** Creates m1, and w1 with a serving certificate for `alias`. `ownCa` replaces the cluster CA on w1. */
export async function createNodes(changes: Partial<LeafRequest> = {}, ownCa?: LabPair) {
  const root = await controlPlane({ address: "127.0.0.1", endpoint: "localhost" });
  const worker = await workerOf(root);
  const ca = ownCa ?? authorityIn(root, "ca");
  const pair = await expiredClient(ca, {
    commonName: "system:node:w1",
    usages: ["serverAuth"],
    sans: [{ kind: "dns", value: alias }],
    notAfter: today + 30 * day,
    ...changes,
  });
  put(worker, "etc/kubernetes/pki/ca.crt", certificatePem(ca));
  put(worker, "var/lib/kubelet/config.yaml", "kind: KubeletConfiguration\nserverTLSBootstrap: true\n");
  put(
    worker,
    "var/lib/kubelet/pki/kubelet-server-current.pem",
    Buffer.concat([certificatePem(pair), keyPem(pair)]),
  );
  return { root, worker };
}
