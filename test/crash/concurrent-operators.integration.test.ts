// Concurrent operators on one control-plane node, and Ctrl-C, with real processes and one lock.
import { readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern } from "../support/catalog-patterns.ts";
import { runCli, spawnCli } from "../support/cli.ts";
import { selectFailpoints } from "../support/crash-points.ts";
import { freshFolder } from "../support/fixtures.ts";
import {
  brokenPairs,
  expectNoKeys,
  expectRolledBack,
  expectTidy,
  expiredMaster,
  type Held,
  heldAt,
  keyPieces,
  lockState,
  on,
  processState,
  renewal,
  runFolders,
  runsOf,
  stateTexts,
  unfinishedBy,
  until,
  validPairs,
  wholeTree,
} from "../support/operator.ts";

const renewed = ["apiserver", "etc/kubernetes/admin.conf", "root/.kube/config"];

function journalOf(root: string): string {
  return readFileSync(join(runFolders(root).at(-1) ?? "", "journal.jsonl"), "utf8");
}

describe.concurrent("a second operator", () => {
  it.each(["run.after-issue", "run.between-pair", "run.after-effect"])(
    "sees who holds the lock, since when and why, while the first waits at %s",
    async (failpoint) => {
      const root = expiredMaster();
      const first = await heldAt(root, failpoint, ...renewal);
      const before = wholeTree(root);
      const journal = journalOf(root);
      for (const args of [["renew", "etcd-peer", "--yes"], ["resume"], ["rollback", "last", "--yes"]]) {
        const second = await on(root, ...args);
        expect(second).toMatchObject({ code: 5 });
        expect(second.err).toMatch(new RegExp(`^error: .*${userInfo().username}.*\n(hint: .*\n)+$`));
        expect(second.err).toContain(String(first.pid));
        expect(second.err).toContain("renew");
        expect(second.err).toMatch(/\d{2}:\d{2}/);
        expect(second.err.split("\n").at(-2)).toBe(
          `hint: ${en.actions["follow-holder"]}: perennial runs follow --root ${root}`,
        );
        // A new run cannot start while one is unfinished, even if it breaks the lock.
        const breakLock = args[0] === "renew" ? "resume-with-live-lock" : "break-live-lock";
        expect(second.err).toContain(
          `hint: ${en.actions["kill-and-resume"]}: perennial resume --root ${root}\nhint: ${en.actions[breakLock]({ option: "--break-lock" })}\n`,
        );
      }
      expect(wholeTree(root)).toEqual(before);
      expect(journalOf(root)).toBe(journal);
      first.letGo();
      expect(await first.ended).toMatchObject({ code: 0, err: "" });
      expect(brokenPairs(root)).toEqual([]);
      expect(validPairs(root)).toEqual(renewed);
    },
  );

  it("is locked out even with a different state directory", async () => {
    const root = expiredMaster();
    const first = await heldAt(root, "run.after-effect", ...renewal);
    const second = await on(root, "renew", "etcd-peer", "--yes", "--state-dir", join(freshFolder(), "state"));
    expect(second).toMatchObject({ code: 5 });
    expect(second.err).toContain(`(pid ${first.pid})`);
    // `runs follow` would not find the output in that directory.
    expect(second.err).toMatch(catalogPattern(en.actions["await-holder"]));
    expect(second.err).toContain(`ps -fp ${first.pid}`);
    first.letGo();
    expect(await first.ended).toMatchObject({ code: 0, err: "" });
  });

  it("is advised to resume if the first one was killed", async () => {
    const root = expiredMaster();
    const original = wholeTree(root);
    const first = await heldAt(root, "run.after-effect", ...renewal);
    first.signal("SIGKILL");
    expect((await first.ended).signal).toBe("SIGKILL");
    const run = await unfinishedBy(root);
    const second = await on(root, "renew", "etcd-peer", "--yes");
    expect(second).toMatchObject({ code: 6 });
    expect(second.err).toContain(`error: `);
    expect(second.err).toContain(run);
    expect(second.err).toContain("perennial resume");
    const resumed = await on(root, "resume");
    expect(resumed).toMatchObject({ code: 0, err: "" });
    expect(resumed.out).toContain(`${cliEn.restart("kube-apiserver")}\n`);
    expect(validPairs(root)).toEqual(renewed);
    await expectRolledBack(root, original);
  });
});

/** Failpoints in the middle of each write of the first operator. */
const pauses = [
  "run.after-started",
  "run.after-issue",
  "run.before-back-up",
  "state.after-keep",
  "state.torn-append:2",
  "run.before-stage",
  "file.after-first-bytes",
  "file.after-read-back",
  "run.after-stage",
  "run.after-all-staged",
  "run.after-swap-intent",
  "file.before-rename",
  "file.after-rename",
  "run.between-pair",
  "run.after-effect",
  "run.before-ended",
];

describe.concurrent("a writer that was paused, and lost its lock to --break-lock", () => {
  it.each(selectFailpoints(pauses))("at %s writes nothing when it wakes", async (failpoint) => {
    const root = expiredMaster();
    const original = wholeTree(root);
    const first = await heldAt(root, failpoint, ...renewal);
    first.signal("SIGSTOP");
    await until(() => processState(first.pid) === "T");
    expect(await on(root, "resume")).toMatchObject({ code: 5 });
    const resumed = await on(root, "resume", "--break-lock");
    expect(resumed).toMatchObject({ code: 0, err: "" });
    expect(brokenPairs(root)).toEqual([]);
    const [tree, keys] = [wholeTree(root), keyPieces(root)];
    first.letGo();
    first.signal("SIGCONT");
    const continued = await first.ended;
    expect(continued).toMatchObject({ code: 6, signal: null });
    expect(continued.err).toContain("error: ");
    expect(wholeTree(root)).toEqual(tree);
    expectTidy(root, original);
    expect(await runsOf(root)).toMatchObject([{ state: "succeeded" }]);
    const undone = await expectRolledBack(root, original);
    expectNoKeys(root, [resumed, continued, undone], keys);
  });
});

describe.concurrent("a writer that was paused while another process rolled back", () => {
  it.each(
    selectFailpoints([
      "run.after-issue",
      "run.after-before-image",
      "run.before-stage",
      "run.before-stage:3",
      "file.after-open-temporary:2",
      "file.after-sync",
      "run.after-stage",
      "run.after-all-staged",
      "run.after-swap-intent",
      "file.before-rename",
      "run.after-swap",
      "run.before-prove",
    ]),
  )("at %s writes nothing when it wakes", async (failpoint) => {
    const root = expiredMaster();
    const original = wholeTree(root);
    const first = await heldAt(root, failpoint, ...renewal);
    first.signal("SIGSTOP");
    await until(() => processState(first.pid) === "T");
    const undone = await on(root, "rollback", "last", "--yes", "--break-lock");
    expect(undone).toMatchObject({ code: 0, err: "" });
    expect(wholeTree(root)).toEqual(original);
    first.letGo();
    first.signal("SIGCONT");
    const continued = await first.ended;
    expect(continued).toMatchObject({ code: 6, signal: null });
    expect(wholeTree(root)).toEqual(original);
    expectTidy(root, original);
    expect(await runsOf(root)).toMatchObject([{ state: "rolled-back" }]);
    expectNoKeys(root, [undone, continued]);
  });
});

describe("four operators at once", () => {
  it("result in one renewal, and the others get the reason for their refusal", async () => {
    const root = expiredMaster();
    const original = wholeTree(root);
    const results = await Promise.all(
      [1, 2, 3, 4].map(() => spawnCli(["renew", "--yes", "--key-algorithm", "ECDSA-P256", "--root", root])),
    );
    const done = results.filter(({ out }) => out.includes("verified on disk by run"));
    expect(done).toHaveLength(1);
    const others = results.filter((result) => !done.includes(result));
    for (const { code, err } of others) {
      expect([4, 5]).toContain(code);
      expect(err).toMatch(/^error: /);
    }
    expect(brokenPairs(root)).toEqual([]);
    expect(validPairs(root)).toHaveLength(12);
    expect((await runsOf(root)).map(({ state }) => state)).toEqual(["succeeded"]);
    expectTidy(root, original);
    await expectRolledBack(root, original);
  });
});

/**
 * The signal is pending before the process continues. Nothing else triggers a check, so the process must
 * detect it itself.
 */
async function signalled(held: Held, signal: NodeJS.Signals): Promise<void> {
  held.signal("SIGSTOP");
  await until(() => processState(held.pid) === "T");
  held.signal(signal);
  held.letGo();
  held.signal("SIGCONT");
}

describe.concurrent("Ctrl-C", () => {
  it.each([
    ["SIGINT", 130],
    ["SIGTERM", 143],
  ] as const)("with %s before the run starts is not an internal error", async (signal, code) => {
    const root = expiredMaster();
    const original = wholeTree(root);
    const held = await heldAt(root, "lock.after-acquire", ...renewal);
    await signalled(held, signal);
    const stopped = await held.ended;
    expect(stopped.code).toBe(code);
    const controller = new AbortController();
    controller.abort(signal);
    const args = [...renewal, "--root", root];
    const result = await runCli(args, { signal: controller.signal });
    expect(result.code).toBe(code);
    expect(result.err).toMatch(new RegExp(`^error: ${en.errors.interrupted({ signal })}\n`));
    expect(wholeTree(root)).toEqual(original);
    expectTidy(root, original);
  });

  it.each([
    ["SIGINT", 130],
    ["SIGTERM", 143],
  ] as const)("with %s while certificates are issued changes nothing", async (signal, code) => {
    const root = expiredMaster();
    const original = wholeTree(root);
    for (const failpoint of ["run.after-issue", "run.after-before-image", "run.after-stage"]) {
      const held = await heldAt(root, failpoint, ...renewal);
      await signalled(held, signal);
      const stopped = await held.ended;
      expect(stopped).toMatchObject({ code, signal: null });
      expect(stopped.err).toContain(`hint: ${cliEn.failedAbandoned}`);
      expect(wholeTree(root)).toEqual(original);
      expectTidy(root, original);
      expect(await unfinishedBy(root)).toBeNull();
      expectNoKeys(root, [stopped]);
    }
    expect((await runsOf(root)).map(({ state }) => state)).toEqual(["abandoned", "abandoned", "abandoned"]);
    expect(await on(root, ...renewal)).toMatchObject({ code: 0, err: "" });
  });

  it.each(["SIGINT", "SIGTERM"] as const)(
    "with %s during the swap stops after the current pair",
    async (signal) => {
      for (const recovery of ["resume", "rollback"]) {
        const root = expiredMaster();
        const original = wholeTree(root);
        const held = await heldAt(root, "run.between-pair", ...renewal);
        expect(brokenPairs(root)).toEqual(["apiserver"]);
        await signalled(held, signal);
        const stopped = await held.ended;
        expect(stopped).toMatchObject({ code: 6, signal: null });
        expect(stopped.err).toContain("perennial resume");
        expect(stopped.err).toContain("perennial rollback");
        expect(brokenPairs(root)).toEqual([]);
        expect(validPairs(root)).toEqual(["apiserver"]);
        expect(lockState(root)).toBe("free");
        expect(stateTexts(root)).not.toContain('"outcome"');
        if (recovery === "resume") {
          expect(await on(root, "resume")).toMatchObject({ code: 0, err: "" });
          expect(validPairs(root)).toEqual(renewed);
        }
        await expectRolledBack(root, original);
      }
    },
  );
});
