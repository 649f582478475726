// The file store: the store contract, then symlinks, devices, mounts, owners and full disks.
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
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { fileAddress } from "../../../src/core/model/address.ts";
import { openFileStore, type FileStore, type FileStoreOptions } from "../../../src/drivers/files/store.ts";
import { failpoints } from "../../../src/engine/failpoints.ts";
import { bytesOf, describeStore, failure, run, sha256, staging } from "../../contract/store-contract.ts";
import { needs } from "../../support/prerequisites.ts";
import { useDisk } from "../../support/use-disk.ts";
import { leftOvers, makeTree, mount, startFileReader, treeOf, unmount } from "./files-support.ts";
import { describeMissingFolder } from "./missing-directory-suite.ts";

useDisk();

const fence = (): Promise<void> => Promise.resolve();

describeStore("files", async () => {
  const root = makeTree();
  const store = openFileStore({ root, node: "m1" });
  const directory = join(root, "etc/kubernetes");
  return {
    store,
    address: (name) => fileAddress("m1", `/etc/kubernetes/${name}.conf`),
    seed: async (address, bytes, mode) => {
      writeFileSync(join(root, address.path), bytes);
      chmodSync(join(root, address.path), mode);
    },
    peek: async (address) => {
      try {
        return new Uint8Array(readFileSync(join(root, address.path)));
      } catch (error) {
        if (error instanceof Error && "code" in error && error.code === "ENOENT") return null;
        throw error;
      }
    },
    neighbours: async (address) => {
      const { [address.path.slice("/etc/kubernetes/".length)]: _, ...others } = treeOf(directory);
      return others;
    },
    startReader: (address) => startFileReader(join(root, address.path)),
    spoil: async (address) => mkdirSync(join(root, address.path)),
    close: async () => {
      store.close();
      rmSync(root, { recursive: true });
    },
  };
});

function openHandles(): number {
  return readdirSync("/proc/self/fd").length;
}

describe("the file store", () => {
  let root: string;
  let store: FileStore;
  const opened: FileStore[] = [];
  const path = "/etc/kubernetes/pki/apiserver.key";
  const address = fileAddress("m1", path);
  const object = `file:m1:${path}`;
  const live = (): string => join(root, path);

  function open(more: Partial<FileStoreOptions> = {}): FileStore {
    const another = openFileStore({ root, node: "m1", ...more });
    opened.push(another);
    return another;
  }

  beforeEach(() => {
    root = makeTree();
    store = open();
    writeFileSync(live(), "old\n", { mode: 0o600 });
  });

  afterEach(() => {
    for (const one of opened.splice(0)) one.close();
    rmSync(root, { recursive: true });
  });

  async function replace(one: FileStore = store, more: Parameters<typeof staging>[1] = {}): Promise<string> {
    const found = await one.read(address);
    const expected = found.state === "present" ? found.sha256 : "absent";
    const staged = await one.stage(address, bytesOf("new\n"), staging(expected, more));
    return one.commit(staged, { fence });
  }

  function notVerified(cause: string): unknown {
    return { code: "store-write-failed", params: { address: object, operation: "verify-temporary", cause } };
  }

  function linkAt(target: string, where = path): void {
    rmSync(join(root, where), { force: true, recursive: true });
    symlinkSync(target, join(root, where));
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
      expect(dirname(staged.temporary)).toBe("/etc/kubernetes");
      await store.commit(staged, { fence });
      expect(lstatSync(live()).isSymbolicLink()).toBe(true);
      expect(readFileSync(join(root, "etc/kubernetes/real.key"), "utf8")).toBe("new\n");
    });

    it("resolves absolute targets relative to the node's root", async () => {
      writeFileSync(join(root, "etc/kubernetes/real.key"), "inside\n");
      linkAt("/etc/kubernetes/real.key");
      expect(await store.read(address)).toMatchObject({
        bytes: bytesOf("inside\n"),
        link: "/etc/kubernetes/real.key",
      });
    });

    it("follows directory links", async () => {
      renameSync(join(root, "etc/kubernetes/pki"), join(root, "etc/kubernetes/ssl"));
      symlinkSync("ssl", join(root, "etc/kubernetes/pki"));
      expect(await store.read(address)).toMatchObject({ link: "/etc/kubernetes/ssl/apiserver.key" });
      expect(await replace()).toBe("written");
      expect(readFileSync(join(root, "etc/kubernetes/ssl/apiserver.key"), "utf8")).toBe("new\n");
      expect(await store.sweep([address], 99)).toEqual([]);
    });

    it("rejects a link that escapes the root with ..", async () => {
      linkAt("../../../../../../../../../../etc/hostname");
      const target = "../../../../../../../../../../etc/hostname";
      const expected = { code: "store-link-refused", params: { address: object, target } };
      expect(await failure(store.read(address))).toEqual(expected);
      expect(await failure(store.stage(address, bytesOf("x"), staging("absent")))).toEqual(expected);
    });

    it("never reads a host file through an absolute link that points outside the root", async () => {
      linkAt("/proc/self/environ");
      expect(await store.read(address)).toEqual({
        state: "absent",
        address,
        danglingLink: "/proc/self/environ",
      });
    });

    it("reads through a link that leaves the allowed trees and reports it, but does not write through it", async () => {
      mkdirSync(join(root, "data"));
      writeFileSync(join(root, "data/apiserver.key"), "old\n", { mode: 0o600 });
      linkAt("/data/apiserver.key");
      const before = treeOf(root);
      expect(await store.read(address)).toMatchObject({ link: "/data/apiserver.key", linkLeavesTree: true });
      const refused = {
        code: "store-link-refused",
        params: { address: object, target: "/data/apiserver.key" },
      };
      expect(await failure(store.stage(address, bytesOf("new\n"), staging(sha256("old\n"))))).toEqual(
        refused,
      );
      const error = await store.preflight(address);
      expect({ code: error?.code, params: error?.params }).toEqual(refused);
      expect(treeOf(root)).toEqual(before);
    });

    it("writes through such a link only if its target tree is allowed", async () => {
      mkdirSync(join(root, "data"));
      mkdirSync(join(root, "data2"));
      for (const directory of ["data", "data2"])
        writeFileSync(join(root, directory, "a.key"), "old\n", { mode: 0o600 });
      const allowed = open({ allowLinksTo: ["/data"] });
      linkAt("/data2/a.key");
      expect(await allowed.read(address)).toMatchObject({ linkLeavesTree: true });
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

    it("detects that a directory was replaced between two reads", async () => {
      await store.read(address);
      renameSync(join(root, "etc/kubernetes/pki"), join(root, "etc/kubernetes/pki.bak"));
      expect(await store.read(address)).toEqual({ state: "absent", address, danglingLink: null });
      mkdirSync(join(root, "etc/kubernetes/pki"));
      writeFileSync(live(), "another\n");
      expect(await store.read(address)).toMatchObject({ bytes: bytesOf("another\n") });
    });

    it("fails with ELOOP on a loop or 41 links, but follows 40", async () => {
      linkAt("apiserver.key");
      const loop = { code: "store-unreadable", params: { address: object, reason: "ELOOP" } };
      expect(await failure(store.read(address))).toMatchObject(loop);
      for (let index = 0; index < 41; index++) linkAt(`l${index + 1}`, `/etc/kubernetes/pki/l${index}`);
      writeFileSync(join(root, "etc/kubernetes/pki/l41"), "end\n");
      const from = (index: number): ReturnType<FileStore["read"]> =>
        store.read(fileAddress("m1", `/etc/kubernetes/pki/l${index}`));
      expect(await from(1)).toMatchObject({ bytes: bytesOf("end\n") });
      expect((await failure(from(0))).code).toBe("store-unreadable");
    });
  });

  describe("a non-regular file", () => {
    async function expectRefused(name: string, type: string): Promise<void> {
      const odd = fileAddress("m1", `/etc/kubernetes/${name}`);
      const expected = { code: "store-not-regular", params: { address: `file:m1:${odd.path}`, type } };
      expect(await failure(store.read(odd))).toEqual(expected);
      expect(await failure(store.stage(odd, bytesOf("x"), staging("absent")))).toEqual(expected);
    }

    it("is rejected if it is a device", needs("device-files"), async () => {
      execFileSync("mknod", [join(root, "etc/kubernetes/device"), "c", "1", "5"]);
      execFileSync("mknod", [join(root, "etc/kubernetes/block"), "b", "7", "99"]);
      await expectRefused("device", "character-device");
      await expectRefused("block", "block-device");
    });

    it("is rejected with its type, without hanging", async () => {
      execFileSync("mkfifo", [join(root, "etc/kubernetes/fifo")]);
      await expectRefused("fifo", "fifo");
      for (const odd of ["/etc/kubernetes", "/"]) {
        const params = { address: `file:m1:${odd}`, type: "directory" };
        expect(await failure(store.read(fileAddress("m1", odd)))).toEqual({
          code: "store-not-regular",
          params,
        });
      }
    });

    it("is reported as a socket if it is one", async () => {
      const server = createServer();
      await new Promise<void>((resolve) => {
        server.listen(join(root, "etc/kubernetes/s"), resolve);
      });
      const error = await failure(store.read(fileAddress("m1", "/etc/kubernetes/s")));
      await new Promise((resolve) => {
        server.close(resolve);
      });
      expect(error).toMatchObject({ code: "store-not-regular", params: { type: "socket" } });
    });

    it("is reported with its target if it is a dangling link, and the target is not created", async () => {
      linkAt("../gone/deeper.key");
      const target = "/etc/kubernetes/gone/deeper.key";
      expect(await store.read(address)).toEqual({ state: "absent", address, danglingLink: target });
      const refused = await failure(store.stage(address, bytesOf("x"), staging("absent")));
      expect(refused).toEqual({ code: "store-link-refused", params: { address: object, target } });
    });
  });

  describeMissingFolder(() => ({ root, store }));

  describe("absent and unreadable files", () => {
    it("treats a missing parent as absent, and a file as a parent as an error", async () => {
      const missing = fileAddress("m1", "/etc/none/of/this");
      expect(await store.read(missing)).toEqual({ state: "absent", address: missing, danglingLink: null });
      const below = fileAddress("m1", `${path}/below`);
      expect(await failure(store.read(below))).toMatchObject({
        code: "store-unreadable",
        params: { reason: "ENOTDIR" },
      });
    });

    it("fails to stage into a missing directory elsewhere, and names it", async () => {
      const missing = fileAddress("m1", "/etc/none/a.key");
      expect(await failure(store.stage(missing, bytesOf("x"), staging("absent")))).toEqual({
        code: "store-write-failed",
        params: { address: "file:m1:/etc/none/a.key", operation: "open-directory", cause: "ENOENT" },
      });
    });

    it("rejects overlong names, NUL, dot segments and relative paths", async () => {
      const long = fileAddress("m1", `/etc/${"x".repeat(256)}`);
      expect(await failure(store.read(long))).toMatchObject({
        code: "store-unreadable",
        params: { reason: "ENAMETOOLONG" },
      });
      for (const bad of ["/etc/a\0b", "/etc/../shadow", "etc/shadow", "/etc/./a", ""]) {
        expect((await failure(store.read(fileAddress("m1", bad)))).code).toBe("value-invalid");
      }
    });

    it("rejects a root that is not a directory instead of reporting an empty node", () => {
      for (const bad of [join(root, "none"), live()]) {
        expect(() => openFileStore({ root: bad, node: "m1" })).toThrow(
          expect.objectContaining({ code: "not-a-node" }),
        );
      }
    });

    it("throws TypeError for an address with another store, another node or an entry", async () => {
      for (const wrong of [
        { ...address, store: "sql" },
        { ...address, node: "m2" },
        { ...address, entry: "e" },
      ]) {
        await expect(store.read(wrong)).rejects.toThrow(TypeError);
        await expect(store.stage(wrong, bytesOf("x"), staging("absent"))).rejects.toThrow(TypeError);
      }
    });

    it("reports empty and truncated files as present, with their contents", async () => {
      writeFileSync(live(), "");
      expect(await store.read(address)).toMatchObject({ state: "present", bytes: new Uint8Array() });
      writeFileSync(live(), "-----BEGIN RSA");
      expect(await store.read(address)).toMatchObject({ bytes: bytesOf("-----BEGIN RSA") });
    });

    it("stops at the limit, 1 MiB by default, regardless of the reported size", async () => {
      execFileSync("truncate", ["-s", "100M", live()]);
      expect(await failure(store.read(address))).toEqual({
        code: "store-too-large",
        params: { address: object, bytes: 100 * 1024 * 1024, limitBytes: 1024 * 1024 },
      });
    });

    it("stops at the limit while reading a file that claims to be empty", async () => {
      const machine = openFileStore({ root: "/", node: "m1" });
      opened.push(machine);
      const endless = fileAddress("m1", "/proc/self/mountinfo");
      expect(await failure(machine.read(endless, { limitBytes: 10 }))).toMatchObject({
        code: "store-too-large",
        params: { limitBytes: 10 },
      });
      expect((await machine.read(endless)).state).toBe("present");
    });
  });

  describe("mode, owner and time", () => {
    it("changes a key's mode from 0644 to 0600, and reports the old mode", async () => {
      chmodSync(live(), 0o644);
      expect(await store.read(address)).toMatchObject({ attributes: { mode: 0o644 } });
      await replace();
      expect(statSync(live()).mode & 0o7777).toBe(0o600);
    });

    it("keeps a foreign owner, also in a setgid directory of another group", needs("root"), async () => {
      chownSync(join(root, "etc/kubernetes/pki"), 0, 4321);
      chmodSync(join(root, "etc/kubernetes/pki"), 0o2755);
      chownSync(live(), 1234, 5678);
      await replace(store, { attributes: { mode: 0o640 } });
      const { uid, gid, mode } = statSync(live());
      expect({ uid, gid, mode: mode & 0o7777 }).toEqual({ uid: 1234, gid: 5678, mode: 0o640 });
    });

    it("gives a new file in a setgid directory the directory's group", needs("root"), async () => {
      chownSync(join(root, "etc/kubernetes/pki"), 0, 4321);
      chmodSync(join(root, "etc/kubernetes/pki"), 0o2755);
      rmSync(live());
      await replace();
      expect(statSync(live())).toMatchObject({ uid: 0, gid: 4321 });
    });

    it("sets the requested owner", needs("root"), async () => {
      await replace(store, { attributes: { mode: 0o600, uid: 11, gid: 12 } });
      expect(statSync(live())).toMatchObject({ uid: 11, gid: 12 });
    });

    it("sets a new modification time by default, and restores an old one to the microsecond", async () => {
      const old = 1_700_000_000_123.457;
      utimesSync(live(), old / 1000 + 0.4e-6, old / 1000 + 0.4e-6);
      const before = await store.read(address);
      expect(before).toMatchObject({ attributes: { mtimeMs: old } });
      await replace();
      expect(statSync(live()).mtimeMs).toBeGreaterThan(old + 1000);
      const back = await store.stage(address, bytesOf("old\n"), {
        ...staging(sha256("new\n")),
        attributes: { mode: 0o600, mtimeMs: old },
      });
      await store.commit(back, { fence });
      expect(await store.read(address)).toEqual(before);
    });

    it("creates the temporary file with mode 0600, and completes it before renaming", async () => {
      const seen: string[] = [];
      const watching = open({
        failpoints: {
          hit(point) {
            const name = readdirSync(dirname(live())).find((entry) => entry.startsWith(".perennial-"));
            if (name === undefined) return;
            const stats = statSync(join(dirname(live()), name));
            seen.push(`${point} ${(stats.mode & 0o7777).toString(8)} ${stats.size}`);
          },
        },
      });
      await replace(watching, { attributes: { mode: 0o644 } });
      expect(seen).toEqual([
        "file.after-open-temporary 600 0",
        "file.after-first-bytes 600 2",
        "file.after-write 600 4",
        "file.after-attributes 644 4",
        "file.after-sync 644 4",
        "file.after-read-back 644 4",
        "file.before-rename 644 4",
      ]);
    });
  });

  describe("temporary files", () => {
    it("are created next to the target with a leading dot, so that the kubelet ignores them", async () => {
      const manifest = fileAddress("m1", "/etc/kubernetes/manifests/etcd.yaml");
      mkdirSync(join(root, "etc/kubernetes/manifests"));
      const staged = await store.stage(manifest, bytesOf("x"), staging("absent"));
      expect(staged.temporary).toBe(`/etc/kubernetes/manifests/.perennial-${run}-7-etcd.yaml`);
      await store.discard(staged);
      expect(leftOvers(root)).toEqual([]);
    });

    it("work for the longest possible file name", async () => {
      const long = fileAddress("m1", `/etc/kubernetes/${"ü".repeat(127)}`);
      const staged = await store.stage(long, bytesOf("x"), staging("absent"));
      expect(await store.commit(staged, { fence })).toBe("written");
      expect(readFileSync(join(root, long.path), "utf8")).toBe("x");
    });

    it("are not committed if they were changed or removed", async () => {
      const staged = await store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      const temporary = join(root, staged.temporary);
      writeFileSync(temporary, "bad\n");
      expect(await failure(store.commit(staged, { fence }))).toEqual(notVerified("bytes-changed"));
      rmSync(temporary);
      symlinkSync("/etc/passwd", temporary);
      expect(await failure(store.commit(staged, { fence }))).toEqual(notVerified("not-regular"));
      rmSync(temporary);
      expect(await failure(store.commit(staged, { fence }))).toEqual(notVerified("ENOENT"));
      expect(readFileSync(live(), "utf8")).toBe("old\n");
    });

    it("are the only files that discard removes", async () => {
      const staged = { object, temporary: path, expect: "absent", sha256: sha256("x"), unchanged: false };
      expect((await failure(store.discard(staged))).code).toBe("value-invalid");
      expect(readFileSync(live(), "utf8")).toBe("old\n");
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
  });

  describe("write failures", () => {
    it("treats a failed fsync as fatal, does not retry, and leaves nothing behind", async () => {
      let syncs = 0;
      const sync = (): void => {
        syncs += 1;
        throw Object.assign(new Error("EIO: i/o error, fsync"), { code: "EIO", syscall: "fsync" });
      };
      const before = treeOf(root);
      expect(await failure(replace(open({ sync })))).toEqual({
        code: "store-write-failed",
        params: { address: object, operation: "fsync", cause: "EIO" },
      });
      expect(syncs).toBe(1);
      expect(treeOf(root)).toEqual(before);
    });

    it("leaves nothing behind if the name of a staged file cannot be synced", async () => {
      let syncs = 0;
      const sync = (): void => {
        syncs += 1;
        if (syncs === 2) throw Object.assign(new Error("EIO"), { code: "EIO", syscall: "fsync" });
      };
      const before = treeOf(root);
      expect(await failure(replace(open({ sync })))).toMatchObject({
        params: { operation: "sync-directory" },
      });
      expect(treeOf(root)).toEqual(before);
    });

    it("reports a failed directory fsync even though the new content is live", async () => {
      let syncs = 0;
      const sync = (): void => {
        syncs += 1;
        if (syncs === 3) throw Object.assign(new Error("EIO"), { code: "EIO", syscall: "fsync" });
      };
      expect(await failure(replace(open({ sync })))).toEqual({
        code: "store-write-failed",
        params: { address: object, operation: "sync-directory", cause: "EIO" },
      });
      expect(readFileSync(live(), "utf8")).toBe("new\n");
    });

    it("syncs a removal and a link that an interrupted attempt has already made", async () => {
      let syncs = 0;
      const counting = open({ sync: () => void (syncs += 1) });
      await counting.link!(address, { file: "dated.key", isUndone: true, fence });
      rmSync(live());
      await counting.remove(address, { expect: sha256("old\n"), fence });
      expect(syncs).toBe(2);
    });

    it("syncs each directory once in a sweep, which completes the rename of a killed rollback", async () => {
      let syncs = 0;
      expect(await open({ sync: () => void (syncs += 1) }).sweep([address, address], 2)).toEqual([]);
      expect(syncs).toBe(1);
    });

    it("removes the temporary file and rethrows on an error at any point of staging", async () => {
      const points = failpoints.filter((point) =>
        /^file\.after-(open|first|write|attr|sync|read)/.test(point),
      );
      expect(points).toHaveLength(6);
      for (const point of points) {
        const broken = new Error(point);
        const hit = (here: string): void => {
          if (here === point) throw broken;
        };
        await expect(replace(open({ failpoints: { hit } }))).rejects.toBe(broken);
        expect(readdirSync(dirname(live()))).toEqual(["apiserver.key"]);
      }
    });

    it("reports EPERM for chattr +i, also in preflight", needs("immutable-files"), async () => {
      execFileSync("chattr", ["+i", live()]);
      try {
        const failed = {
          code: "store-write-failed",
          params: { address: object, operation: "rename", cause: "EPERM" },
        };
        const error = await store.preflight(address);
        expect({ code: error?.code, params: error?.params }).toEqual(failed);
        expect(await failure(replace())).toEqual(failed);
      } finally {
        execFileSync("chattr", ["-i", live()]);
      }
      expect(readFileSync(live(), "utf8")).toBe("old\n");
      expect(leftOvers(root)).toEqual([]);
    });

    describe("with mounts", needs("mounts"), () => {
      const mounted: string[] = [];
      afterEach(() => {
        // Cached directory handles keep a mount busy.
        for (const one of opened.splice(0)) one.close();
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
        const failed = {
          code: "store-write-failed",
          params: { address: object, operation: "rename", cause: "EBUSY" },
        };
        const error = await store.preflight(address);
        expect({ code: error?.code, params: error?.params }).toEqual(failed);
        expect(await failure(replace())).toEqual(failed);
        expect(readFileSync(other, "utf8")).toBe("old\n");
        expect(leftOvers(root)).toEqual([]);
      });

      it("reports EROFS for a read-only file system, also in preflight", async () => {
        const directory = dirname(live());
        mountAt(directory, "--bind", directory);
        mount("-o", "remount,bind,ro", directory);
        const params = { address: object, operation: "create", cause: "EROFS" };
        const error = await store.preflight(address);
        expect({ code: error?.code, params: error?.params }).toEqual({ code: "store-write-failed", params });
        expect(await failure(replace())).toEqual({ code: "store-write-failed", params });
      });

      it("reports ENOSPC for a full disk, also in preflight, and leaves no temporary file", async () => {
        const directory = dirname(live());
        mountAt(directory, "-t", "tmpfs", "-o", "size=64k", "tmpfs");
        writeFileSync(live(), "old\n", { mode: 0o600 });
        const params = { address: object, operation: "write", cause: "ENOSPC" };
        expect(await store.preflight(address, { bytes: 1000 })).toBeNull();
        const error = await store.preflight(address, { bytes: 60_000 });
        expect({ code: error?.code, params: error?.params }).toEqual({ code: "store-write-failed", params });
        const staged = store.stage(address, new Uint8Array(100_000), staging(sha256("old\n")));
        expect(await failure(staged)).toEqual({ code: "store-write-failed", params });
        expect(readdirSync(directory)).toEqual(["apiserver.key"]);
        expect(readFileSync(live(), "utf8")).toBe("old\n");
      });
    });

    it("changes and reports nothing in preflight if a write would succeed", async () => {
      const before = [treeOf(root), statSync(live()).mtimeMs, statSync(dirname(live())).mtimeMs];
      expect(await store.preflight(address)).toBeNull();
      expect(await store.preflight(fileAddress("m1", "/etc/kubernetes/new.conf"))).toBeNull();
      expect([treeOf(root), statSync(live()).mtimeMs, statSync(dirname(live())).mtimeMs]).toEqual(before);
    });
  });

  it("reads forty files with no handle left open after close", async () => {
    const addresses = Array.from({ length: 40 }, (_, index) =>
      fileAddress("m1", `/etc/kubernetes/pki/${index % 4 === 0 ? "etcd/" : ""}${index}.crt`),
    );
    mkdirSync(join(root, "etc/kubernetes/pki/etcd"));
    for (const one of addresses) writeFileSync(join(root, one.path), "x".repeat(1500));
    const before = openHandles();
    const reading = openFileStore({ root, node: "m1" });
    for (const one of addresses) await reading.read(one);
    reading.close();
    expect(openHandles()).toBe(before);
  });
});
