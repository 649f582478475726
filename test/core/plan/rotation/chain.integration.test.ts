// The cross-signed chain in different layouts, and the notices for what it cannot protect.
import { execFileSync, spawnSync } from "node:child_process";
import { appendFileSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { rotatedKeyNames, rotationStages } from "../../../../src/core/model/plan/key-rotation.ts";
import { listRotationNotices } from "../../../../src/core/plan/rotation/notices.ts";
import { listVerifierDependants } from "../../../../src/core/plan/rotation/outside-tokens.ts";
import { selectBlocking } from "../../../../src/core/plan/rotation/sequence.ts";
import { certificatePem, keyPem, makeAuthority, makeLeaf } from "../../../../src/lab/lab-issuer.ts";
import { errorAdvisers } from "../../../../src/report/catalog/errors/advice.ts";
import { toolCommand } from "../../../../src/report/tool-command.ts";
import {
  apiserverLeaf,
  authorityIn,
  certificatesIn,
  controlPlane,
  day,
  edit,
  pki,
  today,
} from "../../../support/control-plane.ts";
import { freshFolder } from "../../../support/fixtures.ts";
import { needs } from "../../../support/prerequisites.ts";
import { threeNodes } from "../../../support/three-nodes.ts";
import { etcdSsl, installUnitEtcd, issueEtcdFiles } from "../../../support/unit-etcd.ts";
import { put } from "../../../support/unlisted-leaves.ts";
import { beginOnTrees, readTrees, runToPause } from "./file-trees.ts";

function verifies(chain: string, ca: string): boolean {
  const cwd = freshFolder();
  put(cwd, "ca.pem", ca);
  return (
    spawnSync("openssl", ["verify", "-CAfile", "ca.pem", "-untrusted", chain, chain], { cwd }).status === 0
  );
}

function openssl(root: string, command: string): void {
  execFileSync("openssl", command.split(" "), { cwd: pki(root, ""), stdio: "pipe" });
}

async function withApiFlag(flag: string): Promise<string> {
  const root = await controlPlane();
  edit(
    root,
    "etc/kubernetes/manifests/kube-apiserver.yaml",
    "- kube-apiserver\n",
    `- kube-apiserver\n    - --service-account-${flag}\n`,
  );
  return root;
}

describe("the cross-signed chain", needs("openssl"), () => {
  it("is in every copy of Kubespray's etcd certificates until the rotation is closed", async () => {
    const { roots } = await threeNodes();
    const nodes = ["m1", "m2", "m3"];
    const ca = await makeAuthority("etcd-ca", "ECDSA-P256", {
      notBefore: today - 500 * day,
      notAfter: today + 3000 * day,
    });
    const files = await issueEtcdFiles(ca, nodes, { notAfter: today + 300 * day });
    for (const [index, node] of nodes.entries()) installUnitEtcd(roots[index]!, node, files);
    const paths = roots.flatMap((root) =>
      readdirSync(join(root, etcdSsl)).flatMap((name) =>
        /-m\d\.pem$/.test(name) ? join(root, etcdSsl, name) : [],
      ),
    );
    const rotation = await beginOnTrees(roots, ["etcd-ca"]);
    const { oldPem, newPem } = rotation.record.keys[0]!;

    await runToPause(roots, rotation);

    expect(await rotation.next()).toBe("distrust");
    expect(paths.filter((path) => !verifies(path, oldPem) || !verifies(path, newPem))).toEqual([]);
    expect(new Set(paths.map((path) => readFileSync(path, "utf8"))).size).toBe(9);
    await rotation.run("distrust");
    // The version of an etcd unit is unknown, so it may not reload.
    expect((await rotation.run("close")).restarts).toEqual(nodes.map((node) => ({ node, consumer: "etcd" })));
    expect(paths.filter((path) => certificatesIn(path).length > 1)).toEqual([]);
  });

  it("works for a certificate that names its CA's serial number and is followed by that CA", async () => {
    const root = await controlPlane();
    put(pki(root, ""), "aki", "authorityKeyIdentifier=keyid,issuer:always\nsubjectAltName=DNS:m1\n");
    openssl(root, "req -new -key apiserver.key -subj /CN=kube-apiserver -out request");
    openssl(
      root,
      "x509 -req -in request -CA ca.crt -CAkey ca.key -set_serial 7 -days 300 -extfile aki -out apiserver.crt",
    );
    appendFileSync(pki(root, "apiserver.crt"), readFileSync(pki(root, "ca.crt")));
    const rotation = await beginOnTrees([root], ["ca"]);
    const { oldPem, newPem } = rotation.record.keys[0]!;
    await runToPause([root], rotation);
    expect([oldPem, newPem].map((ca) => verifies(pki(root, "apiserver.crt"), ca))).toEqual([true, true]);
  });

  it("is added to a kubelet's requested certificate, and removed with a restart", async () => {
    const root = await controlPlane();
    const path = "var/lib/kubelet/pki/kubelet-server-current.pem";
    const pair = await makeLeaf(authorityIn(root, "ca"), "ECDSA-P256", apiserverLeaf);
    put(root, path, Buffer.concat([certificatePem(pair), keyPem(pair)]));
    appendFileSync(join(root, "var/lib/kubelet/config.yaml"), "serverTLSBootstrap: true\n");
    const rotation = await beginOnTrees([root], ["ca"]);
    for (const stage of ["trust", "signer", "distrust"] as const) await rotation.run(stage);
    expect(certificatesIn(join(root, path))).toHaveLength(2);
    expect((await rotation.run("close")).restarts).toEqual([{ node: "m1", consumer: "kubelet" }]);
    expect(certificatesIn(join(root, path))).toHaveLength(1);
  });

  it("is replaced by a notice for a lost key and for a CA that may not sign CAs", async () => {
    const root = await controlPlane();
    rmSync(pki(root, "etcd/ca.key"));
    put(pki(root, ""), "length", "basicConstraints=critical,CA:TRUE,pathlen:0\n");
    openssl(root, "x509 -in ca.crt -signkey ca.key -days 3000 -extfile length -out ca.crt");
    const { record } = await beginOnTrees([root], rotatedKeyNames, { acceptsLostKey: true });
    expect(listRotationNotices((await readTrees([root])).facts, record)).toEqual([
      { code: "no-chain", key: "ca" },
      { code: "no-chain", key: "etcd-ca" },
      { code: "kubeadm", dropsChain: true, stopsControllerManager: true },
    ]);
  });
});

describe("a rotation of sa", () => {
  it.each([
    ["issuer=https://kubernetes.default.svc.example.org", []],
    ["issuer=api", []],
    ["issuer=https://oidc.example/prod/", ["verifier/oidc.example/prod"]],
    ["jwks-uri=https://keys.example/jwks?signature=secret", ["verifier/keys.example/jwks"]],
  ])("with %s names the verifiers %j", async (flag, names) => {
    const root = await withApiFlag(flag);
    const { record } = await beginOnTrees([root], ["sa"]);
    expect(listRotationNotices((await readTrees([root])).facts, record)).toMatchObject(
      names.map((name) => ({ code: "outside-verifier", name, stops: true })),
    );
  });

  it("waits for an outside verifier only before the new key signs", async () => {
    const root = await withApiFlag("issuer=https://oidc.example");
    const rotation = await beginOnTrees([root], ["sa"]);
    const listAfter = async (stage: "trust" | "signer") => {
      await rotation.run(stage);
      const { facts, files } = await readTrees([root]);
      return listVerifierDependants(facts, files, rotation.record);
    };
    const dependants = await listAfter("trust");
    expect(
      rotationStages.filter((stage) => selectBlocking(rotation.record, stage, dependants).length > 0),
    ).toEqual(["signer"]);
    expect(
      errorAdvisers["rotation-refused"](
        { why: "dependants", stage: "signer", dependants },
        toolCommand([], "perennial"),
      ),
    ).toMatchObject([
      { command: "kubectl get --raw /openid/v1/jwks" },
      { command: "perennial resume --ignore verifier/oidc.example" },
    ]);
    expect(await listAfter("signer")).toEqual([]);
  });

  it("is refused with an external signer, unlike that of a CA", async () => {
    const root = await withApiFlag("signing-endpoint=/run/signer.sock");
    await expect(beginOnTrees([root], ["ca", "sa"])).rejects.toMatchObject({
      params: { why: "external-signer", endpoint: "/run/signer.sock", others: ["ca"] },
    });
    expect(await (await beginOnTrees([root], ["ca"])).next()).toBe("trust");
  });
});
