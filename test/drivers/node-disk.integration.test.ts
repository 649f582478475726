// Measuring a node's disk through its shell.
import { mkdirSync, statfsSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { AppError } from "../../src/core/model/errors.ts";
import { makeReason } from "../../src/core/model/reason.ts";
import { createDiskReader } from "../../src/drivers/files/node-disk.ts";
import { freshFolder } from "../support/fixtures.ts";
import { describeShells, openLocalShell } from "../support/local-shell.ts";

describeShells(["dash", "busybox", "uutils"], "a node's disk with %s", (shell) => {
  const host = openLocalShell({ shell });
  afterAll(() => host.close());

  it("has only the thresholds of directories on the same file system", async () => {
    const root = freshFolder();
    mkdirSync(join(root, "kubelet"));
    symlinkSync("/proc", join(root, "images"));
    const thresholds = [
      { directories: ["/missing", "/images"], value: "15%" },
      { directories: ["/kubelet"], value: "10%" },
    ];
    const { blocks, bsize } = statfsSync(root);
    expect(await createDiskReader(host, thresholds, root)(join(root, "not yet/created"))).toMatchObject({
      path: root,
      totalBytes: blocks * bsize,
      thresholds: ["10%"],
    });
  });

  it("is unknown if it cannot be read", async () => {
    const lost = () =>
      Promise.reject(new AppError("host-lost", { host: "m1", reason: makeReason("shell-exited") }));
    const broken = (script: string) => host.sh(`stat() { false; }\n${script}`);
    for (const sh of [lost, broken])
      expect(await createDiskReader({ ...host, sh })(freshFolder())).toBeNull();
  });
});
