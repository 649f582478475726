// The advice for files that an installer has left behind, or has not delivered.
import { execFileSync } from "node:child_process";
import { readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { kubeconfigText } from "../../src/lab/kubeconfig-text.ts";
import { certificatePem, keyPem, makeAuthority } from "../../src/lab/lab-issuer.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, day, edit, today } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { treeOf } from "../support/owned-node.ts";
import { etcdSsl, installUnitEtcd, issueEtcdFiles } from "../support/unit-etcd.ts";
import { expiredClient, put, putPair } from "../support/unlisted-leaves.ts";

const valid = { notBefore: today - 10 * day, notAfter: today + 300 * day };
const createCa = (name: string) => makeAuthority(name, "ECDSA-P256", valid);
const read = (root: string, path: string) => readFileSync(join(root, path), "utf8");
const run = async (...args: readonly string[]) => (await runCli(args, { now: today })).out;

async function check(...target: readonly string[]) {
  const { findings, nextStep } = JSON.parse(await run("check", "-o", "json", ...target)) as {
    readonly findings: readonly { readonly code: string; readonly severity: string }[];
    readonly nextStep: { readonly actions: readonly { readonly code: string; readonly command?: string }[] };
  };
  return {
    problems: findings.flatMap(({ code, severity }) => (severity === "info" ? [] : code)),
    next: nextStep.actions.map(({ code }) => code),
    follow: () => execFileSync("sh", ["-c", nextStep.actions[0]!.command!.replace(/ && perennial .*/, "")]),
  };
}

describe.each([
  ["k3s", "var/lib/rancher/k3s/server/tls/client-ca.crt", "etc/rancher/k3s/k3s.yaml"],
  ["RKE2", "var/lib/rancher/rke2/server/tls/client-ca.crt", "etc/rancher/rke2/rke2.yaml"],
])("a kubeconfig from a previous installation of %s", (_, caPath, adminPath) => {
  async function install({ user = "system:admin", server = "https://127.0.0.1:6443" } = {}) {
    const ca = await createCa("client-ca");
    const pair = await expiredClient(ca, { ...valid, commonName: user });
    const authorityPem = certificatePem(ca);
    const credential = {
      certificatePem: Buffer.concat([certificatePem(pair), authorityPem]),
      keyPem: keyPem(pair),
    };
    return {
      [caPath]: Buffer.from(authorityPem).toString(),
      [adminPath]: kubeconfigText({ user: "default", server, authorityPem, credential }),
    };
  }
  const reinstall = async (path: string, old = {}) =>
    treeOf({ ...(await install()), [path]: (await install(old))[adminPath]! });

  it("is replaced by the advised command", async () => {
    const root = await reinstall("root/.kube/config");
    const { problems, follow } = await check("--root", root);
    expect(problems).toEqual(["kubeconfig-of-older-cluster"]);

    follow();

    expect(read(root, "root/.kube/config")).toBe(read(root, adminPath));
    expect((await check("--root", root)).problems).toEqual([]);
  });

  it("does not get the administrator's credentials if it was another user's", async () => {
    const root = await reinstall("home/dev/.kube/config", { user: "dev" });
    expect((await check("--root", root)).next).toEqual(["reissue-user-credentials"]);
  });

  it("is ignored if it has another server", async () => {
    const root = await reinstall("root/.kube/config", { server: "https://127.0.0.1:7443" });
    expect((await check("--root", root)).problems).toEqual([]);
  });
});

const client = [`${etcdSsl}/node-m1.pem`, `${etcdSsl}/node-m1-key.pem`] as const;

/** Creates the control-plane node m1, and the etcd host e1, which has all etcd certificates. */
async function withEtcdHost() {
  const m1 = await controlPlane({ validitySeconds: (2000 * day) / 1000 });
  const files = await issueEtcdFiles(await createCa("etcd-ca"), ["e1", "m1"], valid);
  installUnitEtcd(m1, "e1", files);
  edit(m1, "etc/kubernetes/manifests/kube-apiserver.yaml", "127.0.0.1:2379", "192.0.2.31:2379");
  const e1 = treeOf({ "etc/hostname": "e1\n" });
  for (const path of ["etc/ssl", "etc/etcd.env", "etc/systemd"]) renameSync(join(m1, path), join(e1, path));
  for (const path of [`${etcdSsl}/ca.pem`, ...client]) put(m1, path, read(e1, path));
  const directory = freshFolder();
  const nodes = [
    { name: "m1", root: m1, roles: ["control-plane"] },
    { name: "e1", root: e1, roles: ["etcd"] },
  ];
  put(directory, "c.yaml", JSON.stringify({ apiVersion: "perennial/v1", kind: "Cluster", name: "c", nodes }));
  return { m1, e1, cluster: ["-f", join(directory, "c.yaml"), "--state-dir", join(directory, "state")] };
}

describe("a lost etcd client certificate", () => {
  it.each<[string, (root: string) => void]>([
    ["is missing with its key", (root) => client.forEach((path) => rmSync(join(root, path)))],
    ["is empty", (root) => put(root, client[0], "")],
  ])("is copied from the etcd host if it %s", async (_, damage) => {
    const { m1, e1, cluster } = await withEtcdHost();
    damage(m1);
    expect(await run(...cluster)).not.toContain("renew 1 certificate");
    const { next, follow } = await check(...cluster);
    expect(next).toEqual(["repair-and-check"]);

    follow();

    for (const path of client) expect(read(m1, path)).toBe(read(e1, path));
    expect((await check(...cluster)).problems).toEqual([]);
  });

  it("is not replaced with a file that another CA has signed", async () => {
    const { m1, e1, cluster } = await withEtcdHost();
    rmSync(join(m1, client[0]));
    putPair(e1, client, await expiredClient(await createCa("etcd-ca"), valid));
    expect((await check(...cluster)).next).toEqual(["restore-certificates"]);
  });

  it("is referred to the etcd host if only its own node was read", async () => {
    const { m1 } = await withEtcdHost();
    rmSync(join(m1, client[0]));
    expect((await check("--root", m1)).next).toEqual(["restore-certificates", "copy-from-etcd-host"]);
  });
});

it("advises joining an etcd host whose kubelet has no kubeconfig, unless it has the cluster's CA", async () => {
  const { m1, e1, cluster } = await withEtcdHost();
  const ca = "/etc/kubernetes/pki/ca.crt";
  const command = `/usr/bin/kubelet --kubeconfig=/etc/kubernetes/kubelet.conf --client-ca-file=${ca}`;
  put(e1, "etc/systemd/system/kubelet.service", `[Service]\nExecStart=${command}\n`);

  for (const target of [["--root", e1], cluster])
    expect((await check(...target)).next).toEqual(["join-with-installer", "join-with-kubeadm"]);

  put(e1, ca, read(m1, ca));
  expect((await check("--root", e1)).next).toEqual([
    "create-kubelet-kubeconfig",
    "install-kubelet-kubeconfig",
  ]);
});
