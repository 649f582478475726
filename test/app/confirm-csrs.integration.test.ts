// Which kubelet CSRs of a real API server may be approved unattended.
import { readFileSync, writeFileSync } from "node:fs";
import { expect, it, onTestFinished } from "vitest";
import { parsePlan } from "../../src/core/plan/common/parse-plan.ts";
import { listRepairSteps } from "../../src/core/plan/repair/to-plan.ts";
import type { Proposal } from "../../src/daemon/model/proposal.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { startApiServer } from "../support/api-server.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, edit, pki } from "../support/control-plane.ts";
import { needs } from "../support/prerequisites.ts";
import { createKubeletCsr, createNode } from "../support/repair-objects.ts";
import { localShell } from "../support/type-advice.ts";
import { clusterWith } from "../support/unlisted-leaves.ts";
import { alias, createNodes } from "./confirm-csrs-support.ts";

it(
  "plans only the confirmed CSRs of a real API server, and none without the setting",
  needs("api-server", "kubectl"),
  async () => {
    const { root, worker } = await createNodes();
    const api = await startApiServer(
      [
        `--tls-cert-file=${pki(root, "apiserver.crt")}`,
        `--tls-private-key-file=${pki(root, "apiserver.key")}`,
      ],
      authorityIn(root, "ca"),
    );
    onTestFinished(() => api.stop());
    edit(root, "etc/kubernetes/manifests/kube-apiserver.yaml", "6443", String(api.port));
    const kube = await openKubeClient({ environment: {}, kubeconfig: api.kubeconfig, context: null });
    await kube.create("/api/v1/nodes", {
      metadata: { name: "w1" },
      status: { addresses: ["w1", alias].map((address) => ({ type: "InternalDNS", address })) },
    });
    await createNode(kube, "unlisted");
    kube.close();
    const shell = localShell({ environment: { KUBECONFIG: api.kubeconfig } });
    await shell(
      "kubectl create clusterrolebinding test --clusterrole cluster-admin --group system:nodes --group kubeadm:cluster-admins",
    );
    await createKubeletCsr(shell, "good", { node: "w1", names: ["w1", alias] });
    await createKubeletCsr(shell, "unlisted", { node: "unlisted" });
    await createKubeletCsr(shell, "evil", { node: "unlisted", names: ["w1"] });
    const args = clusterWith(root, worker);
    const propose = async (isUnattended?: true) => {
      const request = JSON.stringify({ operation: "approve-csrs", names: [], isUnattended });
      const { code, out, err } = await runCli(["serve-operation", request, ...args, "--probe"], {
        now: Date.now(),
      });
      expect(code, out + err).toBe(0);
      const { proposal } = JSON.parse(out) as { proposal: Proposal | null };
      if (proposal === null) return null;
      const plan = parsePlan("plan", Buffer.from(proposal.document));
      expect(plan.repair?.isUnattended).toBe(isUnattended);
      return listRepairSteps(plan).map(({ id }) => id);
    };

    expect(await propose(true)).toBeNull();
    writeFileSync(args[1]!, readFileSync(args[1]!, "utf8").replace("{", '{"upkeep":{"kubeletCsrs":"auto"},'));
    expect(await propose(true)).toEqual(["approve/good"]);
    expect(await propose()).toEqual(["approve/good", "approve/unlisted"]);
  },
);
