// Encrypted archives on disk: only recipients can read them, and they are never partial or written over unrelated
// files.
import { createHash } from "node:crypto";
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { openArchives } from "../../../src/drivers/archive/archives.ts";
import { resolveArchiveDestination, assertFreeSpace } from "../../../src/drivers/archive/target.ts";
import type { ArchiveRequest } from "../../../src/engine/ports/archives.ts";
import { decrypt, person, type Person, unpack } from "../../support/age.ts";
import { freshFolder } from "../../support/fixtures.ts";

const run = "20261122T160000Z-3f9a1c";
const at = 1_700_000_000_000;
const key = "-----BEGIN PRIVATE KEY-----\nabc\n-----END PRIVATE KEY-----\n";

function sha256(bytes: Uint8Array | string): string {
  return createHash("sha256").update(bytes).digest("hex");
}

interface Scene {
  readonly reader: Person;
  readonly out: string;
  readonly request: ArchiveRequest;
}

/** A run directory with a key, a multi-chunk snapshot and the files of a stopped etcd member. */
async function scene(): Promise<Scene> {
  const [directory, out, reader] = [freshFolder(), freshFolder(), await person()];
  mkdirSync(join(directory, "before/m1/etc"), { recursive: true });
  chmodSync(join(directory, "before/m1/etc"), 0o751);
  writeFileSync(join(directory, "before/m1/etc/a.key"), key, { mode: 0o600 });
  const snapshot = Buffer.alloc(700_001, "etcd");
  writeFileSync(join(directory, "etcd-snapshot.db"), snapshot, { mode: 0o600 });
  mkdirSync(join(directory, "etcd-data/member/snap"), { recursive: true });
  writeFileSync(join(directory, "etcd-data/member/snap/db"), "db");
  const request: ArchiveRequest = {
    run,
    file: join(out, "a.tar.age"),
    recipients: [reader.recipient],
    own: [],
    top: `perennial-${run}`,
    folder: directory,
    parts: [
      { form: "bytes", path: "manifest.json", bytes: Buffer.from("{}\n"), at },
      { form: "file", path: "before/m1/etc/a.key", sha256: sha256(key) },
      { form: "file", path: "etcd-snapshot.db", sha256: sha256(snapshot) },
      { form: "tree", path: "etcd-data" },
    ],
  };
  return { reader, out, request };
}

const archives = openArchives();

async function made({ request }: Scene) {
  const written = await archives.write(request);
  await archives.publish(written, request.own);
  return written;
}

describe("an encrypted archive", () => {
  it("can be decrypted by every recipient, and preserves contents and modes", async () => {
    const here = await scene();
    const second = await person("hybrid");
    const recipients = [here.reader.recipient, second.recipient];
    const written = await made({ ...here, request: { ...here.request, recipients } });
    const bytes = readFileSync(here.request.file);
    expect(written).toMatchObject({ bytes: bytes.length, sha256: sha256(bytes), files: 4 });
    for (const reader of [here.reader, second]) {
      const directory = await unpack(here.request.file, reader);
      expect(readFileSync(join(directory, "before/m1/etc/a.key"), "utf8")).toBe(key);
      expect(readFileSync(join(directory, "etcd-snapshot.db")).equals(Buffer.alloc(700_001, "etcd"))).toBe(
        true,
      );
      expect(readFileSync(join(directory, "etcd-data/member/snap/db"), "utf8")).toBe("db");
      expect(lstatSync(join(directory, "before/m1/etc")).mode & 0o777).toBe(0o751);
      expect(lstatSync(join(directory, "before/m1/etc/a.key")).mode & 0o777).toBe(0o600);
      expect(lstatSync(join(directory, "manifest.json")).mtimeMs).toBe(at);
    }
  });

  it("has mode 0600, leaves no other file, and has stanzas only for its recipients", async () => {
    const here = await scene();
    await made(here);
    expect(readdirSync(here.out)).toEqual(["a.tar.age"]);
    expect(lstatSync(here.request.file).mode & 0o777).toBe(0o600);
    const text = readFileSync(here.request.file, "latin1");
    expect(text.slice(0, text.indexOf("\n---")).match(/^-> /gm)).toHaveLength(1);
    await expect(decrypt(here.request.file, await person())).rejects.toThrow(/no identity matched/);
  });

  it("rejects a file that does not match its description, and leaves nothing behind", async () => {
    const here = await scene();
    writeFileSync(join(here.request.folder, "before/m1/etc/a.key"), key.replace("abc", "abd"));
    await expect(archives.write(here.request)).rejects.toMatchObject({ code: "store-mismatch" });
    expect(readdirSync(here.out)).toEqual([]);
  });

  it("does not follow symlinks in the run directory", async () => {
    const here = await scene();
    symlinkSync("/etc/hostname", join(here.request.folder, "plan.json"));
    const parts = [{ form: "file", path: "plan.json", sha256: null } as const];
    await expect(archives.write({ ...here.request, parts })).rejects.toMatchObject({
      code: "store-not-regular",
    });
  });

  it("includes in-memory backups with their modes, times and parent directories, and streamed files", async () => {
    const here = await scene();
    const bytes = Buffer.from(key);
    const attributes = { mode: 0o640, uid: 0, gid: 0, mtimeMs: 1_700_000_000_122 + 0.9997 };
    const directories = [
      { mode: 0o755, uid: 0, gid: 0 },
      { mode: 0o711, uid: 0, gid: 0 },
    ];
    const db = [Buffer.alloc(300_000, "a"), Buffer.alloc(5, "b")];
    const streamed = {
      form: "stream",
      path: "etcd-data/member/db",
      sizeBytes: 300_005,
      sha256: sha256(Buffer.concat(db)),
      at,
      read: async function* () {
        yield* db;
      },
    } as const;
    const kept = { form: "kept", sha256: sha256(bytes), bytes, attributes } as const;
    const parts = [
      { ...kept, path: "before/m1/etc/a.key", folders: directories },
      { ...kept, path: "before/m2/etc/a.key", bytes: Buffer.alloc(0), sha256: sha256("") },
      streamed,
    ];
    const request = { ...here.request, parts };
    await made({ ...here, request });
    const directory = await unpack(here.request.file, here.reader);
    const probe = (path: string): readonly [number, number] => {
      const { mode, mtimeMs } = lstatSync(join(directory, path));
      return [mode & 0o777, Math.floor(mtimeMs)];
    };
    expect(readFileSync(join(directory, "before/m1/etc/a.key"), "utf8")).toBe(key);
    expect(probe("before/m1/etc/a.key")).toEqual([0o640, 1_700_000_000_122]);
    const modes = ["before", "before/m1", "before/m1/etc", "before/m2/etc", "etcd-data"].map(
      (path) => probe(path)[0],
    );
    expect(modes).toEqual([0o700, 0o755, 0o711, 0o700, 0o700]);
    expect(readFileSync(join(directory, "before/m2/etc/a.key"))).toHaveLength(0);
    expect(readFileSync(join(directory, "etcd-data/member/db")).equals(Buffer.concat(db))).toBe(true);
    // A backup with the wrong checksum, and streams with the wrong size or checksum.
    for (const wrong of [
      { ...kept, path: "before/m1/a", sha256: sha256("") },
      { ...streamed, sizeBytes: 300_006 },
      { ...streamed, sizeBytes: 300_004 },
      { ...streamed, sha256: sha256("") },
    ])
      await expect(
        archives.write({ ...request, file: `${request.file}2`, parts: [wrong] }),
      ).rejects.toMatchObject({
        code: "store-mismatch",
        params: { address: `perennial-${run}/${wrong.path}` },
      });
    expect(readdirSync(here.out)).toEqual(["a.tar.age"]);
  });

  it("is rejected if it reads back differently from disk", async () => {
    const here = await scene();
    const name = join(here.out, `.perennial-${run}-0-a.tar.age`);
    const spoilt = openArchives({
      hit(point) {
        if (point !== "archive.after-write") return;
        const bytes = readFileSync(name);
        bytes[400_000]! ^= 1;
        writeFileSync(name, bytes);
      },
    });
    await expect(spoilt.write(here.request)).rejects.toMatchObject({
      code: "archive-damaged",
      params: { path: name },
    });
    expect(readdirSync(here.out)).toEqual([]);
  });

  it("replaces the leftovers of an interrupted attempt, and an archive of the same run", async () => {
    const here = await scene();
    writeFileSync(join(here.out, `.perennial-${run}-0-a.tar.age`), "half");
    const first = await made(here);
    const request = { ...here.request, own: [first.sha256] };
    const second = await made({ ...here, request });
    expect(second.sha256).not.toBe(first.sha256);
    expect(sha256(readFileSync(here.request.file))).toBe(second.sha256);
  });

  it("never replaces an unrelated file, regardless of when it appeared", async () => {
    const here = await scene();
    const own = [sha256("other")];
    const refused = {
      code: "archive-target",
      params: { path: here.request.file, problem: "exists", cause: "" },
    };
    const written = await archives.write({ ...here.request, own });
    writeFileSync(here.request.file, "theirs");
    await expect(archives.publish(written, own)).rejects.toMatchObject(refused);
    await archives.discard(written);
    await expect(archives.write({ ...here.request, own })).rejects.toMatchObject(refused);
    expect(readFileSync(here.request.file, "utf8")).toBe("theirs");
    expect(readdirSync(here.out)).toEqual(["a.tar.age"]);
  });

  it("leaves nothing behind when aborted", async () => {
    const here = await scene();
    const stop = new AbortController();
    const halted = openArchives({
      hit: (point) => {
        if (point === "archive.after-first-bytes") stop.abort("SIGTERM");
      },
    });
    await expect(halted.write(here.request, stop.signal)).rejects.toBe("SIGTERM");
    expect(readdirSync(here.out)).toEqual([]);
  });
});

describe("the archive destination", () => {
  it("can be an existing directory or a new file in one", () => {
    const out = freshFolder();
    expect(resolveArchiveDestination(out)).toEqual({ directory: out, name: null });
    expect(resolveArchiveDestination(`${out}/`)).toEqual({ directory: out, name: null });
    expect(resolveArchiveDestination(join(out, "b.tar.age"))).toEqual({ directory: out, name: "b.tar.age" });
  });

  it("is rejected if it is missing, already taken or not a directory", () => {
    const out = freshFolder();
    const file = join(out, "there");
    writeFileSync(file, "");
    const refused = (path: string, where: string, problem: string): void =>
      expect(() => resolveArchiveDestination(path)).toThrow(
        expect.objectContaining({
          code: "archive-target",
          params: { path: where, problem, cause: "" },
        }) as Error,
      );
    refused(join(out, "no/where"), join(out, "no"), "missing");
    refused(join(out, "no/"), join(out, "no"), "missing");
    refused(file, file, "exists");
    refused(join(file, "below"), file, "not-a-directory");
  });

  it("is rejected if the disk is full", () => {
    const out = freshFolder();
    expect(() => assertFreeSpace(out, 2 ** 60)).toThrow(
      expect.objectContaining({
        code: "archive-full",
        params: { path: out, needed: 2 ** 60, free: expect.any(Number) },
      }) as Error,
    );
  });
});
