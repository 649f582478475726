// Failure cases of the remote file store: symlinks, devices, owners, labels, mounts, full disks and unsafe
// directories.
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { fileAddress } from "../../../src/core/model/address.ts";
import {
  openRemoteFileStore,
  type RemoteFileStore,
  type RemoteFileStoreOptions,
} from "../../../src/drivers/ssh/files/store.ts";
import { adviseError } from "../../../src/report/catalog/errors/advice.ts";
import { toolCommand } from "../../../src/report/tool-command.ts";
import { bytesOf, failure, run, sha256, staging } from "../../contract/store-contract.ts";
import {
  describeShells,
  openLocalShell,
  setsWholeSeconds,
  type ShellName,
} from "../../support/local-shell.ts";
import { needs } from "../../support/prerequisites.ts";
import { useDisk } from "../../support/use-disk.ts";
import { leftOvers, makeTree, mount, treeOf, unmount } from "./files-support.ts";
import { describeMissingFolder } from "./missing-directory-suite.ts";

useDisk();

const fence = (): Promise<void> => Promise.resolve();
const nobody = 65534;
const shells: readonly ShellName[] = ["dash", "busybox", "uutils"];

describeShells(shells, "the remote file store, %s", (shell) => {
  const host = openLocalShell({ shell });
  const guest = openLocalShell({ shell, uid: nobody });
  afterAll(async () => {
    await host.close();
    await guest.close();
  });

  let root: string;
  let store: RemoteFileStore;
  const path = "/etc/kubernetes/pki/apiserver.key";
  const address = fileAddress("m1", path);
  const object = `file:m1:${path}`;
  const live = (): string => join(root, path);
  const open = (more: Partial<RemoteFileStoreOptions> = {}): RemoteFileStore =>
    openRemoteFileStore({ host, root, node: "m1", ...more });

  beforeEach(() => {
    root = makeTree();
    store = open();
    writeFileSync(live(), "old\n", { mode: 0o600 });
  });
  afterEach(() => rmSync(root, { recursive: true }));

  async function replace(one: RemoteFileStore = store, more: Parameters<typeof staging>[1] = {}) {
    const found = await one.read(address);
    const expected = found.state === "present" ? found.sha256 : "absent";
    const staged = await one.stage(address, bytesOf("new\n"), staging(expected, more));
    return one.commit(staged, { fence });
  }

  function linkAt(target: string, where = path): void {
    rmSync(join(root, where), { force: true, recursive: true });
    symlinkSync(target, join(root, where));
  }

  function writeFailure(operation: string, cause: string): unknown {
    return { code: "store-write-failed", params: { address: object, operation, cause } };
  }

  async function foreseen(one: RemoteFileStore = store, bytes?: number): Promise<unknown> {
    const error = await one.preflight(address, bytes === undefined ? {} : { bytes });
    return error && { code: error.code, params: error.params };
  }

  describe("symlinks", () => {
    it("reads and writes through a link inside the allowed trees, and preserves the link", async () => {
      writeFileSync(join(root, "etc/kubernetes/real.key"), "old\n", { mode: 0o600 });
      linkAt("../real.key");
      expect(await store.read(address)).toMatchObject({
        link: "/etc/kubernetes/real.key",
        linkLeavesTree: false,
      });
      const staged = await store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      expect(staged.temporary).toBe(`/etc/kubernetes/.perennial-${run}-7-real.key`);
      await store.commit(staged, { fence });
      expect(lstatSync(live()).isSymbolicLink()).toBe(true);
      expect(readFileSync(join(root, "etc/kubernetes/real.key"), "utf8")).toBe("new\n");
      expect(leftOvers(root)).toEqual([]);
    });

    it("resolves absolute targets relative to the root, and follows directory links", async () => {
      renameSync(join(root, "etc/kubernetes/pki"), join(root, "etc/kubernetes/ssl"));
      symlinkSync("/etc/kubernetes/./ssl/", join(root, "etc/kubernetes/pki"));
      expect(await store.read(address)).toMatchObject({ link: "/etc/kubernetes/ssl/apiserver.key" });
      expect(await replace()).toBe("written");
      expect(readFileSync(join(root, "etc/kubernetes/ssl/apiserver.key"), "utf8")).toBe("new\n");
    });

    it("rejects a link that escapes the root, and reads no host file through an absolute link", async () => {
      const target = "../../../../../../../../../../etc/hostname";
      linkAt(target);
      const refused = { code: "store-link-refused", params: { address: object, target } };
      expect(await failure(store.read(address))).toEqual(refused);
      expect(await failure(store.stage(address, bytesOf("x"), staging("absent")))).toEqual(refused);
      linkAt("/proc/self/environ");
      const danglingLink = "/proc/self/environ";
      expect(await store.read(address)).toEqual({ state: "absent", address, danglingLink });
    });

    it("reads through a link that leaves the allowed trees and reports it, but writes only inside them", async () => {
      for (const directory of ["data", "data2"]) {
        mkdirSync(join(root, directory));
        writeFileSync(join(root, directory, "a.key"), "old\n", { mode: 0o600 });
      }
      linkAt("/data2/a.key");
      const before = treeOf(root);
      const allowed = open({ allowLinksTo: ["/data"] });
      expect(await allowed.read(address)).toMatchObject({ link: "/data2/a.key", linkLeavesTree: true });
      const refused = { code: "store-link-refused", params: { address: object, target: "/data2/a.key" } };
      expect(await failure(replace(allowed))).toEqual(refused);
      expect(await foreseen(allowed)).toEqual(refused);
      expect(treeOf(root)).toEqual(before);
      linkAt("/data/a.key");
      expect(await replace(allowed)).toBe("written");
      expect(readFileSync(join(root, "data/a.key"), "utf8")).toBe("new\n");
    });

    it("refuses to commit if a parent became a link out of the allowed trees after staging", async () => {
      const staged = await store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      mkdirSync(join(root, "evil"));
      renameSync(join(root, "etc/kubernetes/pki"), join(root, "evil/pki"));
      symlinkSync("/evil/pki", join(root, "etc/kubernetes/pki"));
      expect((await failure(store.commit(staged, { fence }))).code).toBe("store-link-refused");
      expect(readFileSync(join(root, "evil/pki/apiserver.key"), "utf8")).toBe("old\n");
    });

    it("fails with ELOOP on a loop or 41 links, but follows 40", async () => {
      linkAt("apiserver.key");
      const loop = { code: "store-unreadable", params: { address: object, reason: "ELOOP" } };
      expect(await failure(store.read(address))).toMatchObject(loop);
      for (let index = 0; index < 41; index++) linkAt(`l${index + 1}`, `/etc/kubernetes/pki/l${index}`);
      writeFileSync(join(root, "etc/kubernetes/pki/l41"), "end\n");
      const from = (index: number) => store.read(fileAddress("m1", `/etc/kubernetes/pki/l${index}`));
      expect(await from(1)).toMatchObject({ bytes: bytesOf("end\n") });
      expect((await failure(from(0))).code).toBe("store-unreadable");
    });
  });

  async function expectNotRegular(types: Readonly<Record<string, string>>): Promise<void> {
    for (const [name, type] of Object.entries(types)) {
      const odd = fileAddress("m1", `/etc/kubernetes/${name}`);
      const expected = { code: "store-not-regular", params: { address: `file:m1:${odd.path}`, type } };
      const [read, stage] = await Promise.all([
        failure(store.read(odd)),
        failure(store.stage(odd, bytesOf("x"), staging("absent"))),
      ]);
      expect([read, stage]).toEqual([expected, expected]);
    }
  }

  it("reports the type of a device", needs("device-files"), async () => {
    execFileSync("mknod", [join(root, "etc/kubernetes/device"), "c", "1", "5"]);
    execFileSync("mknod", [join(root, "etc/kubernetes/block"), "b", "7", "99"]);
    await expectNotRegular({ device: "character-device", block: "block-device" });
  });

  it("reports the type of a non-regular file, without hanging", async () => {
    execFileSync("mkfifo", [join(root, "etc/kubernetes/fifo")]);
    await expectNotRegular({ fifo: "fifo", "": "directory" });
    expect((await failure(store.read(fileAddress("m1", "/")))).params).toEqual({
      address: "file:m1:/",
      type: "directory",
    });
  });

  it("reports the target of a dangling link, and does not create it", async () => {
    linkAt("../gone/./deeper.key");
    const target = "/etc/kubernetes/gone/deeper.key";
    const seen = await store.read(address);
    expect(seen).toEqual({ state: "absent", address, danglingLink: target });
    const refused = await failure(store.stage(address, bytesOf("x"), staging("absent")));
    expect(refused.code).toBe("store-link-refused");
  });

  describeMissingFolder(() => ({ root, store }));

  it("distinguishes absent from unreadable", async () => {
    const missing = fileAddress("m1", "/etc/none/of/this");
    expect(await store.read(missing)).toEqual({ state: "absent", address: missing, danglingLink: null });
    const reasons = await Promise.all(
      [`${path}/below`, `/etc/${"x".repeat(256)}`].map((bad) => failure(store.read(fileAddress("m1", bad)))),
    );
    expect(reasons).toMatchObject([
      { params: { reason: "ENOTDIR" } },
      { params: { reason: "ENAMETOOLONG" } },
    ]);
    for (const bad of ["/etc/a\0b", "/etc/../shadow", "etc/shadow", ""]) {
      expect((await failure(store.read(fileAddress("m1", bad)))).code).toBe("value-invalid");
    }
    const nowhere = store.stage(missing, bytesOf("x"), staging("absent"));
    expect((await failure(nowhere)).params).toMatchObject({ operation: "open-directory", cause: "ENOENT" });
    expect(await failure(open({ root: join(root, "none") }).read(address))).toEqual({
      code: "not-a-node",
      params: { root: join(root, "none") },
    });
    for (const wrong of [
      { ...address, node: "m2" },
      { ...address, entry: "e" },
    ]) {
      await expect(store.read(wrong)).rejects.toThrow(TypeError);
    }
  });

  it("lists names, and returns null for a non-directory", async () => {
    for (const name of [".hidden", "with space", "a\nb", "ü", "*"])
      writeFileSync(join(dirname(live()), name), "");
    writeFileSync(Buffer.concat([Buffer.from(`${dirname(live())}/`), Buffer.from([0xff])]), "");
    const directory = fileAddress("m1", dirname(path));
    expect(await store.list(directory)).toEqual([
      "*",
      ".hidden",
      "a\nb",
      "apiserver.key",
      "with space",
      "ü",
      "\udcff",
    ]);
    expect(await store.list(fileAddress("m1", "/"))).toEqual(["etc"]);
    expect(await store.list(fileAddress("m1", "/none"))).toBeNull();
    expect(await store.list(address)).toBeNull();
  });

  describe("mode, owner, time and labels", () => {
    it("changes a key's mode from 0644 to 0600, even with shell metacharacters in names", async () => {
      const odd = fileAddress("m1", `/etc/kubernetes/it's "a" $(key) \n-n *`);
      writeFileSync(join(root, odd.path), "old\n", { mode: 0o644 });
      const staged = await store.stage(odd, bytesOf("new\n"), staging(sha256("old\n")));
      expect(statSync(join(root, staged.temporary)).mode & 0o7777).toBe(0o600);
      await store.commit(staged, { fence });
      expect(await store.read(odd)).toMatchObject({ bytes: bytesOf("new\n"), attributes: { mode: 0o600 } });
    });

    it("keeps a foreign owner, also in a setgid directory of another group", needs("root"), async () => {
      chownSync(dirname(live()), 0, 4321);
      chmodSync(dirname(live()), 0o2755);
      chownSync(live(), 1234, 5678);
      await replace(store, { attributes: { mode: 0o640 } });
      const { uid, gid, mode } = statSync(live());
      expect({ uid, gid, mode: mode & 0o7777 }).toEqual({ uid: 1234, gid: 5678, mode: 0o640 });
      await store.remove(address, { expect: sha256("new\n"), fence });
      await replace();
      expect(statSync(live())).toMatchObject({ uid: 0, gid: 4321 });
    });

    it("restores a time to the microsecond, or to the second if touch is less precise", async () => {
      const old = setsWholeSeconds(shell) ? 1_700_000_000_000 : 1_700_000_000_123.457;
      utimesSync(live(), old / 1000 + 0.4e-6, old / 1000 + 0.4e-6);
      const before = await store.read(address);
      expect(before).toMatchObject({ attributes: { mtimeMs: old } });
      await replace();
      expect(statSync(live()).mtimeMs).toBeGreaterThan(old + 1000);
      const attributes = { mode: 0o600, mtimeMs: old };
      const back = await store.stage(address, bytesOf("old\n"), staging(sha256("new\n"), { attributes }));
      await store.commit(back, { fence });
      expect(await store.read(address)).toEqual(before);
    });

    // busybox has no getfattr, and its cp cannot preserve labels.
    if (shell !== "busybox")
      it("keeps labels, and restores those that are given", needs("extended-attributes"), async () => {
        execFileSync("setfattr", ["-n", "user.note", "-v", "kept = it's\n", live()]);
        const note = Buffer.from("kept = it's\n").toString("base64");
        const before = await store.read(address, { labels: true });
        expect(before).toMatchObject({ attributes: { xattrs: { "user.note": note } } });
        await replace();
        expect(await store.read(address, { labels: true })).toMatchObject({
          bytes: bytesOf("new\n"),
          attributes: { xattrs: { "user.note": note } },
        });
        const xattrs = { "user.note": Buffer.from("other").toString("base64") };
        const attributes = { mode: 0o600, xattrs };
        const staged = await store.stage(address, bytesOf("new\n"), staging(sha256("new\n"), { attributes }));
        expect(staged.unchanged).toBe(false);
        await store.commit(staged, { fence });
        expect(await store.read(address, { labels: true })).toMatchObject({ attributes: { xattrs } });
      });

    it("returns the mode and owner of each parent directory before a write", async () => {
      chmodSync(join(root, "etc"), 0o751);
      const seen = await store.read(address, { labels: true });
      const directories = ["", "etc", "etc/kubernetes", "etc/kubernetes/pki"].map((directory) => {
        const { mode, uid, gid } = statSync(join(root, directory));
        return { mode: mode & 0o7777, uid, gid };
      });
      expect(seen).toMatchObject({ folders: directories });
    });
  });

  describe("temporary files", () => {
    it("are not committed if they were changed or removed", async () => {
      const staged = await store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      const temporary = join(root, staged.temporary);
      const unverified = (cause: string): unknown => writeFailure("verify-temporary", cause);
      writeFileSync(temporary, "bad\n");
      expect(await failure(store.commit(staged, { fence }))).toEqual(unverified("bytes-changed"));
      rmSync(temporary);
      symlinkSync("/etc/passwd", temporary);
      expect(await failure(store.commit(staged, { fence }))).toEqual(unverified("not-regular"));
      rmSync(temporary);
      expect(await failure(store.commit(staged, { fence }))).toEqual(unverified("ENOENT"));
      expect(readFileSync(live(), "utf8")).toBe("old\n");
    });

    it("are adopted by a newer lock, after which the old name cannot be committed", async () => {
      const staged = await store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      const adopted = await store.adopt(staged, 9);
      expect(adopted.temporary).toBe(`/etc/kubernetes/pki/.perennial-${run}-9-apiserver.key`);
      expect(await store.adopt(staged, 9)).toEqual(adopted);
      // From a token in between, as after a crash during an earlier adoption.
      const later = await store.adopt(staged, 12);
      expect((await failure(store.commit(staged, { fence }))).code).toBe("store-write-failed");
      expect(await store.commit(later, { fence })).toBe("written");
      expect(readdirSync(dirname(live()))).toEqual(["apiserver.key"]);
      expect((await failure(store.adopt(staged, 13))).code).toBe("store-write-failed");
    });

    it("survive a sweep if they have a newer token, another name or another directory", async () => {
      const names = [`.perennial-${run}-6-a`, `.perennial-${run}-8-a`, ".perennial-notes", "x.tmp"];
      for (const name of names) writeFileSync(join(dirname(live()), name), "");
      writeFileSync(join(root, "etc/kubernetes", `.perennial-${run}-1-a`), "");
      expect(await store.sweep([address, address], 8)).toEqual([`/etc/kubernetes/pki/.perennial-${run}-6-a`]);
      expect(readdirSync(dirname(live())).sort()).toEqual([...names.slice(1), "apiserver.key"].sort());
      expect(leftOvers(root)).toContain(`etc/kubernetes/.perennial-${run}-1-a`);
    });

    it("from a creation interrupted between link and unlink are completed by the next commit", async () => {
      rmSync(live());
      const staged = await store.stage(address, bytesOf("new\n"), staging("absent"));
      execFileSync("ln", [join(root, staged.temporary), live()]);
      expect(await store.commit(staged, { fence })).toBe("unchanged");
      expect(readdirSync(dirname(live()))).toEqual(["apiserver.key"]);
    });

    it("work for the longest possible file name", async () => {
      const long = fileAddress("m1", `/etc/kubernetes/${"ü".repeat(127)}`);
      const staged = await store.stage(long, bytesOf("x"), staging("absent"));
      expect(await store.commit(staged, { fence })).toBe("written");
      expect(readFileSync(join(root, long.path), "utf8")).toBe("x");
    });
  });

  describe("directories that others can write to", () => {
    it(
      "are all reported, and the advised fix secures them without locking out their user",
      needs("root"),
      async () => {
        const [outer, inner] = [join(root, "opt"), join(root, "opt/app")];
        mkdirSync(inner, { recursive: true });
        const file = fileAddress("m1", "/opt/app/tls.key");
        for (const directory of [outer, inner]) chownSync(directory, 65_534, 0);
        chmodSync(inner, 0o700);
        const traits = () =>
          [outer, inner]
            .map((directory) => statSync(directory))
            .map(({ uid, gid, mode }) => [uid, gid, mode]);
        const before = traits();
        const error = (await store.preflight(file))!;
        const commands = new Map(
          adviseError(error, toolCommand([])).map(({ code, command }) => [code, command]),
        );

        execFileSync("sh", ["-c", commands.get("take-directory")!]);
        expect(statSync(inner)).toMatchObject({ uid: 0, gid: 65_534, mode: 0o40_750 });
        const staged = await store.stage(file, bytesOf("new\n"), staging("absent"));
        expect(await store.commit(staged, { fence })).toBe("written");

        execFileSync("sh", ["-c", commands.get("return-directory")!]);
        expect(traits()).toEqual(before);
      },
    );

    it("can be read but not written, unless they are sticky", needs("root"), async () => {
      const directory = join(root, "etc/kubernetes");
      const refused = (uid: string, mode: string): unknown => ({
        code: "store-write-failed",
        params: {
          address: object,
          operation: "open-directory",
          cause: `${directory}: owned by uid ${uid}, mode 0${mode}`,
          unsafeDirectories: [{ path: directory, uid, gid: "0", mode }],
        },
      });
      chmodSync(directory, 0o775);
      const before = treeOf(root);
      expect((await store.read(address)).state).toBe("present");
      expect(await failure(replace())).toEqual(refused("0", "775"));
      expect(await foreseen()).toEqual(refused("0", "775"));
      expect(treeOf(root)).toEqual(before);
      chownSync(directory, 1234, 0);
      expect(await failure(replace())).toEqual(refused("1234", "775"));
      chownSync(directory, 0, 0);
      chmodSync(directory, 0o1777);
      expect(await replace()).toBe("written");
    });
  });

  describe("a directory of another user", needs("root"), () => {
    const giveAway = (directory: string): void => chownSync(join(root, directory), nobody, 0);

    it("is written inside the cluster's configuration, but gets no new directory", async () => {
      for (const name of ["etc/kubernetes", "etc/kubernetes/pki", path]) giveAway(name);
      expect(await foreseen()).toBeNull();
      expect(await replace()).toBe("written");
      expect(statSync(live())).toMatchObject({ uid: nobody, gid: 0, mode: 0o100_600, size: 4 });
      expect(await store.preflight(fileAddress("m1", "/etc/kubernetes/new/tls.key"))).toMatchObject({
        params: { unsafeDirectories: [{ path: join(root, "etc/kubernetes") }] },
      });
    });

    it("cannot redirect a write by exchanging the temporary file for a link", async () => {
      for (const name of ["etc/kubernetes/pki", path]) giveAway(name);
      const victim = join(root, "victim");
      writeFileSync(victim, "root's\n", { mode: 0o644 });
      const before = statSync(victim);
      // The exchange happens right after the file was created, before any program has changed it.
      const exchange = `fill() { rm "./$draft"; ln -s '${victim}' "./$draft";`;
      const tampered = openLocalShell({
        shell,
        tamper: (script, input) => [script.replace("fill() {", () => exchange), input],
      });
      onTestFinished(() => tampered.close());

      expect(await failure(replace(open({ host: tampered })))).toEqual(
        writeFailure("verify-temporary", "not-regular"),
      );

      const { uid, mode, ctimeMs } = before;
      expect(statSync(victim)).toMatchObject({ uid, mode, ctimeMs });
      expect(readFileSync(live(), "utf8")).toBe("old\n");
    });
  });

  describe("a user's kubeconfig", needs("root"), () => {
    const kubeconfig = fileAddress("m1", "/home/ops/.kube/config");
    const inHome = (name: string): string => join(root, "home/ops", name);
    const stage = (one = store, expected = sha256("old\n")) =>
      one.stage(kubeconfig, bytesOf("new\n"), staging(expected));
    const refused = {
      code: "store-write-failed",
      params: { unsafeDirectories: expect.arrayContaining([expect.objectContaining({ uid: "65534" })]) },
    };

    beforeEach(() => {
      mkdirSync(inHome(".kube"), { recursive: true });
      chmodSync(inHome(".kube"), 0o775);
      writeFileSync(inHome(".kube/config"), "old\n", { mode: 0o600 });
      for (const name of ["", ".kube", ".kube/config"]) chownSync(inHome(name), nobody, nobody);
    });

    it("is replaced, also by a resumed run, and keeps its owner", async () => {
      expect(await store.preflight(kubeconfig)).toBeNull();
      await store.discard(await stage());
      expect(await store.commit(await store.adopt(await stage(), 8), { fence })).toBe("written");

      expect(readFileSync(inHome(".kube/config"), "utf8")).toBe("new\n");
      expect(statSync(inHome(".kube/config"))).toMatchObject({ uid: nobody, gid: nobody, mode: 0o100_600 });
      expect(readdirSync(inHome(".kube"))).toEqual(["config"]);
    });

    it("is refused if it is another user's file, a link, missing, or outside .kube", async () => {
      chownSync(inHome(".kube/config"), 0, 0);
      expect(await store.preflight(kubeconfig)).toMatchObject(refused);
      expect(await failure(stage())).toMatchObject(refused);

      chownSync(inHome(".kube/config"), nobody, nobody);
      renameSync(inHome(".kube/config"), inHome(".kube/other"));
      expect(await store.preflight(kubeconfig)).toMatchObject(refused);
      expect(await failure(stage(store, "absent"))).toMatchObject(refused);

      symlinkSync("other", inHome(".kube/config"));
      expect(await failure(stage())).toMatchObject(refused);

      renameSync(inHome(".kube"), inHome("tls"));
      expect(await store.preflight(fileAddress("m1", "/home/ops/tls/other"))).toMatchObject(refused);
    });

    it("is refused on a file system that other nodes may share", async () => {
      const onNfs = openLocalShell({
        shell,
        tamper: (script, input) => [script.replace("stat -f -c %T .", "echo nfs"), input],
      });
      onTestFinished(() => onNfs.close());

      expect(await open({ host: onNfs }).preflight(kubeconfig)).toMatchObject(refused);
    });

    it("does not reveal the successor of root's file to a user who exchanges links", async () => {
      // The user's file is a link to root's file, with the expected content, from the moment before it is opened.
      const exchange = `ln -sf '${live()}' "./$name"; like=./$name`;
      const tampered = openLocalShell({
        shell,
        tamper: (script, input) => [script.replace("like=./$name", () => exchange), input],
      });
      onTestFinished(() => tampered.close());

      await failure(stage(open({ host: tampered })));

      expect(lstatSync(inHome(".kube/config")).isSymbolicLink()).toBe(true);
      expect(readdirSync(inHome(".kube"))).toEqual(["config"]);
    });
  });

  describe("write failures", () => {
    it("changes and reports nothing in preflight if a write would succeed", async () => {
      const before = [treeOf(root), statSync(live()).mtimeMs, statSync(dirname(live())).mtimeMs];
      expect(await foreseen()).toBeNull();
      expect(await store.preflight(fileAddress("m1", "/etc/kubernetes/new.conf"))).toBeNull();
      expect([treeOf(root), statSync(live()).mtimeMs, statSync(dirname(live())).mtimeMs]).toEqual(before);
    });

    it("reports EPERM for chattr +i and +a, also in preflight", needs("immutable-files"), async () => {
      for (const flag of ["i", "a"]) {
        execFileSync("chattr", [`+${flag}`, live()]);
        try {
          expect(await foreseen()).toEqual(writeFailure("rename", "EPERM"));
          expect(await failure(replace())).toEqual(writeFailure("rename", "EPERM"));
        } finally {
          execFileSync("chattr", [`-${flag}`, live()]);
        }
      }
      expect(readFileSync(live(), "utf8")).toBe("old\n");
      expect(leftOvers(root)).toEqual([]);
    });

    describe("with mounts", needs("mounts"), () => {
      const mounted: string[] = [];
      afterEach(() => {
        for (const point of mounted.splice(0).reverse()) unmount(point);
      });
      function mountAt(point: string, ...args: readonly string[]): void {
        mount(...args, point);
        mounted.push(point);
      }

      it("reports EBUSY for a bind-mounted file, also in preflight, and never writes in place", async () => {
        const other = join(root, "other.key");
        writeFileSync(other, "old\n", { mode: 0o600 });
        mountAt(live(), "--bind", other);
        expect(await foreseen()).toEqual(writeFailure("rename", "EBUSY"));
        // The mv of uutils 0.0.17 copies after any failed rename, so the preflight is the only protection there.
        if (shell === "uutils") return;
        expect(await failure(replace())).toEqual(writeFailure("rename", "EBUSY"));
        expect(readFileSync(other, "utf8")).toBe("old\n");
        expect(leftOvers(root)).toEqual([]);
      });

      it("reports EROFS for a read-only file system, also in preflight", async () => {
        const directory = dirname(live());
        mountAt(directory, "--bind", directory);
        mount("-o", "remount,bind,ro", directory);
        expect(await foreseen()).toEqual(writeFailure("create", "EROFS"));
        expect(await failure(replace())).toEqual(writeFailure("create", "EROFS"));
      });

      it("reports ENOSPC for a full disk, also in preflight, and leaves no temporary file", async () => {
        const directory = dirname(live());
        mountAt(directory, "-t", "tmpfs", "-o", "size=64k,mode=755", "tmpfs");
        writeFileSync(live(), "old\n", { mode: 0o600 });
        expect(await foreseen(store, 1000)).toBeNull();
        expect(await foreseen(store, 60_000)).toEqual(writeFailure("write", "ENOSPC"));
        const staged = store.stage(address, new Uint8Array(100_000), staging(sha256("old\n")));
        expect(await failure(staged)).toEqual(writeFailure("write", "ENOSPC"));
        expect(readdirSync(directory)).toEqual(["apiserver.key"]);
        expect(readFileSync(live(), "utf8")).toBe("old\n");
      });
    });

    describe("with failing or old programs", () => {
      const output: string[] = [];
      const strange = openLocalShell({
        shell,
        tamper: (script, input) => [`${output.join("\n")}\n${script}`, input],
      });
      afterAll(() => strange.close());
      afterEach(() => output.splice(0));

      it("leaves nothing after a failed fsync in staging, and reports a failed directory fsync though the content is live", async () => {
        const failing = "{ echo 'x: fsync failed: Input/output error' >&2; return 1; }";
        const before = treeOf(root);
        output.push(`dd() ${failing}`);
        expect(await failure(replace(open({ host: strange })))).toEqual(writeFailure("fsync", "EIO"));
        expect(treeOf(root)).toEqual(before);
        output.splice(0, 1, `sync() ${failing}`);
        expect(await failure(replace(open({ host: strange })))).toEqual(
          writeFailure("sync-directory", "EIO"),
        );
        expect(treeOf(root)).toEqual(before);
        output.splice(0, 1, `sync() { [ -e "./$temporary" ] || ${failing}; }`);
        expect(await failure(replace(open({ host: strange })))).toEqual(
          writeFailure("sync-directory", "EIO"),
        );
        expect(readFileSync(live(), "utf8")).toBe("new\n");
      });

      it("syncs a removal and a link that an interrupted attempt has already made", async () => {
        output.push("sync() { echo 'x: Input/output error' >&2; return 1; }");
        const [failing, unsynced] = [open({ host: strange }), writeFailure("sync-directory", "EIO")];
        expect(await failure(failing.link!(address, { file: "dated.key", isUndone: true, fence }))).toEqual(
          unsynced,
        );
        rmSync(live());
        expect(await failure(failing.remove(address, { expect: sha256("old\n"), fence }))).toEqual(unsynced);
      });

      it("detects content that reads back differently before renaming", async () => {
        const expected = sha256("new\n");
        output.push("cat() { command cat >/dev/null; echo bad; }");
        expect(await failure(replace(open({ host: strange })))).toEqual({
          code: "store-mismatch",
          params: { address: object, expected, found: sha256("bad\n") },
        });
        expect(leftOvers(root)).toEqual([]);
      });

      it("does not overwrite a file that appears just before the rename", async () => {
        const old = open({ host: strange });
        rmSync(live());
        const staged = await old.stage(address, bytesOf("new\n"), staging("absent"));
        output.push('ln() { echo theirs >"$3"; command ln "$@"; }');
        expect(await failure(old.commit(staged, { fence }))).toEqual({
          code: "store-conflict",
          params: { address: object, expected: "absent", found: "present" },
        });
        expect(readFileSync(live(), "utf8")).toBe("theirs\n");
      });

      it("works with mv and ln without -T, and sync without file arguments", async () => {
        for (const name of ["mv", "ln"]) {
          output.push(
            `${name}() { case $1 in -*T*) echo "${name}: unrecognized option: T" >&2; return 1 ;; esac; command ${name} "$@"; }`,
          );
        }
        output.push("sync() { echo 'sync: ignoring all arguments' >&2; }");
        const old = open({ host: strange });
        expect(await replace(old)).toBe("written");
        await old.remove(address, { expect: sha256("new\n"), fence });
        const staged = await old.stage(address, bytesOf("new\n"), staging("absent"));
        mkdirSync(live());
        expect((await failure(old.commit(staged, { fence }))).code).toBe("store-not-regular");
        rmSync(live(), { recursive: true });
        expect(await old.commit(staged, { fence })).toBe("written");
        expect(readdirSync(dirname(live()))).toEqual(["apiserver.key"]);
      });
    });

    describe("as an unprivileged user", needs("root"), () => {
      const asGuest = (): RemoteFileStore => open({ host: guest });

      it("reports EACCES instead of absent without read permission", async () => {
        chmodSync(dirname(live()), 0o700);
        const unreadable = { code: "store-unreadable", params: { address: object, reason: "EACCES" } };
        expect(await failure(asGuest().read(address))).toMatchObject(unreadable);
        expect(await failure(replace(asGuest()))).toMatchObject(unreadable);
        expect(await foreseen(asGuest())).toMatchObject(unreadable);
        const directory = fileAddress("m1", dirname(path));
        expect(await failure(asGuest().list(directory))).toMatchObject({ params: { reason: "EACCES" } });
      });

      it("reports missing write permission in preflight, and a write attempt changes nothing", async () => {
        chmodSync(live(), 0o644);
        const before = treeOf(root);
        expect(await foreseen(asGuest())).toEqual(writeFailure("create", "EACCES"));
        expect(await failure(replace(asGuest()))).toEqual(writeFailure("create", "EACCES"));
        expect(treeOf(root)).toEqual(before);
      });

      it("fails with EPERM and leaves nothing behind if it cannot restore the owner", async () => {
        chmodSync(live(), 0o644);
        chmodSync(dirname(live()), 0o1777);
        const before = treeOf(root);
        expect(await foreseen(asGuest())).toEqual(writeFailure("chown", "EPERM"));
        expect(await failure(replace(asGuest()))).toEqual(writeFailure("chown", "EPERM"));
        expect(treeOf(root)).toEqual(before);
      });

      it("writes in a tree that the user owns", async () => {
        for (const entry of ["", "etc", "etc/kubernetes", "etc/kubernetes/pki", path])
          chownSync(join(root, entry), nobody, nobody);
        expect(await foreseen(asGuest())).toBeNull();
        expect(await replace(asGuest(), { attributes: { mode: 0o400 } })).toBe("written");
        expect(statSync(live())).toMatchObject({ uid: nobody, gid: nobody });
      });
    });
  });
});
