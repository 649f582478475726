// Contract tests for state directories: private, durable, with atomic writes. Every implementation runs them.
import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { StateDirectory } from "../../src/engine/ports/state.ts";
import { mount, unmount } from "../drivers/store/files-support.ts";
import { needs } from "../support/prerequisites.ts";
import { bytesOf, failure } from "./store-contract.ts";

/** `open` may refuse an unsafe directory at once or at its first use. */
export function describeStateDirectory(
  kind: string,
  open: (path: string) => StateDirectory,
  { rivals = 20, timeUnitMs = 0.5 }: { readonly rivals?: number; readonly timeUnitMs?: number } = {},
): void {
  describe(`state directory: ${kind}`, () => {
    let directory: string;
    let path: string;
    let state: StateDirectory;

    beforeEach(() => {
      directory = mkdtempSync(join(tmpdir(), "perennial-state-"));
      path = join(directory, "var/lib/perennial");
      state = open(path);
    });
    afterEach(() => rmSync(directory, { recursive: true }));

    const modeOf = (file: string): string => (statSync(join(path, file)).mode & 0o7777).toString(8);
    const textOf = (file: string): string => readFileSync(join(path, file), "utf8");
    const ours = {
      uid: process.getuid!(),
      gid: process.getgid!(),
      mtimeMs: Math.floor(1_700_000_000_123.5 / timeUnitMs) * timeUnitMs,
      xattrs: {},
    };

    it("measures only the etcd backups of runs", async () => {
      const files = [
        "a/etcd-snapshot.db",
        "b/etcd-data/member/snap/db",
        "b/etcd-data/member/wal/0.wal",
        "c/plan.json",
      ];
      for (const file of files) await state.create(`runs/${file}`, bytesOf("12345"));
      const space = await state.measureBackups!("runs");
      expect(Object.fromEntries(space!.bytesByRun)).toEqual({ a: 5, b: 10 });
      expect(space!.freeBytes).toBeGreaterThan(0);
    });

    it("is not created by reads", async () => {
      expect(await state.read("lock")).toBeNull();
      expect(await state.list("runs")).toEqual([]);
      await state.remove("lock");
      expect(readdirSync(directory)).toEqual([]);
    });

    it("is created by the first write with mode 0700 for directories and 0600 for files", async () => {
      expect(await state.create("runs/r1/plan.json", bytesOf("{}"))).toBe(true);
      await state.append("runs/r1/journal.jsonl", bytesOf("1\n"));
      expect(["", "runs", "runs/r1", "runs/r1/plan.json", "runs/r1/journal.jsonl"].map(modeOf)).toEqual([
        "700",
        "700",
        "700",
        "600",
        "600",
      ]);
    });

    it("has overly open permissions tightened by the first write", async () => {
      mkdirSync(path, { recursive: true, mode: 0o755 });
      expect(await state.read("a")).toBeNull();
      expect(modeOf("")).toBe("755");
      await state.create("a", bytesOf("a"));
      expect(modeOf("")).toBe("700");
    });

    it("reads back exactly what was written", async () => {
      const bytes = Uint8Array.from({ length: 10_000 }, (_, index) => index & 0xff);
      await state.create("a", bytes);
      expect(await state.read("a")).toEqual(bytes);
    });

    it("creates a file atomically, only if it is absent, and once among concurrent callers", async () => {
      const tries = Array.from({ length: rivals }, (_, index) =>
        state.create("lock", bytesOf(`holder ${index}`)),
      );
      const created = (await Promise.all(tries)).flatMap((isCreated, index) => (isCreated ? [index] : []));
      expect(created).toHaveLength(1);
      expect(textOf("lock")).toBe(`holder ${created[0]}`);
      expect(await state.create("lock", bytesOf("late"))).toBe(false);
      expect(readdirSync(path)).toEqual(["lock"]);
    });

    it("appends, creating missing directories", async () => {
      await state.append("runs/r1/journal.jsonl", bytesOf("1\n"));
      await state.append("runs/r1/journal.jsonl", bytesOf("2\n"));
      expect(textOf("runs/r1/journal.jsonl")).toBe("1\n2\n");
    });

    it("removes files and directory trees, and ignores missing ones", async () => {
      await state.create("runs/r1/plan.json", bytesOf("{}"));
      await state.create("runs/r2/plan.json", bytesOf("{}"));
      await state.remove("runs/r1");
      await state.remove("runs/r1");
      expect(await state.list("runs")).toEqual(["r2"]);
      await expect((async () => state.remove(""))()).rejects.toThrow(TypeError);
    });

    it("lists names in sorted order", async () => {
      for (const name of ["c", "a", "b"]) await state.create(`runs/${name}`, bytesOf(""));
      expect(await state.list("runs")).toEqual(["a", "b", "c"]);
    });

    it("keeps copies with mode, owner and time, as cp -a would", needs("root"), async () => {
      const attributes = { ...ours, mode: 0o640, uid: 1234, gid: 5678 };
      await state.keep("runs/r1/before/m1/etc/kubernetes/admin.conf", bytesOf("old"), attributes);
      const file = "runs/r1/before/m1/etc/kubernetes/admin.conf";
      const { uid, gid, mtimeMs } = statSync(join(path, file));
      expect({ uid, gid, mtimeMs: Math.floor(mtimeMs * 1000) / 1000, mode: modeOf(file) }).toEqual({
        uid: 1234,
        gid: 5678,
        mtimeMs: ours.mtimeMs,
        mode: "640",
      });
    });

    it("leaves an identical copy alone and replaces a different one", async () => {
      await state.keep("k", bytesOf("one"), { ...ours, mode: 0o600 });
      const { ino } = statSync(join(path, "k"));
      await state.keep("k", bytesOf("one"), { ...ours, mode: 0o600 });
      expect(statSync(join(path, "k")).ino).toBe(ino);
      await state.keep("k", bytesOf("two"), { ...ours, mode: 0o600 });
      expect(textOf("k")).toBe("two");
      expect(readdirSync(path)).toEqual(["k"]);
    });

    it("replaces or creates a file with mode 0600, and leaves identical content alone", async () => {
      await state.replace("runs/r1/journal.jsonl", bytesOf("one"));
      expect([textOf("runs/r1/journal.jsonl"), modeOf("runs/r1/journal.jsonl")]).toEqual(["one", "600"]);
      const { ino } = statSync(join(path, "runs/r1/journal.jsonl"));
      await state.replace("runs/r1/journal.jsonl", bytesOf("one"));
      expect(statSync(join(path, "runs/r1/journal.jsonl")).ino).toBe(ino);
      await state.replace("runs/r1/journal.jsonl", bytesOf("two"));
      expect(textOf("runs/r1/journal.jsonl")).toBe("two");
      expect(readdirSync(join(path, "runs/r1"))).toEqual(["journal.jsonl"]);
    });

    it("rejects paths that escape the directory", async () => {
      for (const bad of ["../x", "/etc/passwd", "a//b", "a/./b", "a/../../b", "a\0b"]) {
        await expect((async () => state.read(bad))()).rejects.toThrow(TypeError);
        await expect((async () => state.create(bad, bytesOf("x")))()).rejects.toThrow(TypeError);
      }
    });

    it("does not follow symlinks inside the directory", async () => {
      await state.create("a", bytesOf("a"));
      symlinkSync("/etc/hostname", join(path, "link"));
      expect((await failure(state.read("link"))).code).toBe("store-unreadable");
      expect((await failure(state.append("link", bytesOf("x")))).code).toBe("store-write-failed");
    });

    function reasonOf(): Promise<unknown> {
      return failure((async () => open(path).read("a"))());
    }

    describe("when unsafe", () => {
      it.each([0o770, 0o777, 0o707])("is rejected if others can write to it (%o)", async (mode) => {
        mkdirSync(path, { recursive: true });
        chmodSync(path, mode);
        const params = { path, fault: "unsafe", reason: `mode 0${mode.toString(8)}` };
        expect(await reasonOf()).toEqual({ code: "state-unsafe", params });
      });

      it("is rejected if it or its parent is a symlink", async () => {
        mkdirSync(join(directory, "var/lib"), { recursive: true });
        mkdirSync(join(directory, "elsewhere"));
        symlinkSync(join(directory, "elsewhere"), path);
        const reason = `link to ${join(directory, "elsewhere")}`;
        expect(await reasonOf()).toEqual({ code: "state-unsafe", params: { path, fault: "unsafe", reason } });
        rmSync(path);
        renameSync(join(directory, "var/lib"), join(directory, "lib"));
        symlinkSync("../lib", join(directory, "var/lib"));
        const parent = join(directory, "var/lib");
        expect(await reasonOf()).toEqual({
          code: "state-unsafe",
          params: { path: parent, fault: "unsafe", reason: "link to ../lib" },
        });
      });

      it("is rejected if another user owns it", needs("root"), async () => {
        mkdirSync(path, { recursive: true });
        chownSync(path, 1234, 0);
        expect(await reasonOf()).toEqual({
          code: "state-unsafe",
          params: { path, fault: "unsafe", reason: "owned by uid 1234" },
        });
      });

      it("is rejected at the next use if it became unsafe after opening, and nothing is written", async () => {
        await state.create("a", bytesOf("a"));
        chmodSync(path, 0o777);
        expect((await failure(state.append("a", bytesOf("b")))).code).toBe("state-unsafe");
        expect((await failure(state.read("a"))).code).toBe("state-unsafe");
        chmodSync(path, 0o700);
        expect(textOf("a")).toBe("a");
      });
    });

    it("a full disk leaves no partial file, and at most a prefix of an append", needs("mounts"), async () => {
      mkdirSync(path, { recursive: true });
      mount("-t", "tmpfs", "-o", "size=64k,mode=700", "tmpfs", path);
      try {
        await state.append("journal", bytesOf("1\n"));
        const cause = "ENOSPC";
        for (const action of [
          state.append("journal", new Uint8Array(100_000)),
          state.create("plan", new Uint8Array(100_000)),
          state.keep("before", new Uint8Array(100_000), { ...ours, mode: 0o600 }),
        ]) {
          expect(await failure(action)).toMatchObject({
            code: "store-write-failed",
            params: { operation: "write", cause },
          });
        }
        expect(readdirSync(path)).toEqual(["journal"]);
        expect(textOf("journal")).toMatch(/^1\n\0*$/);
      } finally {
        unmount(path);
      }
    });
  });
}
