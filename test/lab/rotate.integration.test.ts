// Runs all stages of `perennial rotate` on a single-host lab with a real etcd. Each test continues from the previous one's state.
// The Kubernetes components are fakes, because the real ones need about 30 s per stage. test/e2e covers pods and several nodes.
import { createPrivateKey, createPublicKey, X509Certificate } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { runCli, spawnCli } from "../support/cli.ts";
import { needs } from "../support/prerequisites.ts";
import { isExhaustive } from "../support/release-tier.ts";
import {
  authenticate,
  cas,
  isSignedBy,
  isTokenAccepted,
  killAt,
  perennial,
  read,
  readAdminLogin,
  readBlocks,
  readSigners,
  readState,
  readStatus,
  root,
  send,
  snapshotFiles,
  target,
  useLab,
} from "../support/rotation-lab.ts";
import { typeAdvice } from "../support/type-advice.ts";

const leafIssuers = {
  apiserver: "ca",
  "apiserver-kubelet-client": "ca",
  "apiserver-etcd-client": "etcd/ca",
  "etcd/server": "etcd/ca",
  "etcd/peer": "etcd/ca",
  "etcd/healthcheck-client": "etcd/ca",
  "front-proxy-client": "front-proxy-ca",
};

describe("a key rotation on a running node", needs("lab"), () => {
  let original: ReturnType<typeof readState>;

  useLab();
  beforeAll(() => {
    original = readState();
  });

  it("refuses a lifetime that is too short before the first stage changes a file", async () => {
    const config = join(root, "etc/kubernetes/kubeadm-config.yaml");
    writeFileSync(config, "kind: ClusterConfiguration\ncertificateValidityPeriod: 120m\n", { flag: "wx" });
    const environment = { PERENNIAL_ERROR_FORMAT: "json" };
    const { code, err } = await spawnCli(["rotate", "all", "--yes", ...target], environment);
    rmSync(config);
    expect(err).toContain('"code":"lifetime-too-short"');
    expect(code).toBe(4);
    expect(snapshotFiles()).toEqual(original.files);
  });

  // CI rolls a rotation back in test/compatibility/operations.integration.test.ts.
  if (isExhaustive)
    it("restores every file with rollback after a SIGKILL in the clients stage", async () => {
      // Failpoints are counted per run, and `clients` is the first stage that reaches this one.
      await killAt("run.after-issue", 1, ["rotate", "all", "--yes"]);
      expect(await readStatus()).toMatchObject({ isOpen: true, nextStage: "clients" });
      expect(read("pki/sa.key")).not.toBe(original.saKey);
      expect(readBlocks("pki/ca.crt")).toHaveLength(2);
      const withdrawnKey = read("pki/sa.key");

      await perennial("rollback", "last", "--yes");
      expect(snapshotFiles()).toEqual(original.files);
      expect((await send(original.admin, "/api/v1/nodes")).status).toBe(200);
      expect(await isTokenAccepted(original.saKey)).toBe(true);
      expect(await isTokenAccepted(withdrawnKey)).toBe(false);
      expect(await readStatus()).toMatchObject({ isOpen: false });
    });

  it("pauses with all certificates signed by the new CAs, and accepts both keys", async () => {
    await perennial("rotate", "all", "--yes");
    const [latest] = JSON.parse(
      (await spawnCli(["runs", "list", "-o", "json", ...target.filter((one) => one !== "--probe")])).out,
    ) as readonly unknown[];
    expect(latest).toMatchObject({ state: "succeeded", reaches: "pause" });
    const signers = readSigners();
    for (const name of cas) {
      const signer = signers[name] ?? "";
      expect(readBlocks(`pki/${name}.crt`)).toEqual([signer, original.signers[name]]);
      expect(new X509Certificate(signer).checkPrivateKey(createPrivateKey(read(`pki/${name}.key`)))).toBe(
        true,
      );
    }
    for (const [leaf, ca] of Object.entries(leafIssuers)) {
      expect(isSignedBy(read(`pki/${leaf}.crt`), signers[ca]), leaf).toBe(true);
      expect(isSignedBy(read(`pki/${leaf}.crt`), original.signers[ca]), leaf).toBe(false);
    }
    expect(await authenticate(original.admin)).toBe(200);
    expect(await authenticate(readAdminLogin())).toBe(200);
    expect(await isTokenAccepted(original.saKey)).toBe(true);
    expect(await isTokenAccepted(read("pki/sa.key"))).toBe(true);
    expect((await send(original.admin, "/api/v1/nodes")).status).toBe(200);
  });

  it("reports the pause in rotate status, without changing a file", async () => {
    const before = snapshotFiles();
    expect(await readStatus()).toMatchObject({
      isOpen: true,
      isPaused: true,
      nextStage: "distrust",
      keys: ["ca", "etcd-ca", "front-proxy-ca", "sa"],
      dependants: [],
    });
    expect(snapshotFiles()).toEqual(before);
  });

  it("signs with the new CA when a certificate is renewed during the pause", async () => {
    const before = readAdminLogin();
    await perennial("renew", "admin.conf", "--yes");
    const renewed = readAdminLogin();
    expect(renewed.cert).not.toBe(before.cert);
    expect(isSignedBy(renewed.cert, readSigners()["ca"])).toBe(true);
    expect(isSignedBy(renewed.cert, original.signers["ca"])).toBe(false);
    expect(await authenticate(renewed)).toBe(200);
  });

  it("restores the chain and the signing file with the command that verify recommends", async () => {
    const manifest = "manifests/kube-controller-manager.yaml";
    const before = snapshotFiles();
    writeFileSync(join(root, "etc/kubernetes", manifest), read(manifest).replace("ca-signing.crt", "ca.crt"));
    writeFileSync(join(root, "etc/kubernetes/pki/apiserver.crt"), `${readBlocks("pki/apiserver.crt")[0]}\n`);
    await typeAdvice(
      "finding rotation-change-missing: perennial resume",
      await runCli(["verify", "-o", "json", ...target]),
    );
    expect(snapshotFiles()).toEqual(before);
    expect(await readStatus()).toMatchObject({ isPaused: true, notices: [{ code: "kubeadm" }] });
  });

  it.each([
    ["rotate", "finish", "--yes"],
    ["renew", "apiserver-etcd-client", "--yes"],
  ])("refuses %s %s while the API server could not load sa.pub again", async (...args) => {
    const intact = read("pki/sa.pub");
    writeFileSync(join(root, "etc/kubernetes/pki/sa.pub"), "");
    const before = snapshotFiles();
    const { code, err } = await spawnCli([...args, ...target]);
    const after = snapshotFiles();
    writeFileSync(join(root, "etc/kubernetes/pki/sa.pub"), intact);
    expect(code, err).toBe(4);
    expect(err).toContain("/etc/kubernetes/pki/sa.pub");
    expect(after).toEqual(before);
  });

  it("refuses the old credentials and leaves no rotation file once a killed rotate finish is resumed", async () => {
    const signers = readSigners();
    await killAt("run.after-swap", 2, ["rotate", "finish", "--yes"]);
    const intact = read("pki/sa.pub");
    writeFileSync(join(root, "etc/kubernetes/pki/sa.pub"), "");
    const refused = await spawnCli(["resume", ...target]);
    expect(refused.code, refused.err).toBe(4);
    const advice = (await spawnCli(["check", "--root", root])).out.trimEnd().split("\n").at(-1);
    expect(advice).toContain("openssl pkey -pubout");
    writeFileSync(join(root, "etc/kubernetes/pki/sa.pub"), intact);
    await perennial("resume");
    expect(await authenticate(original.admin)).toBe(401);
    expect((await send(readAdminLogin(), "/api/v1/nodes")).status).toBe(200);
    expect(await isTokenAccepted(original.saKey)).toBe(false);
    expect(await isTokenAccepted(read("pki/sa.key"))).toBe(true);

    for (const name of cas) expect(readBlocks(`pki/${name}.crt`)).toEqual([signers[name]]);
    for (const leaf of Object.keys(leafIssuers)) expect(readBlocks(`pki/${leaf}.crt`), leaf).toHaveLength(1);
    const saPublicKey = createPublicKey(read("pki/sa.key"));
    expect(readBlocks("pki/sa.pub").map((pem) => createPublicKey(pem).equals(saPublicKey))).toEqual([true]);
    const files = snapshotFiles();
    expect(Object.keys(files)).toEqual(Object.keys(original.files));
    const manifest = "etc/kubernetes/manifests/kube-controller-manager.yaml";
    expect(files[manifest]).toBe(original.files[manifest]);
    expect(await readStatus()).toMatchObject({ isOpen: false });
    await perennial("verify");
  });
});
