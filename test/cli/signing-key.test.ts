// A node lacks a private key that its control plane signs with.
import { copyFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { attempt } from "../../src/core/model/errors.ts";
import type { RotationRecord } from "../../src/core/model/key-rotation.ts";
import { checkSignersHaveKeys } from "../../src/core/plan/rotation/old-key.ts";
import { check } from "../../src/core/policy/check.ts";
import { beginOnTrees, readTrees } from "../core/plan/rotation/file-trees.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, pki } from "../support/control-plane.ts";
import { makeTrees } from "../support/damaged-cluster.ts";
import { freshFolder } from "../support/fixtures.ts";

const names = ["m1", "m2", "m3"];

async function threeNodes(state: "healthy" | "expired" = "healthy") {
  const directory = (await makeTrees())[state];
  const file = join(freshFolder(), "cluster.yaml");
  const lines = names.map((name) => `  - { name: ${name}, root: ${join(directory, name)} }\n`);
  writeFileSync(file, `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nnodes:\n${lines.join("")}`);
  return {
    roots: names.map((name) => join(directory, name)),
    file: (node: string, name: string) => pki(join(directory, node), name),
    cli: (...args: string[]) =>
      runCli([...args, "-f", file, "--state-dir", `${file}.state`], { now: Date.now() }),
  };
}

async function listFindings(roots: readonly string[]): Promise<string[]> {
  return check((await readTrees(roots)).facts, { withinMs: 0 })
    .filter(({ severity }) => severity !== "info")
    .map(({ node, code, severity }) => `${node} ${code} ${severity}`);
}

describe("check", () => {
  it("ends with the command that copies the key from another node", async () => {
    const { roots, file, cli } = await threeNodes();
    rmSync(file("m2", "ca.key"));

    expect(await listFindings(roots)).toEqual(["m2 signing-key-missing warning"]);
    const { out } = await cli("check");
    expect(out).toContain("copy the key from m1");
    expect(out.trimEnd().split("\n").at(-1)).toContain(
      `cp -p ${file("m1", "ca.key")} ${file("m2", "ca.key")} &&`,
    );
  });

  it("advises the renewal of expired certificates first", async () => {
    const { file, cli } = await threeNodes("expired");
    rmSync(file("m2", "ca.key"));

    const { out } = await cli("check");

    expect(out).toContain("kube-controller-manager is configured to sign with");
    expect(out.trimEnd().split("\n").at(-1)).toMatch(/^Next: perennial renew/);
  });

  it("reports the key once during a rotation, when the controller-manager has a separate signing certificate", async () => {
    const { roots, file } = await threeNodes();
    await (await beginOnTrees(roots, ["ca"])).run("trust");
    rmSync(file("m2", "ca.key"));

    expect(await listFindings(roots)).toEqual(["m1 rotation-open warning", "m2 signing-key-missing warning"]);
  });

  it.each([
    ["as kubeadm writes them for a local CA", /^$/g, "", true],
    ["empty, as for an external CA", /(cluster-signing-(?:cert|key)-file=).*/g, "$1", false],
    ["with -csrsigning", /--leader-elect=.*/g, "--controllers=*,-csrsigning", false],
    ["with a list that omits csrsigning", /--leader-elect=.*/g, "--controllers=deployment", false],
    ["with a list that names csrsigning", /--leader-elect=.*/g, "--controllers=deployment,csrsigning", true],
    ["for a single signer", /cluster-signing-(cert|key)/g, "cluster-signing-kubelet-client-$1", true],
  ])("follows the controller-manager's flags: %s", async (_, pattern, replacement, needsKey) => {
    const root = await controlPlane({ node: "m1", issuedAt: Date.now() });
    const manifest = join(root, "etc/kubernetes/manifests/kube-controller-manager.yaml");
    writeFileSync(manifest, readFileSync(manifest, "utf8").replace(pattern, replacement));
    rmSync(pki(root, "ca.key"));

    expect(await listFindings([root])).toEqual(needsKey ? ["m1 signing-key-missing warning"] : []);
  });
});

describe("a stage of a rotation", () => {
  const refusalOf = async (roots: readonly string[], record: RotationRecord) => {
    const { facts } = await readTrees(roots);
    return attempt(() => checkSignersHaveKeys(facts, record));
  };

  it.each([
    ["ca", "ca.key"],
    ["sa", "sa.key"],
  ] as const)("is refused before and after the switch of %s while a node lacks %s", async (name, path) => {
    const { roots, file } = await threeNodes();
    const rotation = await beginOnTrees(roots, [name]);
    const params = {
      why: "key-not-on-node",
      path: `/etc/kubernetes/pki/${path}`,
      nodes: ["m1"],
      source: "m2",
    };
    for (const stage of ["trust", "signer", "distrust"] as const) {
      rmSync(file("m1", path));
      expect(await refusalOf(roots, rotation.record)).toMatchObject({ params });
      copyFileSync(file("m2", path), file("m1", path));
      expect(await refusalOf(roots, rotation.record)).toBeUndefined();
      await rotation.run(stage);
    }
  });

  it("needs no key on a node that does not sign with it", async () => {
    const { roots, file } = await threeNodes();
    rmSync(file("m1", "etcd/ca.key"));
    rmSync(file("m1", "ca.key"));

    expect(await refusalOf(roots, (await beginOnTrees(roots, ["etcd-ca"])).record)).toBeUndefined();
  });

  it("gives the replacement of a lost key to a node that missed the first stage", async () => {
    const { roots, file } = await threeNodes();
    for (const name of names) rmSync(file(name, "ca.key"));
    const rotation = await beginOnTrees(roots, ["ca"], { acceptsLostKey: true });
    await rotation.run("trust", "m3");

    expect(await refusalOf(roots, rotation.record)).toBeUndefined();
    await rotation.run("trust");
    expect(readFileSync(file("m3", "ca.key"))).toEqual(readFileSync(file("m1", "ca.key")));
  });
});
