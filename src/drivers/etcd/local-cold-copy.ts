// Copies the files of a stopped etcd member on this machine, and verifies the copy.
import { createHash } from "node:crypto";
import { constants } from "node:fs";
import { copyFile, type FileHandle, mkdir, open, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { EtcdDirectories } from "../../core/model/cluster/live.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import type { DataSize, SavedEtcdData } from "../../engine/ports/live.ts";
import { writeFailed } from "../files/directory-handles.ts";
import { trackProgress } from "../system/activities.ts";
import { listColdCopyFiles } from "./etcd-cold-copy.ts";
import { moveIntoPlace, syncDirectoryAt } from "./snapshot-file.ts";

/** Returns the size of the member's data. Missing files count as zero; the copy reports them later. */
export async function measureLocalData({
  dataDirectory,
  walDirectory: walDir,
}: EtcdDirectories): Promise<DataSize> {
  const { files } = await listColdCopyFiles(dataDirectory, { walDir, checksV2Keys: false }).catch(
    (error: unknown) => {
      if (isAppError(error, "store-unreadable")) return { files: [] };
      throw error;
    },
  );
  const sum = (some: typeof files): number => some.reduce((bytes, { sizeBytes }) => bytes + sizeBytes, 0);
  return { database: sum(files.filter(({ name }) => name === "member/snap/db")), all: sum(files) };
}

export async function localColdCopy(
  { dataDirectory, walDirectory: walDir }: EtcdDirectories,
  directory: string,
  signal?: AbortSignal,
): Promise<SavedEtcdData> {
  const { files, missing, v2Keys } = await listColdCopyFiles(dataDirectory, { walDir });
  if (missing.length > 0)
    throw new AppError("snapshot-failed", {
      step: directory,
      reason: makeReason("files-missing-in", { files: missing.join(", "), directory: dataDirectory }),
    });
  const temporary = `${directory}.new`;
  await rm(temporary, { recursive: true, force: true });
  const bytes = files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const hashes: string[] = [];
  try {
    await trackProgress({ kind: "etcd-data" }, async (report) => {
      let done = 0;
      const advance = (count: number): void => report({ done: (done += count), total: bytes });
      advance(0);
      for (const { path, name } of files) {
        signal?.throwIfAborted();
        hashes.push(`${await copyOne(path, join(temporary, name), advance)}  ${name}\n`);
      }
    });
    for (const name of ["member/snap", "member/wal", "member", ""])
      await syncDirectoryAt(join(temporary, name)).catch((error: unknown) => {
        throw writeFailed(temporary, "fsync", error);
      });
  } catch (error) {
    await rm(temporary, { recursive: true, force: true });
    throw error;
  }
  await rm(directory, { recursive: true, force: true });
  await moveIntoPlace(temporary, directory);
  const sha256 = createHash("sha256").update(hashes.join("")).digest("hex");
  return { bytes, sha256, hasV2Data: v2Keys === "present" };
}

/** Copies a file with mode 0600, syncs it and verifies it. Returns the SHA-256 of the copy in hex. */
async function copyOne(from: string, to: string, advance: (bytes: number) => void): Promise<string> {
  try {
    await mkdir(dirname(to), { recursive: true, mode: 0o700 });
    await copyFile(from, to, constants.COPYFILE_EXCL);
    const copy = await open(to, "r+");
    try {
      await copy.chmod(0o600);
      const [sha256] = await Promise.all([hashIfSame(from, copy, advance), copy.sync()]);
      if (sha256 !== null) return sha256;
    } finally {
      await copy.close();
    }
    throw new AppError("snapshot-failed", { step: to, reason: makeReason("etcd-still-writing") });
  } catch (error) {
    throw writeFailed(to, "copy", error);
  }
}

/**
 * Returns the SHA-256 of a copy, or null if it differs from the original. A member without a leader still appends occasional
 * records, so the copy of a WAL file may have only zeros from some offset on.
 */
async function hashIfSame(
  from: string,
  copy: FileHandle,
  advance: (bytes: number) => void,
): Promise<string | null> {
  const mayGrow = from.endsWith(".wal");
  const hash = createHash("sha256");
  const original = await open(from, "r");
  try {
    const [now, copied, zeros] = [Buffer.alloc(2 ** 20), Buffer.alloc(2 ** 20), Buffer.alloc(2 ** 20)];
    let isBehind = false;
    for (let at = 0; ;) {
      const [{ bytesRead: size }, { bytesRead: originalSize }] = await Promise.all([
        copy.read(copied, 0, copied.length, at),
        original.read(now, 0, now.length, at),
      ]);
      if (size === 0) return mayGrow || originalSize === 0 ? hash.digest("hex") : null;
      const same: number = isBehind ? 0 : sameBytes(now, copied, Math.min(size, originalSize));
      isBehind ||= same < size;
      if (isBehind && !(mayGrow && copied.subarray(same, size).equals(zeros.subarray(same, size))))
        return null;
      hash.update(copied.subarray(0, size));
      advance(size);
      at += size;
    }
  } finally {
    await original.close();
  }
}

/** Returns the length of the common prefix of two buffers. */
function sameBytes(one: Buffer, other: Buffer, size: number): number {
  if (one.subarray(0, size).equals(other.subarray(0, size))) return size;
  let at = 0;
  while (one[at] === other[at]) at += 1;
  return at;
}
