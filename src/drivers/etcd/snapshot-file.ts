// Writes a snapshot to a new file that has mode 0600 from the start, and syncs the file and its directory.
import { constants } from "node:fs";
import { open, rename, type FileHandle } from "node:fs/promises";
import { dirname } from "node:path";
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import { writeFailed } from "../files/directory-handles.ts";
import { errnoOf } from "../system/errno.ts";
import type { SnapshotSink } from "./verified-snapshot.ts";

const { O_CREAT, O_EXCL, O_NOFOLLOW, O_RDWR } = constants;
/** Syncing in the background leaves little to write when the transfer ends. */
const syncEveryBytes = 32 * 2 ** 20;

export interface SnapshotFile extends SnapshotSink {
  close(): Promise<void>;
}

/** Creates a snapshot file, which must not exist yet. @throws AppError store-write-failed, as do `write` and `sync` */
export async function createSnapshotFile(path: string): Promise<SnapshotFile> {
  const file = await attempt(path, "create", () => open(path, O_CREAT | O_EXCL | O_NOFOLLOW | O_RDWR, 0o600));
  let unsyncedBytes = 0;
  let syncing = Promise.resolve();
  return {
    name: path,
    async write(bytes) {
      await attempt(path, "write", () => file.writeFile(bytes));
      unsyncedBytes += bytes.length;
      if (unsyncedBytes < syncEveryBytes) return;
      unsyncedBytes = 0;
      syncing = syncing.then(() => file.datasync());
      // Linux reports a write error only once, so `sync` throws this one.
      syncing.catch(() => {});
    },
    sync: () =>
      attempt(path, "fsync", async () => {
        await syncing;
        await file.sync();
        await syncDirectoryAt(dirname(path));
      }),
    readBack: () => readFrom(path, file),
    close: () => file.close(),
  };
}

/** Syncs a directory so that its entries survive a power loss. */
export async function syncDirectoryAt(path: string): Promise<void> {
  const directory = await open(path, "r");
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}

/** Renames a file or directory and syncs its parent, so that the change survives a power loss. */
export async function moveIntoPlace(from: string, to: string): Promise<void> {
  try {
    await rename(from, to);
    await syncDirectoryAt(dirname(to));
  } catch (error) {
    throw writeFailed(to, "rename", error);
  }
}

async function* readFrom(path: string, file: FileHandle): AsyncGenerator<Uint8Array> {
  const buffer = Buffer.allocUnsafe(2 ** 22);
  for (let position = 0; ;) {
    const at = position;
    const { bytesRead } = await attempt(path, "read-back", () => file.read(buffer, 0, buffer.length, at));
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

async function attempt<T>(path: string, operation: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    const cause = errnoOf(error);
    if (cause === null) throw error;
    throw new AppError(
      "store-write-failed",
      { address: path, operation, cause: foreignText(cause) },
      { cause: error },
    );
  }
}
