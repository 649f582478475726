// A rotation stops while a Kubernetes component could not load one of its files.
import { copyFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { posix } from "node:path";
import { describe, expect, it } from "vitest";
import { attempt } from "../../../../src/core/model/errors.ts";
import type { RotationRecord } from "../../../../src/core/model/plan/key-rotation.ts";
import { refuseDamagedFiles } from "../../../../src/core/plan/rotation/damage.ts";
import { threeNodes } from "../../../support/three-nodes.ts";
import { beginOnTrees, readTrees } from "./file-trees.ts";

async function findRefusal(roots: readonly string[], record: RotationRecord): Promise<unknown> {
  const { facts } = await readTrees(roots);
  return attempt(() => refuseDamagedFiles(facts, record));
}

function refusal(path: string): object {
  return { params: { why: "damaged-files", files: [`m1:${posix.resolve("/etc/kubernetes/pki", path)}`] } };
}

describe("a stage of a rotation", () => {
  it("is refused for each missing, empty or unparsable file of a component", async () => {
    const { roots, file } = await threeNodes();
    const { record } = await beginOnTrees(roots, ["ca", "sa"]);
    const paths = ["sa.pub", "sa.key", "ca.key", "front-proxy-ca.crt", "etcd/peer.key", "../scheduler.conf"];
    for (const path of paths) {
      const intact = readFileSync(file("m1", path));
      for (const content of ["", "{ not a key", null]) {
        if (content === null) rmSync(file("m1", path));
        else writeFileSync(file("m1", path), content);
        expect(await findRefusal(roots, record), `${path}: ${content}`).toMatchObject(refusal(path));
      }
      writeFileSync(file("m1", path), intact, { mode: 0o600 });
    }
    expect(await findRefusal(roots, record)).toBeUndefined();
  });

  it.each([
    ["ca", "ca.key"],
    ["sa", "sa.key"],
  ] as const)("is refused before and after the switch of %s while a node lacks %s", async (name, path) => {
    const { roots, file } = await threeNodes();
    const rotation = await beginOnTrees(roots, [name]);
    for (const stage of ["trust", "signer", "distrust"] as const) {
      rmSync(file("m1", path));
      expect(await findRefusal(roots, rotation.record)).toMatchObject(refusal(path));
      copyFileSync(file("m2", path), file("m1", path));
      expect(await findRefusal(roots, rotation.record)).toBeUndefined();
      await rotation.run(stage);
    }
  });

  it("ignores files that no component reads", async () => {
    const { roots, file } = await threeNodes();
    rmSync(file("m1", "etcd/ca.key"));
    writeFileSync(file("m1", "../admin.conf"), "");

    expect(await findRefusal(roots, (await beginOnTrees(roots, ["etcd-ca"])).record)).toBeUndefined();
  });

  it("gives the replacement of a lost key to a node that missed the first stage", async () => {
    const { roots, file } = await threeNodes();
    for (const node of ["m1", "m2", "m3"]) rmSync(file(node, "ca.key"));
    const rotation = await beginOnTrees(roots, ["ca"], { acceptsLostKey: true });
    expect(await findRefusal(roots, rotation.record)).toBeUndefined();
    await rotation.run("trust", "m3");

    expect(await findRefusal(roots, rotation.record)).toBeUndefined();
    await rotation.run("trust");
    expect(readFileSync(file("m3", "ca.key"))).toEqual(readFileSync(file("m1", "ca.key")));
  });
});

it("advises a copy of both public keys for a damaged sa.pub during a rotation", async () => {
  const { roots, file, cli } = await threeNodes();
  await (await beginOnTrees(roots, ["sa"])).run("trust");
  writeFileSync(file("m3", "sa.pub"), "");

  expect((await cli("check")).out).toContain(`cp -p ${file("m1", "sa.pub")} ${file("m3", "sa.pub")} &&`);
});
