// Certificates that no unit or static pod names: files that the operator names, files in certificate directories, and those of pods from the API.
import { cpSync, readFileSync, renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { verify } from "../../src/core/checks/verify/verify.ts";
import { decideRestarts } from "../../src/core/plan/common/restarts.ts";
import { listRestartSteps } from "../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../src/core/plan/renew/build.ts";
import { certificatePem, keyPem, makeAuthority } from "../../src/lab/lab-issuer.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { containerSelector } from "../../src/report/runbook/runbook-live.ts";
import { catalogPattern, multilineRegex, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, certificateIn, controlPlane, day, pki, today } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import {
  rewritten,
  runningSince,
  type FakeLiveScan,
  fakeLiveScan,
  startedAt,
} from "../support/live-facts.ts";
import { on } from "../support/operator.ts";
import { renewRequest } from "../support/renew-request.ts";
import { snapshotTree } from "../support/tree.ts";
import {
  addAgentContainer,
  changesOf,
  clusterWith,
  expiredClient,
  kubeconfigFor,
  planBy,
  put,
  putPair,
  workerOf,
} from "../support/unlisted-leaves.ts";

const admin = ["etc/ssl/etcd/ssl/admin-m1.pem", "etc/ssl/etcd/ssl/admin-m1-key.pem"] as const;
const elsewhere = ["opt/job/cert.pem", "opt/job/private-key"] as const;
const agent = "etc/kubernetes/agent/kubeconfig";

async function setUp() {
  const controlPlaneNode = await controlPlane({ kubelet: "embedded" });
  const worker = await workerOf(controlPlaneNode);
  const etcdClient = await expiredClient(authorityIn(controlPlaneNode, "etcd/ca"));
  const kubeconfig = kubeconfigFor(
    controlPlaneNode,
    await expiredClient(authorityIn(controlPlaneNode, "ca")),
  );
  return {
    master: controlPlaneNode,
    worker,
    etcdClient,
    kubeconfig,
    words: clusterWith(controlPlaneNode, worker),
  };
}

describe("a file that the operator names", () => {
  it.each([
    [`/${elsewhere[0]}`, ["m1", "w1"]],
    [elsewhere[0], ["m1", "w1"]],
    [`w1/${elsewhere[0]}`, ["w1"]],
    [`m1:/${elsewhere[0]}`, ["m1"]],
  ])("is selected by %s on %j", async (name, nodes) => {
    const { master: controlPlaneNode, worker, etcdClient, words: args } = await setUp();
    for (const root of [controlPlaneNode, worker]) putPair(root, elsewhere, etcdClient);
    const renewed = Object.fromEntries(nodes.map((node) => [`${node}/${elsewhere[0]}`, "renew"]));
    expect(changesOf(await planBy(name, ...args))).toEqual(renewed);
  });

  it("is renewed by a saved plan, with the key next to it, and restored by a rollback", async () => {
    const { worker, etcdClient, words: args } = await setUp();
    putPair(worker, elsewhere, etcdClient);
    const before = snapshotTree(worker);
    const saved = join(freshFolder(), "plan.json");
    await runCli(["plan", `/${elsewhere[0]}`, "--out", saved, ...args]);
    const { code, out } = await runCli(["apply", saved, "--yes", ...args]);
    expect(code).toBe(0);
    expect(out).toMatch(
      multilineRegex`^Done: [^]*${catalogPattern(en.plan.notices["readers-unknown"], { slots: ["w1/opt/job/cert.pem"] })}`,
    );
    expect(certificateIn(join(worker, elsewhere[0])).notAfter).toBeGreaterThan(Date.now());
    expect(readFileSync(join(worker, elsewhere[1]))).not.toEqual(Buffer.from(keyPem(etcdClient)));
    await runCli(["rollback", "last", "--yes", ...args]);
    expect(snapshotTree(worker)).toEqual(before);
  });

  it("selects a listed certificate by its path or by a link to it", async () => {
    const { master: controlPlaneNode, words: args } = await setUp();
    symlinkSync("kubernetes/admin.conf", join(controlPlaneNode, "etc/link.conf"));
    const plan = await planBy("/etc/kubernetes/pki/apiserver.crt", "/etc/link.conf", ...args);
    expect(changesOf(plan)).toMatchObject({ "m1/apiserver": "renew", "m1/admin.conf": "renew" });
  });

  it("is refused on a worker that has a forged certificate, or a real one without its key", async () => {
    const { master: controlPlaneNode, worker, etcdClient, words: args } = await setUp();
    const forger = await makeAuthority("kubernetes", "ECDSA-P256", {
      notBefore: 0,
      notAfter: today + 900 * day,
    });
    put(
      worker,
      "etc/kubernetes/pki/ca.crt",
      Buffer.concat([readFileSync(pki(controlPlaneNode, "ca.crt")), certificatePem(forger)]),
    );
    put(
      worker,
      agent,
      kubeconfigFor(controlPlaneNode, await expiredClient(forger, { organizations: ["system:masters"] })),
    );
    put(worker, elsewhere[0], certificatePem(etcdClient));
    const before = snapshotTree(worker);
    const refusals = async (path: string) =>
      (await planBy(`/${path}`, ...args)).refusals.map(({ code }) => code);
    expect(await refusals(agent)).toContain("identity-unproven");
    expect(await refusals(elsewhere[0])).toEqual(["renewed-elsewhere"]);
    expect((await runCli(["renew", `/${agent}`, "--yes", ...args])).code).not.toBe(0);
    expect(snapshotTree(worker)).toEqual(before);
  });

  it("never takes the key of another certificate", async () => {
    const { master: controlPlaneNode } = await setUp();
    cpSync(pki(controlPlaneNode, "apiserver.crt"), pki(controlPlaneNode, "apiserver.pem"));
    const before = snapshotTree(join(controlPlaneNode, "etc"));
    expect((await on(controlPlaneNode, "renew", "/etc/kubernetes/pki/apiserver.pem", "--yes")).code).not.toBe(
      0,
    );
    expect(snapshotTree(join(controlPlaneNode, "etc"))).toEqual(before);
  });
});

describe("an expired certificate without a known consumer", () => {
  it.each([
    ["m1", admin[0]],
    ["w1", "etc/etcd/client/admin.pem"],
    ["m1", "etc/kubernetes/pki/etcd/backup-job.pem"],
    ["m1", "etc/kubernetes/agent.conf"],
    ["w1", agent],
  ])("on %s in %s is reported, and renewed by the advised command", async (node, path) => {
    const { master: controlPlaneNode, worker, etcdClient, kubeconfig, words: args } = await setUp();
    const root = node === "m1" ? controlPlaneNode : worker;
    if (path.endsWith(".pem")) putPair(root, [path, path.replace(".pem", "-key.pem")], etcdClient);
    else put(root, path, kubeconfig);
    const name = `${node}/${path}`;
    const overview = await runCli(args.slice(0, 2));
    expect(overview.code).not.toBe(0);
    const question = path.endsWith(".pem") ? "" : "\n.* client no longer needs access.*:";
    expect(overview.out).toMatch(new RegExp(`^Next:${question} \\S+ renew ${name} -f`, "m"));
    const before = snapshotTree(root);
    const plain = await runCli(["renew", "--yes", ...args]);
    expect(plain).toMatchObject({ code: 3, err: expect.stringContaining(`renew ${name} -f`) });
    expect(plain.out).not.toMatch(regex`${cliEn.nothingToDo}|${en.plan.nothing}`);
    expect(snapshotTree(root)).toEqual(before);
    expect(await runCli(["renew", name, "--yes", ...args])).toMatchObject({ code: 0 });
    expect(await runCli(["check", ...args])).toMatchObject({ code: 0 });
  });

  it("on a worker that is checked alone is advised to be renewed from a control-plane node", async () => {
    const { worker, etcdClient } = await setUp();
    putPair(worker, admin, etcdClient);
    const advice = new RegExp(`renew \\S+/${admin[0]} -f cluster.yaml`);
    expect((await on(worker)).out).toMatch(advice);
    expect(await on(worker, "renew", "--yes")).toMatchObject({ code: 3, err: expect.stringMatching(advice) });
  });

  it("is not reported in backups or from another CA", async () => {
    const { master: controlPlaneNode, etcdClient, kubeconfig } = await setUp();
    const ca = authorityIn(controlPlaneNode, "ca");
    const pairAt = (stem: string) => [`etc/${stem}.pem`, `etc/${stem}-key.pem`] as const;
    for (const stem of ["ssl/etcd/ssl.bak/a", "kubernetes/tmp/x/a", "etcd/20250101/a", "etcd/a-old"])
      putPair(controlPlaneNode, pairAt(stem), etcdClient);
    putPair(controlPlaneNode, admin, await expiredClient(ca, { notAfter: today + 300 * day }));
    put(controlPlaneNode, `${agent}.bak`, kubeconfig);
    const foreign = await makeAuthority("etcd-ca", "ECDSA-P256", {
      notBefore: 0,
      notAfter: today + 900 * day,
    });
    putPair(controlPlaneNode, pairAt("etcd/foreign"), await expiredClient(foreign));
    for (const [name, commonName] of [
      ["apiserver", "kube-apiserver"],
      ["front-proxy-client", "front-proxy-client"],
    ] as const) {
      const stem = `etc/kubernetes/pki2/${name}`;
      putPair(controlPlaneNode, [`${stem}.crt`, `${stem}.key`], await expiredClient(ca, { commonName }));
    }
    expect(await on(controlPlaneNode, "check")).toMatchObject({ code: 0 });
    expect(await on(controlPlaneNode, "renew", "--yes")).toMatchObject({ code: 0 });
  });

  it("is not invented by a directory that is a symbolic link", async () => {
    const { master: controlPlaneNode } = await setUp();
    const slots = async () => [...(await fakeLiveScan(controlPlaneNode)).facts.slots.keys()];
    const before = await slots();
    renameSync(join(controlPlaneNode, "etc/kubernetes/pki"), join(controlPlaneNode, "etc/kubernetes/ssl"));
    symlinkSync("ssl", join(controlPlaneNode, "etc/kubernetes/pki"));
    expect(await slots()).toEqual(before);
  });
});

describe("a pod from the API that names a kubeconfig in a hostPath mount", () => {
  async function planWith(namespace: string, ...others: readonly string[]) {
    const { master: controlPlaneNode, kubeconfig } = await setUp();
    put(controlPlaneNode, "opt/agent/kubeconfig", kubeconfig);
    addAgentContainer(controlPlaneNode, { namespace, pod: "agent-10" });
    for (const source of others) addAgentContainer(controlPlaneNode, { namespace, pod: "other", source });
    const { facts, live } = await fakeLiveScan(controlPlaneNode);
    const frame = { toolVersion: "1", root: "/", live: { facts: live, takesSnapshot: false } };
    return { master: controlPlaneNode, plan: buildPlan(facts, renewRequest, frame) };
  }

  it("is restarted by the run if it is in kube-system", async () => {
    const { plan } = await planWith("kube-system");
    expect(changesOf(plan)).toEqual({ "m1/opt/agent/kubeconfig": "renew" });
    expect(listRestartSteps(plan).map(({ consumer }) => consumer)).toEqual(["agent"]);
  });

  it.each([["monitoring"], ["kube-system", "/opt/unrelated"]])(
    "is restarted by the name of its pod in %s",
    async (namespace, ...others) => {
      const { plan } = await planWith(namespace, ...others);
      const steps = listRestartSteps(plan);
      expect(steps.map(({ pod }) => pod)).toEqual([{ namespace, name: "agent-10", container: "agent" }]);
      expect(steps.map(containerSelector)).toEqual([`@${namespace}_agent-10_agent`]);
      expect(plan.notices.map(({ code }) => code)).not.toContain("pod-restart-needed");
    },
  );

  it("is left to the operator if it may not come back, and verify reports it until it is restarted", async () => {
    const { master: controlPlaneNode } = await planWith("monitoring");
    const consumer = "monitoring/agent-10/agent";
    const observe = async (at: number): Promise<FakeLiveScan> => {
      const { facts, live } = await fakeLiveScan(controlPlaneNode);
      const process = { ...runningSince(consumer, at), startability: { state: "manual" } } as const;
      return { facts, live: { ...live, processes: new Map(live.processes).set(consumer, process) } };
    };
    const before = await observe(startedAt);
    const frame = { toolVersion: "1", root: "/", live: { facts: before.live, takesSnapshot: false } };
    const plan = buildPlan(before.facts, renewRequest, frame);
    expect(listRestartSteps(plan)).toEqual([]);
    expect(plan.notices).toContainEqual(
      expect.objectContaining({ code: "pod-restart-needed", pod: "agent-10" }),
    );

    await on(controlPlaneNode, "renew", "--yes");
    const findingsIfStarted = async (at: number) => {
      const { facts, live } = rewritten(await observe(at), "m1/opt/agent/kubeconfig", today);
      const restarts = decideRestarts({ facts, live, changed: new Set() });
      const skipped = { state: "skipped" } as const;
      return verify(facts, { live, restarts, etcd: skipped, write: skipped, sweep: skipped });
    };
    expect(await findingsIfStarted(today - 1000)).toMatchObject([
      { code: "process-holds-old", severity: "critical", params: { consumer, isManual: true } },
    ]);
    expect(await findingsIfStarted(today + 1000)).toEqual([]);
  });

  it("gets its restart command in the closing lines if only files are read", async () => {
    const { master: controlPlaneNode } = await planWith("monitoring");
    const { code, out } = await on(controlPlaneNode, "renew", "--yes");
    expect(code).toBe(0);
    expect(out).toMatch(
      /^Done: [^]*pod monitoring\/agent-10 on m1.*\n.*ctr .*pod.name"==agent-10.*tasks kill/m,
    );
  });

  it("is ignored if the kubeconfig comes from a Secret", async () => {
    const { master: controlPlaneNode, kubeconfig } = await setUp();
    const volume =
      "/var/lib/kubelet/pods/0f8fad5b-d9cb-469f-a165-70867728950e/volumes/kubernetes.io~secret/k";
    put(controlPlaneNode, `${volume}/kubeconfig`, kubeconfig);
    addAgentContainer(controlPlaneNode, { namespace: "kube-system", pod: "agent", source: volume });
    expect(changesOf(await planBy("--root", controlPlaneNode))).toEqual({});
  });
});
