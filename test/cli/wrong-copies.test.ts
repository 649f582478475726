// Files that were copied between nodes or lost, in clusters of several nodes.
import { copyFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, it } from "vitest";
import { certificatePem, keyPem, makeAuthority } from "../../src/lab/lab-issuer.ts";
import { runCli } from "../support/cli.ts";
import { certificateIn, day, pki, today } from "../support/control-plane.ts";
import { damagedCluster, makeTrees } from "../support/damaged-cluster.ts";
import { fixture } from "../support/fixtures.ts";

const kubeletPki = "var/lib/kubelet/pki";
const client = `${kubeletPki}/kubelet-client-current.pem`;
let trees: Awaited<ReturnType<typeof makeTrees>>;

beforeAll(async () => {
  trees = await makeTrees();
});

async function readNext(target: readonly string[]): Promise<string> {
  return /^Next: perennial (.*)/m.exec((await runCli(["check", ...target])).out)?.[1] ?? "";
}

it("gives a worker that has another node's credential its own", async () => {
  const { folder, target } = damagedCluster(trees, ["m1", "w1"], []);
  const own = certificateIn(join(folder, "w1", client)).subjectDer;
  const serving = await makeAuthority("w1@1700000000", "ECDSA-P256", {
    notBefore: today - day,
    notAfter: today + 300 * day,
  });
  writeFileSync(join(folder, "w1", kubeletPki, "kubelet.crt"), certificatePem(serving));
  writeFileSync(join(folder, "w1", kubeletPki, "kubelet.key"), keyPem(serving), { mode: 0o600 });
  writeFileSync(join(folder, "w1/etc/hostname"), "w1\n");
  for (const file of [client, "etc/kubernetes/kubelet.conf"])
    copyFileSync(join(folder, "m1", file), join(folder, "w1", file));
  expect((await runCli(["--root", join(folder, "w1")])).out).toContain("expected system:node:w1");

  await runCli([...(await readNext(target)).split(" "), "--yes"]);

  expect(certificateIn(join(folder, "w1", client)).subjectDer).toEqual(own);
});

it("corrects a wrong identity although a worker is unreachable", async () => {
  const { folder, target } = damagedCluster(trees, ["m1", "w1"], []);
  rmSync(join(folder, "w1"), { recursive: true });
  const root = join(folder, "m1");
  copyFileSync(pki(root, "../scheduler.conf"), pki(root, "../controller-manager.conf"));

  expect(await readNext(target)).toMatch(/^renew m1\/controller-manager.conf --skip-unreachable /);
});

it("never advises copying the CA's key to a worker", async () => {
  const { target } = damagedCluster(
    trees,
    ["m1", "w1"],
    [{ node: "w1", files: [client, "etc/kubernetes/pki/ca.crt"], how: "missing" }],
  );

  const { code, err } = await runCli(["renew", "--yes", ...target]);

  expect(code).toBe(4);
  expect(err).not.toContain("ca.key");
});

it("checks all nodes before it advises a renewal, if this node needs a CA from another", async () => {
  const root = fixture("kubeadm-ha-expired/m3");
  truncateSync(pki(root, "etcd/ca.crt"), 600);

  expect(await readNext(["--root", root])).toBe(`init --root ${root}; then perennial -f cluster.yaml`);
});

it("reports the problems that remain after a run that skipped a worker", async () => {
  const { folder, target } = damagedCluster(trees, ["m1", "w1"], []);
  rmSync(join(folder, "w1"), { recursive: true });
  const root = join(folder, "m1");
  copyFileSync(pki(root, "../scheduler.conf"), pki(root, "../controller-manager.conf"));

  const { out } = await runCli(["renew", "apiserver", "--skip-unreachable", "--yes", ...target]);

  expect(out).toContain("Next: perennial renew m1/controller-manager.conf --skip-unreachable ");
});
