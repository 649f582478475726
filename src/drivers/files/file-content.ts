// Reads the bytes and attributes of one regular file at a checked location, up to a size limit.
import { closeSync, fstatSync, readdirSync, type Stats } from "node:fs";
import { join } from "node:path";
import { AppError } from "../../core/model/errors.ts";
import type { Attributes, HardLinks } from "../../core/model/run/file-record.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";
import { childPath, fileType, openForReading, nullOnSystemError, readUpTo } from "./directory-handles.ts";
import type { CachedLabels } from "./file-labels.ts";
import type { DirectoryEntry } from "./node-walk.ts";

const defaultLimitBytes = 1024 * 1024;

/** The content of a file when it was read. */
export interface FileContent {
  readonly bytes: Uint8Array;
  readonly sha256: string;
  readonly stats: Stats;
}

/**
 * Reads the content and attributes of a regular file in an open directory. Throws `store-not-regular`, `store-too-large` and
 * system errors.
 */
export function readAt(
  place: DirectoryEntry,
  stats: Stats,
  object: string,
  limitBytes = defaultLimitBytes,
  labels?: CachedLabels,
): FileContent & { readonly attributes: Attributes; readonly hardLinks: HardLinks | null } {
  // Check the type first, because opening a device can have side effects, such as starting a watchdog.
  refuseIrregular(stats, object);
  const file = openForReading(childPath(place.directory, place.name));
  try {
    const opened = fstatSync(file);
    refuseIrregular(opened, object);
    refuseLarge(opened.size, limitBytes, object);
    const bytes = readUpTo(file, opened.size, limitBytes);
    refuseLarge(bytes.length, limitBytes, object);
    const attributes = statsToAttributes(opened, labels?.read(file, () => openNeighbours(place)) ?? {});
    const hardLinks =
      opened.nlink > 1 ? { count: opened.nlink, inode: String(fstatSync(file, { bigint: true }).ino) } : null;
    return { bytes, sha256: sha256Hex(bytes), stats: opened, attributes, hardLinks };
  } finally {
    closeSync(file);
  }
}

/** Limits for prefetching labels. After one file, a run usually writes its siblings and subdirectories (`pki/etcd`). */
const maxNeighbours = 64;
const maxScannedEntries = 512;
const levelsDown = 2;

/** Opens the regular files in the same directory and below it, nearest first. Skips those that cannot be opened. */
function openNeighbours(place: DirectoryEntry): readonly number[] {
  const opened: number[] = [];
  const directories = [{ path: childPath(place.directory, "."), level: 0 }];
  let examined = 0;
  for (const { path: directory, level } of directories) {
    const entries = nullOnSystemError(() => readdirSync(directory, { withFileTypes: true })) ?? [];
    for (const entry of entries) {
      if (++examined > maxScannedEntries || opened.length === maxNeighbours) return opened;
      const path = join(directory, entry.name);
      if (entry.isDirectory() && level < levelsDown) directories.push({ path, level: level + 1 });
      if (!entry.isFile() || (level === 0 && entry.name === place.name)) continue;
      const file = nullOnSystemError(() => openForReading(path));
      if (file !== null) opened.push(file);
    }
  }
  return opened;
}

function refuseIrregular(stats: Stats, object: string): void {
  if (!stats.isFile()) throw new AppError("store-not-regular", { address: object, type: fileType(stats) });
}

function refuseLarge(bytes: number, limitBytes: number, object: string): void {
  if (bytes > limitBytes) throw new AppError("store-too-large", { address: object, bytes, limitBytes });
}

/** Converts stats to attributes. The time is truncated to microseconds, which every Node.js version can restore. */
export function statsToAttributes(stats: Stats, xattrs: Readonly<Record<string, string>> = {}): Attributes {
  return {
    mode: stats.mode & 0o7777,
    uid: stats.uid,
    gid: stats.gid,
    mtimeMs: Math.floor(stats.mtimeMs * 1000) / 1000,
    xattrs,
  };
}
