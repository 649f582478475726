// Writes a run's directory to an encrypted archive with mode 0600. The file is named `.perennial-RUN-0-NAME` until it is
// complete.
import { createHash } from "node:crypto";
import { constants, linkSync, renameSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { tarSize } from "../../core/codec/tar.ts";
import { AppError } from "../../core/model/errors.ts";
import type { ArchiveRequest, Archives, WrittenArchive } from "../../engine/ports/archives.ts";
import type { Failpoints } from "../../engine/ports/environment.ts";
import { writeFailed } from "../files/directory-handles.ts";
import { giveToOperator } from "../files/operator-files.ts";
import { withWriteErrors, hit, removeQuietly, temporaryName } from "../files/temporary-file.ts";
import { errnoOf } from "../system/errno.ts";
import { encryptStream, type EncryptedStream } from "./age.ts";
import { readFileChunks, listArchiveEntries, streamTar } from "./archive-entries.ts";
import { checkArchiveDestination, lstatIfExists, throwDestinationError, assertFreeSpace } from "./target.ts";

const { O_CREAT, O_EXCL, O_NOFOLLOW, O_WRONLY } = constants;

export function openArchives(failpoints?: Failpoints): Archives {
  return {
    write: (request, signal) => write(request, { failpoints, signal }),
    publish: (written, own) => publish(written, own),
    discard: async ({ temporary }) => removeQuietly(temporary),
  };
}

interface WriteControls {
  readonly failpoints: Failpoints | undefined;
  readonly signal: AbortSignal | undefined;
}

async function write(request: ArchiveRequest, watch: WriteControls): Promise<WrittenArchive> {
  const { file, run, recipients } = request;
  const directory = dirname(file);
  checkArchiveDestination({ directory, name: null });
  await assertNoForeignFile(file, request.own);
  const temporary = join(directory, temporaryName(run, 0, basename(file)));
  withWriteErrors(temporary, "remove", () => rmSync(temporary, { force: true }));
  const entries = await listArchiveEntries(request);
  const plainHash = createHash("sha256");
  const encrypted = await encryptStream(hashChunks(streamTar(entries, watch.signal), plainHash), recipients);
  const bytes = encrypted.sizeFor(tarSize(entries));
  try {
    assertFreeSpace(directory, bytes);
    const sha256 = await writeFile(temporary, encrypted, watch);
    await hit(watch.failpoints, "archive.after-write");
    const found = await readBack(temporary, encrypted, watch.signal);
    const isWhole =
      found.sha256 === sha256 && found.plain === plainHash.digest("hex") && found.bytes === bytes;
    if (!isWhole) throw new AppError("archive-damaged", { path: temporary });
    await hit(watch.failpoints, "archive.after-read-back");
    const files = entries.filter(({ content }) => content.form !== "folder").length;
    return { file, temporary, bytes, sha256, files };
  } catch (error) {
    removeQuietly(temporary);
    throw error;
  } finally {
    encrypted.forget();
  }
}

type Hash = ReturnType<typeof createHash>;

async function* hashChunks(chunks: AsyncIterable<Uint8Array>, hash: Hash): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    hash.update(chunk);
    yield chunk;
  }
}

/** Writes the encrypted chunks to a new file, syncs it and returns their SHA-256. */
async function writeFile(
  path: string,
  { chunks }: EncryptedStream,
  { failpoints, signal }: WriteControls,
): Promise<string> {
  const hash = createHash("sha256");
  const flags = O_CREAT | O_EXCL | O_NOFOLLOW | O_WRONLY;
  const file = await writing(path, "create", () => open(path, flags, 0o600));
  try {
    withWriteErrors(path, "create", () => giveToOperator(file.fd, path));
    let isFirst = true;
    for await (const chunk of hashChunks(chunks, hash)) {
      signal?.throwIfAborted();
      await writing(path, "write", () => file.writeFile(chunk));
      if (isFirst) await hit(failpoints, "archive.after-first-bytes");
      isFirst = false;
    }
    await writing(path, "fsync", () => file.sync());
  } finally {
    await file.close();
  }
  return hash.digest("hex");
}

/** Reads the archive back and returns its size, its hash and the hash of its decrypted content. */
async function readBack(
  path: string,
  encrypted: EncryptedStream,
  signal: AbortSignal | undefined,
): Promise<{ readonly sha256: string; readonly plain: string; readonly bytes: number }> {
  const [hash, plain] = [createHash("sha256"), createHash("sha256")];
  let bytes = 0;
  async function* read(): AsyncGenerator<Uint8Array> {
    for await (const chunk of hashChunks(readFileChunks(path), hash)) {
      bytes += chunk.length;
      yield chunk;
    }
  }
  try {
    for await (const chunk of await encrypted.decrypted(read())) {
      signal?.throwIfAborted();
      plain.update(chunk);
    }
  } catch (error) {
    if (signal?.aborted === true || error instanceof AppError) throw error;
    // The library rejects modified data, and its message adds no useful detail.
    throw new AppError("archive-damaged", { path }, { cause: error });
  }
  return { sha256: hash.digest("hex"), plain: plain.digest("hex"), bytes };
}

async function publish({ temporary, file }: WrittenArchive, own: readonly string[]): Promise<void> {
  await assertNoForeignFile(file, own);
  withWriteErrors(file, "rename", () => {
    if (lstatIfExists(file)) return renameSync(temporary, file);
    return linkOrRename(temporary, file);
  });
  await syncArchiveDirectory(dirname(file));
}

/**
 * Moves the file with link(2), which never overwrites a file created meanwhile. Falls back to a rename on FAT and network file
 * systems without hard links.
 */
function linkOrRename(temporary: string, file: string): void {
  try {
    linkSync(temporary, file);
    rmSync(temporary);
  } catch (error) {
    const code = errnoOf(error);
    if (code === "EEXIST") throwDestinationError(file, "exists");
    if (!["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS", "EMLINK"].includes(code ?? "")) throw error;
    renameSync(temporary, file);
  }
}

/**
 * Throws if the file exists and is not one of this run's archives, whose hashes are in `own`. Such an archive remains if the run
 * crashed after the rename.
 */
async function assertNoForeignFile(file: string, own: readonly string[]): Promise<void> {
  const found = lstatIfExists(file);
  if (!found) return;
  if (!found.isFile() || own.length === 0) throwDestinationError(file, "exists");
  const hash = createHash("sha256");
  for await (const chunk of readFileChunks(file)) hash.update(chunk);
  if (!own.includes(hash.digest("hex"))) throwDestinationError(file, "exists");
}

/** Syncs a directory. Some network file systems do not support this, which is not an error. */
async function syncArchiveDirectory(path: string): Promise<void> {
  const directory = await writing(path, "sync-directory", () => open(path, "r"));
  try {
    await directory.sync();
  } catch (error) {
    if (!["EINVAL", "ENOTSUP", "EOPNOTSUPP"].includes(errnoOf(error) ?? ""))
      throw writeFailed(path, "sync-directory", error);
  } finally {
    await directory.close();
  }
}

async function writing<T>(path: string, operation: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    throw writeFailed(path, operation, error);
  }
}
