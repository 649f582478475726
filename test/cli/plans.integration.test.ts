// Another program changes the files while a renewal is running.
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import {
  brokenPairs,
  expectNoKeys,
  expectTidy,
  expiredMaster,
  heldAt,
  keyPieces,
  on,
  pkiFile,
  runsOf,
  validPairs,
  wholeTree,
} from "../support/operator.ts";

const request = ["apiserver", "admin.conf", "--key-algorithm", "ECDSA-P256"];

describe.concurrent("a concurrent modification during a run", () => {
  const foreign = "-----BEGIN CERTIFICATE-----\nZm9yZWlnbg==\n-----END CERTIFICATE-----\n";

  it.each([
    ["run.after-all-staged", "apiserver.crt"],
    ["run.after-all-staged", "apiserver.key"],
    ["run.between-pair", "apiserver.crt"],
    ["file.before-rename:2", "apiserver.crt"],
    ["run.after-effect", "../admin.conf"],
    ["run.before-stage:3", "../admin.conf"],
  ])("at %s is detected: %s is kept, and everything else is restored", async (failpoint, name) => {
    const root = expiredMaster();
    const original = wholeTree(root);
    const held = await heldAt(root, failpoint, "renew", ...request, "--yes");
    const keys = keyPieces(root);
    writeFileSync(join(root, pkiFile(name)), foreign);
    const isForeign = ([path]: readonly [string, string]): boolean => path === join(pkiFile(name));
    const written = Object.entries(wholeTree(root)).filter(isForeign);
    held.letGo();
    const stopped = await held.ended;
    expect(stopped).toMatchObject({ code: 1, signal: null });
    expect(stopped.err).toMatch(/^error: /);
    expect(stopped.err).toContain(join("/etc/kubernetes/pki", name));
    const after = wholeTree(root);
    expect(Object.entries(after).filter(isForeign)).toEqual(written);
    const others = (tree: Readonly<Record<string, string>>) =>
      Object.entries(tree).filter((entry) => !isForeign(entry));
    expect(others(after)).toEqual(others(original));
    expectTidy(root, original);
    expect((await runsOf(root)).map(({ state }) => state)).not.toContain("running-or-crashed");
    expectNoKeys(root, [stopped], keys);
  });

  it("leaves no mismatched pair if kubeadm renews the same pair concurrently", async () => {
    const root = expiredMaster();
    const other = expiredMaster();
    expect(await on(other, "renew", "apiserver", "--yes", "--key-algorithm", "ECDSA-P256")).toMatchObject({
      code: 0,
    });
    const held = await heldAt(root, "run.after-all-staged", "renew", ...request, "--yes");
    for (const name of ["apiserver.crt", "apiserver.key"])
      copyFileSync(join(other, pkiFile(name)), join(root, pkiFile(name)));
    held.letGo();
    expect(await held.ended).toMatchObject({ code: 1 });
    expect(brokenPairs(root)).toEqual([]);
    expect(validPairs(root)).toEqual(["apiserver"]);
  });
});
