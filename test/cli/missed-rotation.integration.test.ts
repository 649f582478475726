// A node returns after it has missed stages of a rotation of the cluster CA.
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { listOldLeaves } from "../../src/core/plan/rotation/progress.ts";
import { beginOnTrees, readTrees } from "../core/plan/rotation/file-trees.ts";
import { runCli } from "../support/cli.ts";
import { pki } from "../support/control-plane.ts";
import { makeTrees } from "../support/damaged-cluster.ts";
import { freshFolder } from "../support/fixtures.ts";

const read = (path: string): string => readFileSync(path, "utf8");

/** Rotates `ca` up to the pause without the node `offline`. */
async function pauseWithout(offline: string) {
  const names = ["m1", "m2", "m3", "w1"];
  const { healthy } = await makeTrees();
  const roots = new Map(names.map((name) => [name, join(healthy, name)]));
  const cliFor = (nodes: readonly string[]) => {
    const file = join(freshFolder(), "cluster.yaml");
    const lines = nodes.map(
      (name) =>
        `  - { name: ${name}, root: ${roots.get(name)}${name === "w1" ? ", roles: [worker]" : ""} }\n`,
    );
    writeFileSync(file, `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nnodes:\n${lines.join("")}`);
    return (...args: string[]) =>
      runCli([...args, "-f", file, "--state-dir", `${file}.state`], { now: Date.now() });
  };
  const cli = cliFor(names);
  const online = names.filter((name) => name !== offline);
  const trees = online.map((name) => roots.get(name)!);
  const rotation = await beginOnTrees(trees, ["ca"]);
  await rotation.run("trust");
  await rotation.run("signer");
  const leaves = listOldLeaves((await readTrees(trees)).facts, rotation.record).filter(
    ({ slot, isRenewable }) => isRenewable && slot.slot.management !== "copy",
  );
  const signed = await cliFor(online)("renew", ...leaves.map(({ slot }) => slot.slot.id), "--yes");
  expect(signed.code, signed.out + signed.err).toBe(0);
  const finish = async (without?: string): Promise<void> => {
    await rotation.run("distrust", without);
    await rotation.run("close", without);
  };
  return { cli, finish, file: (node: string, name: string) => pki(roots.get(node)!, name) };
}

it("reports a worker that missed only the end, and advises its repair", async () => {
  const { cli, finish, file } = await pauseWithout("");
  expect((await cli("check", "-o", "json")).out).not.toContain("old-authority-trusted");
  await finish("w1");
  const { out } = await cli("check");
  expect(out).toContain("still trusts the old CA");
  expect(out).not.toContain("CRITICAL");
  expect(out).toContain("kubectl config set-cluster");
  copyFileSync(file("m1", "ca.crt"), file("w1", "ca.crt"));
  // kubelet.conf still embeds the old CA.
  expect((await cli("check", "-o", "json")).out).toContain("old-authority-trusted");
});

it.each(["w1", "m3"])(
  "advises the open rotation for %s, and after its end a copy of the new CA and a renewal",
  async (node) => {
    const { cli, finish, file } = await pauseWithout(node);
    expect((await cli("check")).out.trimEnd().split("\n").slice(-3).join()).toContain("rotate status");
    await finish();
    const current = read(file("m1", "ca.crt"));
    await cli("renew", "--yes");
    expect(read(file("m1", "ca.crt"))).toBe(current);
    for (const name of node === "w1" ? ["ca.crt"] : ["ca.crt", "ca.key"])
      copyFileSync(file("m1", name), file(node, name));
    const renewed = await cli("renew", "--yes");
    expect(renewed.code, renewed.out + renewed.err).toBe(0);
    expect((await cli("check", "-o", "json")).out).not.toMatch(
      /wrong-issuer|authority-differs|old-authority/,
    );
  },
);
