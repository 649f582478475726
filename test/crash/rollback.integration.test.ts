// A rollback in a real process, killed at every failpoint. Another `rollback` or a `resume` restores the
// original files.
import { describe, expect, it } from "vitest";
import { fileFailpoints } from "../../src/engine/failpoints.ts";
import { selectFailpoints } from "../support/crash-points.ts";
import { type CrashSnapshots, captureCrashSnapshots } from "../support/crash-snapshots.ts";
import {
  brokenPairs,
  copyOf,
  expectNoKeys,
  expectRolledBack,
  expectTidy,
  keyPieces,
  type Master,
  masterAfter,
  on,
  renewal,
  unfinishedBy,
  wholeTree,
} from "../support/operator.ts";

function renewed(): Promise<Master> {
  return masterAfter("renewal", async (root) => {
    expect(await on(root, ...renewal)).toMatchObject({ code: 0, err: "" });
  });
}

/** All failpoints except those that only a renewal hits. */
const points = fileFailpoints.filter((point) => !point.startsWith("run.") && point !== "state.after-keep");

/** The rollback has not started, so the run still counts as succeeded. */
const beforeBegin = new Set<string>([
  ...points.filter((point) => point.startsWith("file.") && !/rename$|directory/.test(point)),
  "lock.before-claim",
  "lock.after-claim",
  "lock.after-acquire",
  "journal.before-append",
  "state.after-create",
  "state.torn-append",
]);

/** The rollback has finished. */
const behind = new Set<string>(["lock.before-release", "lock.after-release"]);

/**
 * The certificate is restored first, so the pair mismatches after the third rename (kubeconfigs come first).
 */
const later = [
  "file.after-rename:3",
  "file.after-rename:4",
  "rollback.after-undo:3",
  "journal.after-append:3",
];
const betweenHalves = new Set<string>(["file.after-rename:3", "rollback.after-undo:3"]);

const selected = selectFailpoints([...points, ...later]);

async function rollbackCopied(): Promise<CrashSnapshots & { readonly master: Master }> {
  const master = await renewed();
  return {
    master,
    ...(await captureCrashSnapshots(copyOf(master.root), selected, "rollback", "last", "--yes")),
  };
}

describe.concurrent("a rollback killed with SIGKILL", () => {
  const wrecks = rollbackCopied();

  it.each(selected)("at %s restores the original files through rollback or resume", async (failpoint) => {
    const { master, whole, at } = await wrecks;
    const { original } = master;
    const after = wholeTree(master.root);
    const keys = keyPieces(master.root);
    const root = at(failpoint);
    expect(brokenPairs(root)).toEqual(betweenHalves.has(failpoint) ? ["apiserver"] : []);
    const isOpen = !beforeBegin.has(failpoint) && !behind.has(failpoint);
    expect((await unfinishedBy(root)) !== null).toBe(isOpen);

    if (isOpen) {
      const other = copyOf(root);
      const resumed = await expectRolledBack(other, original, "resume");
      expectNoKeys(other, [whole, resumed], keys);
    }
    if (!behind.has(failpoint)) {
      if (beforeBegin.has(failpoint)) expect(liveOf(wholeTree(root))).toEqual(liveOf(after));
      expectNoKeys(root, [whole, await expectRolledBack(root, original)], keys);
      return;
    }
    const again = await on(root, "rollback", "last", "--yes");
    expect(again).toMatchObject({ code: 4, out: "" });
    expect(again.err).toContain("error: ");
    expect(wholeTree(root)).toEqual(original);
    expectTidy(root, original);
  });
});

/** Ignores temporary files, which the next run sweeps. */
function liveOf(tree: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(tree).filter(([path]) => !path.includes("/.perennial-")));
}
