// The file changes and restarts of each stage of a key rotation, on file trees that are discovered again after every stage.
import { spawnSync } from "node:child_process";
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
  copyFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { rotatedKeyNames } from "../../../../src/core/model/plan/key-rotation.ts";
import { commonName, parseName } from "../../../../src/core/pki/names.ts";
import {
  addNewKey,
  parseCa,
  putNewKeyFirst,
  removeOldKey,
} from "../../../../src/core/plan/rotation/bundle.ts";
import type { StageChanges } from "../../../../src/core/plan/rotation/changes.ts";
import { findPrivateKey, listOldLeaves, readKeyStates } from "../../../../src/core/plan/rotation/progress.ts";
import { findRotationRecord, parseRotationRecord } from "../../../../src/core/plan/rotation/record.ts";
import { certificatePem, makeAuthority } from "../../../../src/lab/lab-issuer.ts";
import { runCli } from "../../../support/cli.ts";
import {
  authorityIn,
  controlPlane,
  day,
  edit,
  issuedAt,
  linesOf,
  pki,
} from "../../../support/control-plane.ts";
import { fixture, freshFolder } from "../../../support/fixtures.ts";
import { needs } from "../../../support/prerequisites.ts";
import { snapshotTree } from "../../../support/tree.ts";
import { beginOnTrees, readTrees } from "./file-trees.ts";

const manifest = "etc/kubernetes/manifests/kube-controller-manager.yaml";
const read = (path: string): string => readFileSync(path, "utf8");
const restarted = ({ restarts }: StageChanges): string[] => restarts.map(({ consumer }) => consumer).sort();
const refusal = (params: object): object => ({ code: "rotation-refused", params });

/** Returns the findings other than the two that describe an open rotation. */
async function otherFindings(root: string): Promise<readonly string[]> {
  return (await linesOf(root, Date.now())).filter((line) => !/ (rotation-open|authority-bundle) /.test(line));
}

async function renewOldLeaves(root: string, record: Parameters<typeof listOldLeaves>[1], stage: string) {
  const leaves = listOldLeaves((await readTrees([root])).facts, record).filter((one) => one.stage === stage);
  const names = leaves
    .filter(({ slot }) => slot.slot.management !== "copy")
    .map(({ slot }) => slot.slot.name);
  const result = await runCli(["renew", ...names, "--root", root, "--yes"], { now: Date.now() });
  expect(result.code, result.out + result.err).toBe(0);
}

describe("a rotation of all keys", () => {
  it("passes through every stage without findings, and leaves no extra file or old key", async () => {
    const root = await controlPlane();
    const before = { paths: Object.keys(snapshotTree(root)), manifest: read(join(root, manifest)) };
    const [findings, oldKey] = [await otherFindings(root), read(pki(root, "ca.key"))];
    const rotation = await beginOnTrees([root], rotatedKeyNames);
    const { record } = rotation;
    const { oldPem, newPem } = record.keys[0]!;
    expect(await rotation.next()).toBe("trust");

    const trust = await rotation.run("trust");
    expect(trust.writes[0]?.object.address.path).toBe("/etc/kubernetes/pki/perennial-rotation.json");
    expect([read(pki(root, "ca.crt")), read(pki(root, "ca-signing.crt"))]).toEqual([oldPem + newPem, oldPem]);
    expect(read(join(root, manifest))).toContain("signing-cert-file=/etc/kubernetes/pki/ca-signing.crt\n");
    expect(statSync(pki(root, "sa.key.standby")).mode & 0o777).toBe(0o600);
    expect(await otherFindings(root)).toEqual(findings);
    expect(await rotation.next()).toBe("signer");

    await rotation.run("signer");
    expect([read(pki(root, "ca.crt")), read(pki(root, "ca-signing.crt"))]).toEqual([newPem + oldPem, newPem]);
    expect(read(pki(root, "ca.key.standby"))).toBe(oldKey);
    const { facts, files } = await readTrees([root]);
    expect(findRotationRecord(facts, files)).toEqual(record);
    expect(readKeyStates(facts, files, record)).toEqual(
      record.keys.map((key) => ({ key, signs: "new", trustsOld: true, trustsNew: true })),
    );
    expect(findPrivateKey(facts, files, record.keys[3]!, "old")).not.toBeNull();
    expect(await otherFindings(root)).toEqual(findings);

    for (const stage of ["clients", "servers"]) {
      expect(await rotation.next()).toBe(stage);
      await renewOldLeaves(root, record, stage);
    }
    expect(await rotation.next()).toBe("distrust");
    await rotation.run("distrust");
    expect([read(pki(root, "ca.crt")), read(join(root, manifest))]).toEqual([newPem, before.manifest]);
    expect(read(pki(root, "sa.pub"))).toBe(record.keys[3]?.newPem);
    expect(read(join(root, "etc/kubernetes/kubelet.conf"))).toContain(` ${btoa(newPem)}\n`);
    expect(await rotation.next()).toBe("close");
    await rotation.run("close");
    expect(Object.keys(snapshotTree(root))).toEqual(before.paths);
    expect(await otherFindings(root)).toEqual(findings);
    expect(await rotation.next()).toBe("close");
  });

  it("repeats a stage only on the node that missed it, with the key from another node", async () => {
    const roots = ["m1", "m2", "m3"].map((node) => fixture(`kubeadm-ha-expired/${node}`));
    const rotation = await beginOnTrees(roots, rotatedKeyNames);
    for (const stage of ["trust", "signer"] as const) {
      await rotation.run(stage, "m2");
      expect(await rotation.next()).toBe(stage);
      const { writes, restarts } = await rotation.run(stage);
      const nodes = [...writes.map(({ object }) => object.address), ...restarts].map(({ node }) => node);
      expect(new Set(nodes)).toEqual(new Set(["m2"]));
      expect(await rotation.run(stage)).toEqual({ writes: [], removals: [], restarts: [], readers: [] });
    }
    expect(new Set(roots.map((root) => read(pki(root, "ca.key")))).size).toBe(1);
  });
});

describe("the restarts", () => {
  const [api, manager] = ["kube-apiserver", "kube-controller-manager"];
  const clients = [manager, "kube-scheduler", "kubelet"];
  it.each([
    ["ca", "1.31.0", [clients, [manager], [api, ...clients]]],
    ["ca", "1.18.0", [[api, ...clients], [manager], [api, ...clients]]],
    ["front-proxy-ca", "1.31.0", [[manager], [], [api, manager]]],
    ["etcd-ca", "1.31.0", [["etcd", api], [], ["etcd", api]]],
    ["sa", "1.31.0", [[api], [api, manager], [api, manager]]],
  ] as const)(
    "of %s on %s include only processes that need one",
    async (name, kubernetesVersion, expected) => {
      const rotation = await beginOnTrees([await controlPlane({ kubernetesVersion })], [name]);
      const found = [];
      for (const stage of ["trust", "signer", "distrust"] as const)
        found.push(restarted(await rotation.run(stage)));
      expect(found).toEqual(expected);
    },
  );

  it("include an API server that verifies kubelets with the CA", async () => {
    const root = await controlPlane();
    const flag = "--kubelet-certificate-authority=/etc/kubernetes/pki/ca.crt";
    edit(
      root,
      "etc/kubernetes/manifests/kube-apiserver.yaml",
      "- kube-apiserver\n",
      `- kube-apiserver\n    - ${flag}\n`,
    );
    expect(restarted(await (await beginOnTrees([root], ["ca"])).run("trust"))).toContain(api);
  });
});

describe("a bundle", () => {
  it("keeps an unrelated CA, and the controller-manager then keeps its signing file", async () => {
    const root = await controlPlane();
    const other = read(pki(await controlPlane({ node: "other" }), "ca.crt"));
    appendFileSync(pki(root, "ca.crt"), other);
    const rotation = await beginOnTrees([root], ["ca"]);
    for (const stage of ["trust", "signer", "distrust", "close"] as const) await rotation.run(stage);
    const { newPem } = rotation.record.keys[0]!;
    expect([read(pki(root, "ca.crt")), read(pki(root, "ca-signing.crt"))]).toEqual([newPem + other, newPem]);
    expect(read(join(root, manifest))).toContain("ca-signing.crt");
  });

  it("gets no final newline if it had none", async () => {
    const key = (await beginOnTrees([await controlPlane()], ["ca"])).record.keys[0]!;
    const both = putNewKeyFirst(addNewKey(Buffer.from(key.oldPem.trimEnd()), key), key);
    expect(Buffer.from(both).toString()).toBe(key.newPem + key.oldPem.trimEnd());
    expect(Buffer.from(removeOldKey(both, key)).toString()).toBe(key.newPem.trimEnd());
  });
});

describe("a cross-signed chain", () => {
  it("verifies under either CA with OpenSSL until the rotation is closed", needs("openssl"), async () => {
    const [root, directory] = [await controlPlane(), freshFolder()];
    const rotation = await beginOnTrees([root], ["ca"], { revokesNow: true });
    const key = rotation.record.keys[0]!;
    expect(commonName(parseName(parseCa(key, "new").subjectDer))).toMatch(/^kubernetes@\d{8}T\d{6}Z$/);
    const verify = (pem: string): number | null => {
      const [ca, chain] = [join(directory, "ca.pem"), pki(root, "apiserver.crt")];
      writeFileSync(ca, pem);
      return spawnSync("openssl", ["verify", "-x509_strict", "-CAfile", ca, "-untrusted", chain, chain])
        .status;
    };
    const findings = await otherFindings(root);
    for (const stage of ["trust", "signer"] as const) await rotation.run(stage);
    expect(await otherFindings(root)).toEqual(findings);
    for (const stage of ["clients", "servers"]) await renewOldLeaves(root, rotation.record, stage);
    await rotation.run("distrust");
    expect(await rotation.next()).toBe("close");
    expect(await otherFindings(root)).toEqual(findings);
    const served = read(pki(root, "apiserver.crt"));
    expect(await runCli(["renew", "all", "--root", root, "--yes"], { now: Date.now() })).toMatchObject({
      code: 0,
    });
    expect(read(pki(root, "apiserver.crt"))).not.toBe(served);
    expect(read(pki(root, "ca-signing.crt"))).toBe(key.newPem);
    expect([verify(key.oldPem), verify(key.newPem)]).toEqual([0, 0]);
    await rotation.run("close");
    expect([verify(key.oldPem), verify(key.newPem)]).toEqual([2, 0]);
  });
});

describe("a lost key", () => {
  it.each([
    ["ca", "ca.key", true],
    ["sa", "sa.key", true],
    ["etcd-ca", "etcd/ca.key", false],
  ] as const)("of %s is replaced only on request, and leaves no standby", async (name, path, isAtOnce) => {
    const root = await controlPlane();
    rmSync(pki(root, path));
    await expect(beginOnTrees([root], [name])).rejects.toMatchObject(refusal({ why: "key-missing" }));
    const rotation = await beginOnTrees([root], [name], { acceptsLostKey: true });
    const present = (): boolean[] => [path, `${path}.standby`].map((one) => existsSync(pki(root, one)));
    await rotation.run("trust");
    expect(present()).toEqual([isAtOnce, !isAtOnce]);
    if (name === "ca") expect(read(pki(root, "ca-signing.crt"))).toBe(rotation.record.keys[0]?.newPem);
    expect(await rotation.next()).toBe("signer");
    await rotation.run("signer");
    expect(present()).toEqual([true, false]);
    expect(await rotation.next()).toBe(name === "sa" ? "distrust" : "clients");
  });

  it("cannot cross-sign", async () => {
    const root = await controlPlane();
    rmSync(pki(root, "ca.key"));
    await expect(
      beginOnTrees([root], ["ca"], { acceptsLostKey: true, revokesNow: true }),
    ).rejects.toMatchObject(refusal({ why: "cannot-cross-sign" }));
  });
});

describe("the start of a rotation", () => {
  it("refuses a key with two roles, and nodes with different keys", async () => {
    const [root, other] = [await controlPlane(), await controlPlane({ node: "other" })];
    await expect(beginOnTrees([root, other], ["ca"])).rejects.toMatchObject(
      refusal({ why: "key-differs", nodes: ["other"] }),
    );
    for (const end of ["crt", "key"])
      copyFileSync(pki(root, `ca.${end}`), pki(root, `front-proxy-ca.${end}`));
    await expect(beginOnTrees([root], ["ca"])).rejects.toMatchObject(refusal({ why: "layout" }));
    for (const name of ["sa.key", "sa.pub"]) copyFileSync(pki(root, "apiserver.key"), pki(root, name));
    await expect(beginOnTrees([root], ["sa"])).rejects.toMatchObject(refusal({ why: "layout" }));
  });

  it("accepts a supplied CA only with its own key and name", async () => {
    const root = await controlPlane();
    const make = (name: string, days: number) =>
      makeAuthority(name, "ECDSA-P256", { notBefore: issuedAt, notAfter: issuedAt + days * day });
    const begin = (pair: Awaited<ReturnType<typeof make>>, key = pair.key) =>
      beginOnTrees([root], ["ca"], {
        newKeys: new Map([["ca", key]]),
        supplied: { path: "new.crt", certificatePem: Buffer.from(certificatePem(pair)) },
      });
    const valid = await make("company", 100);
    expect(Buffer.from(parseCa((await begin(valid)).record.keys[0]!, "new").der)).toEqual(
      Buffer.from(valid.certificateDer),
    );
    const fault = (name: string): object => refusal({ why: "supplied-invalid", fault: name });
    await expect(begin(valid, authorityIn(root, "ca").key)).rejects.toMatchObject(fault("key-mismatch"));
    await expect(begin(authorityIn(root, "etcd/ca"))).rejects.toMatchObject(fault("same-key"));
    await expect(begin(authorityIn(root, "apiserver"))).rejects.toMatchObject(fault("not-ca"));
    await expect(begin(await make("kubernetes", 100))).rejects.toMatchObject(fault("same-name"));
    await expect(begin(await make("company", 1))).rejects.toMatchObject(fault("not-valid-now"));
  });

  it("rejects a record with an unreadable certificate", async () => {
    const { record } = await beginOnTrees([await controlPlane()], ["ca"]);
    const damaged = { ...record, keys: [{ ...record.keys[0], newPem: "text\n" }] };
    expect(() => parseRotationRecord("at", Buffer.from(JSON.stringify(damaged)))).toThrow(
      expect.objectContaining(refusal({ why: "record-invalid", address: "at" })),
    );
  });
});

describe("a TOS cluster", () => {
  it("gets the new CA on all nodes and in the templates, and the key only on the manager", async () => {
    const top = fixture("tos-expired");
    const roots = ["tos1", "tos2", "tos3", "manager"].map((name) => {
      mkdirSync(join(top, name, "etc"), { recursive: true });
      writeFileSync(join(top, name, "etc/hostname"), `${name}\n`);
      return join(top, name);
    });
    const first = await readTrees(roots);
    const { notAfter } = first.facts.authorities.get("tos1/etcd-ca")!.signing!;
    // An expired CA cannot cross-sign.
    const clock = vi.spyOn(Date, "now").mockReturnValue(notAfter - 30 * day);
    onTestFinished(() => clock.mockRestore());
    const before = snapshotTree(top);
    const rotation = await beginOnTrees(roots, ["etcd-ca"]);
    const trust = await rotation.run("trust");
    expect(trust.readers).toContain("tos2/etcd-server");
    const served = new Set(roots.map((root) => read(join(root, "srv/kubernetes/etcd.pem"))));
    expect([...served]).toEqual([expect.stringContaining(rotation.record.keys[0]!.crossPem!)]);
    for (const stage of ["signer", "distrust"] as const) await rotation.run(stage);
    const close = await rotation.run("close");
    expect(close.restarts).toContainEqual({ node: "tos2", consumer: "etcd" });
    expect(close.readers).toContain("tos2/etcd-server");
    const after = snapshotTree(top);
    expect(Object.keys(after)).toEqual(Object.keys(before));
    const changed = Object.keys(after).filter((path) => after[path] !== before[path]);
    expect(changed.map((path) => path.replace(/\/.*\/(\w+\/)/, " $1"))).toEqual([
      "manager kubernetes/etcd-ca.pem",
      "manager gencerts/config.json",
      "manager gencerts/etcd-ca-key.pem",
      "manager gencerts/etcd-ca.pem",
      ...["tos1", "tos2", "tos3"].map((node) => `${node} kubernetes/etcd-ca.pem`),
    ]);
  });
});
