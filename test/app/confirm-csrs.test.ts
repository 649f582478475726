// Which kubelet CSRs may be approved unattended, given a cluster file and the nodes' files.
import { readFileSync, writeFileSync } from "node:fs";
import { expect, it, onTestFinished } from "vitest";
import { readSnapshot } from "../../src/app/snapshot/read-snapshot.ts";
import { collectConfirmedNames, listConfirmedCsrs } from "../../src/core/checks/in-cluster/confirm-csrs.ts";
import { evaluateInCluster } from "../../src/core/checks/in-cluster/evaluate.ts";
import { parsePlan } from "../../src/core/plan/common/parse-plan.ts";
import { listRepairSteps } from "../../src/core/plan/repair/to-plan.ts";
import { toInClusterScan } from "../../src/daemon/commands/scan-document.ts";
import type { Proposal } from "../../src/daemon/model/proposal.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { noCsrs } from "../../src/drivers/kubernetes/in-cluster/read-csrs.ts";
import {
  certificatePem,
  keyPem,
  type LabPair,
  type LeafRequest,
  makeAuthority,
} from "../../src/lab/lab-issuer.ts";
import { inClusterToJson } from "../../src/report/json/in-cluster-json.ts";
import { startApiServer } from "../support/api-server.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, controlPlane, day, edit, pki, today } from "../support/control-plane.ts";
import { makeFacts, now } from "../support/in-cluster-facts.ts";
import { makeCsr, makeNode } from "../support/kubelet-csrs.ts";
import { years } from "../support/machine-time.ts";
import { needs } from "../support/prerequisites.ts";
import { createKubeletCsr, createNode } from "../support/repair-objects.ts";
import { clusterSession } from "../support/sessions.ts";
import { localShell } from "../support/type-advice.ts";
import { clusterWith, expiredClient, put, workerOf } from "../support/unlisted-leaves.ts";

const alias = "w1.example.com";

/** Creates m1, and w1 with a serving certificate for `alias`. `ownCa` replaces the cluster CA on w1. */
async function createNodes(changes: Partial<LeafRequest> = {}, ownCa?: LabPair) {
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

async function readNames(...args: Parameters<typeof createNodes>) {
  const { root, worker } = await createNodes(...args);
  const target = clusterSession([
    { name: "m1", root },
    { name: "w1", root: worker, roles: ["worker"] },
  ]);
  const { facts } = await readSnapshot(target, { at: today });
  const [m1, w1] = target.cluster!.nodes;
  return collectConfirmedNames([m1!, { ...w1!, address: "192.0.2.21" }], facts!).get("w1");
}

it("trusts the cluster file, and only the node's own unexpired serving certificate from the cluster CA", async () => {
  const listed = ["w1", "192.0.2.21"];
  expect(await readNames()).toEqual([...listed, alias]);
  expect(await readNames({ commonName: "system:node:w2" })).toEqual(listed);
  expect(await readNames({ notAfter: today - day })).toEqual(listed);
  expect(await readNames({ usages: ["clientAuth"] })).toEqual(listed);
  expect(await readNames({}, await makeAuthority("kubernetes", "ECDSA-P256", years))).toEqual(listed);
});

it("selects recent CSRs with confirmed names, and reports the others", () => {
  const fresh = { createdAt: now };
  const csrs = {
    ...noCsrs,
    pending: [
      makeCsr("good", ["good", "2001:db8::1"], { createdAt: now - 600_000 }),
      makeCsr("claims", ["claims", "192.0.2.9"], fresh),
      makeCsr("evil", ["good"], fresh),
      makeCsr("evil", ["kubernetes"], { ...fresh, name: "api" }),
      makeCsr("old", ["old"]),
    ],
    nodes: [
      makeNode("good", "2001:db8::1"),
      makeNode("claims", "192.0.2.9"),
      makeNode("evil"),
      makeNode("old"),
    ],
    confirmedNames: new Map(
      Object.entries({
        good: ["good", "2001:DB8:0::1"],
        claims: ["claims"],
        evil: ["good", "kubernetes"],
        old: ["old", "192.0.2.9"],
      }),
    ),
  };
  expect(listConfirmedCsrs(csrs, now)).toMatchObject([{ node: "good" }]);
  const result = evaluateInCluster(makeFacts({ csrs }), { withinMs: day });
  expect(toInClusterScan(inClusterToJson(result), result.findings)).toMatchObject({
    confirmedCsrs: 1,
    findings: [
      { code: "kubelet-csr-rejected", params: { objection: { code: "name-of-api" } } },
      { code: "kubelet-csr-rejected", params: { objection: { code: "name-of-other-node" } } },
      { code: "kubelet-csr-unconfirmed", params: { node: "claims", names: ["192.0.2.9"] } },
      { code: "kubelet-csr-pending", params: { nodes: ["old"] } },
    ],
  });
});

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
