// A resume in a real process, killed at every failpoint and resumed again. It starts before the first live
// change, in the middle of a key pair, or in the middle of a rollback.
import { describe, expect, it } from "vitest";
import { type Failpoint, fileFailpoints } from "../../src/engine/failpoints.ts";
import { selectFailpoints } from "../support/crash-points.ts";
import { type CrashSnapshots, captureCrashSnapshots } from "../support/crash-snapshots.ts";
import {
  failpointsAfterRun,
  brokenPairs,
  copyOf,
  expectNoKeys,
  expectRolledBack,
  expectTidy,
  keyPieces,
  killedAt,
  type Master,
  masterAfter,
  on,
  pairsOfRenewal,
  renewal,
  validPairs,
} from "../support/operator.ts";

/** A control-plane node on which the process was killed at the failpoint. Each is created once. */
function copyOfWreck(failpoint: string): Promise<Master> {
  return masterAfter(failpoint, async (root) => {
    expect((await killedAt(root, failpoint, ...renewal)).signal).toBe("SIGKILL");
  });
}

function without(...prefixes: readonly string[]): readonly Failpoint[] {
  return fileFailpoints.filter((point) => !prefixes.some((prefix) => point.startsWith(prefix)));
}

/** Everything is staged, so only renames and verification remain. */
const goingForward: readonly string[] = [
  ...without("run.", "rollback.", "file.", "state.after-keep"),
  "file.before-rename",
  "file.after-rename",
  "file.after-directory-sync",
  "run.before-swap",
  "run.after-swap-intent",
  "run.after-swap",
  "run.after-effect",
  "run.between-pair",
  "run.before-prove",
  "run.after-prove",
  "run.before-ended",
  "run.after-ended",
];

/** Hit only by a resume from before staging completed. The run already exists, and no rollback starts. */
const startingAgain = without("run.after-plan-saved", "run.after-started", "rollback.").filter(
  (point) => !goingForward.includes(point),
);

interface Resume extends CrashSnapshots {
  readonly original: Record<string, string>;
  readonly keys: ReadonlySet<string>;
}

/** Resumes the interrupted run, and copies the node at every failpoint. */
async function resumeCopied(wreckAt: string, points: readonly string[]): Promise<Resume> {
  const { root, original } = await copyOfWreck(wreckAt);
  const keys = keyPieces(root);
  return { original, keys, ...(await captureCrashSnapshots(root, selectFailpoints(points), "resume")) };
}

async function expectResumable(resume: Promise<Resume>, failpoint: string): Promise<void> {
  const { original, whole, at, ...known } = await resume;
  const root = at(failpoint);
  const keys = new Set(known.keys);
  expect(brokenPairs(root).filter((name) => name !== "apiserver")).toEqual([]);
  for (const piece of keyPieces(root)) keys.add(piece);
  const resumed = await on(root, "resume");
  expect(resumed).toMatchObject({ code: 0, err: "" });
  expect(brokenPairs(root)).toEqual([]);
  expect(validPairs(root)).toEqual(pairsOfRenewal);
  if (!failpointsAfterRun.has(failpoint)) expectTidy(root, original);
  const undone = await expectRolledBack(root, original);
  expectNoKeys(root, [whole, resumed, undone], keys);
}

describe.concurrent("a resume that repeats its steps, killed with SIGKILL", () => {
  const resume = resumeCopied("file.after-first-bytes:2", startingAgain);

  it.each(selectFailpoints(startingAgain))("at %s is resumed again", (failpoint) =>
    expectResumable(resume, failpoint),
  );
});

describe.concurrent("a resume that rolls forward, killed with SIGKILL", () => {
  const resume = resumeCopied("run.after-swap-intent", goingForward);

  it.each(selectFailpoints(goingForward))("at %s is resumed again", (failpoint) =>
    expectResumable(resume, failpoint),
  );

  const fromPair = ["journal.before-append", "file.after-rename", "run.after-effect"];
  const resumeFromPair = resumeCopied("run.between-pair", fromPair);

  it.each(selectFailpoints(fromPair))(
    "at %s is resumed again although it started in the middle of a key pair",
    (failpoint) => expectResumable(resumeFromPair, failpoint),
  );

  it.each(
    selectFailpoints([
      "rollback.before-ended",
      "rollback.after-undo-intent",
      "rollback.after-undo",
      "rollback.after-started",
    ]),
  )("leaves a run that can be rolled back, even if the rollback is killed at %s", async (failpoint) => {
    const { root, original } = await copyOfWreck("run.between-pair");
    expect((await killedAt(root, failpoint, "rollback", "last", "--yes")).signal).toBe("SIGKILL");
    await expectRolledBack(copyOf(root), original, "resume");
    await expectRolledBack(root, original);
  });
});
