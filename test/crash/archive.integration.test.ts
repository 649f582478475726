// An encrypted backup killed with SIGKILL at every failpoint, then resumed and rolled back, also when its
// destination is gone.
import { lstatSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { archiveFailpoints } from "../../src/engine/failpoints.ts";
import { en } from "../../src/report/catalog/en.ts";
import { person, unpack } from "../support/age.ts";
import { anyExcept, messagePattern } from "../support/catalog-patterns.ts";
import { selectFailpoints } from "../support/crash-points.ts";
import { freshFolder } from "../support/fixtures.ts";
import {
  expectNoKeys,
  expectRolledBack,
  expectTidy,
  expiredMaster,
  keyPieces,
  killedAt,
  on,
  pairsOfRenewal,
  renewal,
  runFolders,
  unfinishedBy,
  validPairs,
  wholeTree,
} from "../support/operator.ts";

async function cutOff(at: string) {
  const [root, out, reader] = [expiredMaster(), freshFolder(), await person()];
  const original = wholeTree(root);
  const keys = keyPieces(root);
  const words = [...renewal, "--backup-to", out, "--backup-recipient", reader.recipient];
  const killed = await killedAt(root, at, ...words);
  expect(killed).toMatchObject({ signal: "SIGKILL" });
  expect(await unfinishedBy(root)).not.toBeNull();
  expect(wholeTree(root)).toEqual(original);
  return { root, out, reader, original, keys, killed };
}

describe.concurrent("an encrypted backup killed with SIGKILL", () => {
  it.each(selectFailpoints(archiveFailpoints))(
    "at %s is written completely and once by a resume, and the run is rolled back",
    async (at) => {
      const { root, out, reader, original, keys, killed } = await cutOff(at);
      const resumed = await on(root, "resume");
      expect(resumed).toMatchObject({ code: 0, err: "" });
      expect(validPairs(root)).toEqual(expect.arrayContaining([...pairsOfRenewal]));
      const [name = "", ...others] = readdirSync(out);
      expect([others, lstatSync(join(out, name)).mode & 0o777]).toEqual([[], 0o600]);
      const inside = await unpack(join(out, name), reader);
      const [run = ""] = runFolders(root);
      expect(wholeTree(join(inside, "before"))).toEqual(wholeTree(join(run, "before")));
      expectNoKeys(root, [killed, resumed], keys);
      await expectRolledBack(root, original);
    },
  );

  it.each(selectFailpoints(["archive.after-first-bytes", "run.after-archive"]))(
    "at %s is rolled back although its destination is gone, while a resume changes nothing",
    async (at) => {
      const { root, out, original } = await cutOff(at);
      rmSync(out, { recursive: true });
      const resumed = await on(root, "resume");
      expect(resumed.err).toMatch(
        messagePattern(en.errors["archive-target"](anyExcept({ problem: "missing", cause: "" }))),
      );
      expect(wholeTree(root)).toEqual(original);
      expectTidy(root, original);
      const second = await cutOff(at);
      rmSync(second.out, { recursive: true });
      await expectRolledBack(second.root, second.original);
    },
  );
});
