// `lab expire`, `status` and `down` on a directory that is not a lab of this machine. Seen from inside a lab
// host, the root is `/`.
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, reasonPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import { snapshotTree } from "../support/tree.ts";

describe.each([
  ["lab of one host", {}],
  ["lab of several hosts", { network: { kind: "files", link: null } }],
])("the directory of a %s", (_, more) => {
  let directory: string;
  let elsewhere: string;
  let dir: string;
  beforeEach(() => {
    directory = freshFolder();
    elsewhere = join(directory, "machine");
    dir = join(directory, "lab");
    mkdirSync(join(elsewhere, "etc/kubernetes/pki"), { recursive: true });
    writeFileSync(join(elsewhere, "etc/kubernetes/pki/ca.crt"), "not yours\n");
    mkdirSync(dir);
  });

  const describeLab = (host: object): void =>
    writeFileSync(
      join(dir, "lab.json"),
      JSON.stringify({ id: "x", pace: 1, runtime: "cri", assets: null, ...more, hosts: [host] }),
    );

  async function expectRefused(command: string): Promise<void> {
    const before = snapshotTree(directory);
    const { code, out, err } = await runCli(["lab", command, "--dir", dir]);
    expect({ code, out }).toEqual({ code: 1, out: "" });
    expect(err).toMatch(
      regex`${catalogPattern(en.errors["store-unreadable"], { address: join(dir, "lab.json") })}${reasonPattern("root-outside-lab")}`,
    );
    expect(snapshotTree(directory)).toEqual(before);
  }

  it.each(["down", "expire", "status"])(
    "%s touches nothing if a host's root is outside the directory",
    async (command) => {
      describeLab({ name: "m1", ports: {}, root: elsewhere });
      await expectRefused(command);
    },
  );

  it.each(["..", "../machine", "."])("removes nothing if a host is called %s", async (name) => {
    describeLab({ name, ports: {} });
    await expectRefused("down");
  });

  it("expires nothing if a host's directory is a symlink to the outside", async () => {
    symlinkSync(elsewhere, join(dir, "m1"));
    describeLab({ name: "m1", ports: {} });
    await expectRefused("expire");
  });

  it("is not treated as a lab if its file has other contents", async () => {
    writeFileSync(join(dir, "lab.json"), "{}");
    const { code, err } = await runCli(["lab", "down", "--dir", dir]);
    expect(code).toBe(1);
    expect(err).toMatch(reasonPattern("not-a-lab"));
  });
});
