// Reading the copy of a stopped etcd member's data from a remote host: in chunks, and completely or not at all.
import { createHash } from "node:crypto";
import { closeSync, mkdirSync, openSync, readdirSync, readFileSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { openEtcdMember } from "../../../src/drivers/etcd/etcd-member.ts";
import { remoteColdCopy, remoteCopyReader, remoteSize } from "../../../src/drivers/etcd/remote-cold-copy.ts";
import type { EtcdMember } from "../../../src/engine/ports/live.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { describeShells, openLocalShell } from "../../support/local-shell.ts";

const host = openLocalShell();
afterAll(() => host.close());

/** Larger than one chunk, and not a multiple of the chunk size. */
const db = Buffer.alloc(4 * 2 ** 20 + 7, "etcd's data ");
const wal = Buffer.from("wal");
const directory = "/operator/runs/r1/etcd-data";

function hex(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}

/** Creates the copy as the script would, without syncing to disk. */
function copied() {
  const stateDirectory = freshFolder();
  const there = join(stateDirectory, "runs/r1/etcd-data");
  for (const each of ["member/snap", "member/wal"]) mkdirSync(join(there, each), { recursive: true });
  writeFileSync(join(there, "member/snap/db"), db);
  writeFileSync(join(there, "member/wal/0-0.wal"), wal);
  const list = `${hex(db)}  member/snap/db\n${hex(wal)}  member/wal/0-0.wal\n`;
  return { sum: hex(Buffer.from(list)), there, read: remoteCopyReader({ host, stateDirectory }) };
}

async function joined(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return Buffer.concat(all);
}

/** Simulates a leaderless member that keeps writing entries into the preallocated space of its write-ahead log. */
function writingLog(file: string): () => void {
  const log = openSync(file, "r+");
  let at = 4096;
  const timer = setInterval(() => writeSync(log, "term", (at += 4)), 1);
  return () => {
    clearInterval(timer);
    closeSync(log);
  };
}

describe("a cold copy of a member that writes only election entries", () => {
  const transports = {
    "on a host": (root: string): EtcdMember["coldCopy"] =>
      remoteColdCopy({ host, stateDirectory: join(root, "state") }),
    "on this machine":
      (root: string): EtcdMember["coldCopy"] =>
      (...words) =>
        openEtcdMember(root).coldCopy(...words),
  };
  it.each(Object.entries(transports))(
    "is taken immediately, with the write-ahead log as of that moment: %s",
    async (way, open) => {
      const root = freshFolder();
      const data = join(root, "data/member");
      for (const each of ["snap", "wal"]) mkdirSync(join(data, each), { recursive: true });
      writeFileSync(join(data, "snap/db"), "database");
      writeFileSync(
        join(data, "wal/0-0.wal"),
        Buffer.concat([Buffer.alloc(4096, "entry"), Buffer.alloc(2 ** 25)]),
      );
      const stop = writingLog(join(data, "wal/0-0.wal"));
      const there = join(root, "state/runs/r1/etcd-data");
      try {
        const saved = await open(root)(
          { dataDirectory: way === "on a host" ? join(root, "data") : "/data" },
          there,
        );
        const copy = readFileSync(join(there, "member/wal/0-0.wal"));
        const list = `${hex(Buffer.from("database"))}  member/snap/db\n${hex(copy)}  member/wal/0-0.wal\n`;
        expect(saved.sha256).toBe(hex(Buffer.from(list)));
      } finally {
        stop();
      }
    },
  );
});

describe("a cold copy on a host", () => {
  it("is listed and streamed byte for byte, and fails if truncated or modified meanwhile", async () => {
    const { sum, there, read } = copied();
    const files = await read(directory, sum);
    expect(files.map(({ name, bytes, sha256 }) => [name, bytes, sha256])).toEqual([
      ["member/snap/db", db.length, hex(db)],
      ["member/wal/0-0.wal", 3, hex(wal)],
    ]);
    const [first] = files;
    if (!first) throw new TypeError("no file");
    expect((await joined(first.read())).equals(db)).toBe(true);
    await expect(joined(first.read(AbortSignal.abort("SIGTERM")))).rejects.toBe("SIGTERM");
    writeFileSync(join(there, "member/snap/db"), "short");
    await expect(joined(first.read())).rejects.toMatchObject({ code: "command-failed" });
    await expect(read(directory, sum)).rejects.toMatchObject({
      code: "store-mismatch",
      params: { address: there, expected: sum },
    });
    await expect(read("/operator/runs/r2/etcd-data", sum)).rejects.toMatchObject({
      code: "store-mismatch",
    });
  });
});

describeShells(["dash", "bash", "busybox", "uutils"], "a member with --wal-dir, with %s", (shell) => {
  const own = openLocalShell({ shell });
  afterAll(() => own.close());

  function prepare() {
    const root = freshFolder();
    for (const each of ["data/member/snap", "the log"]) mkdirSync(join(root, each), { recursive: true });
    writeFileSync(join(root, "data/member/snap/db"), db);
    writeFileSync(join(root, "the log/0-0.wal"), wal);
    return { root, source: { dataDirectory: join(root, "data"), walDirectory: join(root, "the log") } };
  }

  it("is measured and copied into the default layout, as on this machine", async () => {
    const { root, source } = prepare();
    mkdirSync(join(root, "runs/r1/etcd-data.0123.new"), { recursive: true });
    const saved = await remoteColdCopy({ host: own, stateDirectory: root })(source, directory);
    expect(saved.sha256).toBe(copied().sum);
    expect(readdirSync(join(root, "runs/r1"))).toEqual(["etcd-data"]);
    expect(await remoteSize(own)(source)).toEqual({ database: db.length, all: saved.bytes });
    const inRoot = { dataDirectory: "/data", walDirectory: "/the log" };
    expect(await openEtcdMember(root).coldCopy(inRoot, join(root, "local"))).toEqual(saved);
    expect(await openEtcdMember(root).size?.(inRoot)).toEqual({ database: db.length, all: saved.bytes });
  });

  it("leaves no copy of a database that changes meanwhile", async () => {
    const { root, source } = prepare();
    const sh = (script: string) => own.sh(`cp() { command cp "$@"; echo written 1<>"$1"; }\n${script}`);
    await expect(
      remoteColdCopy({ host: { ...own, sh }, stateDirectory: root })(source, directory),
    ).rejects.toMatchObject({
      params: { reason: { code: "etcd-still-writing" } },
    });
    expect(readdirSync(join(root, "runs/r1"))).toEqual([]);
  });
});
