// Lists the entries of an archive from a run's directory and streams them in tar format.
import { createHash } from "node:crypto";
import { type BigIntStats, constants } from "node:fs";
import { lstat, open, readdir } from "node:fs/promises";
import { join, posix } from "node:path";
import { tarEnd, type TarEntry, tarHeader, tarPadding } from "../../core/codec/tar.ts";
import { AppError, assertNever } from "../../core/model/errors.ts";
import { foreignText, makeReason } from "../../core/model/reason.ts";
import type { ArchivePart, ArchiveRequest } from "../../engine/ports/archives.ts";
import { errnoOf } from "../system/errno.ts";

const { O_NOFOLLOW, O_RDONLY } = constants;

export interface ArchiveEntry extends TarEntry {
  readonly content:
    | { readonly form: "folder" }
    | { readonly form: "bytes"; readonly bytes: Uint8Array; readonly sha256: string | null }
    | { readonly form: "file"; readonly file: string; readonly sha256: string | null }
    | {
        readonly form: "stream";
        readonly sha256: string;
        read(signal?: AbortSignal): AsyncIterable<Uint8Array>;
      };
}

/**
 * Lists the files and directories to put in a backup archive. Each directory comes before its content and keeps its mode and
 * owner.
 * @throws AppError `store-unreadable`
 */
export async function listArchiveEntries(request: ArchiveRequest): Promise<readonly ArchiveEntry[]> {
  const top = await readDirectoryEntry(request, "");
  const entries: ArchiveEntry[] = [top];
  const known = new Set<string>();
  for (const part of request.parts) {
    for (const directory of await listParentEntries(request, part, top)) {
      if (!known.has(directory.path)) entries.push(directory);
      known.add(directory.path);
    }
    entries.push(...(await entriesOfPart(request, part)));
  }
  return entries;
}

/**
 * Returns the parent directories of a part. If the part is not on the local disk, they get the recorded attributes, or else those
 * of the top directory.
 */
async function listParentEntries(
  request: ArchiveRequest,
  part: ArchivePart,
  top: ArchiveEntry,
): Promise<readonly ArchiveEntry[]> {
  const names = part.path.split("/").slice(0, -1);
  const paths = names.map((_, index) => names.slice(0, index + 1).join("/"));
  if (part.form === "file" || part.form === "tree")
    return Promise.all(paths.map((path) => readDirectoryEntry(request, path)));
  const live = part.form === "kept" ? (part.folders ?? []) : [];
  return paths.map((path, index) => ({
    ...top,
    ...live[index - paths.length + live.length],
    path: `${posix.join(request.top, path)}/`,
  }));
}

async function entriesOfPart(request: ArchiveRequest, part: ArchivePart): Promise<readonly ArchiveEntry[]> {
  const path = `${request.top}/${part.path}`;
  switch (part.form) {
    case "tree":
      return treeAt(request, part.path);
    case "file":
      return [await fileAt(request, part.path, part.sha256)];
    case "kept": {
      const { bytes, sha256, attributes } = part;
      const { mode, uid = 0, gid = 0, mtimeMs = 0 } = attributes;
      const content = { form: "bytes", bytes, sha256 } as const;
      return [{ path, mode, uid, gid, mtimeNs: nsOf(mtimeMs), sizeBytes: bytes.length, content }];
    }
    case "bytes": {
      const { bytes, at } = part;
      const content = { form: "bytes", bytes, sha256: null } as const;
      return [{ path, ...ownFile, mtimeNs: nsOf(at), sizeBytes: bytes.length, content }];
    }
    case "stream": {
      const { sizeBytes, sha256, at } = part;
      const content = { form: "stream", sha256, read: (stop?: AbortSignal) => part.read(stop) } as const;
      return [{ path, ...ownFile, mtimeNs: nsOf(at), sizeBytes, content }];
    }
    default:
      return assertNever(part);
  }
}

const ownFile = { mode: 0o600, uid: 0, gid: 0 } as const;

/**
 * Converts milliseconds to nanoseconds, rounding down. The fraction is converted separately because a double is not precise
 * enough for a timestamp in nanoseconds.
 */
function nsOf(ms: number): bigint {
  const whole = Math.floor(ms);
  return BigInt(whole) * 1_000_000n + BigInt(Math.floor((ms - whole) * 1e6));
}

async function treeAt(request: ArchiveRequest, path: string): Promise<readonly ArchiveEntry[]> {
  const directory = join(request.folder, path);
  const children = await attempt(directory, () => readdir(directory, { withFileTypes: true }));
  const sorted = children.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const below: ArchiveEntry[] = [];
  for (const child of sorted) {
    const inside = posix.join(path, child.name);
    if (child.isDirectory()) below.push(...(await treeAt(request, inside)));
    else below.push(await fileAt(request, inside, null));
  }
  return [await readDirectoryEntry(request, path), ...below];
}

async function readDirectoryEntry({ folder, top }: ArchiveRequest, path: string): Promise<ArchiveEntry> {
  const full = join(folder, path);
  const stats = await attempt(full, () => lstat(full, { bigint: true }));
  const name = `${posix.join(top, path)}/`;
  return { path: name, ...attributesOf(stats), sizeBytes: 0, content: { form: "folder" } };
}

async function fileAt(
  { folder, top }: ArchiveRequest,
  path: string,
  sha256: string | null,
): Promise<ArchiveEntry> {
  const file = join(folder, path);
  const stats = await attempt(file, () => lstat(file, { bigint: true }));
  if (!stats.isFile()) throw new AppError("store-not-regular", { address: file, type: "not a file" });
  const sizeBytes = Number(stats.size);
  return {
    path: posix.join(top, path),
    ...attributesOf(stats),
    sizeBytes,
    content: { form: "file", file, sha256 },
  };
}

function attributesOf({ mode, uid, gid, mtimeNs }: BigIntStats): Omit<TarEntry, "path" | "sizeBytes"> {
  return { mode: Number(mode), uid: Number(uid), gid: Number(gid), mtimeNs };
}

/**
 * Streams the entries as a tar archive.
 * @throws AppError `store-unreadable`, or `store-mismatch` if an entry does not have the expected size or hash
 */
export async function* streamTar(
  entries: readonly ArchiveEntry[],
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array> {
  for (const entry of entries) {
    signal?.throwIfAborted();
    yield tarHeader(entry);
    if (entry.content.form !== "folder") yield* contentOf(entry, signal);
    yield tarPadding(entry.sizeBytes);
  }
  yield tarEnd;
}

async function* contentOf(
  { path, sizeBytes, content }: ArchiveEntry,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array> {
  if (content.form === "folder") return;
  const hash = createHash("sha256");
  let count = 0;
  for await (const chunk of chunksOfContent(content, signal)) {
    signal?.throwIfAborted();
    hash.update(chunk);
    count += chunk.length;
    // Writing more bytes than the header declares would corrupt the rest of the archive.
    if (count > sizeBytes) break;
    yield chunk;
  }
  const found = hash.digest("hex");
  const { sha256 } = content;
  if (count === sizeBytes && (sha256 === null || found === sha256)) return;
  const address = content.form === "file" ? content.file : path;
  const expected = sha256 === null ? makeReason("byte-count", { bytes: sizeBytes }) : foreignText(sha256);
  throw new AppError("store-mismatch", { address, expected, found });
}

type Content = Exclude<ArchiveEntry["content"], { readonly form: "folder" }>;

function chunksOfContent(
  content: Content,
  signal: AbortSignal | undefined,
): AsyncIterable<Uint8Array> | readonly Uint8Array[] {
  if (content.form === "bytes") return content.bytes.length === 0 ? [] : [content.bytes];
  return content.form === "file" ? readFileChunks(content.file) : content.read(signal);
}

/** Reads a file in chunks. Each chunk has its own buffer, so the caller may keep it. @throws AppError `store-unreadable` */
export async function* readFileChunks(path: string): AsyncGenerator<Uint8Array> {
  const file = await attempt(path, () => open(path, O_RDONLY | O_NOFOLLOW));
  try {
    for (;;) {
      const buffer = Buffer.allocUnsafeSlow(2 ** 18);
      const { bytesRead } = await attempt(path, () => file.read(buffer, 0, buffer.length, null));
      if (bytesRead === 0) return;
      yield buffer.subarray(0, bytesRead);
    }
  } finally {
    await file.close();
  }
}

async function attempt<T>(path: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    const cause = errnoOf(error);
    if (cause === null) throw error;
    throw new AppError(
      "store-unreadable",
      { address: path, reason: makeReason("archive-read-failed"), cause: foreignText(cause) },
      { cause: error },
    );
  }
}
