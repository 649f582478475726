// Runs the command of `diagnose` that writes a discovery file with kubectl.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parseKubeconfig } from "../../src/core/formats/kubeconfig.ts";
import { controlPlane, edit } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { diagnosing, shellWithFakes } from "../support/installations.ts";
import { needs } from "../support/prerequisites.ts";
import { typeAdvice } from "../support/type-advice.ts";

const manifest = "etc/kubernetes/manifests/kube-apiserver.yaml";

describe("kubeadm join is rejected with Unauthorized", () => {
  const line =
    "error execution phase preflight: couldn't validate the identity of the API Server: Unauthorized";
  const configuration = "/etc/kubernetes/pki/authentication.yaml";

  async function nodeWith(flag: string, anonymous = ""): Promise<string> {
    const root = await controlPlane();
    edit(root, manifest, "    - kube-apiserver\n", `    - kube-apiserver\n    - ${flag}\n`);
    writeFileSync(join(root, configuration), `kind: AuthenticationConfiguration\nanonymous: ${anonymous}\n`);
    return root;
  }

  it(
    "writes a discovery file with a token and without the administrator's key",
    needs("kubectl"),
    async () => {
      const root = await nodeWith("--anonymous-auth=false");
      const directory = freshFolder();

      await typeAdvice("step discovery-file: install", diagnosing(root, line), {
        shell: shellWithFakes(directory),
      });

      const { users, clusters, contexts } = parseKubeconfig(readFileSync(join(directory, "discovery.conf")));
      expect(users).toEqual([{ name: "join", certificate: undefined, key: undefined, other: ["token"] }]);
      expect([clusters.length, contexts[0]?.user]).toEqual([1, "join"]);
    },
  );
});
