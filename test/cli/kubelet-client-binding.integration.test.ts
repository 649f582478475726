// A recreated apiserver-kubelet-client without an organization, and the advised binding, on a real kube-apiserver.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { objectOrEmpty } from "../../src/core/model/untrusted-json.ts";
import { commonName, organizations, parseName } from "../../src/core/pki/names.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { startApiServer } from "../support/api-server.ts";
import { runCli } from "../support/cli.ts";
import { certificateIn, controlPlane, pki } from "../support/control-plane.ts";
import { needs } from "../support/prerequisites.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

async function loseKubeletClient(version: string): Promise<string> {
  const root = await controlPlane();
  const manifest = join(root, "etc/kubernetes/manifests/kube-apiserver.yaml");
  writeFileSync(manifest, readFileSync(manifest, "utf8").replace(":v1.31.0", `:v${version}`));
  for (const extension of ["crt", "key"]) rmSync(pki(root, `apiserver-kubelet-client.${extension}`));
  return root;
}

it("advises no binding where the certificate gets an organization", async () => {
  const { out } = await runCli(["plan", "--root", await loseKubeletClient("1.35.4")]);
  expect(out).toContain("apiserver-kubelet-client");
  expect(out).not.toContain("clusterrolebinding");
});

it(
  "advises a binding that grants the kubelet API and no Secrets",
  needs("api-server", "kubectl"),
  async () => {
    const root = await loseKubeletClient("1.35.5");
    const server = await startApiServer();
    onTestFinished(() => server.stop());
    const kube = await openKubeClient({ environment: {}, context: null, kubeconfig: server.kubeconfig });
    onTestFinished(() => kube.close());
    async function isAllowed(resourceAttributes: object): Promise<unknown> {
      const subject = parseName(certificateIn(pki(root, "apiserver-kubelet-client.crt")).subjectDer);
      const spec = { user: commonName(subject), groups: organizations(subject), resourceAttributes };
      const review = await kube.create("/apis/authorization.k8s.io/v1/subjectaccessreviews", { spec });
      return objectOrEmpty(review["status"])["allowed"];
    }
    const kubeletApi = { verb: "get", resource: "nodes", subresource: "proxy" };

    await typeAdvice("notice kubelet-client-needs-binding: kubectl", () => runCli(["plan", "--root", root]), {
      shell: localShell({ environment: { KUBECONFIG: server.kubeconfig } }),
      first: async () => {
        await runCli(["renew", "--yes", "--root", root]);
        expect(await isAllowed(kubeletApi)).toBe(false);
      },
    });
    await expect.poll(() => isAllowed(kubeletApi)).toBe(true);
    expect(await isAllowed({ verb: "list", resource: "secrets" })).toBe(false);
  },
);
