// A worker's damaged or outdated files are restored, if the worker gains no identity by that.
import { chmodSync, cpSync, existsSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { readPrivateKey } from "../../src/core/pki/keys.ts";
import { commonName, parseName } from "../../src/core/pki/names.ts";
import { certificatePem, selfSigned } from "../../src/lab/lab-issuer.ts";
import { runCli } from "../support/cli.ts";
import { certificateIn, edit } from "../support/control-plane.ts";
import { follow } from "../support/diagnosis.ts";
import { type KubeaszCluster, makeKubeaszCluster } from "../support/kubeasz-cluster.ts";
import { expired, expiredClient, putPair } from "../support/unlisted-leaves.ts";

const calico = ["etc/calico/ssl/calico.pem", "etc/calico/ssl/calico-key.pem"] as const;
const serving = ["etc/kubernetes/ssl/kubelet.pem", "etc/kubernetes/ssl/kubelet-key.pem"] as const;
const proxy = "etc/kubernetes/kube-proxy.kubeconfig";
const ca = "etc/kubernetes/ssl/ca.pem";

interface Result {
  readonly nextStep: { readonly code: string; readonly actions: readonly { readonly command?: string }[] };
  readonly findings: readonly { readonly severity: string }[];
}

function selectCluster({ directory }: KubeaszCluster): readonly string[] {
  return ["-f", join(directory, "cluster.yaml"), "--state-dir", join(directory, "state")];
}

async function check(cluster: KubeaszCluster): Promise<Result> {
  return JSON.parse((await runCli(["check", ...selectCluster(cluster), "-o", "json"])).out) as Result;
}

async function makeRenewedCluster(): Promise<KubeaszCluster> {
  const cluster = await makeKubeaszCluster();
  await follow(`perennial renew ${selectCluster(cluster).join(" ")}`);
  return cluster;
}

async function expectRepairedByCopies(cluster: KubeaszCluster): Promise<void> {
  const { nextStep } = await check(cluster);
  expect(nextStep, JSON.stringify(nextStep)).toMatchObject({ code: "repair-files" });
  for (const { command = "" } of nextStep.actions) await follow(command.replace(/ && perennial .*/, ""));
  expect((await check(cluster)).findings.filter(({ severity }) => severity === "critical")).toEqual([]);
}

function readAuthority({ m1 }: KubeaszCluster) {
  const key = readPrivateKey(readFileSync(join(m1, "etc/kubernetes/ssl/ca-key.pem")));
  return { certificateDer: certificateIn(join(m1, ca)).der, key };
}

describe("a kubeasz worker", () => {
  it.each([
    ["an empty kubeconfig of kube-proxy", (root: string) => truncateSync(join(root, proxy))],
    ["a truncated kubeconfig of kube-proxy", (root: string) => truncateSync(join(root, proxy), 1500)],
    ["no key for Calico", (root: string) => rmSync(join(root, calico[1]))],
    ["no certificate for Calico", (root: string) => rmSync(join(root, calico[0]))],
    ["an empty certificate for Calico", (root: string) => truncateSync(join(root, calico[0]))],
  ])("with %s gets the control plane's files", async (_, damage) => {
    const cluster = await makeRenewedCluster();
    damage(cluster.w1);
    await expectRepairedByCopies(cluster);
  });

  it.each([
    ["its own kubelet", "system:node:w1", 0],
    ["another node's kubelet", "system:node:m1", 4],
  ])("gets a lost serving key only for its own kubelet: %s", async (_, name, code) => {
    const cluster = await makeRenewedCluster();
    const identity = { commonName: name, organizations: ["system:nodes"] };
    const sans = [{ kind: "dns", value: "w1.example" }] as const;
    putPair(cluster.w1, serving, await expiredClient(readAuthority(cluster), { ...identity, sans }));
    rmSync(join(cluster.w1, serving[1]));

    const result = await runCli(["renew", "w1/kubelet-server", ...selectCluster(cluster), "--yes"]);

    expect([result.code, existsSync(join(cluster.w1, serving[1]))]).toEqual([code, code === 0]);
  });

  it("is not told to change the mode of another node's files", async () => {
    const cluster = await makeRenewedCluster();
    chmodSync(join(cluster.m1, calico[1]), 0o644);
    chmodSync(join(cluster.w1, proxy), 0o644);

    const { out } = await runCli(["check", ...selectCluster(cluster)]);

    expect(out).toMatch(/on w1: [^\n]*chmod 0600 \S+kube-proxy.kubeconfig\n/);
    expect(out).not.toContain("on each node");
  });

  it("does not get a key for another identity", async () => {
    const cluster = await makeRenewedCluster();
    putPair(cluster.m1, calico, await expiredClient(readAuthority(cluster), { commonName: "admin" }));
    cpSync(join(cluster.m1, calico[0]), join(cluster.w1, calico[0]));
    rmSync(join(cluster.w1, calico[1]));
    expect((await check(cluster)).nextStep.code).not.toBe("repair-files");
  });

  it("does not get a kubeconfig for a server that it does not use", async () => {
    const cluster = await makeRenewedCluster();
    edit(cluster.w1, "etc/kubernetes/kubelet.kubeconfig", "127.0.0.1", "192.0.2.1");
    truncateSync(join(cluster.w1, proxy));
    expect((await check(cluster)).nextStep.code).not.toBe("repair-files");
  });

  it("that has missed a CA renewal gets the CA certificate without another renewal", async () => {
    const cluster = await makeRenewedCluster();
    const name = commonName(parseName(certificateIn(join(cluster.m1, ca)).subjectDer)) ?? "";
    writeFileSync(
      join(cluster.w1, ca),
      certificatePem(selfSigned(name, readAuthority(cluster).key, expired)),
    );
    await expectRepairedByCopies(cluster);
  });
});

describe("a kubeasz control-plane node", () => {
  it("is warned if only the key of Calico's certificate is left", async () => {
    const cluster = await makeRenewedCluster();
    rmSync(join(cluster.m1, calico[0]));
    const { code, out } = await runCli(["check", ...selectCluster(cluster)]);
    expect([code, out]).toEqual([
      3,
      expect.stringContaining("calico.pem does not exist, although its key does"),
    ]);
  });
});
