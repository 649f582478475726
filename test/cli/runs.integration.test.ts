// `runs` and the backups of a run that was killed or is still running.
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it, vi } from "vitest";
import {
  expectRolledBack,
  expiredMaster,
  heldAt,
  killedAt,
  on,
  pkiFile,
  renewal,
  runFolders,
  runsOf,
  unfinishedBy,
  validPairs,
  wholeTree,
} from "../support/operator.ts";

const dayMs = 86_400_000;

describe("the backup of a run, restored manually", () => {
  /**
   * Copies the whole directory, as documented, so the modes and owners of the live directories must be
   * preserved too.
   */
  function restoreBackup(root: string): void {
    const [directory = ""] = runFolders(root);
    const [node = ""] = readdirSync(join(directory, "before"));
    execFileSync("cp", ["-a", `${join(directory, "before", node)}/.`, `${root}/`]);
  }

  it("is complete if the run died in the middle of a pair", async () => {
    const root = expiredMaster();
    const original = wholeTree(root);
    expect((await killedAt(root, "run.between-pair", ...renewal)).signal).toBe("SIGKILL");
    restoreBackup(root);
    await expectRolledBack(root, original);
  });
});

describe("runs list and show", () => {
  it("resolve last to the newest run that was not abandoned for a rollback", async () => {
    const root = expiredMaster();
    const original = wholeTree(root);
    expect(await on(root, ...renewal)).toMatchObject({ code: 0 });
    const held = await heldAt(root, "run.after-issue", "renew", "etcd-peer", "--yes");
    writeFileSync(join(root, pkiFile("etcd/peer.crt")), "not a certificate", { flag: "a" });
    held.letGo();
    expect(await held.ended).toMatchObject({ code: 1 });
    execFileSync("truncate", ["-s", "-17", join(root, pkiFile("etcd/peer.crt"))]);
    utimesSync(join(root, pkiFile("etcd/peer.crt")), 1_700_000_000, 1_700_000_000);
    original[pkiFile("etcd/peer.crt")] = wholeTree(root)[pkiFile("etcd/peer.crt")] ?? "";
    expect((await runsOf(root)).map(({ state }) => state)).toEqual(["abandoned", "succeeded"]);
    expect(await on(root, "runs", "show")).toMatchObject({ code: 0 });
    await expectRolledBack(root, original);
  });
});

describe("runs prune", () => {
  afterEach(() => {
    vi.useRealTimers();
  });

  it("never deletes an open run", async () => {
    const root = expiredMaster();
    const original = wholeTree(root);
    expect((await killedAt(root, "run.between-pair", ...renewal)).signal).toBe("SIGKILL");
    const run = await unfinishedBy(root);
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 1000 * dayMs });
    const pruned = await on(root, "runs", "prune", "--yes", "--keep", "0", "--older-than", "1s");
    expect(pruned).toMatchObject({ code: 0, out: "0 runs deleted.\n" });
    vi.useRealTimers();
    expect(await unfinishedBy(root)).toBe(run);
    expect(existsSync(join(runFolders(root)[0] ?? "", "before"))).toBe(true);
    expect(await on(root, "resume")).toMatchObject({ code: 0, err: "" });
    expect(validPairs(root)).toHaveLength(3);
    await expectRolledBack(root, original);
  });
});
