// Disks that are full, read-only, immutable or mounted over: the renewal stops before live files change and works afterwards.
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, renameSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import {
  brokenPairs,
  expectNoKeys,
  expectRolledBack,
  expectTidy,
  expiredMaster,
  heldAt,
  keyPieces,
  leftovers,
  lockState,
  on,
  pkiFile,
  renewal,
  runsOf,
  unfinishedBy,
  validPairs,
  wholeTree,
} from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import { typeAdvice } from "../support/type-advice.ts";
import { useDisk } from "../support/use-disk.ts";

useDisk();

const renewed = ["apiserver", "etc/kubernetes/admin.conf", "root/.kube/config"];
const pki = "etc/kubernetes/pki";
const state = "var/lib/perennial";

/** Mounts and locks that a test created. They are removed even if the test fails. */
const undo: (() => void)[] = [];

afterEach(() => {
  for (const step of undo.splice(0).toReversed()) step();
});

function run(command: string, ...args: readonly string[]): void {
  execFileSync(command, args, { stdio: "pipe" });
}

function mount(target: string, ...args: readonly string[]): void {
  run("mount", ...args, target);
  undo.push(() => run("umount", "-l", target));
}

/** Mounts a small file system on a directory and keeps its contents. */
function onSmallDisk(directory: string, kilobytes: number): void {
  const content = `${directory}.content`;
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  renameSync(directory, content);
  mkdirSync(directory, { mode: directory.endsWith("perennial") ? 0o700 : 0o755 });
  mount(
    directory,
    "-t",
    "tmpfs",
    "-o",
    `size=${kilobytes}k,mode=0${directory.endsWith("perennial") ? 700 : 755}`,
    "perennial",
  );
  execFileSync("cp", ["-a", `${content}/.`, directory]);
  rmSync(content, { recursive: true });
}

/** Fills a small file system, leaving the given number of pages free. */
function fill(directory: string, pagesLeft: number): void {
  rmSync(join(directory, "filler"), { force: true });
  const { bfree, bsize } = statfsSync(directory);
  writeFileSync(join(directory, "filler"), Buffer.alloc(Math.max(0, bfree - pagesLeft) * bsize));
}

/** Uses up the inodes of a small file system, leaving the given number free. */
function fillInodes(directory: string, left: number): void {
  rmSync(join(directory, "inodes"), { recursive: true, force: true });
  mkdirSync(join(directory, "inodes"));
  const { ffree } = statfsSync(directory);
  for (let count = 0; count < ffree - left; count++) writeFileSync(join(directory, "inodes", `${count}`), "");
}

/**
 * Asserts a refusal with nothing written and no run created. The same command works once the cause is
 * removed.
 */
async function expectRefused(root: string, path: string, cause: string | RegExp, code = 1): Promise<void> {
  const original = wholeTree(root);
  const result = await on(root, ...renewal);
  expect(result.code).toBe(code);
  expect(result.err).toMatch(/^error: /);
  expect(result.err).toContain(path);
  expect(result.err).toMatch(cause);
  expect(result.err).not.toContain("rollback last");
  expect(wholeTree(root)).toEqual(original);
  expect(leftovers(root)).toEqual([]);
  expect(await runsOf(root)).toEqual([]);
  expectNoKeys(root, [result]);
}

const here =
  (root: string, ...argv: readonly string[]) =>
  () =>
    runCli([...renewal, ...argv, "--root", root]);

async function expectWorks(root: string): Promise<void> {
  const original = wholeTree(root);
  expect(await on(root, ...renewal)).toMatchObject({ code: 0, err: "" });
  expect(validPairs(root)).toEqual(renewed);
  await expectRolledBack(root, original);
}

describe("a disk that is", needs("mounts"), () => {
  it("full is refused before the run starts", async () => {
    const root = expiredMaster();
    onSmallDisk(join(root, pki), 512);
    fill(join(root, pki), 8);
    await expectRefused(root, `/${pki}/apiserver.`, "ENOSPC");
    rmSync(join(root, pki, "filler"));
    await expectWorks(root);
  });

  it("read-only is refused before the run starts", async () => {
    const root = expiredMaster();
    const directory = join(root, pki);
    mount(directory, "--bind", directory);
    run("mount", "-o", "remount,bind,ro", directory);
    await expectRefused(root, `/${pki}/apiserver.`, "EROFS");
    expect(await typeAdvice("error store-write-failed: df, findmnt", here(root))).toMatch(/ ro,/);
    run("mount", "-o", "remount,bind,rw", directory);
    await expectWorks(root);
  });

  it("too full for the encrypted backup is shown by the advised command", async () => {
    const disk = freshFolder();
    onSmallDisk(disk, 64);
    fill(disk, 0);
    const recipient = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";
    const renewWithArchive = here(expiredMaster(), "--backup-to", disk, "--backup-recipient", recipient);
    expect(await typeAdvice("error archive-full: df", renewWithArchive)).toContain("100%");
  });

  it("mounted over a single file is refused before the run starts", async () => {
    const root = expiredMaster();
    const file = join(root, pkiFile("apiserver.crt"));
    mount(file, "--bind", file);
    await expectRefused(root, "/etc/kubernetes/pki/apiserver.crt", "EBUSY");
    undo.pop()?.();
    await expectWorks(root);
  });

  it.each(["run.before-stage", "run.before-stage:2", "run.after-stage"])(
    "filled by another process at %s stops the run with nothing changed",
    async (failpoint) => {
      const root = expiredMaster();
      onSmallDisk(join(root, pki), 512);
      const original = wholeTree(root);
      const held = await heldAt(root, failpoint, ...renewal);
      fill(join(root, pki), 0);
      held.letGo();
      const stopped = await held.ended;
      rmSync(join(root, pki, "filler"));
      expect(stopped).toMatchObject({ code: 1, signal: null });
      expect(stopped.err).toContain(`/${pki}/apiserver.`);
      expect(stopped.err).toContain("ENOSPC");
      expect(stopped.err).toContain(`hint: ${cliEn.failedAbandoned}`);
      expect(wholeTree(root)).toEqual(original);
      expectTidy(root, original);
      expect(await runsOf(root)).toMatchObject([{ state: "abandoned" }]);
      expectNoKeys(root, [stopped]);
      await expectWorks(root);
    },
  );

  it.each(["run.after-all-staged", "run.between-pair"])(
    "read-only from %s on leaves a run that can be resumed or rolled back later",
    async (failpoint) => {
      for (const recovery of ["resume", "rollback"]) {
        const root = expiredMaster();
        const original = wholeTree(root);
        const directory = join(root, pki);
        mount(directory, "--bind", directory);
        const held = await heldAt(root, failpoint, ...renewal, "-o", "json");
        const [before, keys] = [wholeTree(root), keyPieces(root)];
        run("mount", "-o", "remount,bind,ro", directory);
        held.letGo();
        const stopped = await held.ended;
        expect(stopped).toMatchObject({ code: 6, signal: null });
        expect(stopped.err).toContain(`/${pki}/apiserver.`);
        expect(stopped.err).toContain("EROFS");
        expect(wholeTree(root)).toEqual(before);
        run("mount", "-o", "remount,bind,rw", directory);
        expect(await unfinishedBy(root)).not.toBeNull();
        if (recovery === "resume") {
          const out = await typeAdvice(
            "error store-write-failed: perennial runs list, perennial resume",
            stopped,
          );
          expect(out).not.toMatch(/^(?:error|hint):/m);
          expect(brokenPairs(root)).toEqual([]);
          expectTidy(root, original);
          expectNoKeys(root, [stopped, { ...stopped, out }], keys);
        } else {
          await typeAdvice("error store-write-failed: perennial rollback", stopped);
          expectTidy(root, original);
        }
        if ((await runsOf(root))[0]?.state !== "rolled-back") await expectRolledBack(root, original);
        expect(wholeTree(root)).toEqual(original);
      }
    },
  );
});

const filesOnly = { node: undefined, isForEtcd: undefined, reserve: undefined };

describe("a state directory whose disk is", needs("mounts"), () => {
  it("full from the start is refused, and no run is created", async () => {
    const root = expiredMaster();
    onSmallDisk(join(root, state), 2048);
    fill(join(root, state), 0);
    await expectRefused(
      root,
      `/${state}`,
      catalogPattern(en.errors["state-full"], { ...filesOnly, lacks: "bytes", keeps: "run", free: 0 }),
      4,
    );
    expect(lockState(root)).toBe("none");
    rmSync(join(root, state, "filler"));
    await expectWorks(root);
  });

  it("full is reported with its file system, how to free space, and a workaround", async () => {
    const root = expiredMaster();
    onSmallDisk(join(root, state), 2048);
    fill(join(root, state), 1);
    const { err } = await on(root, ...renewal);
    const path = join(root, state);
    const [error, ...hints] = err.split("\n");
    expect(error).toMatch(
      regex`^error: ${catalogPattern(en.errors["state-full"], { ...filesOnly, lacks: "bytes", keeps: "run", path, free: 4096 })}$`,
    );
    expect(hints.join("\n")).toBe(
      [
        `hint: ${en.actions["free-space"]}: df -h ${path}`,
        `hint: ${en.actions["prune-runs"]}: perennial runs prune --root ${root}`,
        `hint: ${en.actions["move-state-directory"]({ option: "--state-dir DIR" })}`,
        "",
      ].join("\n"),
    );
    expect(await typeAdvice("error state-full: df, perennial runs prune", here(root))).toContain("100%");
    const elsewhere = freshFolder();
    const chinese = await runCli([...renewal, "--root", root], { lang: "zh" });
    expect(chinese.err).toMatch(
      catalogPattern(zh.errors["state-full"], { ...filesOnly, lacks: "bytes", keeps: "run", free: 4096 }),
    );
    // The lock stays on the node, and its own disk is still full.
    const other = await on(root, ...renewal, "--state-dir", elsewhere);
    expect(other.code).toBe(4);
    expect(other.err).toMatch(
      catalogPattern(en.errors["state-full"], {
        ...filesOnly,
        lacks: "bytes",
        keeps: "lock",
        path,
        needed: 32 * 1024,
      }),
    );
    fill(join(root, state), 16);
    expect(await on(root, ...renewal, "--state-dir", elsewhere)).toMatchObject({ code: 0, err: "" });
  });

  it("given by --state-dir and full is refused before the directory or the lock is created", async () => {
    const root = expiredMaster();
    const original = wholeTree(root);
    const disk = freshFolder();
    mount(disk, "-t", "tmpfs", "-o", "size=1024k", "perennial");
    fill(disk, 3);
    const refused = await on(root, ...renewal, "--state-dir", join(disk, "deep/state"));
    expect(refused.code).toBe(4);
    expect(refused.err).toMatch(
      catalogPattern(en.errors["state-full"], {
        ...filesOnly,
        lacks: "bytes",
        keeps: "run",
        path: join(disk, "deep/state"),
      }),
    );
    expect(refused.err).toContain(`df -h ${disk}\n`);
    expect(wholeTree(root)).toEqual(original);
    expect(lockState(root)).toBe("none");
    expect(readdirSync(disk)).toEqual(["filler"]);
  });

  it.each([
    ["bytes", /up to (\d+) KiB/, "size=4096k"],
    ["inodes", /up to (\d+) needed for/, "size=4096k,nr_inodes=400"],
  ])(
    "one short in %s is refused; with exactly the required amount, the run and its rollback succeed",
    async (lacks, pattern, options) => {
      const root = expiredMaster();
      const original = wholeTree(root);
      mkdirSync(join(root, state), { mode: 0o700 });
      mount(join(root, state), "-t", "tmpfs", "-o", `${options},mode=0700`, "perennial");
      const whole = ["renew", "--all", "--yes"];
      const leave = (count: number): void =>
        lacks === "bytes" ? fill(join(root, state), count / 4) : fillInodes(join(root, state), count);
      leave(lacks === "bytes" ? 4 : 1);
      const first = await on(root, ...whole);
      const needed = Number(pattern.exec(first.err)?.[1]);
      expect(first).toMatchObject({ code: 4 });
      leave(needed - (lacks === "bytes" ? 4 : 1));
      expect(await on(root, ...whole)).toMatchObject({ code: 4 });
      expect(lockState(root)).toBe("none");
      leave(needed);
      expect(await on(root, ...whole)).toMatchObject({ code: 0, err: "" });
      expect(validPairs(root)).toHaveLength(12);
      expect(await on(root, "rollback", "last", "--yes")).toMatchObject({ code: 0, err: "" });
      expect(Object.entries(original).filter(([path]) => !path.startsWith(state))).toEqual(
        Object.entries(wholeTree(root)).filter(([path]) => !path.startsWith(state)),
      );
    },
  );

  it.each([
    ["lock.after-acquire", 0],
    ["run.after-guards", 0],
    ["run.after-guards", 3],
    ["run.after-plan-saved", 0],
  ])("filled at %s except for %i pages leaves no run", async (failpoint, pagesLeft) => {
    const root = expiredMaster();
    const original = wholeTree(root);
    onSmallDisk(join(root, state), 2048);
    const held = await heldAt(root, failpoint, ...renewal);
    fill(join(root, state), pagesLeft);
    held.letGo();
    const stopped = await held.ended;
    expect(stopped).toMatchObject({ code: 1, signal: null });
    expect(stopped.err).toContain(state);
    expect(stopped.err).toContain("ENOSPC");
    expect(wholeTree(root)).toEqual(original);
    expect(await unfinishedBy(root)).toBeNull();
    rmSync(join(root, state, "filler"));
    expect(leftovers(root)).toEqual([]);
    expectNoKeys(root, [stopped]);
    await expectWorks(root);
  });

  /**
   * Covers the backup and the journal. The run is abandoned if its end can still be recorded, and otherwise
   * waits for free space.
   */
  it.each([
    ["run.after-started", 0],
    ["run.before-back-up", 0],
    ["run.before-back-up:3", 1],
    ["run.after-before-image", 0],
    ["run.after-back-up", 0],
    ["run.after-stage:3", 0],
    ["run.after-all-staged", 0],
  ])("filled at %s except for %i pages leaves no mismatched pair", async (failpoint, pagesLeft) => {
    const root = expiredMaster();
    const original = wholeTree(root);
    onSmallDisk(join(root, state), 2048);
    const held = await heldAt(root, failpoint, "renew", "--yes", "--key-algorithm", "ECDSA-P256");
    fill(join(root, state), pagesLeft);
    held.letGo();
    const stopped = await held.ended;
    expect([1, 6]).toContain(stopped.code);
    expect(stopped.err).toContain(state);
    expect(stopped.err).toContain("ENOSPC");
    expect(brokenPairs(root)).toEqual([]);
    // The journal's last page may have space for a few more swaps. These are complete pairs, as above.
    if (failpoint !== "run.after-all-staged") expect(validPairs(root)).toEqual([]);
    expectNoKeys(root, [stopped]);
    rmSync(join(root, state, "filler"));
    expect((await unfinishedBy(root)) !== null).toBe(stopped.code === 6);
    if (stopped.code === 1) {
      expect(wholeTree(root)).toEqual(original);
      expect(await on(root, "renew", "--yes", "--key-algorithm", "ECDSA-P256")).toMatchObject({
        code: 0,
        err: "",
      });
    } else expect(await on(root, "resume")).toMatchObject({ code: 0, err: "" });
    expect(validPairs(root)).toHaveLength(12);
    expectTidy(root, original);
    await expectRolledBack(root, original);
  });

  it("full cannot stop a rollback halfway: it is refused, and works once space is freed", async () => {
    const root = expiredMaster();
    const original = wholeTree(root);
    onSmallDisk(join(root, state), 2048);
    expect(await on(root, ...renewal)).toMatchObject({ code: 0 });
    const after = wholeTree(root);
    fill(join(root, state), 0);
    const refused = await on(root, "rollback", "last", "--yes");
    expect(refused.code).toBe(1);
    expect(refused.err).toContain("ENOSPC");
    expect(wholeTree(root)).toEqual(after);
    expect(leftovers(root)).toEqual([]);
    rmSync(join(root, state, "filler"));
    await expectRolledBack(root, original);
  });
});

describe("a target with chattr +i", needs("immutable-files"), () => {
  it("is refused before the run starts", async () => {
    const root = expiredMaster();
    const file = join(root, pkiFile("apiserver.crt"));
    run("chattr", "+i", file);
    undo.push(() => run("chattr", "-i", file));
    await expectRefused(root, "/etc/kubernetes/pki/apiserver.crt", "EPERM");
    expect(await typeAdvice("error store-write-failed: lsattr", here(root))).toMatch(
      /-i-\S* \S+apiserver.crt/,
    );
    undo.pop()?.();
    await expectWorks(root);
  });

  it("set during a run is detected, and everything is restored", async () => {
    const root = expiredMaster();
    const original = wholeTree(root);
    const file = join(root, pkiFile("apiserver.crt"));
    const held = await heldAt(root, "run.between-pair", ...renewal);
    run("chattr", "+i", file);
    undo.push(() => run("chattr", "-i", file));
    held.letGo();
    const stopped = await held.ended;
    expect(stopped).toMatchObject({ code: 1, signal: null });
    expect(stopped.err).toContain("/etc/kubernetes/pki/apiserver.crt");
    expect(stopped.err).toContain("EPERM");
    expect(stopped.err).toContain(`hint: ${cliEn.failedRolledBack}`);
    expect(wholeTree(root)).toEqual(original);
    expectTidy(root, original);
    expect(lockState(root)).toBe("free");
    undo.pop()?.();
    await expectWorks(root);
  });
});
