// Follows the advice for a worker without a bootstrap token, with openssl and kubectl.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import {
  newAuthority,
  pairFiles,
  pemOf,
  problemsOf,
  runWithFakes,
  unregisteredWorker,
} from "../support/installations.ts";
import { treeOf } from "../support/owned-node.ts";
import { needs } from "../support/prerequisites.ts";

const ofKubeadm = /kubeadm|\/etc\/kubernetes/;

describe("a worker of a binary installation without a kubelet kubeconfig", () => {
  it(
    "gets a working kubeconfig from openssl and kubectl if it has no bootstrap token",
    needs("kubectl", "openssl"),
    async () => {
      const root = await unregisteredWorker({ hasToken: false });
      const ca = await newAuthority();
      const signer = treeOf(pairFiles("ca", ca));
      writeFileSync(join(root, "opt/k8s/ca.pem"), pemOf(ca));
      const [problem] = await problemsOf(root);
      expect(problem?.actions.map(({ code }) => code)).toEqual([
        "sign-kubelet-kubeconfig",
        "install-signed-kubeconfig",
      ]);
      expect(JSON.stringify(problem)).not.toMatch(ofKubeadm);

      const command = problem!.actions[0]!.command!;
      runWithFakes(
        command
          .replaceAll("CA_CERT", "ca.crt")
          .replace("CA_KEY", "ca.key")
          .replace("SERVER_URL", "https://192.0.2.11:6443"),
        signer,
      );
      writeFileSync(join(root, "opt/k8s/kubelet.kubeconfig"), readFileSync(join(signer, "kubelet-m1.conf")), {
        mode: 0o600,
      });

      expect(await problemsOf(root)).toEqual([]);
    },
  );
});
