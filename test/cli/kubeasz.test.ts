// A cluster with kubeasz's layout, as file trees.
import { appendFileSync, cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { readSnapshot } from "../../src/app/snapshot/read-snapshot.ts";
import { readClusterFile } from "../../src/app/target/cluster-files.ts";
import { openCluster } from "../../src/app/target/target.ts";
import { mergeFacts } from "../../src/core/checks/merge-facts.ts";
import { registeredNode } from "../../src/core/model/cluster/registered-node.ts";
import { draftStages, replacedSlots, withStages } from "../../src/core/plan/copies/stages.ts";
import { buildPlan } from "../../src/core/plan/renew/build.ts";
import { beginOnTrees } from "../core/plan/rotation/file-trees.ts";
import { runCli } from "../support/cli.ts";
import { certificateIn, choice, edit } from "../support/control-plane.ts";
import { failureOf } from "../support/errors.ts";
import { type KubeaszCluster, makeKubeaszCluster } from "../support/kubeasz-cluster.ts";
import { fakeLiveScan } from "../support/live-facts.ts";
import { renewRequest } from "../support/renew-request.ts";

const calico = "etc/calico/ssl/calico.pem";
const kubelet = "etc/kubernetes/kubelet.kubeconfig";
const nodeFiles = [calico, kubelet, "etc/kubernetes/kube-proxy.kubeconfig", "etc/kubernetes/ssl/kubelet.pem"];

async function succeed({ directory }: KubeaszCluster, ...args: readonly string[]): Promise<string> {
  const target = ["-f", join(directory, "cluster.yaml"), "--state-dir", join(directory, "state")];
  const { code, out, err } = await runCli([...args, ...target]);
  expect(code, out + err).toBe(0);
  return out;
}

function expectValid(root: string, files: readonly string[]): void {
  expect(files.filter((file) => certificateIn(join(root, file)).notAfter < Date.now())).toEqual([]);
}

async function planWithProcesses() {
  const { m1, w1 } = await makeKubeaszCluster();
  const scans = await Promise.all([m1, w1].map((root) => fakeLiveScan(root)));
  const facts = mergeFacts(
    "prod",
    scans.map((scan) => scan.facts),
  );
  const live = scans.map((scan) => scan.live);
  const clusterInput = {
    live,
    takesSnapshot: false,
    members: [],
    acceptOutage: true,
    unreachable: [],
    skipsUnreachable: false,
  };
  return {
    facts,
    live,
    plan: buildPlan(facts, renewRequest, { toolVersion: "test", root: "/", clusterInput }),
  };
}

describe("a kubeasz cluster", () => {
  it("keeps the connection to a worker until check has read it with the profile of the control plane", async () => {
    const { directory, w1 } = await makeKubeaszCluster();
    rmSync(join(w1, "etc/kube-lb"), { recursive: true });
    const target = await openCluster(await readClusterFile(join(directory, "cluster.yaml")), {
      environment: {},
      choice,
      stateDirectory: join(directory, "state"),
      isMachineClock: false,
      allowLinksTo: [],
      live: null,
      isProbed: false,
    });
    const events = target.places.map((): string[] => []);
    const places = target.places.map((place, index) => ({
      ...place,
      openStore: (node: string) => (events[index]!.push("read"), place.openStore(node)),
      close: () => (events[index]!.push("close"), place.close()),
    }));

    await readSnapshot({ ...target, places }, { at: Date.now(), afterRead: "disconnect" });

    expect(events).toEqual([
      ["read", "close"],
      ["read", "read", "close"],
    ]);
  });

  it("has the certificates of the kubelets, kube-proxy and Calico renewed, when due and with --all", async () => {
    const cluster = await makeKubeaszCluster();
    const read = () => nodeFiles.map((file) => readFileSync(join(cluster.w1, file), "utf8"));

    expect(await succeed(cluster, "renew", "--yes")).not.toContain("w1/calico");
    for (const root of [cluster.m1, cluster.w1]) expectValid(root, nodeFiles);
    await succeed(cluster, "check");

    const before = read();
    await succeed(cluster, "renew", "--all", "--yes");
    expect(read().filter((text) => before.includes(text))).toEqual([]);
  });

  it("includes a worker and an etcd host that have no file specific to kubeasz", async () => {
    const cluster = await makeKubeaszCluster();
    const etcdHost = join(cluster.directory, "e1");
    rmSync(join(cluster.w1, "etc/kube-lb"), { recursive: true });
    const pems = ["ca", "etcd", "etcd-key"].map((name) => `etc/kubernetes/ssl/${name}.pem`);
    for (const file of [...pems, "etc/systemd/system/etcd.service"])
      cpSync(join(cluster.m1, file), join(etcdHost, file));
    rmSync(join(cluster.m1, "etc/systemd/system/etcd.service"));
    for (const file of pems.slice(1)) rmSync(join(cluster.m1, file));
    appendFileSync(join(cluster.directory, "cluster.yaml"), "- {name: e1, root: e1, roles: [etcd]}\n");

    await succeed(cluster, "renew", "--yes");

    expectValid(cluster.w1, nodeFiles);
    expectValid(etcdHost, ["etc/kubernetes/ssl/etcd.pem"]);
  });

  it("is recognized on a worker, which is not referred to a rotated certificate", async () => {
    const { w1 } = await makeKubeaszCluster();
    const { out } = await runCli(["check", "--root", w1]);
    expect(out).toMatch(/^calico /m);
    expect(out).not.toContain("kubelet-client-current");
  });

  it("has its other etcd members reported by init, until the operator names their nodes", async () => {
    const { m1, directory } = await makeKubeaszCluster();
    edit(
      m1,
      "etc/systemd/system/etcd.service",
      "--initial-cluster=",
      "--initial-cluster=etcd-127.0.0.2=https://127.0.0.2:2380,",
    );
    const init = async (file: string, ...args: readonly string[]) =>
      (await runCli(["init", "--root", m1, "--out", join(directory, file), ...args])).out;

    expect((await init("a.yaml")).match(/--node NAME=\S+/g)).toEqual(["--node NAME=127.0.0.2"]);
    expect((await init("b.yaml", "--node", "m2=127.0.0.2")).match(/\w+=127\.0\.0\.2/g)).toEqual([
      "m2=127.0.0.2",
    ]);
  });

  it.each([
    ["master", true],
    ["node", false],
  ])("has the role of a Node read from kubernetes.io/role=%s", (role, isControlPlane) => {
    const labels = new Map([["kubernetes.io/role", role]]);
    expect(registeredNode({ name: "n", labels, addresses: [] })).toMatchObject({ isControlPlane });
  });

  it("has a node with a kubelet and kube-proxy restarted as a worker", async () => {
    const { plan } = await planWithProcesses();
    const steps = plan.phases
      .filter(({ id }) => id === "workers")
      .flatMap(({ nodes }) => nodes.flatMap((node) => node.steps));
    expect(steps.filter(({ kind }) => kind === "bounce").map(({ id }) => id)).toEqual([
      "w1/bounce/kubelet",
      "w1/bounce/kube-proxy",
    ]);
  });

  it("has no separate WAL directory if --wal-dir is empty", async () => {
    const { m1 } = await makeKubeaszCluster();
    edit(m1, "etc/systemd/system/etcd.service", "--data-dir", "--wal-dir= --data-dir");
    const { etcd } = (await fakeLiveScan(m1)).live.inventory;
    expect([etcd?.dataDirectory, etcd?.walDirectory]).toEqual(["/var/lib/etcd", undefined]);
  });

  it("has Calico's Secret updated by a stage, or else named in a notice", async () => {
    const { facts, live, plan } = await planWithProcesses();
    const name = "calico-etcd-secrets";
    const stages = draftStages({ facts, live, request: renewRequest, replaced: replacedSlots(plan) });

    expect(stages[0]?.rule.named).toContainEqual({
      group: "",
      resource: "secrets",
      namespace: "kube-system",
      name,
    });
    expect(stages[0]?.rule.leaves.map(({ slot }) => slot)).toContain("m1/calico");
    expect(JSON.stringify(plan.notices)).toContain(name);
    expect(JSON.stringify(withStages(plan, stages, []).notices)).not.toContain(name);
  });

  it.each(["ca", "etcd-ca", "sa"] as const)("is referred to ezctl for a rotation of %s", async (key) => {
    const { m1, w1 } = await makeKubeaszCluster();
    expect((await failureOf(() => beginOnTrees([m1, w1], [key]))()).err).toContain("ezctl kca-renew");
  });
});
