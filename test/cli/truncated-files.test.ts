// Files that a power failure or a full disk has damaged are repaired by the command that the first screen advises.
import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { subjectAltNames } from "../../src/core/pki/extensions.ts";
import { en } from "../../src/report/catalog/en.ts";
import { combinations } from "../support/cases.ts";
import { catalogPattern, multilineRegex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import {
  apiserverLeaf,
  authorityIn,
  certificateIn,
  controlPlane,
  pki,
  replacePair,
} from "../support/control-plane.ts";
import { snapshotTree } from "../support/tree.ts";

const damage = {
  empty: () => Buffer.alloc(0),
  "filled with zeros": (bytes: Buffer) => Buffer.alloc(bytes.length),
  truncated: (bytes: Buffer) => bytes.subarray(0, 202),
};
const files = [
  "etc/kubernetes/pki/apiserver.crt",
  "etc/kubernetes/pki/apiserver.key",
  "etc/kubernetes/pki/etcd/peer.crt",
  "var/lib/kubelet/pki/kubelet-client-current.pem",
  "etc/kubernetes/admin.conf",
  "etc/kubernetes/scheduler.conf",
];
const renew = ["renew", "--yes", "--key-algorithm", "ECDSA-P256"];

describe.each(
  combinations(files, ["empty", "filled with zeros", "truncated"] as const).map(([file, how]) => ({
    file,
    how,
  })),
)("$file, $how,", ({ file, how }) => {
  it("is replaced by renew and restored by rollback", async () => {
    const root = await controlPlane();
    const path = realpathSync(join(root, file));
    writeFileSync(path, damage[how](readFileSync(path)));
    const before = snapshotTree(root);

    const overview = await runCli(["--root", root]);
    expect(overview).toMatchObject({
      code: 3,
      out: expect.stringMatching(/^Next: +perennial renew --root \S+$/m),
    });
    expect(await runCli([...renew, "--root", root])).toMatchObject({
      code: 0,
      err: expect.not.stringContaining("error"),
    });
    expect(await runCli(["check", "--root", root])).toMatchObject({ code: 0 });

    expect(await runCli(["rollback", "last", "--yes", "--root", root])).toMatchObject({ code: 0 });
    expect(snapshotTree(root)).toEqual(before);
  });
});

it("keeps the names of a backup of the truncated certificate", async () => {
  const root = await controlPlane();
  const sans = [...(apiserverLeaf.sans ?? []), { kind: "dns", value: "api.example" } as const];
  await replacePair(root, "apiserver", { ...apiserverLeaf, sans, authority: authorityIn(root, "ca") });
  mkdirSync(join(root, "etc/kubernetes/pki.bak"));
  writeFileSync(join(root, "etc/kubernetes/pki.bak/apiserver.crt"), readFileSync(pki(root, "apiserver.crt")));
  writeFileSync(pki(root, "apiserver.crt"), "");

  expect(await runCli([...renew, "apiserver", "--root", root])).toMatchObject({ code: 0 });

  const names = subjectAltNames(certificateIn(pki(root, "apiserver.crt"))).map(({ value }) => value);
  expect(names).toContain("api.example");
});

it("makes a recreated kubeconfig private, whatever the mode of the empty file", async () => {
  const root = await controlPlane();
  const path = join(root, "etc/kubernetes/admin.conf");
  writeFileSync(path, "");
  chmodSync(path, 0o644);

  expect(await runCli([...renew, "--root", root])).toMatchObject({ code: 0 });

  expect(statSync(path).mode & 0o777).toBe(0o600);
});

it.each(["ca.crt", "ca.key", "sa.key"])("never replaces a truncated %s", async (file) => {
  const root = await controlPlane();
  writeFileSync(pki(root, file), "");

  expect((await runCli(["--root", root])).out).not.toMatch(
    multilineRegex`^${catalogPattern(en.nextStep.here, "perennial renew")}`,
  );
  await runCli([...renew, "--all", "--root", root]);

  expect(readFileSync(pki(root, file))).toHaveLength(0);
});

it("advises how to get rid of a directory that the runtime created in place of a kubeconfig", async () => {
  const root = await controlPlane();
  const path = join(root, "etc/kubernetes/scheduler.conf");
  rmSync(path);
  mkdirSync(path);

  const { out } = await runCli(["--root", root]);
  const [first = "", second] = /^Next:\n.*: (rmdir .*)$/m.exec(out)?.[1]?.split(/ && (?=perennial)/) ?? [];
  execFileSync("sh", ["-c", first]);

  expect(second).toBe(`perennial renew --root ${root}`);
  expect(await runCli([...renew, "--root", root])).toMatchObject({ code: 0 });
  expect(await runCli(["check", "--root", root])).toMatchObject({ code: 0 });
  expect(statSync(path).mode & 0o777).toBe(0o600);
});

it("explains a truncated certificate that it cannot recreate, instead of printing only its size", async () => {
  const root = await controlPlane();
  writeFileSync(pki(root, "apiserver.crt"), readFileSync(pki(root, "apiserver.crt")).subarray(0, 300));
  rmSync(pki(root, "ca.key"));

  const refused = await runCli([...renew, "apiserver", "--root", root]);

  expect(refused).toMatchObject({ code: 4, err: expect.stringContaining("(300 bytes)") });
  expect(refused.err).not.toMatch(/: 300 bytes$/m);
});
