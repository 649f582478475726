// The only test of `npm test` that starts the built program: it checks, renews and rolls back an expired node.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { fixture } from "./support/fixtures.ts";
import { snapshotTree } from "./support/tree.ts";

it("checks, renews and rolls back with bin/perennial", () => {
  const root = fixture("kubeadm-ecdsa-expired/m1");
  const before = snapshotTree(root);
  const run = (...args: readonly string[]) =>
    spawnSync(join(import.meta.dirname, "../bin/perennial"), [...args, "--root", root], {
      env: { PATH: process.env["PATH"], LANG: "C" },
      encoding: "utf8",
    });

  expect(run("check")).toMatchObject({ status: 3, stdout: expect.stringContaining("perennial renew") });
  expect(run("renew", "--yes")).toMatchObject({ status: 0 });
  expect(run("check")).toMatchObject({ status: 0 });
  expect(run("rollback", "last", "--yes")).toMatchObject({ status: 0 });
  expect(snapshotTree(root)).toEqual(before);
});
