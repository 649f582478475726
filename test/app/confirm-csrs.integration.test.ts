// Which kubelet CSRs of a real API server may be approved unattended.
import { readFileSync, writeFileSync } from "node:fs";
import { expect, it, onTestFinished } from "vitest";
import { parsePlan } from "../../src/core/plan/common/parse-plan.ts";
import { passesReview } from "../../src/core/plan/repair/csr-state.ts";
import { listRepairSteps } from "../../src/core/plan/repair/to-plan.ts";
import type { Proposal } from "../../src/daemon/model/proposal.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { readCsrFacts } from "../../src/drivers/kubernetes/in-cluster/read-csrs.ts";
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
    await createNode(kube, "m1");
    await createNode(kube, "shop");
    // Only the cluster file and w1's certificate tell these Services from the nodes. No Lease names m1.
    for (const name of ["w1", "shop"])
      await kube.create("/api/v1/namespaces/kube-system/services", {
        metadata: { name },
        spec: { type: "ExternalName", externalName: alias },
      });
    onTestFinished(() => kube.close());
    const shell = localShell({ environment: { KUBECONFIG: api.kubeconfig } });
    await shell(
      "kubectl create clusterrolebinding test --clusterrole cluster-admin --group system:nodes --group kubeadm:cluster-admins",
    );
    await createKubeletCsr(shell, "good", { node: "w1", names: ["w1", alias] });
    await createKubeletCsr(shell, "unlisted", { node: "unlisted" });
    await createKubeletCsr(shell, "evil", { node: "unlisted", names: ["w1"] });
    for (const node of ["m1", "shop"]) await createKubeletCsr(shell, node, { node });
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
      // The run reviews each CSR again, with only the API and its plan.
      const facts = await readCsrFacts(kube);
      return listRepairSteps(plan).map(
        (step) => step.kind === "approve-csr" && passesReview(step, facts) && step.id,
      );
    };

    expect(await propose(true)).toBeNull();
    expect(await propose()).toEqual(["approve/good", "approve/m1", "approve/unlisted"]);
    writeFileSync(args[1]!, readFileSync(args[1]!, "utf8").replace("{", '{"upkeep":{"kubeletCsrs":"auto"},'));
    expect(await propose(true)).toEqual(["approve/good", "approve/m1"]);
    expect(await propose()).toEqual(["approve/good", "approve/m1", "approve/unlisted"]);
    const { out } = await runCli(["csr", "approve", "--dry-run", "-o", "json", ...args, "--probe"], {
      now: Date.now(),
    });
    const plan = parsePlan("plan", Buffer.from(out));
    expect(listRepairSteps(plan).filter((step) => "identity" in step)).toMatchObject([
      { node: "w1" },
      { node: "m1" },
    ]);
    expect(plan.repair?.skippedCsrs).toMatchObject([
      { name: "evil" },
      { name: "shop", objection: { code: "name-of-service" } },
    ]);
  },
);
